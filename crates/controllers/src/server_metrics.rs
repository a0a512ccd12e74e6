//! `vaultyard controller metrics`: run in a server's pod by `support-bundle`. It needs no login, so it works without a
//! leader.

use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::system;
use vaultyard_target_kubernetes::pod::Paths;
use vaultyard_vault::Client;

/// Prints the metrics of the server in this pod.
pub async fn print() -> Result<(), Failure> {
    let metrics = Client::unix(Paths::default().admin_socket()).metrics().await;
    let failed = |error| Failure::text(Kind::Failed, format!("the server {error}"));
    system::print(metrics.map_err(failed)?)
}
