//! Isolates the servers of copies, which hold production data, from the systems that production uses.

use vaultyard_model::Cluster;
use vaultyard_model::layout::REHEARSAL_PORTS;
use vaultyard_runtime::failure::{Failure, cannot};
use vaultyard_runtime::isolation::{NetworkIsolation, seal_ports};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::Spawner;
use vaultyard_target_local::process::isolation::Closed;

/// Returns the spawner for this cluster's servers, isolated if it is a rehearsal.
pub(crate) async fn spawner(
    cluster: &Cluster,
    spawner: Spawner,
    progress: &Progress,
) -> Result<Spawner, Failure> {
    if !cluster.is_rehearsal() {
        return Ok(spawner);
    }
    let open = seal_ports(cluster).into_iter().chain(REHEARSAL_PORTS).collect();
    let (spawner, closed) =
        spawner.isolated(open).await.map_err(cannot("isolate", "the servers"))?;
    progress.done(match closed {
        Closed::TcpAndUdp => "the servers are isolated",
        Closed::Tcp => "the servers are isolated, except for UDP, which requires Linux 7.2",
        Closed::Nothing => {
            "only HTTP and HTTPS are blocked for the servers; more isolation requires Linux 6.7 with Landlock"
        }
    });
    Ok(spawner)
}

/// Marks a cluster as a copy, so that its servers are isolated like those of a rehearsal.
pub(crate) fn mark_as_copy(cluster: &mut Cluster) {
    if let Some(isolation) = NetworkIsolation::for_cluster(cluster) {
        cluster.servers.environment.extend(isolation.environment);
        cluster.kubernetes.labels.insert(Cluster::REHEARSAL.to_owned(), true.to_string());
    }
}
