//! The state of an environment, derived from its release log.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::{Change, Entry, Event};
use crate::canonical::Digest;
use crate::identity::Identity;
use crate::release::Policy;

/// The state derived from the entries of one log.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EnvironmentState {
    /// The running release: the last one that was applied, or that failed while being applied.
    pub running: Option<Digest>,
    /// The time since which the running release has been continuously verified; `None` if it is unverified.
    pub verified_since: Option<Timestamp>,
    /// The rollback target: the last release verified here that is not running or being applied, and has not failed or
    /// been rolled back since.
    pub last_good: Option<Digest>,
    /// The last accepted release, whose policy is in effect.
    pub accepted: Option<Digest>,
    /// The plan that limits the accepted release; `None` if it needed no approvals, or an earlier version accepted it.
    pub approved_plan: Option<Digest>,
    /// The policy that an operator has put in place of the accepted release's.
    pub reset_policy: Option<Policy>,
    /// The end of the last maintenance, unless it was ended early.
    pub maintenance_until: Option<Timestamp>,
    /// The step that was started but not completed.
    pub interrupted: Option<Interrupted>,
    /// Why automatic delivery is suspended, if it is.
    pub frozen: Option<String>,
    /// The releases that require a manual promotion to be deployed here again.
    pub refused: BTreeMap<Digest, Refusal>,
    /// The decisions that count for the newest release.
    pub change: Change,
    /// The environment's cluster, or its place until it has one.
    pub identity: Option<Identity>,
    /// Why the cluster was last found unhealthy, until it passes its checks again.
    pub unhealthy: Option<String>,
    /// Whether the pipeline no longer manages the environment.
    pub removed: bool,
    /// Whether the environment was created and not destroyed since. If so, a finished rehearsal is due to be destroyed.
    pub exists: bool,
}

/// A step that was started but not completed; see [`EnvironmentState::interrupted`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interrupted {
    /// The release that was being deployed.
    pub release: Digest,
    /// The pending step.
    pub step: Step,
}

/// A step that can be interrupted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Applying the release, including a rollback to it.
    Apply,
    /// Running the release's checks.
    Verify,
}

/// The reason why a release requires a manual promotion; see [`EnvironmentState::refused`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The kind of failure.
    pub cause: Cause,
    /// The reason recorded in the log.
    pub reason: String,
}

/// Why a release is not retried automatically.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// It failed its verification here.
    Verification,
    /// An operator rolled it back.
    Rollback,
    /// Its rehearsal failed here.
    Rehearsal,
}

impl EnvironmentState {
    /// Replays the entries, oldest first.
    #[must_use]
    pub fn after(entries: &[Entry]) -> Self {
        let mut env_state = Self::default();
        // The position of the last verification of each possible rollback target.
        let mut good = BTreeMap::new();
        for (position, entry) in entries.iter().enumerate() {
            env_state.change.add(entry, env_state.running.as_ref());
            env_state.add(entry, position, &mut good);
        }
        let interrupted = env_state.interrupted.as_ref().map(|it| &it.release);
        let left = interrupted.or(env_state.running.as_ref());
        good.retain(|release, _| Some(*release) != left);
        let last = good.into_iter().max_by_key(|(_, position)| *position);
        env_state.last_good = last.map(|(release, _)| release.clone());
        env_state
    }

    /// Returns the running release's failure if no rollback, freeze or promotion has followed. A crash right after the
    /// failure leaves this state.
    #[must_use]
    pub fn undecided(&self) -> Option<&Refusal> {
        let is_decided =
            self.interrupted.is_some() || self.frozen.is_some() || !self.change.promoted.is_empty();
        let failed = self.running.as_ref().and_then(|running| self.refused.get(running));
        failed.filter(|_| !is_decided)
    }

    /// Returns whether a release has passed its checks here, so that the cluster may hold data.
    #[must_use]
    pub fn was_deployed(&self) -> bool {
        self.verified_since.is_some() || self.last_good.is_some()
    }

    /// Returns the end of the maintenance, if one is in progress.
    #[must_use]
    pub fn maintenance(&self, now: Timestamp) -> Option<Timestamp> {
        self.maintenance_until.filter(|until| *until > now)
    }

    /// Forgets everything that describes the current cluster.
    pub fn leave_cluster(&mut self) {
        (self.running, self.verified_since, self.last_good) = (None, None, None);
        (self.interrupted, self.frozen, self.exists) = (None, None, false);
        (self.identity, self.unhealthy, self.maintenance_until) = (None, None, None);
    }

