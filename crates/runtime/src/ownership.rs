//! Keeps a cluster from changing a key store, snapshot store or data bucket that another cluster
//! instance owns. The owner is [recorded](vaultyard_keys::owner) in each of these stores.

mod guards;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;
use vaultyard_keys::owner::{self, Event, Instance, Ownership};
use vaultyard_model::Cluster;
use vaultyard_model::port::key_storage::{KeyStorageError, KeyStore};

use crate::key_store;

/// The timeout for reading or recording a store's owner.
const DEADLINE: Duration = Duration::from_secs(10);

/// Returns this cluster's instance, or `None` while it is unknown.
pub type Identify = Arc<dyn Fn() -> Option<Instance> + Send + Sync>;

/// The purpose of a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The encrypted unseal keys.
    Keys,
    /// Snapshots.
    Snapshots,
    /// The servers' data.
    Data,
}

impl Role {
    /// Returns the field of the document that names the store.
    pub fn field(self) -> &'static str {
        match self {
            Self::Keys => "spec.keys.store",
            Self::Snapshots => "spec.snapshots.store",
            Self::Data => "spec.servers.storage",
        }
    }
}

/// A store that belongs to another cluster instance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Foreign {
    /// The purpose of the store.
    pub role: Role,
    place: String,
    owner: Instance,
}

impl fmt::Display for Foreign {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { role, place, owner } = self;
        write!(
            f,
            "cannot use {place}: it belongs to {owner}. Set {} to a location that no other cluster \
             uses; only if that cluster no longer exists, run `vaultyard keys adopt`",
            role.field()
        )
    }
}

impl std::error::Error for Foreign {}

/// The stores of one cluster.
pub struct Stores {
    us: Identify,
    keys: Arc<dyn KeyStore>,
    /// The stores that other clusters could also use, key store first.
    outside: Vec<(Role, Arc<dyn KeyStore>)>,
}

impl Stores {
    /// Opens the stores that the document specifies. `keys` is the key store, and `keys_outside` is whether it is
    /// outside the cluster's state directory or namespace.
    pub fn for_cluster(
        cluster: &Cluster,
        keys: Arc<dyn KeyStore>,
        keys_outside: bool,
        us: Identify,
    ) -> Arc<Self> {
        // A store that cannot be opened is reported where it is used.
        let snapshots = key_store::elsewhere(&cluster.snapshots.store).ok().flatten();
        let all = [
            (Role::Keys, keys_outside.then(|| keys.clone())),
            (Role::Snapshots, snapshots),
            (Role::Data, key_store::data_store(&cluster.servers)),
        ];
        let outside = all.into_iter().filter_map(|(role, store)| Some((role, store?))).collect();
        Arc::new(Self { us, keys, outside })
    }

    /// Returns the ownership of the store with this role, or `None` if the store is not external.
    ///
    /// # Errors
    /// Fails if the store's ownership records cannot be read.
    pub async fn ownership(&self, role: Role) -> Result<Option<Ownership>, KeyStorageError> {
        match self.store(role) {
            Some(store) => in_time(store, owner::look(store)).await.map(Some),
            None => Ok(None),
        }
    }

    /// Returns the stores that are known to belong to another instance.
    pub async fn foreign(&self) -> Vec<Foreign> {
        let mut all = Vec::new();
        for (role, _) in &self.outside {
            all.extend(self.foreign_of(*role).await.ok().flatten());
        }
        all
    }

    /// Claims all unowned stores. Stops at the first store that another instance owns and returns it, so that a cluster
    /// using another cluster's keys does not claim its snapshots.
    ///
    /// # Errors
    /// Fails if the key store cannot be claimed. Errors from the other stores are ignored, because the cluster can run
    /// without them.
    pub async fn claim(&self) -> Result<Option<Foreign>, KeyStorageError> {
        for (role, _) in &self.outside {
            match self.record(*role, Event::Claimed).await {
                Ok(None) => {}
                Err(error) if *role != Role::Keys => {
                    tracing::warn!("cannot record the owner of {}: {error}", role.field());
                }
                other => return other,
            }
        }
        Ok(None)
    }

    /// Adopts the stores that another instance owns, and returns a summary for the user.
    ///
    /// # Errors
    /// Fails if a store's owner cannot be read or recorded. It is safe to retry.
    pub async fn adopt(&self) -> Result<String, KeyStorageError> {
        let mut lines = Vec::new();
        for (role, _) in &self.outside {
            if let Some(Foreign { place, owner, .. }) = self.foreign_of(*role).await? {
                self.record(*role, Event::Adopted).await?;
                lines.push(format!("This cluster now owns {place}, which belonged to {owner}."));
            }
        }
        let nothing = || "No store of this cluster belongs to another one.".to_owned();
        Ok(if lines.is_empty() { nothing() } else { lines.join("\n") })
    }

    /// Releases the stores that this instance owns, ignoring errors.
    pub async fn release(&self) {
        for (role, _) in &self.outside {
            self.record(*role, Event::Released).await.ok();
        }
    }

    fn store(&self, role: Role) -> Option<&dyn KeyStore> {
        self.outside.iter().find(|(store_role, _)| *store_role == role).map(|(_, store)| &**store)
    }

    fn us(&self) -> Result<Instance, KeyStorageError> {
        let unknown =
            || KeyStorageError::Retryable("the cluster has no instance id yet".to_owned());
        (self.us)().ok_or_else(unknown)
    }

    async fn foreign_of(&self, role: Role) -> Result<Option<Foreign>, KeyStorageError> {
        match self.ownership(role).await? {
            Some(found) if found.owner.is_some() => Ok(self.other(role, &found, &self.us()?)),
            _ => Ok(None),
        }
    }

    /// Records the event in one store. Returns the store if another instance owns it afterwards.
    async fn record(&self, role: Role, event: Event) -> Result<Option<Foreign>, KeyStorageError> {
        let Some(store) = self.store(role) else { return Ok(None) };
        let us = self.us()?;
        let found = in_time(store, owner::record(store, &us, event)).await?;
        Ok(self.other(role, &found, &us))
    }

    fn other(&self, role: Role, found: &Ownership, us: &Instance) -> Option<Foreign> {
        let owner = found.other_than(us)?.clone();
        Some(Foreign { role, place: self.store(role)?.describe(), owner })
    }
}

async fn in_time(
    store: &dyn KeyStore,
    call: impl Future<Output = Result<Ownership, KeyStorageError>>,
) -> Result<Ownership, KeyStorageError> {
    let late = || format!("{} did not answer within {DEADLINE:?}", store.describe());
    timeout(DEADLINE, call).await.unwrap_or_else(|_| Err(KeyStorageError::Retryable(late())))
}
