//! Determines which stores a local cluster owns.

use std::path::Path;
use std::sync::Arc;

use vaultyard_keys::last_unsealed::UnsealLog;
use vaultyard_keys::owner::{Event, Instance};
use vaultyard_keys::record::{self, Generation, Intent, Released};
use vaultyard_keys::store::directory::DirectoryStore;
use vaultyard_keys::stored;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Encryption, Store};
use vaultyard_model::port::key_storage::KeyStore;
use vaultyard_model::port::volume::Record;
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_runtime::key_store;
use vaultyard_runtime::ownership::{Role, Stores};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::StateDirectory;

use crate::document;

/// Returns the stores of the cluster in this state directory. Nothing is created.
pub fn stores(cluster: &Cluster, state: &StateDirectory) -> Result<Arc<Stores>, Failure> {
    stores_as(cluster, instance(state), &state.paths().keys())
}

fn stores_as(cluster: &Cluster, us: Instance, own_keys: &Path) -> Result<Arc<Stores>, Failure> {
    let directory = |path: &Path| Arc::new(DirectoryStore::existing(path.to_owned()));
    let (keys, outside): (Arc<dyn KeyStore>, _) =
        match (&cluster.keys.store, key_store::elsewhere(&cluster.keys.store)?) {
            (_, Some(bucket)) => (bucket, true),
            (Store::Directory { path: Some(path) }, None) => (directory(path), true),
            (_, None) => (directory(own_keys), false),
        };
    Ok(Stores::for_cluster(cluster, keys, outside, Arc::new(move || Some(us.clone()))))
}

/// Returns the name of this machine.
pub fn host_name() -> String {
    std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default().trim().to_owned()
}

fn instance(state: &StateDirectory) -> Instance {
    let root = state.paths().root();
    let root = root.canonicalize().unwrap_or_else(|_| root.to_owned());
    Instance {
        id: state.instance_id(),
        cluster: state.cluster().to_string(),
        location: format!("{} on {}", root.display(), host_name()),
    }
}

/// Refuses a document that gives the cluster in this directory a store of another cluster. A store
/// that the cluster already uses only causes a warning, because its servers must still start.
pub async fn refuse_foreign(
    cluster: &Cluster,
    directory: &Path,
    progress: &Progress,
) -> Result<(), Failure> {
    let state = StateDirectory::open(directory).ok();
    let nobody = Instance { id: String::new(), cluster: String::new(), location: String::new() };
    let stores = stores_as(cluster, state.as_ref().map_or(nobody, instance), directory)?;
    let in_use = match state.as_ref().filter(|state| was_initialised(state)) {
        Some(state) => document::from_state(state)?.map(|document| document.cluster),
        None => None,
    };
    let is_new = |role| {
        in_use.as_ref().is_none_or(|old| match role {
            Role::Keys => old.keys.store != cluster.keys.store,
            Role::Snapshots => old.snapshots.store != cluster.snapshots.store,
            Role::Data => false,
        })
    };
    let (new, lost): (Vec<_>, Vec<_>) =
        stores.foreign().await.into_iter().partition(|it| is_new(it.role));
    for store in lost {
        progress.warn(format!("Warning: {store}. If that cluster has replaced this one, run `vaultyard down`: they would serve different data."));
    }
    let Some(foreign) = new.into_iter().next() else { return Ok(()) };
    // To recover a lost cluster from a snapshot, `up` starts empty servers that use its key store.
    let may_recover = in_use.is_none()
        && cluster.servers.bucket.is_none()
        && cluster.keys.encryption != Encryption::Local
        && stored::look(&*stores.keys()).await.is_ok_and(|stored| stored.keys.is_some());
    if may_recover { Ok(()) } else { Err(bad_input(foreign)) }
}

/// Returns whether the keys in the store that the document names are proven to be this cluster's.
pub async fn owns_keys(cluster: &Cluster, state: &StateDirectory) -> bool {
    let Ok(stores) = stores(cluster, state) else { return false };
    match stores.ownership(Role::Keys).await.map(|found| found.map(|found| found.owner)) {
        Ok(None) => true,
        // Neither adopting a store nor having the owner's id proves that no other cluster runs on
        // these keys: this state directory may be a copy.
        Ok(Some(Some((owner, how)))) => owner == instance(state) && how == Event::Claimed,
        // No owner was recorded before this version of Vaultyard.
        Ok(Some(None)) => stored::look(&*stores.keys()).await.is_ok_and(|stored| {
            generations(state).iter().any(|ours| stored.intents.contains(ours))
        }),
        Err(_) => false,
    }
}

/// Returns whether the cluster has ever been initialised or unsealed.
pub(crate) fn was_initialised(state: &StateDirectory) -> bool {
    !generations(state).is_empty()
}

/// Returns the generations of keys that the state directory has a record of.
fn generations(state: &StateDirectory) -> Vec<Generation> {
    let volume = state.paths().server(&state.cluster().server(0)).unsealer();
    let read = |record: Record| std::fs::read(volume.join(record.file_name())).unwrap_or_default();
    let intent = record::read::<Intent>(&read(Record::Intent)).map(|it| it.generation);
    let released = record::read::<Released>(&read(Record::Released)).map(|it| it.generation);
    let unsealed = UnsealLog::new(state.paths().last_unsealed()).unsealings();
    unsealed.into_values().map(|it| it.generation).chain(intent).chain(released).collect()
}
