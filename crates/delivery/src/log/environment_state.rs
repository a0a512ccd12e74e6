//! The state of an environment, derived from its release log.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::{Entry, Event};
use crate::canonical::Digest;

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
    /// The step that was started but not completed.
    pub interrupted: Option<Interrupted>,
    /// Why automatic delivery is suspended, if it is.
    pub frozen: Option<String>,
    /// The releases that require a manual promotion to be deployed here again.
    pub refused: BTreeMap<Digest, Refusal>,
    /// When a person last promoted each release here.
    pub promoted: BTreeMap<Digest, Timestamp>,
    /// The releases whose rehearsal has succeeded here.
    pub rehearsed: BTreeSet<Digest>,
    /// Whether the environment was created and not destroyed since. If so, a finished rehearsal is due to be destroyed.
    pub exists: bool,
}

/// See [`EnvironmentState::interrupted`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interrupted {
    /// The release.
    pub release: Digest,
    /// The pending step.
    pub step: Step,
}

/// A step that can be interrupted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Applying the release, including a rollback to it.
    Apply,
    /// Its verification.
    Verify,
}

/// See [`EnvironmentState::refused`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// When the release was refused. Earlier promotions do not count.
    pub at: Timestamp,
    /// What happened.
    pub cause: Cause,
    /// The reason recorded in the log.
    pub reason: String,
}

/// Why a release is not retried automatically.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// It failed its verification here.
    Verification,
    /// It was rolled back, although its verification had not failed.
    Rollback,
    /// Its rehearsal failed here.
    Rehearsal,
}

impl EnvironmentState {
    /// Replays the entries, oldest first.
    #[must_use]
    pub fn after(entries: &[Entry]) -> Self {
        let mut env_state = Self::default();
        // The sequence number of the last verification of each possible rollback target.
        let mut good = BTreeMap::new();
        for entry in entries {
            env_state.add(entry, &mut good);
        }
        let interrupted = env_state.interrupted.as_ref().map(|it| &it.release);
        let left = interrupted.or(env_state.running.as_ref());
        good.retain(|release, _| Some(*release) != left);
        let last = good.into_iter().max_by_key(|(_, sequence)| *sequence);
        env_state.last_good = last.map(|(release, _)| release.clone());
        env_state
    }

    /// Returns the running release's failure if neither a rollback nor a freeze was recorded for it. A crash right
    /// after the failure leaves this state.
    #[must_use]
    pub fn undecided(&self) -> Option<&Refusal> {
        let is_decided = self.interrupted.is_some() || self.frozen.is_some();
        let failed = self.running.as_ref().and_then(|running| self.refused.get(running));
        failed.filter(|_| !is_decided)
    }

