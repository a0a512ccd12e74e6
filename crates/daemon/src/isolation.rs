//! Isolates rehearsal servers, which hold production data, from the systems that production uses.

use vaultyard_model::Cluster;
use vaultyard_model::address::Host;
use vaultyard_model::cluster::Seal;
use vaultyard_model::layout::REHEARSAL_PORTS;
use vaultyard_runtime::failure::{Failure, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::Spawner;
use vaultyard_target_local::process::isolation::{Closed, DNS};

/// Returns the spawner for this cluster's servers, isolated if it is a rehearsal.
pub(crate) async fn spawner(
    cluster: &Cluster,
    spawner: Spawner,
    progress: &Progress,
) -> Result<Spawner, Failure> {
    if !cluster.is_rehearsal() {
        return Ok(spawner);
    }
    let (spawner, closed) =
        spawner.isolated(open_ports(cluster)).await.map_err(cannot("isolate", "the servers"))?;
    progress.done(match closed {
        Closed::TcpAndUdp => "the servers are isolated",
        Closed::Tcp => "the servers are isolated, except for UDP, which requires Linux 7.2",
        Closed::Nothing => {
            "only HTTP and HTTPS are blocked for the servers; more isolation requires Linux 6.7 with Landlock"
        }
    });
    Ok(spawner)
}

/// Returns the servers' own ports and those that their seal needs.
fn open_ports(cluster: &Cluster) -> Vec<u16> {
    let services = cluster.asked_seal().map(Seal::services).unwrap_or_default();
    let names = services.iter().any(|it| matches!(it.host, Host::Name(_))).then_some(DNS);
    services.iter().map(|it| it.port).chain(names).chain(REHEARSAL_PORTS).collect()
}
