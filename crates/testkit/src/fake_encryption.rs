//! An insecure key encryption that satisfies the contract.

use std::sync::Mutex;

use async_trait::async_trait;
use vaultyard_model::Secret;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorage, KeyStorageError, WrappedKey};

use crate::lock::lock;

/// Wraps keys with XOR and stores the context with them. Supports failure injection.
#[derive(Debug)]
pub struct FakeEncryption {
    key_id: String,
    failure: Mutex<Option<KeyStorageError>>,
}

impl Default for FakeEncryption {
    fn default() -> Self {
        Self::called("1")
    }
}

impl FakeEncryption {
    /// Creates an encryption with a named key, which cannot unwrap what other keys wrapped.
    pub fn called(name: &str) -> Self {
        Self { key_id: format!("fake/{name}"), failure: Mutex::default() }
    }

    /// Makes every call fail with `failure`. `None` clears the failure.
    pub fn fail(&self, failure: Option<KeyStorageError>) {
        *lock(&self.failure) = failure;
    }

    fn check(&self) -> Result<(), KeyStorageError> {
        lock(&self.failure).clone().map_or(Ok(()), Err)
    }
}

const MASK: u8 = 0x5a;

/// Returns a checksum that detects any flipped bit, in place of an authentication tag.
fn tag(parts: [&[u8]; 2]) -> [u8; 8] {
    let mut sum = 0xcbf2_9ce4_8422_2325_u64;
    for byte in parts.into_iter().flatten() {
        sum = (sum ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    }
    sum.to_be_bytes()
}

#[async_trait]
impl KeyEncryption for FakeEncryption {
    fn describe(&self) -> KeyStorage {
        KeyStorage { location: "a fake".to_owned(), key_beside_data: false }
    }

    async fn wrap_key(&self, key: &Secret, context: &[u8]) -> Result<WrappedKey, KeyStorageError> {
        self.check()?;
        let mut bytes: Vec<u8> = key.expose().iter().map(|byte| byte ^ MASK).collect();
        let tag = tag([&bytes, context]);
        bytes.extend_from_slice(&tag);
        Ok(WrappedKey { key_id: self.key_id.clone(), bytes })
    }

    async fn unwrap_key(
        &self,
        key: &WrappedKey,
        context: &[u8],
    ) -> Result<Secret, KeyStorageError> {
        self.check()?;
        let changed = || KeyStorageError::Fatal("the wrapped key was changed".to_owned());
        if key.key_id != self.key_id {
            return Err(KeyStorageError::Fatal(format!("there is no key {}", key.key_id)));
        }
        let (bytes, found) = key.bytes.split_last_chunk::<8>().ok_or_else(changed)?;
        if tag([bytes, context]) != *found {
            return Err(changed());
        }
        Ok(Secret::new(bytes.iter().map(|byte| byte ^ MASK).collect()))
    }
}
