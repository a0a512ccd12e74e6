//! An in-memory key store that can fail, lose data, roll back and return wrong results.

use std::collections::BTreeMap;
use std::sync::Mutex;

use async_trait::async_trait;
use vaultyard_model::port::key_storage::{Create, KeyStorageError, KeyStore, Object, ObjectName};

use crate::lock::lock;

/// A way in which the store violates its contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lie {
    /// It reports that an object was created, but stores nothing.
    KeepsNothing,
    /// It returns different bytes than were stored.
    ReturnsOther,
    /// It overwrites existing objects and reports them as created.
    Overwrites,
}

/// An in-memory key store.
#[derive(Debug, Default)]
pub struct FakeStore {
    state: Mutex<State>,
}

#[derive(Debug, Default, Clone)]
struct State {
    objects: BTreeMap<ObjectName, Vec<u8>>,
    failure: Option<KeyStorageError>,
    lie: Option<Lie>,
}

/// A point-in-time copy of a store's contents.
#[derive(Debug, Clone)]
pub struct Contents(BTreeMap<ObjectName, Vec<u8>>);

impl FakeStore {
    /// Makes every call fail with `failure`. `None` clears the failure.
    pub fn fail(&self, failure: Option<KeyStorageError>) {
        lock(&self.state).failure = failure;
    }

    /// Sets or clears the contract violation.
    pub fn lie(&self, lie: Option<Lie>) {
        lock(&self.state).lie = lie;
    }

    /// Returns a copy of the contents.
    pub fn contents(&self) -> Contents {
        Contents(lock(&self.state).objects.clone())
    }

    /// Restores earlier contents. [`Contents::nothing`] empties the store.
    pub fn roll_back(&self, contents: Contents) {
        lock(&self.state).objects = contents.0;
    }

    /// Returns the names of all objects.
    pub fn names(&self) -> Vec<ObjectName> {
        lock(&self.state).objects.keys().cloned().collect()
    }

    /// Changes the bytes of an object, as a damaged disk would.
    pub fn damage(&self, name: &ObjectName, change: impl FnOnce(&mut Vec<u8>)) {
        if let Some(bytes) = lock(&self.state).objects.get_mut(name) {
            change(bytes);
        }
    }
}

impl Contents {
    /// Returns the contents of an empty store.
    pub fn nothing() -> Self {
        Self(BTreeMap::new())
    }
}

#[async_trait]
impl KeyStore for FakeStore {
    fn describe(&self) -> String {
        "a fake store".to_owned()
    }

    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError> {
        let mut state = lock(&self.state);
        if let Some(failure) = &state.failure {
            return Err(failure.clone());
        }
        if state.objects.contains_key(name) && state.lie != Some(Lie::Overwrites) {
            return Ok(Create::Exists);
        }
        if state.lie != Some(Lie::KeepsNothing) {
            state.objects.insert(name.clone(), bytes.to_vec());
        }
        Ok(Create::Created(1))
    }

    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError> {
        let state = lock(&self.state);
        if let Some(failure) = &state.failure {
            return Err(failure.clone());
        }
        Ok(state.objects.get(name).map(|bytes| {
            let mut bytes = bytes.clone();
            if let (Some(Lie::ReturnsOther), Some(last)) = (state.lie, bytes.last_mut()) {
                *last ^= 1;
            }
            Object { bytes, version: 1 }
        }))
    }

    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError> {
        let mut state = lock(&self.state);
        if let Some(failure) = &state.failure {
            return Err(failure.clone());
        }
        state.objects.remove(&ObjectName::Probe(probe.to_owned()));
        Ok(())
    }
}
