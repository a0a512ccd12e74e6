//! `vaultyard controller prepare`: a server's files, put in place before it starts. Kubelet runs it behind the start of
//! the unsealer, and starts no server before it has ended well.

use std::time::Duration;

use tokio::time::sleep;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::pod::{Paths, files};

use super::pod::ServerPod;
use super::{plugins, rollback};

/// Between two looks for the files.
const LOOK: Duration = Duration::from_millis(10);

/// Puts everything in place, unless a server was started with it in this pod already: that one is told of what is new.
/// Kubelet tries again when it fails.
pub async fn run() -> Result<(), Failure> {
    let paths = Paths::default();
    if !paths.configuration().exists() {
        let pod = ServerPod::this()?;
        plugins::fetch(&pod.cluster).await?;
        rollback::discard_data(&paths)?;
        files::prepare(&paths, &pod.server, &pod.configuration()).map_err(failed)?;
    }
    Ok(())
}

/// Returns when everything is in place: the configuration comes last.
pub async fn prepared() {
    let configuration = Paths::default().configuration();
    while !configuration.exists() {
        sleep(LOOK).await;
    }
}
