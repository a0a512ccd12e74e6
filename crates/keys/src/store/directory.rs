//! A key store in a directory.

use std::io;
use std::path::{Path, PathBuf};

use async_trait::async_trait;
use tokio::task::spawn_blocking;
use vaultyard_model::port::key_storage::{Create, KeyStorageError, KeyStore, Object, ObjectName};

use vaultyard_durable as durable;

/// A directory with one file per object. Files are created with a hard link, which never overwrites.
#[derive(Debug, Clone)]
pub struct DirectoryStore {
    folder: PathBuf,
}

impl DirectoryStore {
    /// Opens the directory, creating it with mode 0700 if necessary.
    ///
    /// # Errors
    /// Fails if the directory cannot be created.
    pub fn open(folder: PathBuf) -> io::Result<Self> {
        durable::make_private_folder(&folder)?;
        Ok(Self { folder })
    }

    /// Uses an existing directory. If it is missing, every call fails.
    pub fn existing(folder: PathBuf) -> Self {
        Self { folder }
    }

    async fn with<T: Send + 'static>(
        &self,
        name: &ObjectName,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, KeyStorageError> {
        let path = self.folder.join(name.to_string());
        let done = spawn_blocking(move || work(&path).map_err(|error| failed(&path, &error))).await;
        done.unwrap_or_else(|error| Err(KeyStorageError::Retryable(error.to_string())))
    }
}

/// Classifies an I/O error. Most are permanent; a few, such as a full disk, are retryable.
pub(crate) fn failed(path: &Path, error: &io::Error) -> KeyStorageError {
    let text = format!("{}: {error}", path.display());
    match error.kind() {
        io::ErrorKind::StorageFull
        | io::ErrorKind::QuotaExceeded
        | io::ErrorKind::Interrupted
        | io::ErrorKind::TimedOut
        | io::ErrorKind::ResourceBusy => KeyStorageError::Retryable(text),
        _ => KeyStorageError::Fatal(text),
    }
}

#[async_trait]
impl KeyStore for DirectoryStore {
    fn describe(&self) -> String {
        format!("directory {}", self.folder.display())
    }

    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError> {
        let bytes = bytes.to_vec();
        let created = self.with(name, move |path| durable::create(path, &bytes)).await?;
        Ok(if created { Create::Created(1) } else { Create::Exists })
    }

    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError> {
        let bytes = self.with(name, durable::read_in_existing_dir).await?;
        Ok(bytes.map(|bytes| Object { bytes, version: 1 }))
    }

    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError> {
        self.with(&ObjectName::Probe(probe.to_owned()), durable::remove).await
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[tokio::test]
    async fn a_directory_satisfies_the_key_store_contract() {
        let folder = tempfile::tempdir().unwrap();
        let store = DirectoryStore::open(folder.path().join("keys")).unwrap();
        vaultyard_testkit::contract::key_store(&store).await;
    }

    #[tokio::test]
    async fn only_the_owner_can_read_an_object() {
        let folder = tempfile::tempdir().unwrap();
        let store = DirectoryStore::open(folder.path().join("keys")).unwrap();
        store.create(&ObjectName::Keys(1), b"{}").await.unwrap();
        let mode = |path: &str| folder.path().join(path).metadata().unwrap().permissions().mode();
        assert_eq!(mode("keys/keys-0001.json") & 0o777, 0o600);
        assert_eq!(mode("keys") & 0o777, 0o700);
    }

    #[tokio::test]
    async fn a_missing_directory_is_an_error_and_not_an_empty_store() {
        let folder = tempfile::tempdir().unwrap();
        let store = DirectoryStore::open(folder.path().join("keys")).unwrap();
        std::fs::remove_dir(folder.path().join("keys")).unwrap();
        assert!(matches!(store.read(&ObjectName::Keys(1)).await, Err(KeyStorageError::Fatal(_))));
    }
}
