//! Deletes a local cluster with its data, and its keys if it owns them.

use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use vaultyard_daemon as daemon;
use vaultyard_daemon::control::client::AskError;
use vaultyard_daemon::handover::HandoverState;
use vaultyard_daemon::ownership;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Dns, DnsProvider, Store};
use vaultyard_model::layout::API_PORT;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::names;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::StateDirectory;

use super::{Local, stop};
use crate::plan::stays_elsewhere;
use crate::{DestroyPlan, Guarded};

/// What happens to the unseal keys.
enum Keys {
    /// They are in the state directory.
    Inside,
    /// They are in this directory, and are deleted.
    Owned(PathBuf),
    /// They are kept, for the given reason.
    Stay(String),
}

pub(super) async fn plan(local: &Local) -> Result<DestroyPlan, Failure> {
    let (state, cluster, keys) = inspect(local).await?;
    let warning =
        warning(&state, &keys) + &cluster.as_ref().map(stays_elsewhere).unwrap_or_default();
    Ok(DestroyPlan { cluster: state.cluster().to_string(), warning })
}

async fn inspect(local: &Local) -> Result<(StateDirectory, Option<Cluster>, Keys), Failure> {
    local.permit(Operation::Destroy).await?;
    let state = StateDirectory::open(&local.directory()?).map_err(bad_input)?;
    let cluster = daemon::document::from_state(&state)?.map(|document| document.cluster);
    let keys = match &cluster {
        Some(cluster) => keys(cluster, &state).await,
        None => Keys::Inside,
    };
    Ok((state, cluster, keys))
}

pub(super) async fn destroy(local: &Local, progress: &Progress) -> Result<(), Failure> {
    let (state, cluster, keys) = inspect(local).await?;
    let (name, folder, control) = (state.cluster().clone(), local.directory()?, local.control()?);
    match control.status().await {
        Err(AskError::NotRunning(_)) => {}
        _ => stop::stop(&control, progress).await?,
    }
    if let Some(cluster) = cluster.as_ref().filter(|it| it.dns.provider != DnsProvider::Embedded) {
        withdraw(&cluster.dns, &state, progress).await;
    }
    let (state, lock) = daemon::state::take(&folder, state.cluster()).await.map_err(failed)?;
    daemon::prepare::end_leftovers(state.paths(), &HandoverState::default(), progress).await?;
    let stores = cluster.and_then(|cluster| ownership::stores(&cluster, &state).ok());
    let owned = match &keys {
        Keys::Owned(directory) => Some(directory.as_path()),
        Keys::Inside | Keys::Stay(_) => None,
    };
    state.destroy(owned, lock).map_err(failed)?;
    if let Some(stores) = stores {
        stores.release().await;
    }
    progress.done(format!("{name} is destroyed"));
    Ok(())
}

async fn keys(cluster: &Cluster, state: &StateDirectory) -> Keys {
    let store = &cluster.keys.store;
    match (store, ownership::owns_keys(cluster, state).await) {
        (Store::Directory { path: None }, _) => Keys::Inside,
        (Store::Directory { path: Some(path) }, true) => Keys::Owned(path.clone()),
        (_, true) => Keys::Stay(format!(
            " The encrypted unseal keys stay in {store}: delete them there before a new cluster uses it."
        )),
        (_, false) => Keys::Stay(format!(
            " Nothing in {store} is deleted, because another cluster may need the keys there."
        )),
    }
}

fn warning(state: &StateDirectory, keys: &Keys) -> String {
    let root = state.paths().root();
    let deleted =
        |at: &Path| format!("the unseal keys in {} and their encryption key, ", at.display());
    let (deleted, stay) = match keys {
        Keys::Inside => (deleted(root), ""),
        Keys::Owned(directory) => (deleted(directory), ""),
        Keys::Stay(why) => (String::new(), why.as_str()),
    };
    format!(
        "This permanently removes the cluster {:?} in {}: the servers' data, the snapshots, \
         {deleted}the certificates. This cannot be undone.{stay}",
        state.cluster().as_str(),
        root.display()
    )
}

/// Removes the cluster's DNS records. A failure does not stop `destroy`.
async fn withdraw(dns: &Dns, state: &StateDirectory, progress: &Progress) {
    let address = state.first_address().ok().flatten();
    // This cluster has stopped, so whatever answers is the original of a copied state directory.
    let is_copy = address.is_some_and(|address| TcpStream::connect((address, API_PORT)).is_ok());
    for host in dns.hosts() {
        if is_copy {
            progress
                .warn(format!("{host} stays in its zone: another cluster serves at its address"));
            continue;
        }
        let clock = Arc::new(SystemClock);
        match names::withdraw(dns, &host, state.instance_id(), address, clock).await {
            Ok(None) => progress.done(format!("{host} is removed from its zone")),
            Ok(Some(why)) => progress.warn(format!("{host} stays in its zone, {why}")),
            Err(failure) => {
                let remedy = "delete its records and their ownership TXT records at the provider";
                progress.warn(format!("{host} stays in its zone: {}; {remedy}", failure.message()));
            }
        }
    }
}
