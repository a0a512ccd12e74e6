//! Numbered backups of the private CA in the key store, encrypted like the unseal keys. None is ever overwritten.

use aws_lc_rs::aead::{Aad, NONCE_LEN, Nonce};
use aws_lc_rs::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{
    KeyEncryption, KeyStorageError, KeyStore, ObjectName, WrappedKey,
};
use zeroize::Zeroizing;

use crate::envelope::cipher;
use crate::record::{self, FORMAT};
use crate::text::{base64_bytes, hex};

type Result<T> = std::result::Result<T, KeyStorageError>;

/// The authenticated metadata of a backup.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct CaLabel {
    /// The ID of the cluster instance that wrote it.
    instance: String,
    /// The SHA-256 of the content.
    digest: String,
    /// A description of the key encryption. After a change, the backup is written again.
    encryption: String,
}

impl CaLabel {
    /// Describes this content.
    pub fn new(instance: String, content: &Secret, encryption: &str) -> Self {
        let [digest, encryption] =
            [content.expose(), encryption.as_bytes()].map(|it| hex(digest(&SHA256, it).as_ref()));
        Self { instance, digest, encryption }
    }

    fn context(&self) -> Vec<u8> {
        format!("vaultyard ca\n{}\n{}", self.instance, self.digest).into_bytes()
    }
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct CaBackup {
    format: u32,
    header: CaLabel,
    key_id: String,
    #[serde(with = "base64_bytes")]
    wrapped_key: Vec<u8>,
    #[serde(with = "base64_bytes")]
    ciphertext: Vec<u8>,
}

/// Each data key encrypts one message.
fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

fn damaged<E>(_: E) -> KeyStorageError {
    KeyStorageError::Fatal("the backup of the CA is damaged".to_owned())
}

/// Returns the next free name, and the readable backups, oldest first.
async fn list(store: &dyn KeyStore) -> Result<(ObjectName, Vec<CaBackup>)> {
    let (mut number, mut all) = (1, Vec::new());
    while let Some(object) = store.read(&ObjectName::Ca(number)).await? {
        all.extend(record::read::<CaBackup>(&object.bytes));
        number += 1;
    }
    Ok((ObjectName::Ca(number), all))
}

impl CaBackup {
    async fn decrypt(self, encryption: &dyn KeyEncryption) -> Result<Secret> {
        let (wrapped, context) =
            (WrappedKey { key_id: self.key_id, bytes: self.wrapped_key }, self.header.context());
        let key = cipher(&encryption.unwrap_key(&wrapped, &context).await?).ok_or(damaged(()))?;
        let mut text = Zeroizing::new(self.ciphertext);
        Ok(Secret::new(
            key.open_in_place(nonce(), Aad::from(context), &mut text).map_err(damaged)?.to_vec(),
        ))
    }
}

/// Stores `content` unless the newest backup has it, and proves that this backup can be decrypted.
///
/// # Errors
/// Fails if the store or the encryption does.
pub async fn ensure(
    store: &dyn KeyStore,
    encryption: &dyn KeyEncryption,
    (header, content): (&CaLabel, &Secret),
    random: &dyn Random,
) -> Result<()> {
    let (name, mut all) = list(store).await?;
    if all.last().is_none_or(|it| it.header != *header) {
        let mut key = vec![0; 32];
        random.fill(&mut key).map_err(KeyStorageError::Retryable)?;
        let key = Secret::new(key);
        let WrappedKey { key_id, bytes } = encryption.wrap_key(&key, &header.context()).await?;
        let mut ciphertext = content.expose().to_vec();
        let tag = cipher(&key).ok_or(damaged(()))?.seal_in_place_separate_tag(
            nonce(),
            Aad::from(header.context()),
            &mut ciphertext,
        );
        ciphertext.extend(tag.map_err(damaged)?.as_ref());
        let backup = CaBackup {
            format: FORMAT,
            header: header.clone(),
            key_id,
            wrapped_key: bytes,
            ciphertext,
        };
        store.create(&name, &record::write(&backup).map_err(damaged)?).await?;
        all = list(store).await?.1;
    }
    let overtaken =
        || KeyStorageError::Retryable("another server has stored a different CA".to_owned());
    all.pop()
        .filter(|it| it.header == *header)
        .ok_or_else(overtaken)?
        .decrypt(encryption)
        .await
        .map(drop)
}

/// Decrypts the newest backup. A `rebuilt` instance gets its predecessor's instead, unless it has had that CA already.
///
/// # Errors
/// Fails if the store or the encryption does.
pub async fn read(
    store: &dyn KeyStore,
    encryption: &dyn KeyEncryption,
    rebuilt: Option<&str>,
) -> Result<Option<Secret>> {
    let mut all = list(store).await?.1;
    if let Some(at) = all.iter().rposition(|it| Some(it.header.instance.as_str()) != rebuilt)
        && all[at + 1..].iter().all(|it| it.header.digest != all[at].header.digest)
    {
        all.truncate(at + 1);
    }
    let Some(newest) = all.pop() else { return Ok(None) };
    newest.decrypt(encryption).await.map(Some)
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::fake_encryption::FakeEncryption;
    use vaultyard_testkit::fake_store::FakeStore;
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;

    #[tokio::test]
    async fn a_rebuilt_cluster_gets_its_predecessor_s_ca_until_it_has_had_it() {
        let (store, encryption, random) =
            (FakeStore::default(), FakeEncryption::default(), SeededRandom::new(1));
        for (instance, ca, expected) in [
            ("a", "first", "first"),
            ("a", "first", "first"),
            ("b", "interim", "first"),
            ("b", "first", "first"),
            ("b", "rotated", "rotated"),
        ] {
            let content = Secret::new(ca.into());
            let label = CaLabel::new(instance.to_owned(), &content, "");
            ensure(&store, &encryption, (&label, &content), &random).await.unwrap();
            for (rebuilt, expected) in [(Some(instance), expected), (None, ca)] {
                assert_eq!(
                    read(&store, &encryption, rebuilt).await.unwrap().unwrap().expose_text(),
                    Some(expected)
                );
            }
        }
        assert_eq!(list(&store).await.unwrap().0, ObjectName::Ca(5));
    }
}
