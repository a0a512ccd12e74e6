//! Where the keys of a cluster on Kubernetes are, and what opens them.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_keys::encryption::local::{LocalEncryption, key_text};
use vaultyard_keys::stored;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Keys, Store};
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::custody::{CustodyError, KeyEncryption, KeyStore, KeyText};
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

/// Opens what the document names, from within a server's pod. A key beside the data is made when
/// there is none and the store holds nothing either.
pub async fn open(api: &Api, cluster: &Cluster) -> Result<Opened, Failure> {
    let (names, stores) = (&Names::of(cluster), stores(api, cluster)?);
    let keys = cluster.keys.with_files_in(Path::new(KEY_FILES_FOLDER));
    let secrets = Secrets { api, names, random: Arc::new(SystemRandom), missing: Missing::Create };
    match key_store::open(&keys, &secrets).await {
        Ok((_, encryption)) => Ok((stores.keys(), encryption)),
        // The key that opens another cluster's keys is not lost; it was never here.
        Err(failure) => {
            let foreign = stores.foreign().await.into_iter().find(|it| it.role == Role::Keys);
            Err(foreign.map_or(failure, failed))
        }
    }
}

/// Returns the stores of the cluster, from within a server's pod.
pub(crate) fn stores(api: &Api, cluster: &Cluster) -> Result<Arc<Stores>, Failure> {
    stores_as(api, cluster, instance::in_pod(&Names::of(cluster)))
}

/// Returns the stores that a document names, with the user's own credentials.
pub async fn stores_from_outside(api: &Api, cluster: &Cluster) -> Result<Arc<Stores>, Failure> {
    stores_as(api, cluster, instance::from_outside(api, &Names::of(cluster)).await?)
}

fn stores_as(api: &Api, cluster: &Cluster, us: Identify) -> Result<Arc<Stores>, Failure> {
    let secrets = || SecretStore::new(api.clone(), Names::of(cluster), Arc::new(SystemRandom));
    Ok(match key_store::elsewhere(&cluster.keys.store)? {
        Some(bucket) => Stores::of(cluster, bucket, true, us),
        None => Stores::of(cluster, Arc::new(secrets()), false, us),
    })
}

/// Runs `vaultyard controller adopt`: takes over the stores that another cluster owns.
pub async fn adopt() -> Result<(), Failure> {
    let api = Api::in_cluster().map_err(failed)?;
    let stores = stores(&api, &pod::document()?.cluster)?;
    system::print(stores.adopt().await.map_err(failed)?)
}

/// Opens what the document names, from anywhere, with files where the document says that they are. Nothing is made.
pub async fn existing(api: &Api, names: &Names, keys: &Keys) -> Result<Opened, Failure> {
    let missing = Missing::Refuse;
    key_store::open(keys, &Secrets { api, names, random: Arc::new(SystemRandom), missing }).await
}

/// The same for a cluster that is not there yet: a key beside the data is made.
pub async fn of_a_new_cluster(api: &Api, names: &Names, keys: &Keys) -> Result<Opened, Failure> {
    let missing = Missing::Create;
    key_store::open(keys, &Secrets { api, names, random: Arc::new(SystemRandom), missing }).await
}

/// Opens the place that a document names for the keys, from anywhere.
pub async fn store(api: &Api, names: &Names, store: &Store) -> Result<Arc<dyn KeyStore>, Failure> {
    let missing = Missing::Refuse;
    key_store::store(store, &Secrets { api, names, random: Arc::new(SystemRandom), missing }).await
}

/// Why there is no key beside the data.
#[derive(Debug, thiserror::Error)]
enum KeyError {
    /// Whether a new one may be made cannot be told.
    #[error("cannot tell whether a key-encryption key may be made: {0}")]
    Store(CustodyError),
    /// There is none.
    #[error("{key} is not there: either the cluster was not initialised yet, or it was lost")]
    Absent {
        /// Its Secret.
        key: String,
    },
    /// There is none, and there are keys that only it opens.
    #[error(
        "{key} is gone, and there are {store} that only it can decrypt; restore it from a backup. \
         Vaultyard never makes a new one in its place. If these keys belong to another cluster, set \
         spec.keys.store to another location"
    )]
    Lost {
        /// Its Secret.
        key: String,
        /// What it would open.
        store: String,
    },
    /// What the Secret holds is no key.
    #[error("{key} does not hold a key-encryption key any more; restore it from a backup")]
    Damaged {
        /// Its Secret.
        key: String,
    },
}

/// What stands in Secrets.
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
