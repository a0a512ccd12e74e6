mod journeys;

use std::time::Duration;

use jiff::ToSpan as _;
use vaultyard_model::pipeline::{Freeze, Promotion, Rehearsal};

use super::*;
use crate::approval::{MissingApprovals, Tally};
use crate::log::{Event, Log};

const REHEARSED: Event = Event::Rehearsed { rollbacks: 0 };

fn name(text: &str) -> ClusterName {
    ClusterName::new(text).unwrap()
}

fn release(text: &str) -> Digest {
    Digest::compute(text.as_bytes())
}

fn at(minute: i64) -> Timestamp {
    Timestamp::from_second(1_766_000_000).unwrap() + minute.minutes()
}

fn environment(text: &str, after: &[&str]) -> Environment {
    Environment {
        name: name(text),
        overlay: None,
        after: after.iter().map(|text| name(text)).collect(),
        rehearsal: None,
        promotion: Promotion::Automatic,
        soak: Duration::ZERO,
        approvals: None,
        windows: Vec::new(),
        freezes: Vec::new(),
        kubernetes: None,
        renamed_from: None,
        replaces_cluster: None,
    }
}

fn rehearsal(text: &str, of: &str, after: &[&str]) -> Environment {
    let rehearsal = Rehearsal { of: name(of), time_limit: Duration::from_secs(3_600) };
    Environment { rehearsal: Some(rehearsal), ..environment(text, after) }
}

fn pipeline(environments: Vec<Environment>) -> Pipeline {
    Pipeline {
        name: name("vault"),
        base: "vaultyard.yaml".into(),
        environments,
        verification: None,
        notifications: None,
        images: None,
        signing: None,
        store: None,
        removed: Vec::new(),
    }
}

/// Returns an environment that needs no approvals and whose log has these events, one per minute.
fn situation(text: &str, events: &[(&str, Event)]) -> (ClusterName, Situation) {
    let mut log = Log::read(&name(text), "").unwrap();
    for (minute, (about, event)) in events.iter().enumerate() {
        let (_, line) = log.next(at(minute as i64), Some(release(about)), event.clone()).unwrap();
        log.push(line).unwrap();
    }
    (name(text), healthy(&log))
}

fn healthy(log: &Log) -> Situation {
    let health = Health::Healthy { since: None, rechecked: true };
    Situation {
        env_state: log.environment_state(),
        votes: Tally::default(),
        health,
        ..Situation::default()
    }
}

fn promoted() -> Event {
    Event::Promoted { reason: "wanted".to_owned(), by: None, exception: false }
}

fn rolled_back(to: Digest, reason: &str) -> Event {
    Event::RolledBack { to, reason: reason.to_owned(), by: None, void: Vec::new() }
}

fn delivered(about: &str) -> Vec<(&str, Event)> {
    vec![(about, Event::Began), (about, Event::Applied), (about, Event::Verified { checks: 1 })]
}

fn failed(about: &str) -> Vec<(&str, Event)> {
    let reason = "no answer".to_owned();
    let failure = Event::VerificationFailed { reason };
    vec![(about, Event::Began), (about, Event::Applied), (about, failure)]
}

/// Returns the last environment's next step for release 2, ten minutes after the first event.
fn next(pipeline: &Pipeline, situations: &[(ClusterName, Situation)]) -> Next {
    stages(pipeline, situations).pop().unwrap().next
}

fn stages(pipeline: &Pipeline, situations: &[(ClusterName, Situation)]) -> Vec<Stage> {
    next_steps(pipeline, &release("2"), &situations.iter().cloned().collect(), at(10))
}

fn two(production: Environment) -> Pipeline {
    pipeline(vec![environment("acceptance", &[]), production])
}

#[test]
fn a_release_is_applied_once_the_predecessors_have_it() {
    let pipeline = two(environment("production", &["acceptance"]));
    let production = situation("production", &delivered("1"));
    let waits = Next::Wait(Why::Environment(name("acceptance")));
    for events in [vec![], delivered("1"), delivered("2")[..2].to_vec(), failed("2")] {
        let acceptance = situation("acceptance", &events);
        assert_eq!(next(&pipeline, &[acceptance, production.clone()]), waits);
    }
    let situations = [situation("acceptance", &delivered("2")), production];
    assert_eq!(next(&pipeline, &situations), Next::Apply);
    assert!(!has_arrived(&pipeline, &stages(&pipeline, &situations)));
}

