//! A stand-in for a snapshot store that cannot be opened, so that the cluster can still run and unseal.

use async_trait::async_trait;
use vaultyard_model::cluster::Store;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::{Pieces, SnapshotStore, Stored};

use crate::failure::Failure;

/// A snapshot store whose operations all return the error from opening it.
pub(super) struct Shut {
    place: String,
    why: String,
}

impl Shut {
    pub(super) fn from_failure(store: &Store, failure: &Failure) -> Self {
        Self { place: format!("bucket {store}"), why: failure.in_full() }
    }

    fn refuse<T>(&self) -> Result<T, KeyStorageError> {
        Err(KeyStorageError::Fatal(self.why.clone()))
    }
}

#[async_trait]
impl SnapshotStore for Shut {
    fn describe(&self) -> String {
        self.place.clone()
    }

    async fn list(&self) -> Result<Vec<Stored>, KeyStorageError> {
        self.refuse()
    }

    async fn read(&self, _: &str, _: u64, _: usize) -> Result<Option<Vec<u8>>, KeyStorageError> {
        self.refuse()
    }

    async fn create(&self, _: &str, _: &mut dyn Pieces) -> Result<bool, KeyStorageError> {
        self.refuse()
    }

    async fn remove(&self, _: &str) -> Result<(), KeyStorageError> {
        self.refuse()
    }
}
