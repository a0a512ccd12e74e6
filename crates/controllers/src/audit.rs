//! The audit log in a server's pod: its forwarding, and `vaultyard controller audit`.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::watch;
use tokio::task::JoinSet;
use vaultyard_audit::{AuditLog, Deliveries, Forwarder, HeaderSecrets, LogPosition};
use vaultyard_model::cluster::SecretSource;
use vaultyard_model::{Cluster, Secret};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::{audit, system};
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::pod::Paths;
use vaultyard_target_kubernetes::{Api, Reference};

use crate::pod::{self, ServerPod};

/// The poll interval for the mounted document.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Prints one page of the log as JSON, for `vaultyard logs --audit`.
pub fn print(from: Option<LogPosition>, tail: usize) -> Result<(), Failure> {
    let page = audit::page(&AuditLog(Paths::default().audit()), from, tail)?;
    system::print(serde_json::to_string(&page).map_err(failed)?)
}

/// The running forwarder of this pod.
#[derive(Clone)]
pub(crate) struct PodAudit {
    pub(crate) deliveries: Deliveries,
    /// The cluster in the mounted document. Unlike the `VaultCluster`, it has passed the check for approvals.
    pub(crate) cluster: watch::Receiver<Cluster>,
}

impl PodAudit {
    /// Starts forwarding. It needs neither keys nor a server, so it also runs while the cluster is sealed.
    pub(crate) fn start(pod: &ServerPod, api: &Api, loops: &mut JoinSet<()>) -> Self {
        let (declared, cluster) = watch::channel(pod.cluster.clone());
        let deliveries = Deliveries::default();
        let forwarder = Forwarder {
            server: pod.server.clone(),
            log: AuditLog(Paths::default().audit()),
            cluster: cluster.clone(),
            secrets: Arc::new(PodHeaders { api: api.clone(), names: pod.names.clone() }),
            has_stdout: true,
            deliveries: deliveries.clone(),
        };
        loops.spawn(forwarder.run());
        loops.spawn(follow(declared));
        Self { deliveries, cluster }
    }
}

async fn follow(declared: watch::Sender<Cluster>) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        // The reconciler for the configuration reports a document that cannot be read.
        if let Ok(document) = pod::document()
            && document.cluster.audit != declared.borrow().audit
        {
            declared.send_replace(document.cluster);
        }
    }
}

/// Reads the values of headers from Secrets.
struct PodHeaders {
    api: Api,
    names: Names,
}

#[async_trait]
impl HeaderSecrets for PodHeaders {
    async fn read(&self, header: &str, source: &SecretSource) -> Result<Secret, String> {
        let cannot =
            |why: &dyn std::fmt::Display| format!("cannot read the header {header}: {why}");
        let SecretSource::Kubernetes { name, key } = source else {
            return Err(cannot(&"a pod requires a secretKeyRef"));
        };
        // The unsealer may read these, but they must not leave the cluster.
        if self.names.key_secrets().into_iter().any(|secret| secret == *name) {
            return Err(cannot(&format!("the Secret {name} holds the cluster's keys")));
        }
        let object = Reference::within(SECRET, self.names.namespace(), name);
        let value = self.api.secret_value(&object, key).await.map_err(|error| cannot(&error))?;
        value.ok_or_else(|| cannot(&format!("{object} is missing, or has no entry {key}")))
    }
}
