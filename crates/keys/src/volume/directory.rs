//! Stores a server's records in a directory next to its data.

use std::io;
use std::path::{Path, PathBuf};

use async_trait::async_trait;
use tokio::task::spawn_blocking;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::volume::{Record, Volume};

use crate::store::directory::failed;
use vaultyard_durable::{self as durable, PRIVATE};

/// A directory with one file per record. It is on the server's volume, outside the data directory.
#[derive(Debug, Clone)]
pub struct DirectoryVolume {
    folder: PathBuf,
}

impl DirectoryVolume {
    /// Opens the directory, creating it with mode 0700 if necessary.
    ///
    /// # Errors
    /// Fails if the directory cannot be created.
    pub fn open(folder: PathBuf) -> io::Result<Self> {
        durable::make_private_folder(&folder)?;
        Ok(Self { folder })
    }

    async fn with<T: Send + 'static>(
        &self,
        record: Record,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, KeyStorageError> {
        let path = self.folder.join(record.file_name());
        let done = spawn_blocking(move || work(&path).map_err(|error| failed(&path, &error))).await;
        done.unwrap_or_else(|error| Err(KeyStorageError::Retryable(error.to_string())))
    }
}

#[async_trait]
impl Volume for DirectoryVolume {
    async fn read(&self, record: Record) -> Result<Option<Vec<u8>>, KeyStorageError> {
        self.with(record, durable::read_in_existing_dir).await
    }

    async fn write(&self, record: Record, bytes: &[u8]) -> Result<(), KeyStorageError> {
        let bytes = bytes.to_vec();
        self.with(record, move |path| durable::replace(path, &bytes, PRIVATE)).await
    }

    async fn remove(&self, record: Record) -> Result<(), KeyStorageError> {
        self.with(record, durable::remove).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_directory_satisfies_the_volume_contract() {
        let folder = tempfile::tempdir().unwrap();
        let volume = DirectoryVolume::open(folder.path().join("records")).unwrap();
        vaultyard_testkit::contract::volume(&volume).await;
    }
}
