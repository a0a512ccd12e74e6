//! The known state of an environment, from its log, its approvals and its cluster.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::Why;
use crate::approval::{MissingApprovals, Tally};
use crate::canonical::Digest;
use crate::log::EnvironmentState;

/// The known state of one environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Situation {
    /// The state derived from its log.
    pub env_state: EnvironmentState,
    /// The votes on the desired release.
    pub votes: Tally,
    /// The observed state of its cluster.
    pub health: Health,
    /// The releases whose step could not finish in this run, with the reason.
    pub postponed: BTreeMap<Digest, String>,
}

/// The observed state of a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Health {
    /// It is ready and follows its release, or it has no release yet.
    Healthy {
        /// Since when the cluster has been ready, if it reports that.
        since: Option<Timestamp>,
        /// Whether it has just passed its checks again.
        rechecked: bool,
    },
    /// It has a leader, but is not ready or differs from its release.
    Degraded(String),
    /// It is stopped or has no leader.
    Down(String),
    /// It cannot be observed from here, or an operator has sealed or paused it.
    Unreachable(String),
}

impl Default for Health {
    fn default() -> Self {
        Self::Healthy { since: None, rechecked: false }
    }
}

impl Health {
    /// Returns why the cluster is not healthy.
    #[must_use]
    pub fn problem(&self) -> Option<&str> {
        match self {
            Self::Healthy { .. } => None,
            Self::Degraded(why) | Self::Down(why) | Self::Unreachable(why) => Some(why),
        }
    }
}

impl Default for Situation {
    /// Returns an environment with no history and no approvals.
    fn default() -> Self {
        let approvals = Err("they have not been checked".to_owned());
        let votes =
            Tally { approvals: approvals.map_err(MissingApprovals::Pending), ..Tally::default() };
        Self {
            env_state: EnvironmentState::default(),
            votes,
            health: Health::default(),
            postponed: BTreeMap::new(),
        }
    }
}

impl Situation {
    /// Returns why the cluster is not healthy, or was not and has not passed its checks since.
    #[must_use]
    pub fn problem(&self) -> Option<&str> {
        self.health.problem().or(self.env_state.unhealthy.as_deref())
    }

    /// Returns whether this release has an exception from freezes and windows.
    #[must_use]
    pub fn has_exception(&self, release: &Digest) -> bool {
        self.votes.exception || self.env_state.change.promoted.get(release) == Some(&true)
    }

    /// Checks that the approvers allow the desired release.
    ///
    /// # Errors
    /// It is rejected, or approvals are missing.
    pub fn is_approved(&self) -> Result<(), Why> {
        if let Some(rejection) = self.votes.rejections.first() {
            let (by, reason) = (rejection.principal.clone(), rejection.reason.clone());
            return Err(Why::Rejected { by, reason });
        }
        self.votes.approvals.as_ref().map(drop).map_err(|missing| Why::Approvals(missing.clone()))
    }

    /// Returns whether this release was applied and verified, and no other step has begun.
    pub(super) fn runs(&self, release: &Digest) -> bool {
        let EnvironmentState { running, verified_since, interrupted, .. } = &self.env_state;
        running.as_ref() == Some(release) && verified_since.is_some() && interrupted.is_none()
    }

    /// Returns since when the running release has been verified and healthy.
    pub(super) fn healthy_since(&self) -> Option<Timestamp> {
        let observed = match self.health {
            Health::Healthy { since, .. } => since,
            _ => None,
        };
        self.env_state.verified_since.max(observed)
    }
}
