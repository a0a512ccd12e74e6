use serde_json::json;
use vaultyard_model::Secret;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorageError};
use vaultyard_testkit::contract;

use crate::emulator::Emulator;

fn data_key() -> Secret {
    Secret::new(vec![7; 32])
}

#[tokio::test]
async fn a_kms_key_satisfies_the_key_encryption_contract() {
    let emulator = Emulator::start().await;
    let key = emulator.key(&emulator.new_key().await);
    contract::key_encryption(&key).await;
    assert!(!key.describe().key_beside_data);
}

#[tokio::test]
async fn ciphertext_still_decrypts_after_its_alias_moves_to_another_key() {
    let emulator = Emulator::start().await;
    let (old, new) = (emulator.new_key().await, emulator.new_key().await);
    let name = json!({"AliasName": "alias/vault", "TargetKeyId": old});
    emulator.kms("CreateAlias", name).await;
    let key = emulator.key("alias/vault");
    let wrapped = key.wrap_key(&data_key(), b"c").await.unwrap();
    assert_eq!(wrapped.key_id, old);
    emulator.kms("UpdateAlias", json!({"AliasName": "alias/vault", "TargetKeyId": new})).await;
    assert!(key.unwrap_key(&wrapped, b"c").await.unwrap().same_as(&data_key()));
}

#[tokio::test]
async fn a_missing_key_is_reported() {
    let emulator = Emulator::start().await;
    let missing = emulator.key("alias/none").wrap_key(&data_key(), b"c").await;
    let Err(KeyStorageError::Fatal(text)) = missing else { panic!("{missing:?}") };
    assert!(text.contains("NotFoundException") && text.contains("kms:Encrypt"), "{text}");
}

#[tokio::test]
async fn an_unresponsive_service_is_a_retryable_error() {
    let emulator = Emulator::start().await;
    let key = emulator.key(&emulator.new_key().await);
    drop(emulator);
    assert!(key.wrap_key(&data_key(), b"c").await.unwrap_err().is_retryable());
}
