//! Confirms that a server's pod is being deleted, because anyone can call the endpoint of its `preStop` hook.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use tracing::warn;
use vaultyard_target_kubernetes::kind::POD;
use vaultyard_target_kubernetes::{Api, Reference};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
const ATTEMPTS: u32 = 3;
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Returns the reference of this pod.
pub(crate) fn own(pod: &super::pod::ServerPod) -> Reference {
    Reference::within(POD, pod.names.namespace(), pod.server.as_str())
}

/// Returns whether the API server confirms that the pod is being deleted.
pub(crate) async fn is_terminating(api: &Api, pod: &Reference) -> bool {
    for _ in 0..ATTEMPTS {
        match timeout(REQUEST_TIMEOUT, api.get(pod)).await {
            Ok(Ok(pod)) => {
                return pod.is_some_and(|pod| pod["metadata"]["deletionTimestamp"].is_string());
            }
            Ok(Err(error)) => {
                warn!("{error}");
                sleep(RETRY_DELAY).await;
            }
            Err(_) => warn!(
                "cannot check whether the pod is terminating: timed out after {REQUEST_TIMEOUT:?}"
            ),
        }
    }
    false
}
