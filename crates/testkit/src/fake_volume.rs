//! An in-memory volume for a server's records.

use std::collections::BTreeMap;
use std::sync::Mutex;

use async_trait::async_trait;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::volume::{Record, Volume};

use crate::lock::lock;

/// An in-memory volume that can simulate write failures and data loss.
#[derive(Debug, Default)]
pub struct FakeVolume {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    records: BTreeMap<Record, Vec<u8>>,
    refuses_writes: Option<KeyStorageError>,
}

impl FakeVolume {
    /// Makes every write fail with `failure`. `None` clears the failure.
    pub fn refuse_writes(&self, failure: Option<KeyStorageError>) {
        lock(&self.state).refuses_writes = failure;
    }

    /// Deletes all records.
    pub fn lose(&self) {
        lock(&self.state).records.clear();
    }

    /// Returns whether the record exists.
    pub fn has(&self, record: Record) -> bool {
        lock(&self.state).records.contains_key(&record)
    }

    /// Changes the bytes of a record, as a damaged disk would.
    pub fn damage(&self, record: Record, change: impl FnOnce(&mut Vec<u8>)) {
        if let Some(bytes) = lock(&self.state).records.get_mut(&record) {
            change(bytes);
        }
    }
}

#[async_trait]
impl Volume for FakeVolume {
    async fn read(&self, record: Record) -> Result<Option<Vec<u8>>, KeyStorageError> {
        Ok(lock(&self.state).records.get(&record).cloned())
    }

    async fn write(&self, record: Record, bytes: &[u8]) -> Result<(), KeyStorageError> {
        let mut state = lock(&self.state);
        match &state.refuses_writes {
            Some(failure) => Err(failure.clone()),
            None => {
                state.records.insert(record, bytes.to_vec());
                Ok(())
            }
        }
    }

    async fn remove(&self, record: Record) -> Result<(), KeyStorageError> {
        lock(&self.state).records.remove(&record);
        Ok(())
    }
}
