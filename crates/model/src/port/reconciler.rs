//! Reconcilers. Each round reports what it did, what it is waiting for and when to run next. The engine owns the timer;
//! the reconciler does the work.

use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;

use crate::status::ControllerStatus;
use crate::storage::StorageUsage;

/// A reconciler for one invariant, such as an unsealed server, fresh certificates or a revoked initial root token.
#[async_trait]
pub trait Reconciler: Send {
    /// Runs one round, performing at most one step. `now` is its start time.
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome;

    /// Returns details for the condition's message in the healthy state, if any.
    fn found(&self) -> Option<String> {
        None
    }

    /// Returns the latest measurements of its server, if this reconciler takes them.
    fn storage(&self) -> Option<StorageUsage> {
        None
    }
}

/// The result of one reconcile round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReconcileOutcome {
    /// The name of the step that was performed, if any.
    pub did: Option<&'static str>,
    /// Why the desired state is not reached yet; `None` if it is.
    pub waiting: Option<Waiting>,
    /// The delay until the next round; zero for immediately.
    pub next: Duration,
}

/// The reason why a reconciler is waiting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Waiting {
    /// The reconciler's reason, formatted for users.
    pub reason: String,
    /// Whether an operator must intervene.
    pub stuck: bool,
}

/// A reconciler's latest status.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Report {
    /// When a round last found the desired state.
    pub last_success: Option<Timestamp>,
    /// What it is waiting for; `None` in the desired state.
    pub waiting: Option<Waiting>,
    /// Whether any round has completed.
    pub begun: bool,
    /// Details for the healthy condition's message. See [`Reconciler::found`].
    pub found: Option<String>,
    /// See [`Reconciler::storage`].
    pub storage: Option<StorageUsage>,
}

impl Report {
    /// Returns why the reconciler is not ready, including that its first round has not completed.
    pub fn lacks(&self) -> Option<Waiting> {
        let not_begun =
            || Waiting { reason: "it has not been checked yet".to_owned(), stuck: false };
        if self.begun { self.waiting.clone() } else { Some(not_begun()) }
    }

    /// Converts the report to an entry of `status`.
    pub fn status(&self, name: &'static str) -> ControllerStatus {
        ControllerStatus {
            name,
            ready: self.begun && self.waiting.is_none(),
            last_success: self.last_success,
            last_error: self.waiting.as_ref().map(|waiting| waiting.reason.clone()),
        }
    }
}