    fn add<'a>(&mut self, entry: &'a Entry, good: &mut BTreeMap<&'a Digest, u64>) {
        match (&entry.event, &entry.release) {
            (Event::Frozen { reason }, _) => self.frozen = Some(reason.clone()),
            (Event::Resumed { .. }, _) => self.frozen = None,
            (Event::Destroyed, _) => {
                (self.running, self.verified_since) = (None, None);
                (self.interrupted, self.exists) = (None, false);
                good.clear();
            }
            (Event::RolledBack { to, reason }, left) => {
                if let Some(left) = left.as_ref().filter(|left| *left != to) {
                    self.leave(left, entry.at, reason);
                    good.remove(left);
                }
                let is_there = self.running.as_ref() == Some(to)
                    && self.interrupted.as_ref().is_none_or(|it| it.release == *to);
                if !is_there {
                    self.interrupt(to, Step::Apply);
                }
            }
            (Event::Maintenance { .. } | Event::Signed, _) | (_, None) => {}
            (Event::Promoted { .. }, Some(release)) => {
                self.promoted.insert(release.clone(), entry.at);
            }
            (Event::Accepted { .. }, Some(release)) => self.accepted = Some(release.clone()),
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
                    self.verified_since.get_or_insert(entry.at);
                    self.end(release);
                    self.refused.remove(release);
                    good.insert(release, entry.sequence);
                }
            }
            (Event::VerificationFailed { reason }, Some(release)) => {
                // A release that failed while being applied has at least partly replaced the previous one.
                if self.is_interrupted(release) || self.running.as_ref() == Some(release) {
                    self.runs_unverified(release);
                }
                self.end(release);
                self.refuse(release, entry.at, Cause::Verification, reason);
                good.remove(release);
            }
            (Event::Rehearsed, Some(release)) => {
                self.interrupted = None;
                self.refused.remove(release);
                self.rehearsed.insert(release.clone());
            }
            (Event::RehearsalFailed { reason }, Some(release)) => {
                self.interrupted = None;
                self.rehearsed.remove(release);
                self.refuse(release, entry.at, Cause::Rehearsal, reason);
            }
        }
    }

    fn runs_unverified(&mut self, release: &Digest) {
        self.running = Some(release.clone());
        self.verified_since = None;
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

    /// Records a rollback. After a failure, it updates the refusal's time but retains the failure's reason.
    fn leave(&mut self, release: &Digest, at: Timestamp, reason: &str) {
        match self.refused.get_mut(release) {
            Some(refusal) => refusal.at = at,
            None => self.refuse(release, at, Cause::Rollback, reason),
        }
    }

    fn refuse(&mut self, release: &Digest, at: Timestamp, cause: Cause, reason: &str) {
        self.refused.insert(release.clone(), Refusal { at, cause, reason: reason.to_owned() });
    }
}

#[cfg(test)]
mod tests {
    use Event::{Applied, Began, Destroyed, RehearsalFailed, Rehearsed};

    use super::*;
    use crate::log::Log;
    use vaultyard_model::ClusterName;

    fn release(name: &str) -> Digest {
        Digest::compute(name.as_bytes())
    }

    fn at(minute: usize) -> Timestamp {
        Timestamp::from_second(60 * minute as i64).unwrap()
    }

    /// One event a minute.
    fn state_after(events: &[(&str, Event)]) -> EnvironmentState {
        let mut log = Log::read(&ClusterName::new("production").unwrap(), "").unwrap();
        for (minute, (name, event)) in events.iter().enumerate() {
            let (_, line) = log.next(at(minute), Some(release(name)), event.clone()).unwrap();
            log.push(line).unwrap();
        }
        log.environment_state()
    }

    fn verified() -> Event {
        Event::Verified { checks: 3 }
    }

    fn failed() -> Event {
        Event::VerificationFailed { reason: "no answer".to_owned() }
    }

    fn back_to(name: &str) -> Event {
        Event::RolledBack { to: release(name), reason: "slow".to_owned() }
    }

    #[test]
    fn a_release_runs_once_it_is_applied_and_is_verified_since_its_first_verification() {
        let delivered = [("1", Began), ("1", Applied), ("1", verified()), ("1", verified())];
        let env_state = state_after(&delivered);
        assert_eq!(env_state.running, Some(release("1")));
        assert_eq!(env_state.verified_since, Some(at(2)));
        assert_eq!((env_state.interrupted, env_state.last_good), (None, None));
    }

    #[test]
    fn the_last_accepted_release_is_known_before_it_is_applied() {
        let accepted = || Event::Accepted { approvals: Vec::new() };
        let env_state = state_after(&[("1", accepted()), ("1", Began), ("2", accepted())]);
        assert_eq!(env_state.accepted, Some(release("2")));
    }

    #[test]
    fn a_step_without_its_end_was_interrupted() {
        let good = [("1", Began), ("1", Applied), ("1", verified())];
        for (rest, step) in
            [(vec![("2", Began)], Step::Apply), (vec![("2", Began), ("2", Applied)], Step::Verify)]
        {
            let env_state = state_after(&[&good[..], &rest[..]].concat());
            assert_eq!(env_state.interrupted, Some(Interrupted { release: release("2"), step }));
            assert_eq!(env_state.last_good, Some(release("1")));
        }
    }

