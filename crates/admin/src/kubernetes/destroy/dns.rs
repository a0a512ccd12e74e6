//! Removes a cluster's DNS records before it is destroyed, so that they do not point to a dead address.

use std::time::Duration;

use tokio::time::{Instant, sleep};
use vaultyard_api::object::VaultCluster;
use vaultyard_controllers::declared::{LEAVES, MANAGER, status};
use vaultyard_model::cluster::DnsPolicy;
use vaultyard_model::{Cluster, DnsName};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use super::PAUSE;

/// The timeout for removing the records. It allows for one DNS reconciliation and a change at the provider.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Asks the certificates controller to remove the records. A failure does not stop `destroy`.
pub(super) async fn withdraw(api: &Api, names: &Names, cluster: &Cluster, progress: &Progress) {
    let (object, hosts) = (ClusterObject::new(api.clone(), names), cluster.dns.hosts());
    let what = |host: &DnsName| match cluster.dns.policy {
        DnsPolicy::Sync => format!("{host} is removed from its zone"),
        _ => format!("{host} is released for another cluster"),
    };
    progress.waiting(what(&cluster.dns.host));
    let until = Instant::now() + TIMEOUT;
    let mut left = object.annotate(MANAGER, LEAVES, Some("true")).await.map(Some);
    while let Ok(Some(now)) = &left {
        // The status lists no records until the zone has been read once.
        let is_known = VaultCluster::new(now).status().names.get().is_some();
        let published = status(now).map(|status| status.names).unwrap_or_default();
        let is_published = |host: &DnsName| published.iter().any(|it| it.name == host.as_str());
        if is_known && !hosts.iter().any(is_published) {
            hosts.iter().for_each(|host| progress.done(what(host)));
            return;
        }
        if Instant::now() > until {
            break;
        }
        sleep(PAUSE).await;
        left = object.read().await;
    }
    let why = left.err().map(|error| format!(": {error}")).unwrap_or_default();
    for host in &hosts {
        progress
            .warn(format!("{host} may still be in its zone{why}; check where its records point"));
    }
}
