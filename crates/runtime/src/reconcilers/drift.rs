//! Finds settings that were changed outside Vaultyard, and reverts them if the settings request it. It needs no
//! document, because the cluster stores what was last applied.

mod check;
mod leader;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler};

use self::check::Check;
use self::leader::Leader;
pub use self::leader::{SecretReader, as_administrator};
use super::{LongTask, Ports, never};

/// The interval between reads of the marker.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// The reconciler for drift.
pub(super) struct DriftReconciler {
    leader: Arc<Leader>,
    task: LongTask<Option<Check>>,
    /// The latest check; `None` if the cluster has no settings, or another instance is responsible.
    last: Option<Check>,
}

pub(super) fn build(ports: &Ports) -> (DriftReconciler, watch::Receiver<()>) {
    let leader = Arc::new(Leader::new(ports.clone()));
    (DriftReconciler { leader, task: LongTask::default(), last: None }, never())
}

#[async_trait]
impl Reconciler for DriftReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        if self.task.is_idle() && self.leader.is_serving() {
            let (leader, last) = (self.leader.clone(), self.last.clone());
            self.task.start(async move { check::advance(&*leader, last, now).await });
        }
        if let Some(check) = self.task.result().await {
            self.last = check;
        }
        self.last.take_if(|_| self.leader.is_elsewhere());
        let waiting = self.last.as_ref().and_then(|check| check.verdict.waiting());
        let next = if self.task.is_idle() { POLL_INTERVAL } else { Duration::ZERO };
        ReconcileOutcome { did: None, waiting, next }
    }

    fn found(&self) -> Option<String> {
        self.last.as_ref()?.verdict.found()
    }
}
