//! The records that the unsealer stores on a server's volume, next to the server's data.

use async_trait::async_trait;

use super::key_storage::KeyStorageError;

/// An unsealer record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Record {
    /// The intent to initialise this server: the same bytes as in the store.
    Intent,
    /// The encrypted response of `sys/init`, held until it is verified in the store.
    Answer,
    /// Records that the keys of this server's intent were verified in the store. From then on the server may have been
    /// unsealed and may hold data.
    Released,
}

impl Record {
    /// All record kinds.
    pub const ALL: [Self; 3] = [Self::Intent, Self::Answer, Self::Released];

    /// Returns the record's file name.
    pub fn file_name(self) -> &'static str {
        match self {
            Self::Intent => "intent.json",
            Self::Answer => "answer.json",
            Self::Released => "released.json",
        }
    }
}

/// The unsealer's records on one server's volume. Survives a wipe of the server's data.
#[async_trait]
pub trait Volume: Send + Sync {
    /// Reads a record. Returns `None` if it does not exist.
    ///
    /// # Errors
    /// [`KeyStorageError`] if its existence or content cannot be determined.
    async fn read(&self, record: Record) -> Result<Option<Vec<u8>>, KeyStorageError>;

    /// Writes a record atomically: write a temporary file, fsync, rename, fsync the directory.
    ///
    /// # Errors
    /// [`KeyStorageError`]. The record is then unchanged.
    async fn write(&self, record: Record, bytes: &[u8]) -> Result<(), KeyStorageError>;

    /// Removes a record. A missing record is not an error.
    ///
    /// # Errors
    /// [`KeyStorageError`] if the record cannot be removed.
    async fn remove(&self, record: Record) -> Result<(), KeyStorageError>;
}