#[test]
fn it_has_arrived_when_every_environment_but_rehearsals_has_it() {
    let rehearsal = rehearsal("rehearsal", "production", &[]);
    let pipeline = pipeline(vec![rehearsal, environment("production", &[])]);
    let stages = stages(&pipeline, &[situation("production", &delivered("2"))]);
    assert!(has_arrived(&pipeline, &stages));
    assert_eq!(first_step(&stages), None, "nothing is left to rehearse");
}

#[test]
fn an_unknown_environment_has_no_approvals() {
    let pipeline = pipeline(vec![environment("production", &[])]);
    assert!(matches!(next(&pipeline, &[]), Next::Wait(Why::Approvals(_))));
}

#[test]
fn approvals_come_before_promotion_soak_and_windows() {
    let freeze = Freeze { from: at(0), until: at(100), reason: "Christmas".to_owned() };
    let pipeline = two(Environment {
        promotion: Promotion::Manual,
        soak: Duration::from_secs(30 * 60),
        freezes: vec![freeze],
        ..environment("production", &["acceptance"])
    });
    let acceptance = situation("acceptance", &delivered("2"));
    let (production, mut known) = situation("production", &[]);
    let asked = |known: &Situation, minute| {
        let situations = BTreeMap::from([acceptance.clone(), (production.clone(), known.clone())]);
        next_steps(&pipeline, &release("2"), &situations, at(minute)).pop().unwrap().next
    };

    known.votes.approvals = Err(MissingApprovals::Pending("1 of 2 is missing".to_owned()));
    assert_eq!(
        asked(&known, 10),
        Next::Wait(Why::Approvals(MissingApprovals::Pending("1 of 2 is missing".to_owned())))
    );
    known.votes.approvals = Ok(Vec::new());
    assert_eq!(asked(&known, 10), Next::Wait(Why::Promotion));
    known.env_state.change.promoted.insert(release("2"), false);
    let soak = Why::Soak { environment: name("acceptance"), until: at(32) };
    assert_eq!(asked(&known, 31), Next::Wait(soak));
    assert!(matches!(asked(&known, 32), Next::Wait(Why::Closed(_))));
    assert_eq!(asked(&known, 100), Next::Apply);
}

#[test]
fn an_environment_gets_nothing_that_its_rehearsal_has_not_passed() {
    let rehearsal = rehearsal("rehearsal", "production", &[]);
    let pipeline = pipeline(vec![rehearsal, environment("production", &[])]);
    let production = situation("production", &delivered("1"));
    let after = |events: &[(&str, Event)]| {
        next(&pipeline, &[situation("rehearsal", events), production.clone()])
    };

    let missing = Next::Wait(Why::Environment(name("rehearsal")));
    assert_eq!(after(&[]), missing);
    assert_eq!(after(&[("1", REHEARSED)]), missing);
    assert_eq!(after(&delivered("2")), missing, "applied and verified, but not at its end");
    let reason = "took too long".to_owned();
    let failure = Event::RehearsalFailed { reason: reason.clone() };
    let why = Why::RehearsalFailed { rehearsal: name("rehearsal"), reason };
    assert_eq!(after(&[("2", failure)]), Next::Wait(why));
    assert_eq!(after(&[("2", REHEARSED)]), Next::Apply);
}

#[test]
fn the_predecessors_of_a_rehearsal_count_for_its_original() {
    let pipeline = pipeline(vec![
        environment("acceptance", &[]),
        rehearsal("rehearsal", "production", &["acceptance"]),
        Environment {
            soak: Duration::from_secs(30 * 60),
            ..environment("production", &["rehearsal"])
        },
    ]);
    let back = rolled_back(release("1"), "slow");
    let undone = [delivered("2"), vec![("2", back)], delivered("1")].concat();
    let soak = Why::Soak { environment: name("acceptance"), until: at(32) };
    for (acceptance, why) in
        [(delivered("2"), soak), (undone, Why::Environment(name("acceptance")))]
    {
        let rehearsed = situation("rehearsal", &[("2", REHEARSED)]);
        let production = situation("production", &[]);
        let situations = [situation("acceptance", &acceptance), rehearsed, production];
        assert_eq!(next(&pipeline, &situations), Next::Wait(why));
    }
}

#[test]
fn a_failed_release_is_retried_only_after_a_later_promotion() {
    let pipeline = pipeline(vec![environment("production", &[])]);
    let reason = "no answer".to_owned();
    let waits = Next::Wait(Why::VerificationFailed { reason });
    let promotion = vec![("2", promoted())];
    for (events, expected) in [
        (failed("2"), &waits),
        ([promotion.clone(), failed("2")].concat(), &waits),
        ([failed("2"), promotion].concat(), &Next::Apply),
    ] {
        assert_eq!(next(&pipeline, &[situation("production", &events)]), *expected);
    }
}

