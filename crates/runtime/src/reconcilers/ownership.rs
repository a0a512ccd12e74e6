//! Claims the stores of a running cluster that have no owner yet, and reports those that another
//! cluster instance owns.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use tokio::sync::watch;
use vaultyard_model::ServerName;
use vaultyard_model::observed::Observed;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};

use super::{Ports, never};
use crate::ownership::Stores;

/// The check intervals while healthy and while failing.
const EVERY: SignedDuration = SignedDuration::from_mins(10);
const AGAIN: SignedDuration = SignedDuration::from_secs(10);
/// The interval between polls for a due check.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The reconciler for store ownership.
pub(super) struct OwnershipReconciler {
    stores: watch::Receiver<Arc<Stores>>,
    /// The server that must be the leader for this instance to act; `None` if there is only one instance.
    server: Option<ServerName>,
    observed: watch::Receiver<Option<Observed>>,
    /// The time of the last check, and the problem that it found.
    checked: Option<(Timestamp, Option<Waiting>)>,
}

pub(super) fn build(ports: &Ports) -> (OwnershipReconciler, watch::Receiver<()>) {
    let Ports { stores, server, observed, .. } = ports.clone();
    (OwnershipReconciler { stores, server, observed, checked: None }, never())
}

impl OwnershipReconciler {
    /// A check is due only while the cluster is serving, which shows that the stored keys are its own.
    fn is_due(&self, now: Timestamp) -> bool {
        let observed = self.observed.borrow();
        let Some(seen) = observed.as_ref().filter(|seen| seen.serves()) else { return false };
        let leads = self.server.is_none() || self.server.as_ref() == seen.leader();
        let is_old = self.checked.as_ref().is_none_or(|(at, wrong)| {
            now.duration_since(*at).abs() >= if wrong.is_some() { AGAIN } else { EVERY }
        });
        leads && (is_old || self.stores.has_changed().unwrap_or(false))
    }
}

#[async_trait]
impl Reconciler for OwnershipReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        if self.is_due(now) {
            let stores = self.stores.borrow_and_update().clone();
            let wrong = match stores.claim().await {
                Ok(foreign) => foreign.map(|it| Waiting { reason: it.to_string(), stuck: true }),
                Err(error) => Some(Waiting { reason: error.to_string(), stuck: false }),
            };
            self.checked = Some((now, wrong));
        }
        let waiting = self.checked.as_ref().and_then(|(_, wrong)| wrong.clone());
        ReconcileOutcome { did: None, waiting, next: POLL_INTERVAL }
    }
}
