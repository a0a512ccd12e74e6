//! Stops the running `up`.

use std::time::{Duration, Instant};

use vaultyard_daemon::control::client::{AskError, Control};
use vaultyard_daemon::state;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::StateDirectory;

use super::{Local, POLL_INTERVAL};

/// The stop timeout: 10 s for the proxy's requests, 30 s for the last reconciliation, and 30 s per server (up to 9).
const DEADLINE: Duration = Duration::from_secs(10 + 30 + 9 * 30);
const RESTART: Duration = Duration::from_secs(60);

pub(super) async fn down(local: &Local, progress: &Progress) -> Result<(), Failure> {
    stop(&local.control()?, progress).await?;
    // The process stops responding just before it releases the lock, which the next `up` needs.
    let directory = local.directory()?;
    let state = StateDirectory::open(&directory).map_err(bad_input)?;
    state::take(&directory, state.cluster()).await.map(drop).map_err(failed)
}

/// Asks a running `up` to stop, and waits until it has.
pub(super) async fn stop(control: &Control, progress: &Progress) -> Result<(), Failure> {
    let mut asked = control.stop().await;
    // It is restarting, as in a CA rotation, and its successor has to be asked.
    if matches!(asked, Err(AskError::TooEarly(_))) {
        let began = Instant::now();
        while asked.is_err() && began.elapsed() < RESTART {
            tokio::time::sleep(POLL_INTERVAL).await;
            asked = control.stop().await;
        }
    }
    asked.map_err(failed)?;
    progress.waiting("stopping the servers in order, the leader last");
    let gone = async {
        while !matches!(control.status().await, Err(AskError::NotRunning(_))) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let late = |_| {
        Failure::text(Kind::NotInTime, format!("still stopping after {}s", DEADLINE.as_secs()))
            .hint("run `vaultyard logs` to see what the servers are doing")
    };
    tokio::time::timeout(DEADLINE, gone).await.map_err(late)
}
