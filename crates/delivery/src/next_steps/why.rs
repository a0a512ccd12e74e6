//! The reasons that a release can be waiting.

use jiff::Timestamp;
use vaultyard_model::ClusterName;

use crate::approval::MissingApprovals;
use crate::window::Closed;

/// Why a release is not deployed to an environment yet. The message follows the environment's name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Why {
    /// Another environment must have it first.
    #[error("waits for {0}, which must have the release first")]
    Environment(ClusterName),
    /// Approvals are missing or invalid. Holds the details.
    #[error("waits for approvals: {0}")]
    Approvals(MissingApprovals),
    /// An approver rejected the release.
    #[error("was rejected by {by}: {reason}")]
    Rejected {
        /// The approver.
        by: String,
        /// The approver's reason.
        reason: String,
    },
    /// Its cluster is not healthy.
    #[error("is not healthy: {0}")]
    Unhealthy(String),
    /// Its log has the release, but its cluster cannot be observed from here.
    #[error("had the release, but cannot be observed: {0}")]
    Unobserved(String),
    /// The environment to rehearse cannot be copied.
    #[error("cannot copy {environment}: {reason}")]
    Original {
        /// The environment to rehearse.
        environment: ClusterName,
        /// The problem with its cluster.
        reason: String,
    },
    /// The release failed or was rolled back in the environment to rehearse.
    #[error("waits for an operator to promote the release to {0} again")]
    Decision(ClusterName),
    /// It must run in another environment for some time.
    #[error("waits until {until:.0} for the release to soak in {environment}")]
    Soak {
        /// The environment in which it soaks.
        environment: ClusterName,
        /// The end of the soak time.
        until: Timestamp,
    },
    /// None of its windows is open, or a freeze is in force.
    #[error("cannot be changed now: {0}")]
    Closed(Closed),
    /// Operators are changing this environment, or the one to rehearse.
    #[error("waits for the maintenance of {0}, which ends at {1:.0}")]
    Maintenance(ClusterName, Timestamp),
    /// A step could not finish, for a reason that says nothing about the release.
    #[error("cannot continue now: {0}")]
    Postponed(String),
    /// The environment requires manual promotion.
    #[error("waits for manual promotion")]
    Promotion,
    /// Automatic delivery is suspended.
    #[error("is suspended until an operator resumes it: {reason}")]
    Frozen {
        /// The reason for the suspension.
        reason: String,
    },
    /// The release's rehearsal failed.
    #[error("waits for an operator, because the rehearsal in {rehearsal} failed: {reason}")]
    RehearsalFailed {
        /// Where it was rehearsed.
        rehearsal: ClusterName,
        /// Why it failed.
        reason: String,
    },
    /// This release previously failed verification here.
    #[error("waits for an operator, because the release failed its verification here: {reason}")]
    VerificationFailed {
        /// Why it failed.
        reason: String,
    },
    /// This release was rolled back here.
    #[error("waits for an operator, because the release was rolled back here: {reason}")]
    RolledBack {
        /// The reason for the rollback.
        reason: String,
    },
}

impl Why {
    /// Returns whether the release failed here, and no operator has decided what to do.
    #[must_use]
    pub fn is_failure(&self) -> bool {
        matches!(
            self,
            Self::Frozen { .. } | Self::RehearsalFailed { .. } | Self::VerificationFailed { .. }
        )
    }
}