    fn add<'a>(
        &mut self,
        entry: &'a Entry,
        position: usize,
        good: &mut BTreeMap<&'a Digest, usize>,
    ) {
        match (&entry.event, &entry.release) {
            (Event::Frozen { reason }, _) => self.frozen = Some(reason.clone()),
            (Event::Resumed { .. }, _) => self.frozen = None,
            (Event::Located(identity), _) => self.identity = Some(identity.clone()),
            (Event::Unhealthy { reason }, _) => self.unhealthy = Some(reason.clone()),
            (Event::Maintenance { until, .. }, _) => self.maintenance_until = Some(*until),
            (Event::MaintenanceEnded { .. }, _) => self.maintenance_until = None,
            (Event::ApproversReset { policy, .. }, _) => self.reset_policy = Some(policy.clone()),
            (Event::Removed { .. }, _) => self.removed = true,
            (Event::Proposed(_), _) => self.removed = false,
            (Event::Destroyed, _) => {
                self.leave_cluster();
                good.clear();
            }
            (Event::Moved(destination), _) => {
                self.leave_cluster();
                self.identity = Some(destination.clone());
                good.clear();
            }
            (Event::RolledBack { to, reason, by, .. }, left) => {
                if let Some(left) = left.as_ref().filter(|left| *left != to) {
                    // An automatic rollback retains the failure that caused it.
                    if by.is_some() || !self.refused.contains_key(left) {
                        self.refuse(left, Cause::Rollback, reason);
                    }
                    good.remove(left);
                }
                let is_there = self.running.as_ref() == Some(to)
                    && self.interrupted.as_ref().is_none_or(|it| it.release == *to);
                if !is_there {
                    self.interrupt(to, Step::Apply);
                }
            }
            (
                Event::Planned { .. }
                | Event::Rejected(_)
                | Event::Signed
                | Event::Promoted { .. }
                | Event::SourceUpdated { .. }
                | Event::ApprovalRequested { .. }
                | Event::Restored,
                _,
            )
            | (_, None) => {}
            (Event::Accepted { approvals, .. }, Some(release)) => {
                // The policy of a release takes effect once, as in the cluster.
                self.reset_policy.take_if(|_| self.accepted.as_ref() != Some(release));
                self.accepted = Some(release.clone());
                self.approved_plan =
                    self.change.plan_of(release).filter(|_| !approvals.is_empty()).cloned();
            }
            (Event::Began, Some(release)) => {
                self.interrupt(release, Step::Apply);
                self.exists = true;
            }
            (Event::Applied, Some(release)) => {
                self.runs_unverified(release);
                self.interrupt(release, Step::Verify);
                self.exists = true;
            }
            (Event::Verified { .. }, Some(release)) => {
                if self.running.as_ref() == Some(release) {
                    if self.unhealthy.take().is_some() || self.verified_since.is_none() {
                        self.verified_since = Some(entry.at);
                    }
                    self.end(release);
                    self.refused.remove(release);
                    good.insert(release, position);
                }
            }
            (Event::VerificationFailed { reason }, Some(release)) => {
                // A release that failed while being applied has at least partly replaced the previous one.
                if self.is_interrupted(release) || self.running.as_ref() == Some(release) {
                    self.runs_unverified(release);
                }
                self.end(release);
                self.refuse(release, Cause::Verification, reason);
                good.remove(release);
            }
            (Event::Rehearsed { .. }, Some(release)) => {
                self.interrupted = None;
                self.refused.remove(release);
            }
            (Event::RehearsalFailed { reason }, Some(release)) => {
                self.interrupted = None;
                self.refuse(release, Cause::Rehearsal, reason);
            }
        }
    }

    fn runs_unverified(&mut self, release: &Digest) {
        self.running = Some(release.clone());
        (self.verified_since, self.unhealthy) = (None, None);
    }

    fn interrupt(&mut self, release: &Digest, step: Step) {
        self.interrupted = Some(Interrupted { release: release.clone(), step });
    }

    fn is_interrupted(&self, release: &Digest) -> bool {
        self.interrupted.as_ref().is_some_and(|it| it.release == *release)
    }

    /// Marks this release's pending step as finished, successfully or not.
    fn end(&mut self, release: &Digest) {
        if self.is_interrupted(release) {
            self.interrupted = None;
        }
    }

    fn refuse(&mut self, release: &Digest, cause: Cause, reason: &str) {
        self.refused.insert(release.clone(), Refusal { cause, reason: reason.to_owned() });
    }
}

#[cfg(test)]
mod tests;
