//! Checks ownership before every write to the key store and the snapshot store.

use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_keys::owner::Event;
use vaultyard_keys::stored;
use vaultyard_model::cluster::Store;
use vaultyard_model::port::key_storage::{Create, KeyStorageError, KeyStore, Object, ObjectName};
use vaultyard_snapshots::folder::Folder;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::repository::tenancy::{Guest, Tenancy};

use super::{Role, Stores};
use crate::key_store;

impl Stores {
    /// Returns the key store. It is claimed at the first write, and refuses writes if it belongs to
    /// another instance. Reads always work, because a recovery starts with another instance's keys.
    pub fn keys(self: &Arc<Self>) -> Arc<dyn KeyStore> {
        Arc::new(GuardedKeys(self.clone()))
    }

    /// Returns the snapshots in this directory and in the store that the document names.
    pub fn snapshots(self: &Arc<Self>, directory: PathBuf, store: &Store) -> SnapshotRepository {
        SnapshotRepository::new(Folder::at(directory), key_store::for_snapshots(store))
            .guarded_by(self.clone())
    }
}

struct GuardedKeys(Arc<Stores>);

#[async_trait]
impl KeyStore for GuardedKeys {
    fn describe(&self) -> String {
        self.0.keys.describe()
    }

    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError> {
        let foreign = match name {
            ObjectName::Probe(_) => None,
            // This starts a new cluster. It claims nothing unless it can have everything.
            ObjectName::Intent(_) => match self.0.foreign().await.into_iter().next() {
                None => self.0.claim().await?,
                foreign => foreign,
            },
            _ => self.0.record(Role::Keys, Event::Claimed).await?,
        };
        match foreign {
            Some(foreign) => Err(KeyStorageError::Fatal(foreign.to_string())),
            None => self.0.keys.create(name, bytes).await,
        }
    }

    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError> {
        self.0.keys.read(name).await
    }

    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError> {
        self.0.keys.discard_probe(probe).await
    }
}

#[async_trait]
impl Tenancy for Stores {
    async fn as_guest(&self) -> Result<Option<Guest>, KeyStorageError> {
        let ownership = self.ownership(Role::Snapshots).await?;
        let has_owner = ownership.is_some_and(|found| found.owner.is_some());
        let snapshots = self.foreign_of(Role::Snapshots).await?;
        if has_owner && snapshots.is_none() {
            return Ok(None);
        }
        // An unowned snapshot store belongs to the owner of the keys.
        let keys = self.foreign_of(Role::Keys).await?;
        let owns_keys = keys.is_none();
        let Some(foreign) = snapshots.or(keys) else { return Ok(None) };
        let generation = stored::look(&*self.keys).await?.generation().cloned();
        Ok(Some(Guest { generation, owns_keys, refusal: foreign.to_string() }))
    }
}
