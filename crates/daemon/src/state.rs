//! Locates the state directory and reads it for read-only commands.

use std::path::{Path, PathBuf};
use std::time::Duration;

use vaultyard_model::port::clock::Clock;
use vaultyard_model::{Cluster, ClusterName, Layout};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Advice, Failure, bad_input, cannot};
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_target_local::StateDirectory;
use vaultyard_target_local::lock::Lock;
use vaultyard_target_local::state::StateError;

use super::document;
use super::prepare::VERSION;
use crate::control::client::Control;
use crate::error::DaemonError;

/// How long an exiting Vaultyard may hold the lock after it stops responding.
const LOCK_LINGERS: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(50);

/// Returns the given or default state directory as an absolute path: servers have another working directory.
pub fn folder(state: Option<&Path>) -> Result<PathBuf, Failure> {
    let folder = state.map(Path::to_path_buf).or_else(system::default_state);
    let folder = folder.ok_or_else(|| DaemonError::NoHome.bad_input())?;
    std::path::absolute(&folder).map_err(cannot("find", &folder))
}

/// Locks the state directory, waiting up to [`LOCK_LINGERS`] for an exiting process.
pub async fn take(
    folder: &Path,
    cluster: &ClusterName,
) -> Result<(StateDirectory, Lock), StateError> {
    let once = || StateDirectory::take(folder, cluster, VERSION, SystemClock.now());
    let free = async {
        loop {
            match once() {
                Err(StateError::InUse { .. }) => tokio::time::sleep(PAUSE).await,
                other => return other,
            }
        }
    };
    tokio::time::timeout(LOCK_LINGERS, free).await.unwrap_or_else(|_| once())
}

/// An existing local cluster, as described by its state directory.
#[derive(Clone)]
pub struct LocalState {
    /// The cluster's state directory.
    pub state: StateDirectory,
    /// The last applied document.
    pub document: Document,
    /// The cluster's listen addresses.
    pub layout: Layout,
}

/// Reads the state of the last `up` without changing anything.
pub fn known(state: Option<&Path>) -> Result<LocalState, Failure> {
    let state = StateDirectory::open(&folder(state)?).map_err(bad_input)?;
    let never = || DaemonError::NeverUp(state.paths().root().to_owned()).bad_input();
    let text = state.document().map_err(bad_input)?.ok_or_else(never)?;
    let document = document::kept(&state.paths().document().display().to_string(), text)?;
    let first = state.first_address().map_err(bad_input)?.ok_or_else(never)?;
    let server_count = current_replicas(&state, &document.cluster)?;
    let layout = Layout::for_servers(&document.cluster, server_count, first).map_err(bad_input)?;
    Ok(LocalState { state, document, layout })
}

/// Returns the recorded number of servers, or else the number in `kept`, the document of the last `up`.
pub fn current_replicas(state: &StateDirectory, kept: &Cluster) -> Result<u8, Failure> {
    let noted = state.recorded_replicas().map_err(bad_input)?;
    Ok(noted.unwrap_or(kept.servers.replicas.count()))
}

/// Returns a client for the state directory's control socket.
pub fn control(state: Option<&Path>) -> Result<Control, Failure> {
    let state = StateDirectory::open(&folder(state)?).map_err(bad_input)?;
    Ok(Control::new(state.paths().root(), &state.paths().control_socket()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_lock_that_is_released_shortly_afterwards_is_acquired() {
        let folder = tempfile::tempdir().unwrap();
        let cluster = ClusterName::new("vault").unwrap();
        let (_, lock) = take(folder.path(), &cluster).await.unwrap();
        let given_back = async {
            tokio::time::sleep(PAUSE * 2).await;
            drop(lock);
        };
        let (taken, ()) = tokio::join!(take(folder.path(), &cluster), given_back);
        assert!(taken.is_ok());
    }
}
