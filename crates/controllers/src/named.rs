//! Waits for server pods to have DNS records. An early query is cached as a negative answer for several seconds, which
//! also delays the servers' discovery of each other at startup.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use tracing::info;
use vaultyard_model::ServerName;
use vaultyard_model::observed::ProcessSeen;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::server_pod::UNSEALER;
use vaultyard_target_kubernetes::kind::POD;
use vaultyard_target_kubernetes::{Api, Reference, pods};

/// The pod poll interval.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The total timeout, so that an unschedulable pod does not block the others.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Waits a limited time until the pods of these servers have DNS records.
pub async fn all(api: &Api, names: &Names, servers: impl IntoIterator<Item = ServerName>) {
    let named = async {
        for server in servers {
            while !is_named(api, names, &server).await {
                sleep(POLL_INTERVAL).await;
            }
        }
    };
    if timeout(TIMEOUT, named).await.is_err() {
        info!("the pods of some servers have not started within {TIMEOUT:?}");
    }
}

/// Returns whether the pod's unsealer has started, which happens some time after the pod gets its DNS record. Assumes
/// so if the API server does not respond.
async fn is_named(api: &Api, names: &Names, server: &ServerName) -> bool {
    let pod = Reference::within(POD, names.namespace(), server.as_str());
    match api.get(&pod).await {
        Ok(Some(pod)) => pods::process(&pod, UNSEALER) == ProcessSeen::Elsewhere,
        Ok(None) => false,
        Err(_) => true,
    }
}
