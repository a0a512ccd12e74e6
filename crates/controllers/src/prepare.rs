//! `vaultyard controller prepare`: writes a server's files before it starts. Kubelet runs it after starting the
//! unsealer, and starts the server only after it has succeeded.

use std::time::Duration;

use tokio::time::sleep;
use vaultyard_model::Cluster;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::ownership::Role;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::pod::{Paths, files};

use super::pod::ServerPod;
use super::{key_store, plugins, rollback, sealing};

/// The poll interval for the files.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Writes the files, unless this pod already has them; a running server is reloaded instead. Kubelet retries on
/// failure.
pub async fn run() -> Result<(), Failure> {
    let paths = Paths::default();
    if !paths.configuration().exists() {
        let pod = ServerPod::this()?;
        refuse_foreign_data(&pod.cluster).await?;
        plugins::fetch(&pod.cluster).await?;
        rollback::discard_data(&paths)?;
        let prepare = if sealing::starts_sealed(&pod).await? {
            files::prepare_sealed
        } else {
            files::prepare
        };
        prepare(&paths, &pod.server, &pod.configuration()).map_err(failed)?;
    }
    Ok(())
}

/// Refuses the data bucket of another cluster. With auto-unseal, a server would run on that data as soon as it starts.
async fn refuse_foreign_data(cluster: &Cluster) -> Result<(), Failure> {
    if cluster.servers.bucket.is_none() {
        return Ok(());
    }
    let stores = key_store::stores(&Api::in_cluster().map_err(failed)?, cluster)?;
    let foreign = stores.foreign().await.into_iter().find(|store| store.role == Role::Data);
    foreign.map_or(Ok(()), |foreign| Err(failed(foreign)))
}

/// Waits until all files exist. The configuration is written last.
pub async fn prepared() {
    let configuration = Paths::default().configuration();
    while !configuration.exists() {
        sleep(POLL_INTERVAL).await;
    }
}
