//! Opens the key store and key encryption of a cluster on Kubernetes.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_keys::encryption::local::{LocalEncryption, key_text};
use vaultyard_keys::stored;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Keys, Store};
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorageError, KeyStore, KeyText};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::labels::labels;
use vaultyard_render::kubernetes::server_pod::KEY_FILES_FOLDER;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::key_store::{self, Missing, Opened, Own};
use vaultyard_runtime::ownership::{Identify, Role, Stores};
use vaultyard_runtime::system::{self, SystemRandom};
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::secret_text::SecretText;
use vaultyard_target_kubernetes::{Api, Reference, SecretStore};

use crate::{instance, pod};

/// Opens the key store and encryption from within a server pod. Creates the in-cluster key-encryption key if it is
/// missing and the store is empty.
pub async fn open(api: &Api, cluster: &Cluster) -> Result<Opened, Failure> {
    let (names, stores) = (&Names::for_cluster(cluster), stores(api, cluster)?);
    let keys = mounted(cluster).keys;
    let secrets = Secrets { api, names, random: Arc::new(SystemRandom), missing: Missing::Create };
    match key_store::open(&keys, &secrets).await {
        Ok((_, encryption)) => Ok((stores.keys(), encryption)),
        // If the store belongs to another cluster, report that instead of a lost key.
        Err(failure) => {
            let foreign = stores.foreign().await.into_iter().find(|it| it.role == Role::Keys);
            Err(foreign.map_or(failure, failed))
        }
    }
}

/// Returns the stores of the cluster, from within a server's pod.
pub(crate) fn stores(api: &Api, cluster: &Cluster) -> Result<Arc<Stores>, Failure> {
    stores_as(api, &mounted(cluster), instance::in_pod(&Names::for_cluster(cluster)))
}

/// Returns the cluster with the paths at which an unsealer has the files of its encryption and stores.
pub(crate) fn mounted(cluster: &Cluster) -> Cluster {
    let (mut cluster, directory) = (cluster.clone(), Path::new(KEY_FILES_FOLDER));
    cluster.keys = cluster.keys.with_files_in(directory);
    cluster.snapshots.store = cluster.snapshots.store.with_file_in(directory);
    cluster
}

/// Returns the stores that a document specifies, using the user's credentials.
pub async fn stores_from_outside(api: &Api, cluster: &Cluster) -> Result<Arc<Stores>, Failure> {
    stores_as(api, cluster, instance::from_outside(api, &Names::for_cluster(cluster)).await?)
}

fn stores_as(api: &Api, cluster: &Cluster, us: Identify) -> Result<Arc<Stores>, Failure> {
    let secrets =
        || SecretStore::new(api.clone(), Names::for_cluster(cluster), Arc::new(SystemRandom));
    Ok(match key_store::elsewhere(&cluster.keys.store)? {
        Some(bucket) => Stores::for_cluster(cluster, bucket, true, us),
        None => Stores::for_cluster(cluster, Arc::new(secrets()), false, us),
    })
}

/// Runs `vaultyard controller adopt`: takes over the stores that another cluster owns.
pub async fn adopt() -> Result<(), Failure> {
    let api = Api::in_cluster().map_err(failed)?;
    let stores = stores(&api, &pod::document()?.cluster)?;
    system::print(stores.adopt().await.map_err(failed)?)
}

/// Opens the key store and encryption from anywhere, with file paths as in the document. Creates nothing.
pub async fn existing(api: &Api, names: &Names, keys: &Keys) -> Result<Opened, Failure> {
    let missing = Missing::Refuse;
    key_store::open(keys, &Secrets { api, names, random: Arc::new(SystemRandom), missing }).await
}

/// Like [`existing`], but creates the in-cluster key-encryption key of a new cluster.
pub async fn open_for_new_cluster(
    api: &Api,
    names: &Names,
    keys: &Keys,
) -> Result<Opened, Failure> {
    let missing = Missing::Create;
    key_store::open(keys, &Secrets { api, names, random: Arc::new(SystemRandom), missing }).await
}

/// Opens the key store that a document specifies, from anywhere.
pub async fn store(api: &Api, names: &Names, store: &Store) -> Result<Arc<dyn KeyStore>, Failure> {
    let missing = Missing::Refuse;
    key_store::store(store, &Secrets { api, names, random: Arc::new(SystemRandom), missing }).await
}

/// Why the in-cluster key-encryption key is unavailable.
#[derive(Debug, thiserror::Error)]
enum KeyError {
    /// The store cannot be checked for existing keys.
    #[error("cannot determine whether it is safe to create a key-encryption key: {0}")]
    Store(KeyStorageError),
    /// The key does not exist.
    #[error("{key} does not exist: either the cluster is not initialised yet, or the key was lost")]
    Absent {
        /// The Secret that should hold the key.
        key: String,
    },
    /// The key is missing, but the store holds keys that only it can decrypt.
    #[error(
        "{key} is missing, and there are {store} that only it can decrypt; restore it from a backup. \
         Vaultyard never generates a replacement. If these keys belong to another cluster, set \
         spec.keys.store to another location"
    )]
    Lost {
        /// The Secret that should hold the key.
        key: String,
        /// The store that holds the encrypted keys.
        store: String,
    },
    /// The Secret does not hold a valid key.
    #[error("{key} does not hold a valid key-encryption key; restore it from a backup")]
    Damaged {
        /// The Secret with the invalid key.
        key: String,
    },
}

/// The key store and key-encryption key that are backed by Secrets.
struct Secrets<'a> {
    api: &'a Api,
    names: &'a Names,
    random: Arc<dyn Random>,
    missing: Missing,
}

#[async_trait]
impl Own for Secrets<'_> {
    async fn store(&self, _: Option<&Path>) -> Result<Arc<dyn KeyStore>, Failure> {
        let (api, names) = (self.api.clone(), self.names.clone());
        Ok(Arc::new(SecretStore::new(api, names, self.random.clone())))
    }

    async fn encryption(&self, store: &dyn KeyStore) -> Result<Arc<dyn KeyEncryption>, Failure> {
        let Self { api, names, random, missing } = self;
        let object = Reference::within(SECRET, names.namespace(), &names.key_encryption());
        let labels = labels(names, None);
        let secret = SecretText::new((*api).clone(), object, labels, random.clone());
        let key = secret.location();
        let text = match secret.text().await.map_err(failed)? {
            Some(text) => text,
            None if *missing == Missing::Refuse => return Err(failed(KeyError::Absent { key })),
            None => {
                let stored = stored::look(store).await.map_err(KeyError::Store).map_err(failed)?;
                if stored.attempts > 0 {
                    return Err(failed(KeyError::Lost { key, store: store.describe() }));
                }
                let made = secret.open_or_create(|| key_text(&**random)).await;
                made.map_err(failed)?
            }
        };
        let kept = Arc::new(secret);
        let encryption = LocalEncryption::from_text(kept, &text, random.clone());
        let encryption = encryption.ok_or(KeyError::Damaged { key }).map_err(failed)?;
        Ok(Arc::new(encryption))
    }
}
