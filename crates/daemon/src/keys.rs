//! The key store and key encryption of a local cluster.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_keys::encryption::local::LocalEncryption;
use vaultyard_keys::last_unsealed::UnsealLog;
use vaultyard_keys::store::directory::DirectoryStore;
use vaultyard_keys::stored::{self, KeyRing, LoadError};
use vaultyard_keys::{copy, envelope, rekey};
use vaultyard_model::cluster::Store;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_runtime::failure::{Advice, Failure, bad_input, cannot, failed};
use vaultyard_runtime::faults;
use vaultyard_runtime::key_store::{self, Missing, Own};
use vaultyard_runtime::ownership::{Role, Stores};
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_local::{Paths, StateDirectory};
use vaultyard_vault::Authorised;

use super::state::{self, LocalState};
use super::{document, ownership};
use crate::error::DaemonError;

/// The key store and the encryption of a cluster.
#[derive(Clone)]
pub struct KeyStorage {
    /// The store of the encrypted keys.
    pub store: Arc<dyn KeyStore>,
    /// The key encryption.
    pub encryption: Arc<dyn KeyEncryption>,
    /// When they last unsealed a server.
    pub log: UnsealLog,
    /// All stores of the cluster, and their owner.
    pub stores: Arc<Stores>,
}

impl KeyStorage {
    /// Loads and decrypts the cluster's current keys.
    pub async fn load(&self, cluster: &ClusterName) -> Result<envelope::Keys, Failure> {
        stored::load_settled(cluster, &*self.store, &*self.encryption).await.map_err(failed)
    }

    /// Returns the ports for a rekey on this leader.
    pub fn ports<'a>(&'a self, cluster: &'a Cluster, leader: Authorised<'a>) -> rekey::Ports<'a> {
        rekey::Ports {
            cluster: &cluster.name,
            kind: cluster.key_kind(),
            leader,
            store: &*self.store,
            encryption: &*self.encryption,
            random: &SystemRandom,
            faults: faults::hook(),
        }
    }

    /// Loads the cluster's current and former keys.
    pub async fn load_all(&self, cluster: &ClusterName) -> Result<KeyRing, Failure> {
        stored::load_all(cluster, &*self.store, &*self.encryption).await.map_err(failed)
    }
}

/// Opens the cluster in the state directory, and its key storage.
pub async fn open_from_state(state: Option<&Path>) -> Result<(LocalState, KeyStorage), Failure> {
    let known = state::known(state)?;
    let key_storage = open(&known.document.cluster, &known.state, Missing::Refuse).await?;
    Ok((known, key_storage))
}

/// Rejects a document whose encryption cannot decrypt the stored keys: servers would stay sealed.
pub(crate) async fn refuse_unopened(state: &StateDirectory, new: &Cluster) -> Result<(), Failure> {
    let Some(old) = document::from_state(state)? else { return Ok(()) };
    if old.cluster.keys == new.keys {
        return Ok(());
    }
    // A cluster that was denied another cluster's store has no keys to protect.
    if !ownership::was_initialised(state) && !ownership::owns_keys(&old.cluster, state).await {
        return Ok(());
    }
    let key_storage = open(new, state, Missing::Refuse).await?;
    let copied = old.cluster.keys.store == new.keys.store
        || is_copied(&old.cluster, state, &*key_storage.store).await?;
    match stored::load(&new.name, &*key_storage.store, &*key_storage.encryption).await {
        Ok(_) => Ok(()),
        Err(LoadError::NoKeys { .. }) if copied => Ok(()),
        Err(error) => Err(DaemonError::KeysDoNotOpen(error).bad_input()),
    }
}

/// Checks that the new store has everything in the previous one. Returns `false` if that cannot be read, in which
/// case the new store must contain keys.
async fn is_copied(
    old: &Cluster,
    state: &StateDirectory,
    new: &dyn KeyStore,
) -> Result<bool, Failure> {
    let before = open(old, state, Missing::Refuse).await?.store;
    match copy::missing(&*before, new).await {
        Ok(None) => Ok(true),
        Ok(Some(name)) => {
            let (new, name, before) = (new.describe(), name.to_string(), before.describe());
            Err(DaemonError::KeysNotCopied { new, name, before }.bad_input())
        }
        Err(_) => Ok(false),
    }
}

/// Opens the key store that the document in this file specifies.
pub async fn store_of(known: &LocalState, file: &Path) -> Result<Arc<dyn KeyStore>, Failure> {
    let document = document::from_file(file)?;
    known.state.refuse_other(&document.cluster.name).map_err(failed)?;
    if let Store::Directory { path } = &document.cluster.keys.store {
        let folder = path.clone().unwrap_or_else(|| known.state.paths().keys());
        DirectoryStore::open(folder.clone()).map_err(cannot("use", &folder))?;
    }
    Ok(ownership::stores(&document.cluster, &known.state)?.keys())
}

/// Opens the key store and its encryption.
pub async fn open(
    cluster: &Cluster,
    state: &StateDirectory,
    missing: Missing,
) -> Result<KeyStorage, Failure> {
    let (paths, stores) = (state.paths(), ownership::stores(cluster, state)?);
    let encryption = match key_store::open(&cluster.keys, &StateFolder { paths, missing }).await {
        Ok((_, encryption)) => encryption,
        // For another cluster's store, report the ownership instead of a lost key-encryption key.
        Err(failure) => {
            let foreign = stores.foreign().await.into_iter().find(|it| it.role == Role::Keys);
            return Err(foreign.map_or(failure, bad_input));
        }
    };
    let log = UnsealLog::new(paths.last_unsealed());
    Ok(KeyStorage { store: stores.keys(), encryption, log, stores })
}

/// The key store and key-encryption key in the state directory.
struct StateFolder<'a> {
    paths: &'a Paths,
    missing: Missing,
}

#[async_trait]
impl Own for StateFolder<'_> {
    async fn store(&self, path: Option<&Path>) -> Result<Arc<dyn KeyStore>, Failure> {
        let folder = path.map_or_else(|| self.paths.keys(), Path::to_owned);
        // Create the directory only before the first key. If it is missing later it was lost, and an empty one would
        // obstruct restoring it.
        let used = key_file(self.paths).exists() || self.paths.last_unsealed().exists();
        let store = match self.missing {
            Missing::Create if !used => {
                DirectoryStore::open(folder.clone()).map_err(cannot("use", &folder))?
            }
            Missing::Create | Missing::Refuse => DirectoryStore::existing(folder),
        };
        Ok(Arc::new(store))
    }

    async fn encryption(&self, store: &dyn KeyStore) -> Result<Arc<dyn KeyEncryption>, Failure> {
        let (file, random) = (key_file(self.paths), Arc::new(SystemRandom));
        let encryption = match self.missing {
            Missing::Create => LocalEncryption::open_or_create(file, store, random).await,
            Missing::Refuse => LocalEncryption::open(file, store, random),
        };
        Ok(Arc::new(encryption.map_err(failed)?))
    }
}

/// Returns the path of the key-encryption key.
pub(crate) fn key_file(paths: &Paths) -> PathBuf {
    paths.key_encryption().join("key-encryption.key")
}
