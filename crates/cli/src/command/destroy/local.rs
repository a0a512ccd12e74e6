//! `vaultyard destroy`

use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use vaultyard_daemon as local;
use vaultyard_daemon::control::client::AskError;
use vaultyard_daemon::inheritance::Inheritance;
use vaultyard_daemon::ownership;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Dns, DnsProvider, Store};
use vaultyard_model::layout::API_PORT;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::names;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::StateDirectory;

use crate::arguments::{Common, Destroy};
use crate::command::down;
use crate::output;
use crate::output::document::stays_elsewhere;

/// What happens to the unseal keys.
enum Keys {
    /// They are in the state directory.
    Inside,
    /// They are in this directory, and are deleted.
    Owned(PathBuf),
    /// They are kept, for the given reason.
    Stay(String),
}

pub(crate) async fn run(common: &Common, arguments: &Destroy) -> Result<ExitCode, Failure> {
    let yes = arguments.yes.as_deref();
    let folder = local::state::folder(common.state.as_deref())?;
    let state = StateDirectory::open(&folder).map_err(bad_input)?;
    let name = state.cluster().as_str();
    let cluster = local::document::of_state(&state)?.map(|document| document.cluster);
    let keys = match &cluster {
        Some(cluster) => keys(cluster, &state).await,
        None => Keys::Inside,
    };
    let what = warning(&state, &keys) + &cluster.as_ref().map(stays_elsewhere).unwrap_or_default();
    if yes == Some(name) && !common.quiet {
        eprintln!("{what}");
    }
    output::ask::confirm(&what, name, yes, 1)?;
    let progress = output::progress(common.quiet);
    let control = local::state::control(common.state.as_deref())?;
    match control.status().await {
        Err(AskError::NotRunning(_)) => {}
        _ => down::local::stop(&control, &progress).await?,
    }
    if let Some(cluster) = cluster.as_ref().filter(|it| it.dns.provider != DnsProvider::Embedded) {
        withdraw(&cluster.dns, &state, &progress).await;
    }
    let (state, lock) = local::state::take(&folder, state.cluster()).await.map_err(failed)?;
    local::prepare::end_leftovers(state.paths(), &Inheritance::default(), &progress).await?;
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
    progress.end();
    Ok(ExitCode::SUCCESS)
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
    if address.is_some_and(|address| TcpStream::connect((address, API_PORT)).is_ok()) {
        return eprintln!("{} stays in its zone: another cluster serves at its address", dns.host);
    }
    match names::withdraw(dns, state.instance_id(), address, Arc::new(SystemClock)).await {
        Ok(None) => progress.done(format!("{} is removed from its zone", dns.host)),
        Ok(Some(why)) => eprintln!("{} stays in its zone, {why}", dns.host),
        Err(failure) => eprintln!("{} stays in its zone: {}", dns.host, failure.message()),
    }
}
