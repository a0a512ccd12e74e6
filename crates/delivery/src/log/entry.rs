//! Release log entries.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::approval::Accepted;
use crate::canonical::Digest;

/// The format of the lines that are written here.
pub const FORMAT: u32 = 1;

/// One line of a release log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// [`FORMAT`].
    pub format: u32,
    /// The sequence number, from 1.
    pub sequence: u64,
    /// The digest of the whole line before, without its newline. `None` in the first one.
    pub previous: Option<Digest>,
    /// When it was written.
    pub at: Timestamp,
    /// The environment that the log belongs to.
    pub environment: String,
    /// The release that it is about.
    pub release: Option<Digest>,
    /// What happened.
    pub event: Event,
    /// The SSH signature of the line without this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
}

/// An event in the life of a release or an environment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "camelCase")]
pub enum Event {
    /// The release may be applied, and its policy takes effect.
    Accepted {
        /// The approvals; empty if none are required.
        approvals: Vec<Approved>,
    },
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
    },
    /// The release was tried on a copy of another environment, and passed.
    Rehearsed,
    /// The rehearsal failed.
    RehearsalFailed {
        /// The reason for the failure.
        reason: String,
    },
    /// The environment was destroyed, as each rehearsal is in the end.
    Destroyed,
    /// The approvers allowed manual changes to the environment.
    Maintenance {
        /// The approvals.
        approvals: Vec<Approved>,
        /// The end of the maintenance period.
        until: Timestamp,
    },
    /// An operator signed the log in its current state.
    Signed,
}

impl Event {
    /// Its `kind` in JSON.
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