    #[test]
    fn a_release_that_fails_is_refused_and_the_one_before_is_the_last_good_one() {
        let good = [("1", Began), ("1", Applied), ("1", verified()), ("2", Began)];
        for rest in [vec![("2", Applied), ("2", failed())], vec![("2", failed())]] {
            let env_state = state_after(&[&good[..], &rest[..]].concat());
            assert_eq!(env_state.running, Some(release("2")));
            assert_eq!((env_state.verified_since, &env_state.interrupted), (None, &None));
            assert_eq!(env_state.last_good, Some(release("1")));
            assert_eq!(env_state.refused[&release("2")].cause, Cause::Verification);
            assert_eq!(env_state.undecided(), env_state.refused.get(&release("2")));
        }
    }

    #[test]
    fn a_failure_is_decided_once_a_rollback_or_a_freeze_follows() {
        let failed = [("2", Began), ("2", Applied), ("2", failed())];
        let frozen = Event::Frozen { reason: "no way back".to_owned() };
        for decision in [back_to("1"), frozen] {
            let decided = state_after(&[&failed[..], &[("2", decision)]].concat());
            assert_eq!(decided.undecided(), None);
        }
    }

    #[test]
    fn a_rollback_is_a_step_that_can_be_interrupted_before_it_begins() {
        let mut events = vec![("1", Began), ("1", Applied), ("1", verified())];
        events.extend([("2", Began), ("2", Applied), ("2", verified()), ("2", back_to("1"))]);
        let step = Interrupted { release: release("1"), step: Step::Apply };
        assert_eq!(state_after(&events).interrupted, Some(step));
        assert_eq!(state_after(&events).refused[&release("2")].cause, Cause::Rollback);

        events.extend([("1", Began), ("1", Applied), ("1", verified())]);
        let back = state_after(&events);
        assert_eq!((back.running, back.interrupted), (Some(release("1")), None));
        assert_eq!(back.last_good, None, "2 was left, and 1 runs");

        events.extend([("2", Began), ("2", Applied), ("2", verified())]);
        let again = state_after(&events);
        assert_eq!((again.refused.len(), again.last_good), (0, Some(release("1"))));
    }

    #[test]
    fn a_rollback_after_a_failure_keeps_the_reason_of_the_failure_and_counts_from_now_on() {
        let events = [("2", Began), ("2", Applied), ("2", failed()), ("2", back_to("1"))];
        let refusal =
            Refusal { at: at(3), cause: Cause::Verification, reason: "no answer".to_owned() };
        assert_eq!(state_after(&events).refused[&release("2")], refusal);
    }

    #[test]
    fn an_environment_is_frozen_until_a_person_resumes_it() {
        let frozen = ("1", Event::Frozen { reason: "no way back".to_owned() });
        let resumed = ("1", Event::Resumed { reason: "repaired".to_owned() });
        assert_eq!(
            state_after(std::slice::from_ref(&frozen)).frozen.as_deref(),
            Some("no way back")
        );
        assert_eq!(state_after(&[frozen, resumed]).frozen, None);
    }

    #[test]
    fn a_rehearsal_has_an_end_of_its_own_and_is_destroyed() {
        let reason = "took too long".to_owned();
        let mut events = vec![("1", Began), ("1", RehearsalFailed { reason }), ("1", Destroyed)];
        let failed = state_after(&events);
        assert_eq!(failed.refused[&release("1")].cause, Cause::Rehearsal);
        assert!(!failed.exists);

        events.extend([("1", Began), ("1", Rehearsed)]);
        let passed = state_after(&events);
        assert!(passed.rehearsed.contains(&release("1")) && passed.refused.is_empty());
        assert!(passed.exists && passed.interrupted.is_none());
    }
}
