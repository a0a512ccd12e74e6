//! An in-memory snapshot store with failure injection.

use std::collections::BTreeMap;
use std::sync::Mutex;

use async_trait::async_trait;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::{Pieces, SnapshotStore, Stored};

use crate::lock::lock;

/// An in-memory snapshot store.
#[derive(Debug, Default)]
pub struct FakeSnapshots {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    objects: BTreeMap<String, Vec<u8>>,
    failure: Option<KeyStorageError>,
    locked_away: Option<String>,
    reads: usize,
}

impl FakeSnapshots {
    /// Makes every call fail with `failure`. `None` clears the failure.
    pub fn fail(&self, failure: Option<KeyStorageError>) {
        lock(&self.state).failure = failure;
    }

    /// Makes an object unreadable. It is still listed.
    pub fn lock_away(&self, name: &str) {
        lock(&self.state).locked_away = Some(name.to_owned());
    }

    /// Returns the number of reads so far.
    pub fn reads(&self) -> usize {
        lock(&self.state).reads
    }

    /// Stores an object, replacing any existing one.
    pub fn put(&self, name: &str, bytes: &[u8]) {
        lock(&self.state).objects.insert(name.to_owned(), bytes.to_vec());
    }

    fn objects<T>(
        &self,
        act: impl FnOnce(&mut BTreeMap<String, Vec<u8>>) -> T,
    ) -> Result<T, KeyStorageError> {
        let mut state = lock(&self.state);
        match state.failure.clone() {
            Some(failure) => Err(failure),
            None => Ok(act(&mut state.objects)),
        }
    }
}

#[async_trait]
impl SnapshotStore for FakeSnapshots {
    fn describe(&self) -> String {
        "memory".to_owned()
    }

    async fn list(&self) -> Result<Vec<Stored>, KeyStorageError> {
        let stored = |(name, bytes): (&String, &Vec<u8>)| Stored {
            name: name.clone(),
            bytes: bytes.len() as u64,
        };
        self.objects(|objects| objects.iter().map(stored).collect())
    }

    async fn read(
        &self,
        name: &str,
        from: u64,
        length: usize,
    ) -> Result<Option<Vec<u8>>, KeyStorageError> {
        {
            let mut state = lock(&self.state);
            state.reads += 1;
            if state.locked_away.as_deref() == Some(name) {
                return Err(KeyStorageError::Fatal(format!("{name} is locked away")));
            }
        }
        let from = usize::try_from(from).unwrap_or(usize::MAX);
        let part = |bytes: &Vec<u8>| bytes.iter().skip(from).take(length).copied().collect();
        self.objects(|objects| objects.get(name).map(part))
    }

    async fn create(&self, name: &str, pieces: &mut dyn Pieces) -> Result<bool, KeyStorageError> {
        let mut bytes = Vec::new();
        let unread = |error: std::io::Error| KeyStorageError::Fatal(error.to_string());
        while let Some(piece) = pieces.next().await.map_err(unread)? {
            bytes.extend(piece);
        }
        self.objects(|objects| {
            let is_new = !objects.contains_key(name);
            objects.entry(name.to_owned()).or_insert(bytes);
            is_new
        })
    }

    async fn remove(&self, name: &str) -> Result<(), KeyStorageError> {
        self.objects(|objects| drop(objects.remove(name)))
    }
}
