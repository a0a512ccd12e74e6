//! The decisions that apply to an environment's current change.
//!
//! A change starts when a release is proposed, and again after a rollback. Only the order of log entries decides what
//! belongs to it, so a clock that jumps cannot revive a decision.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::{Entry, Event, Proposal};
use crate::canonical::Digest;
use crate::identity::Identity;
use crate::source::Source;

/// The current change of one environment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Change {
    /// The newest release. Its source has all authors since [`Self::base`].
    pub proposal: Option<(Digest, Proposal)>,
    /// The checkout of the last release that was accepted before this change.
    pub base: Option<Source>,
    /// Whether the newest release was accepted, or was running when it was proposed.
    pub is_settled: bool,
    /// Whether it was accepted since the last rollback.
    pub is_accepted: bool,
    /// When the change started; `None` for the first one, which may predate the log's proposals.
    pub since: Option<Timestamp>,
    /// The ids of the approvals that no longer count.
    pub void: BTreeSet<Digest>,
    /// The releases that an operator promoted, and whether with an exception from freezes and windows.
    pub promoted: BTreeMap<Digest, bool>,
    /// The release that passed its rehearsal here, and the number of the original's rollbacks at that time.
    pub rehearsed: Option<(Digest, u32)>,
    /// The number of rollbacks.
    pub rollbacks: u32,
    /// Whether approvals were requested.
    pub approval_requested: bool,
    /// The newest release, and its stored plan.
    pub plan: Option<(Digest, Digest)>,
    /// Whether the plan was replaced after the release was accepted, so that it needs approvals again.
    pub is_replanned: bool,
}

impl Change {
    /// Returns the proposal of this release, if it is the newest.
    #[must_use]
    pub fn proposal_of(&self, release: &Digest) -> Option<&Proposal> {
        self.proposal.as_ref().filter(|(newest, _)| newest == release).map(|(_, it)| it)
    }

    /// Returns the stored plan of this release, if it is the newest.
    #[must_use]
    pub fn plan_of(&self, release: &Digest) -> Option<&Digest> {
        self.plan.as_ref().filter(|(newest, _)| newest == release).map(|(_, it)| it)
    }

    /// Returns where the newest release moves the environment, until that has happened.
    #[must_use]
    pub fn destination(&self) -> Option<&Identity> {
        self.proposal.as_ref()?.1.destination.as_ref()
    }

    /// Returns what [`Self::base`] becomes with the next proposal.
    #[must_use]
    pub fn next_base(&self) -> Option<&Source> {
        let settled = self.proposal.as_ref().filter(|_| self.is_settled);
        settled.map(|(_, proposal)| &proposal.source).or(self.base.as_ref())
    }

    pub(super) fn add(&mut self, entry: &Entry, running: Option<&Digest>) {
        match (&entry.event, &entry.release) {
            (Event::Proposed(proposal), Some(release)) => {
                let mut proposal = Proposal::clone(proposal);
                self.base = self.next_base().cloned();
                if let Some((_, before)) = self.proposal.take() {
                    if !self.is_settled {
                        proposal.source.authors.extend(before.source.authors);
                    }
                    self.restart(entry.at);
                }
                self.void.extend(proposal.void.iter().cloned());
                (self.is_settled, self.is_accepted) = (running == Some(release), false);
                self.proposal = Some((release.clone(), proposal));
            }
            (Event::SourceUpdated { source }, _) => {
                if let Some((_, proposal)) = &mut self.proposal {
                    let before = std::mem::replace(&mut proposal.source, source.clone());
                    proposal.source.authors.extend(before.authors);
                }
            }
            (Event::RolledBack { void, .. }, _) => {
                self.void.extend(void.iter().cloned());
                self.rollbacks += 1;
                self.restart(entry.at);
            }
            (Event::Accepted { .. }, Some(release)) => {
                self.promoted.retain(|promoted, _| promoted == release);
                (self.is_settled, self.is_accepted, self.is_replanned) = (true, true, false);
            }
            (Event::Planned { plan }, Some(release)) => {
                self.plan = Some((release.clone(), plan.clone()));
                self.is_replanned |= self.is_accepted;
                (self.is_accepted, self.approval_requested) = (false, false);
            }
            (Event::MaintenanceEnded { void, .. }, _) => self.void.extend(void.iter().cloned()),
            (Event::Moved(_), _) => {
                self.proposal.iter_mut().for_each(|(_, proposal)| proposal.destination = None);
            }
            (Event::Promoted { exception, .. }, Some(release)) => {
                *self.promoted.entry(release.clone()).or_default() |= exception;
            }
            (Event::Rehearsed { rollbacks }, Some(release)) => {
                self.rehearsed = Some((release.clone(), *rollbacks));
                self.promoted.clear();
            }
            (Event::VerificationFailed { .. } | Event::RehearsalFailed { .. }, _) => {
                self.rehearsed = None;
                self.promoted.clear();
            }
            (Event::ApprovalRequested { .. }, _) => self.approval_requested = true,
            _ => {}
        }
    }

    fn restart(&mut self, at: Timestamp) {
        self.promoted.clear();
        (self.since, self.rehearsed) = (Some(at), None);
        (self.plan, self.is_replanned) = (None, false);
        (self.is_accepted, self.approval_requested) = (false, false);
    }
}
