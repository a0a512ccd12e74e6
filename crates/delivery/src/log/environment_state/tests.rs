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
    Event::RolledBack { to: release(name), reason: "slow".to_owned(), by: None, void: Vec::new() }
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
    let accepted = || Event::Accepted { approvals: Vec::new(), exception: false };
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
    let frozen = Event::Frozen { reason: "no rollback".to_owned() };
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
fn an_automatic_rollback_keeps_the_reason_of_the_failure() {
    let events = [("2", Began), ("2", Applied), ("2", failed()), ("2", back_to("1"))];
    let refusal = Refusal { cause: Cause::Verification, reason: "no answer".to_owned() };
    assert_eq!(state_after(&events).refused[&release("2")], refusal);
}

#[test]
fn an_environment_is_frozen_until_a_person_resumes_it() {
    let frozen = ("1", Event::Frozen { reason: "no rollback".to_owned() });
    let resumed = ("1", Event::Resumed { reason: "repaired".to_owned() });
    assert_eq!(state_after(std::slice::from_ref(&frozen)).frozen.as_deref(), Some("no rollback"));
    assert_eq!(state_after(&[frozen, resumed]).frozen, None);
}

#[test]
fn a_rehearsal_has_an_end_of_its_own_and_is_destroyed() {
    let reason = "took too long".to_owned();
    let mut events = vec![("1", Began), ("1", RehearsalFailed { reason }), ("1", Destroyed)];
    let failed = state_after(&events);
    assert_eq!(failed.refused[&release("1")].cause, Cause::Rehearsal);
    assert!(!failed.exists);

    events.extend([("1", Began), ("1", Rehearsed { rollbacks: 0 })]);
    let passed = state_after(&events);
    assert!(passed.change.rehearsed == Some((release("1"), 0)) && passed.refused.is_empty());
    assert!(passed.exists && passed.interrupted.is_none());
}
