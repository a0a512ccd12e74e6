//! Takes the snapshot that a version change requests, if this pod's server is the leader. The request is in the
//! `VaultCluster` status, which only the cluster controller writes. The snapshot is stored on the server's volume.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use serde_json::Value;
use tokio::sync::watch;
use tracing::{info, warn};
use vaultyard_api::object::VaultCluster;
use vaultyard_api::report::AskedSnapshot;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler};
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::reconcilers::snapshot_schedule::round_of;
use vaultyard_runtime::snapshots::Moment;

use super::leader_access::LeaderAccess;
use crate::error::ControllerError;

/// The delay after a failed attempt.
const AGAIN: Duration = Duration::from_secs(5);

/// Formats a snapshot request: the time, optionally followed by the server and name of a snapshot to reuse if it is
/// still restorable.
pub fn question(now: Timestamp, bound: Option<&str>) -> String {
    let bound = bound.map(|bound| format!(" {bound}"));
    format!("{now}{}", bound.unwrap_or_default())
}

/// Returns the snapshot to reuse.
pub(crate) fn bound_in(question: &str) -> Option<&str> {
    question.split_once(' ').map(|(_, bound)| bound)
}

/// The reconciler that takes requested snapshots.
pub(crate) struct SnapshotReconciler {
    pub(crate) leader_access: Arc<LeaderAccess>,
    /// The `VaultCluster`, which holds the request.
    pub(crate) declared: watch::Receiver<Value>,
    pub(crate) answered: watch::Sender<Option<AskedSnapshot>>,
}

#[async_trait]
impl Reconciler for SnapshotReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        round_of(self.advance(now).await, AGAIN)
    }
}

impl SnapshotReconciler {
    async fn advance(&self, now: Timestamp) -> Result<Option<&'static str>, Failure> {
        let asked =
            VaultCluster::new(&self.declared.borrow()).status().snapshot_asked.into_option();
        let Some(asked) = asked.filter(|_| self.leader_access.leads()) else { return Ok(None) };
        if self.answered.borrow().as_ref().is_some_and(|answered| answered.asked == asked) {
            return Ok(None);
        }
        let (name, taken) = self.found_or_taken(&asked, now).await?;
        self.answered.send_replace(Some(AskedSnapshot { asked, name, taken }));
        Ok(Some("take-snapshot"))
    }

    async fn found_or_taken(
        &self,
        asked: &str,
        now: Timestamp,
    ) -> Result<(String, Timestamp), Failure> {
        if let Some(bound) = bound_in(asked) {
            match self.check(bound).await {
                Ok(found) => return Ok(found),
                Err(why) => {
                    warn!(snapshot = bound, why = why.message(), "taking a replacement snapshot")
                }
            }
        }
        let name = self.leader_access.take_snapshot(Moment::asked(now)).await?.name.to_string();
        info!(%name, "took a snapshot");
        Ok((name, now))
    }

    /// Verifies that an existing snapshot is restorable from this pod, and returns its name and time.
    async fn check(&self, bound: &str) -> Result<(String, Timestamp), Failure> {
        let own = self.leader_access.server.as_str();
        let (server, name) = bound.split_once('/').unwrap_or((own, bound));
        if server != own && !self.leader_access.repository().is_elsewhere() {
            return Err(ControllerError::SnapshotElsewhere(server.to_owned()).failed());
        }
        let intact = self.leader_access.intact_snapshot(name).await?;
        Ok((name.to_owned(), intact.verified.header.taken))
    }
}
