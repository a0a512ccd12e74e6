//! Tests an encryption backend and a key store with throwaway data.

use vaultyard_model::Secret;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{
    Create, KeyEncryption, KeyStorageError, KeyStore, ObjectName,
};

use crate::text::hex;

const CONTEXT: &[u8] = b"vaultyard probe";

/// Encrypts a random key and decrypts it again.
///
/// # Errors
/// [`KeyStorageError`]. `Fatal` if the decrypted key differs.
pub async fn encryption(
    encryption: &dyn KeyEncryption,
    random: &dyn Random,
) -> Result<(), KeyStorageError> {
    let key = Secret::new(bytes(random)?.to_vec());
    let wrapped = encryption.wrap_key(&key, CONTEXT).await?;
    let unwrapped = encryption.unwrap_key(&wrapped, CONTEXT).await?;
    if unwrapped.same_as(&key) {
        return Ok(());
    }
    let place = encryption.describe().location;
    Err(KeyStorageError::Fatal(format!("{place} failed an encrypt-decrypt round trip")))
}

/// Creates a random object, reads it, checks that it cannot be overwritten, and deletes it.
///
/// # Errors
/// [`KeyStorageError`]. `Fatal` if the store loses or overwrites the object.
pub async fn store(store: &dyn KeyStore, random: &dyn Random) -> Result<(), KeyStorageError> {
    let (id, bytes) = (hex(&bytes(random)?[..16]), bytes(random)?);
    let name = ObjectName::Probe(id.clone());
    let lies = |what: &str| {
        KeyStorageError::Fatal(format!("{} {what}; use another store", store.describe()))
    };
    if store.create(&name, &bytes).await? == Create::Exists {
        return Err(lies("reports that an object with a random name exists"));
    }
    match store.read(&name).await? {
        None => return Err(lies("accepts an object but does not return it")),
        Some(object) if object.bytes != bytes => {
            return Err(lies("returns different bytes than were written"));
        }
        Some(_) => {}
    }
    if store.create(&name, b"another").await? != Create::Exists {
        return Err(lies("overwrites objects that must only be created"));
    }
    store.discard_probe(&id).await
}

fn bytes(random: &dyn Random) -> Result<[u8; 32], KeyStorageError> {
    let mut bytes = [0; 32];
    random.fill(&mut bytes).map_err(KeyStorageError::Retryable)?;
    Ok(bytes)
}