#[test]
fn a_soak_counts_from_the_last_recovery_and_ends_with_the_checks() {
    let soak = Duration::from_secs(5 * 60);
    let pipeline = two(Environment { soak, ..environment("production", &["acceptance"]) });
    let after = |events: &[(&str, Event)], health| {
        let (acceptance, known) = situation("acceptance", &[&delivered("2"), events].concat());
        next(
            &pipeline,
            &[(acceptance, Situation { health, ..known }), situation("production", &[])],
        )
    };
    let until =
        |minute| Next::Wait(Why::Soak { environment: name("acceptance"), until: at(minute) });
    let blocked = Next::Wait(Why::Environment(name("acceptance")));
    assert_eq!(after(&[], Health::default()), Next::Recheck(name("acceptance")));
    assert_eq!(after(&[], Health::Degraded("no quorum".to_owned())), blocked);
    assert_eq!(after(&[], Health::Healthy { since: Some(at(8)), rechecked: false }), until(13));
    let mut events = vec![("2", Event::Unhealthy { reason: "stopped".to_owned() }); 3];
    assert_eq!(after(&events, Health::default()), blocked);
    events.push(("2", Event::Verified { checks: 1 }));
    assert_eq!(after(&events, Health::default()), until(11));
}

#[test]
fn a_release_that_was_rolled_back_is_not_retried_automatically() {
    let pipeline = pipeline(vec![environment("production", &[])]);
    let back = rolled_back(release("1"), "slow");
    let events = [delivered("1"), delivered("2"), vec![("2", back)], delivered("1")].concat();
    let waits = Next::Wait(Why::RolledBack { reason: "slow".to_owned() });
    assert_eq!(next(&pipeline, &[situation("production", &events)]), waits);
}

#[test]
fn a_frozen_environment_does_nothing_and_lets_nothing_pass() {
    let pipeline = two(environment("production", &["acceptance"]));
    let frozen = Event::Frozen { reason: "look at it".to_owned() };
    let acceptance = situation("acceptance", &[delivered("2"), vec![("2", frozen)]].concat());
    let stages = stages(&pipeline, &[acceptance, situation("production", &[])]);
    assert_eq!(stages[0].next, Next::Wait(Why::Frozen { reason: "look at it".to_owned() }));
    assert_eq!(stages[1].next, Next::Wait(Why::Environment(name("acceptance"))));
    assert_eq!(first_step(&stages), None);
}

#[test]
fn an_interrupted_step_comes_before_all_others_and_outside_of_windows() {
    let freeze = Freeze { from: at(0), until: at(100), reason: "Christmas".to_owned() };
    let production =
        Environment { freezes: vec![freeze], ..environment("production", &["acceptance"]) };
    let pipeline = two(production);
    for (done, expected) in [(1, Next::Apply), (2, Next::Verify)] {
        let acceptance = situation("acceptance", &delivered("1"));
        let production = situation("production", &delivered("1")[..done]);
        let stages = stages(&pipeline, &[acceptance, production]);
        assert_eq!(stages[0].next, Next::Apply);
        let first = first_step(&stages).unwrap();
        assert_eq!((first.environment.as_str(), &first.next), ("production", &expected));
        assert_eq!(first.release, release("1"));
    }
}

#[test]
fn the_wanted_release_takes_the_place_of_an_interrupted_one_where_it_may() {
    let pipeline = pipeline(vec![environment("acceptance", &[])]);
    let stages = stages(&pipeline, &[situation("acceptance", &[("1", Event::Began)])]);
    let first = first_step(&stages).unwrap();
    assert_eq!((&first.release, &first.next), (&release("2"), &Next::Apply));
}

#[test]
fn only_the_interrupted_rehearsal_of_the_desired_release_restarts() {
    let pipeline = two(rehearsal("rehearsal", "acceptance", &["other"]));
    let interrupted = |about| situation("rehearsal", &delivered(about)[..2]);
    assert_eq!(next(&pipeline, &[interrupted("2")]), Next::Rehearse);
    assert_eq!(next(&pipeline, &[interrupted("1")]), Next::Wait(Why::Environment(name("other"))));
}

#[test]
fn the_reason_for_waiting_is_readable() {
    let soak = Why::Soak { environment: name("acceptance"), until: at(0) };
    assert_eq!(
        soak.to_string(),
        "waits until 2025-12-17T19:33:20Z for the release to soak in acceptance"
    );
}
