//! Where the keys of a local cluster are, and what opens them.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_keys::encryption::local::LocalEncryption;
use vaultyard_keys::last_unsealed::UnsealLog;
use vaultyard_keys::store::directory::DirectoryStore;
use vaultyard_keys::stored::{self, KeyRing, LoadError};
use vaultyard_keys::{copy, envelope, rekey};
use vaultyard_model::cluster::Store;
use vaultyard_model::port::custody::{KeyEncryption, KeyStore};
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_runtime::failure::{Failure, bad_input, cannot, failed};
use vaultyard_runtime::faults;
use vaultyard_runtime::key_store::{self, Missing, Own};
use vaultyard_runtime::ownership::{Role, Stores};
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_local::{Paths, StateDirectory};
use vaultyard_vault::Authorised;

use super::state::{self, Known};
use super::{document, ownership};
use crate::error::DaemonError;

/// The key store and the encryption of a cluster.
#[derive(Clone)]
pub struct Custody {
    /// Where the encrypted keys are.
    pub store: Arc<dyn KeyStore>,
    /// What opens them.
    pub encryption: Arc<dyn KeyEncryption>,
    /// When they last unsealed a server.
    pub log: UnsealLog,
    /// All stores of the cluster, and their owner.
    pub stores: Arc<Stores>,
}

impl Custody {
    /// The keys of this cluster that count, decrypted.
    pub async fn load(&self, cluster: &ClusterName) -> Result<envelope::Keys, Failure> {
        stored::load_settled(cluster, &*self.store, &*self.encryption).await.map_err(failed)
    }

    /// What a rekey needs, with the leader and a login there.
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

    /// All that it has and had.
    pub async fn load_all(&self, cluster: &ClusterName) -> Result<KeyRing, Failure> {
        stored::load_all(cluster, &*self.store, &*self.encryption).await.map_err(failed)
    }
}

/// The cluster in the state directory, and where its keys are.
pub async fn of_state(state: Option<&Path>) -> Result<(Known, Custody), Failure> {
    let known = state::known(state)?;
    let custody = open(&known.document.cluster, &known.state, Missing::Refuse).await?;
    Ok((known, custody))
}

/// Refuses a document whose encryption does not open the keys that are kept. Servers would stay sealed.
pub(crate) async fn refuse_unopened(state: &StateDirectory, new: &Cluster) -> Result<(), Failure> {
    let Some(old) = document::of_state(state)? else { return Ok(()) };
    if old.cluster.keys == new.keys {
        return Ok(());
    }
    // A cluster that was refused another one's store has no keys to keep.
    if !ownership::was_initialised(state) && !ownership::owns_keys(&old.cluster, state).await {
        return Ok(());
    }
    let custody = open(new, state, Missing::Refuse).await?;
    let copied = old.cluster.keys.store == new.keys.store
        || is_copied(&old.cluster, state, &*custody.store).await?;
    match stored::load(&new.name, &*custody.store, &*custody.encryption).await {
        Ok(_) => Ok(()),
        Err(LoadError::NoKeys { .. }) if copied => Ok(()),
        Err(error) => Err(bad_input(DaemonError::KeysDoNotOpen(error))),
    }
}

/// Whether the new store has all that the one of before holds. Nobody knows it of one that is gone; then there must be keys in the
/// new one.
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
            Err(bad_input(DaemonError::KeysNotCopied { new, name, before }))
        }
        Err(_) => Ok(false),
    }
}

/// The store that the document in this file names.
pub async fn store_of(known: &Known, file: &Path) -> Result<Arc<dyn KeyStore>, Failure> {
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
) -> Result<Custody, Failure> {
    let (paths, stores) = (state.paths(), ownership::stores(cluster, state)?);
    let encryption = match key_store::open(&cluster.keys, &StateFolder { paths, missing }).await {
        Ok((_, encryption)) => encryption,
        // The key that opens another cluster's keys is not lost; it was never here.
        Err(failure) => {
            let foreign = stores.foreign().await.into_iter().find(|it| it.role == Role::Keys);
            return Err(foreign.map_or(failure, bad_input));
        }
    };
    let log = UnsealLog::new(paths.last_unsealed());
    Ok(Custody { store: stores.keys(), encryption, log, stores })
}

/// What stands in the state directory.
struct StateFolder<'a> {
    paths: &'a Paths,
    missing: Missing,
}

#[async_trait]
impl Own for StateFolder<'_> {
    async fn store(&self, path: Option<&Path>) -> Result<Arc<dyn KeyStore>, Failure> {
        let folder = path.map_or_else(|| self.paths.keys(), Path::to_owned);
        // The folder is made before the first key. One that is gone later was lost, and an empty one
        // in its place would only be in the way of what is brought back.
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

/// The file of the key-encryption key.
pub(crate) fn key_file(paths: &Paths) -> PathBuf {
    paths.key_encryption().join("key-encryption.key")
}
