//! Applies the `VaultSettings` object that has the cluster's name, in the leader's unsealer.
//!
//! Each generation is applied until it succeeds once, which the object's status records. From then on the drift
//! reconciler watches the settings. Deleting the object changes nothing in the cluster.

mod apply;
mod secrets;
mod status;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures_util::StreamExt;
use jiff::Timestamp;
use serde_json::Value;
use tokio::sync::watch;
use tracing::{debug, info, warn};
use vaultyard_api::object::VaultCluster;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::reconcilers::LongTask;
use vaultyard_target_kubernetes::kind::VAULT_SETTINGS;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

pub(crate) use self::apply::PodApplier;
pub(crate) use self::secrets::PodSecrets;
use self::status::Attempt;

/// The poll interval for leadership and retries, which needs no request.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The initial retry delay. It doubles after each failure, up to the maximum.
const FIRST_RETRY: Duration = Duration::from_secs(2);
const LONGEST_RETRY: Duration = Duration::from_secs(300);

/// Returns the reference to a cluster's object.
pub(crate) fn object(names: &Names) -> Reference {
    Reference::within(VAULT_SETTINGS, names.namespace(), names.cluster())
}

/// Publishes the object whenever it changes, and `null` while there is none.
pub(crate) async fn follow(api: Api, object: Reference, latest: watch::Sender<Value>) {
    let mut changes = std::pin::pin!(vaultyard_target_kubernetes::watch::watch(api, object));
    while let Some(change) = changes.next().await {
        match change {
            Ok(now) => drop(latest.send_replace(now.unwrap_or_default())),
            // An installation works without the CRD and the RBAC rule.
            Err(
                error @ ApiError {
                    reason: Reason::Forbidden { .. } | Reason::UnknownKind { .. } | Reason::NotFound,
                    ..
                },
            ) => debug!("{error}"),
            Err(error) => warn!("{error}"),
        }
    }
}

/// The I/O of the reconciler.
#[async_trait]
pub(crate) trait Applier: Send + Sync {
    /// Returns whether this pod's server is the leader and accepts logins.
    fn is_mine(&self) -> bool;

    /// Validates and applies the object, if the permit of this `VaultCluster` allows it.
    async fn apply(&self, object: &Value, cluster: &Value) -> Attempt;

    /// Patches the object's status.
    async fn write_status(&self, status: &Value) -> Result<(), ApiError>;
}

/// The inputs of an attempt. A change ends the back-off.
#[derive(Debug, Clone, Default, PartialEq)]
struct Inputs {
    uid: Value,
    generation: Value,
    cluster_uid: Option<String>,
    permit: Option<String>,
}

/// The reconciler for the object.
pub(crate) struct SettingsReconciler {
    applier: Arc<dyn Applier>,
    object: watch::Receiver<Value>,
    /// The `VaultCluster`.
    cluster: watch::Receiver<Value>,
    task: LongTask<Attempt>,
    /// The inputs of the latest attempt, when it ended, and the delay until they are tried again.
    tried: Inputs,
    ended: Timestamp,
    delay: Duration,
}

impl SettingsReconciler {
    pub(crate) fn new(
        applier: Arc<dyn Applier>,
        object: watch::Receiver<Value>,
        cluster: watch::Receiver<Value>,
    ) -> Self {
        let (task, tried, ended, delay) = Default::default();
        Self { applier, object, cluster, task, tried, ended, delay }
    }

    /// Returns the current inputs; `None` if there is nothing to apply.
    fn pending(&self) -> Option<Inputs> {
        let (object, cluster) = (self.object.borrow(), self.cluster.borrow());
        let VaultCluster { uid, annotations, .. } = VaultCluster::new(&cluster);
        (!object.is_null() && !status::is_applied(&object, uid?)).then(|| Inputs {
            uid: object["metadata"]["uid"].clone(),
            generation: object["metadata"]["generation"].clone(),
            cluster_uid: uid.map(str::to_owned),
            permit: annotations.permit.map(str::to_owned),
        })
    }

    fn start_if_due(&mut self, now: Timestamp) {
        let Some(inputs) = self.pending() else { return };
        if inputs != self.tried {
            (self.tried, self.delay) = (inputs, FIRST_RETRY);
        } else if now.duration_since(self.ended).unsigned_abs() >= self.delay {
            self.delay = LONGEST_RETRY.min(self.delay * 2);
        } else {
            return;
        }
        let (object, cluster) = (self.object.borrow().clone(), self.cluster.borrow().clone());
        let applier = self.applier.clone();
        self.task.start(async move { applier.apply(&object, &cluster).await });
    }

    /// Records the attempt in the status, unless the object has changed meanwhile.
    async fn report(&self, attempt: &Attempt, now: Timestamp) {
        if self.pending().as_ref() != Some(&self.tried) {
            return;
        }
        let cluster_uid = self.tried.cluster_uid.as_deref().unwrap_or_default();
        let Some(status) = status::next(&self.object.borrow(), cluster_uid, attempt, now) else {
            return;
        };
        match attempt {
            Attempt::Applied(message) => info!("applied the VaultSettings: {message}"),
            Attempt::Invalid(why) | Attempt::NotApproved(why) | Attempt::Failed(why) => {
                warn!("cannot apply the VaultSettings: {why}");
            }
        }
        self.applier.write_status(&status).await.unwrap_or_else(|error| warn!("{error}"));
    }
}

#[async_trait]
impl Reconciler for SettingsReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let is_paused = crate::holds::requested(&self.cluster.borrow()).pause_at(now).is_some();
        if self.task.is_idle() && self.applier.is_mine() && !is_paused {
            self.start_if_due(now);
        }
        if let Some(attempt) = self.task.result().await {
            self.report(&attempt, now).await;
            self.ended = now;
        }
        ReconcileOutcome { did: None, waiting: None, next: POLL_INTERVAL }
    }
}

#[cfg(test)]
mod tests;
