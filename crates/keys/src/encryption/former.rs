//! Migration between key encryption backends: the former backend still decrypts what it encrypted.

use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_model::Secret;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorage, KeyStorageError, WrappedKey};

/// Encrypts with the current backend and decrypts with either.
pub struct WithFormer {
    /// The backend that encrypts.
    pub current: Arc<dyn KeyEncryption>,
    /// The previous backend, used only to decrypt.
    pub former: Arc<dyn KeyEncryption>,
}

#[async_trait]
impl KeyEncryption for WithFormer {
    fn describe(&self) -> KeyStorage {
        let (current, former) = (self.current.describe(), self.former.describe());
        KeyStorage {
            location: format!("{}, formerly {}", current.location, former.location),
            // Keys encrypted by the former backend remain in the store and unseal the same servers.
            key_beside_data: current.key_beside_data || former.key_beside_data,
        }
    }

    async fn wrap_key(&self, key: &Secret, context: &[u8]) -> Result<WrappedKey, KeyStorageError> {
        self.current.wrap_key(key, context).await
    }

    async fn unwrap_key(
        &self,
        key: &WrappedKey,
        context: &[u8],
    ) -> Result<Secret, KeyStorageError> {
        let current = match self.current.unwrap_key(key, context).await {
            Ok(opened) => return Ok(opened),
            Err(current) => current,
        };
        let former = match self.former.unwrap_key(key, context).await {
            Ok(opened) => return Ok(opened),
            Err(former) => former,
        };
        // A backend that is temporarily unavailable may hold the right key.
        Err(match (current, former) {
            (KeyStorageError::Fatal(current), KeyStorageError::Fatal(former)) => {
                KeyStorageError::Fatal(format!(
                    "{current}; with spec.keys.formerEncryption: {former}"
                ))
            }
            (passing @ KeyStorageError::Retryable(_), _) | (_, passing) => passing,
        })
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::contract;
    use vaultyard_testkit::fake_encryption::FakeEncryption;

    use super::*;

    fn key() -> Secret {
        Secret::new(vec![7; 32])
    }

    #[tokio::test]
    async fn the_combined_encryption_satisfies_the_contract() {
        let (current, former) = (FakeEncryption::called("new"), FakeEncryption::called("old"));
        let both = WithFormer { current: Arc::new(current), former: Arc::new(former) };
        contract::key_encryption(&both).await;
    }

    #[tokio::test]
    async fn the_former_encryption_decrypts_but_no_longer_encrypts() {
        let (current, former) = (FakeEncryption::called("new"), FakeEncryption::called("old"));
        let (current, former) = (Arc::new(current), Arc::new(former));
        let earlier = former.wrap_key(&key(), b"context").await.unwrap();
        let both = WithFormer { current: current.clone(), former: former.clone() };
        let opened = both.unwrap_key(&earlier, b"context").await.unwrap();
        assert!(opened.same_as(&key()));
        let now = both.wrap_key(&key(), b"context").await.unwrap();
        assert!(current.unwrap_key(&now, b"context").await.is_ok());
        assert!(former.unwrap_key(&now, b"context").await.is_err());
    }

    #[tokio::test]
    async fn a_failure_is_retryable_while_either_encryption_is_unavailable() {
        let away = || Some(KeyStorageError::Retryable("away".to_owned()));
        for is_current in [true, false] {
            let (current, former) = (FakeEncryption::called("new"), FakeEncryption::called("old"));
            let opens = if is_current { &current } else { &former };
            let wrapped = opens.wrap_key(&key(), b"context").await.unwrap();
            opens.fail(away());
            let both = WithFormer { current: Arc::new(current), former: Arc::new(former) };
            let error = both.unwrap_key(&wrapped, b"context").await.err().unwrap();
            assert!(error.is_retryable(), "{error}");
        }
    }
}
