//! Release log entries.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::approval::Accepted;
use crate::canonical::Digest;
use crate::identity::Identity;
use crate::release::Policy;
use crate::source::Source;

/// The format version of release log entries.
pub const FORMAT: u32 = 1;

/// One line of a release log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The format version; always [`FORMAT`].
    pub format: u32,
    /// The sequence number, from 1.
    pub sequence: u64,
    /// The digest of the previous line, without its newline; `None` for the first entry.
    pub previous: Option<Digest>,
    /// When it was written.
    pub at: Timestamp,
    /// The environment that the log belongs to.
    pub environment: String,
    /// The release that the event concerns, if any.
    pub release: Option<Digest>,
    /// The recorded event.
    pub event: Event,
    /// The SSH signature of the line without this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
}

/// An event in the life of a release or an environment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "camelCase")]
pub enum Event {
    /// The release became the newest one. This starts a change, for which no earlier decision counts.
    Proposed(Box<Proposal>),
    /// A later checkout had the same content and a more complete history.
    SourceUpdated {
        /// The later checkout.
        source: Source,
    },
    /// A plan was stored for the release. Only approvals that cover it count, even if the release was accepted before.
    Planned {
        /// The digest of the plan.
        plan: Digest,
    },
    /// A delivery has seen an approver's rejection.
    Rejected(Approved),
    /// The release waits only for approvals, and for gates that follow them.
    ApprovalRequested {
        /// A description of the missing approvals.
        missing: String,
    },
    /// The release may be applied, and its policy takes effect.
    Accepted {
        /// The approvals; empty if none are required.
        approvals: Vec<Approved>,
        /// Whether it has an exception from freezes and windows.
        #[serde(default, skip_serializing_if = "is_default")]
        exception: bool,
    },
    /// The identity of the environment's cluster was recorded.
    Located(Identity),
    /// The environment moved from its cluster to this location.
    Moved(Identity),
    /// The pipeline no longer manages the environment.
    Removed {
        /// The approvals; empty if none are required.
        approvals: Vec<Approved>,
    },
    /// The cluster was stopped, changed or failing. Soak times start again at the next [`Event::Verified`].
    Unhealthy {
        /// The observed problem.
        reason: String,
    },
    /// The cluster was started, or its release was applied again.
    Restored,
    /// Applying the release began.
    Began,
    /// It was applied, and is not verified yet.
    Applied,
    /// The running release passed its checks.
    Verified {
        /// The number of checks.
        checks: u32,
    },
    /// The running release did not pass its checks, or could not be applied.
    VerificationFailed {
        /// The reason for the failure.
        reason: String,
    },
    /// A rollback to an earlier release was decided. [`Event::Began`] and the other events for that release follow.
    RolledBack {
        /// The rollback target.
        to: Digest,
        /// The reason for the rollback.
        reason: String,
        /// The operator; `None` for an automatic rollback.
        #[serde(default, skip_serializing_if = "is_default")]
        by: Option<String>,
        /// The ids of the approvals that were given before, and no longer count.
        #[serde(default, skip_serializing_if = "is_default")]
        void: Vec<Digest>,
    },
    /// Automatic delivery is suspended until an operator resumes it.
    Frozen {
        /// The reason for the suspension.
        reason: String,
    },
    /// An operator resumed delivery.
    Resumed {
        /// The operator's reason.
        reason: String,
    },
    /// An operator promoted the release to this environment.
    Promoted {
        /// The operator's reason.
        reason: String,
        /// The operator.
        #[serde(default, skip_serializing_if = "is_default")]
        by: Option<String>,
        /// Whether the operator granted an exception from freezes and windows.
        #[serde(default, skip_serializing_if = "is_default")]
        exception: bool,
    },
    /// The release was tried on a copy of another environment, and passed.
    Rehearsed {
        /// The original's rollback count at the time. Another rollback invalidates the rehearsal.
        #[serde(default, skip_serializing_if = "is_default")]
        rollbacks: u32,
    },
    /// The rehearsal failed.
    RehearsalFailed {
        /// The reason for the failure.
        reason: String,
    },
    /// The environment was destroyed, which is the last step of every rehearsal.
    Destroyed,
    /// The approvers allowed manual changes to the environment.
    Maintenance {
        /// The approvals of the maintenance.
        approvals: Vec<Approved>,
        /// The end of the maintenance period.
        until: Timestamp,
    },
    /// An operator ended the maintenance before its approvals expired.
    MaintenanceEnded {
        /// The operator.
        by: String,
        /// The ids of its approvals, which cannot start another one.
        void: Vec<Digest>,
    },
    /// An operator with access to the cluster replaced the approvers, without their approval.
    ApproversReset {
        /// The operator.
        by: String,
        /// The operator's reason.
        reason: String,
        /// The policy until the next release is accepted.
        policy: Policy,
    },
    /// An operator signed the log in its current state.
    Signed,
}

/// A field that earlier versions lack must be omitted at its default, or their lines would not be canonical.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The details of an [`Event::Proposed`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Proposal {
    /// The position in the pipeline's order of releases, from 1.
    pub number: u64,
    /// The digest of the release without its verdicts.
    pub content: Digest,
    /// The checkout that the release was created from.
    pub source: Source,
    /// The ids of the approvals that were given for an earlier change.
    pub void: Vec<Digest>,
    /// The environment's previous name.
    pub renamed_from: Option<String>,
    /// Where the environment moves to, if it leaves its cluster.
    pub destination: Option<Identity>,
}

impl Event {
    /// Returns the event's `kind` field in JSON.
    #[must_use]
    pub fn kind(&self) -> String {
        let json = serde_json::to_value(self).unwrap_or_default();
        json["kind"].as_str().unwrap_or_default().to_owned()
    }
}

/// One approval of a release.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approved {
    /// The approver's name in the approvers file.
    pub principal: String,
    /// The fingerprint of the key.
    pub fingerprint: String,
    /// The approver's reason.
    pub reason: String,
}

impl From<Accepted> for Approved {
    fn from(Accepted { principal, fingerprint, reason, .. }: Accepted) -> Self {
        Self { principal, fingerprint, reason }
    }
}
