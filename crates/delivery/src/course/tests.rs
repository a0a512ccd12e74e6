mod journeys;

use std::time::Duration;

use jiff::ToSpan as _;
use vaultyard_model::pipeline::{Freeze, Rehearsal};

use super::*;
use crate::log::{Event, Log};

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
    }
}

/// Returns an environment that needs no approvals and whose log has these events, one per minute.
fn situation(text: &str, events: &[(&str, Event)]) -> (ClusterName, Situation) {
    let mut log = Log::read(&name(text), "").unwrap();
    for (minute, (about, event)) in events.iter().enumerate() {
        let (_, line) = log.next(at(minute as i64), Some(release(about)), event.clone()).unwrap();
        log.push(line).unwrap();
    }
    (
        name(text),
        Situation { env_state: log.environment_state(), approvals: Ok(()), promoted: None },
    )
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
fn a_release_comes_into_an_environment_once_those_before_have_it() {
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
}

#[test]
fn an_environment_of_which_nothing_is_known_has_no_approvals() {
    let pipeline = pipeline(vec![environment("production", &[])]);
    assert!(matches!(next(&pipeline, &[]), Next::Wait(Why::Approvals(_))));
}

#[test]
fn approvals_a_person_and_time_are_waited_for_in_this_order() {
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

    known.approvals = Err("1 of 2 is missing".to_owned());
    assert_eq!(asked(&known, 10), Next::Wait(Why::Approvals("1 of 2 is missing".to_owned())));
    known.approvals = Ok(());
    assert_eq!(asked(&known, 10), Next::Wait(Why::Promotion));
    known.promoted = Some(at(9));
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
    assert_eq!(after(&[("1", Event::Rehearsed)]), missing);
    assert_eq!(after(&delivered("2")), missing, "applied and verified, but not at its end");
    let reason = "took too long".to_owned();
    let failure = Event::RehearsalFailed { reason: reason.clone() };
    let why = Why::RehearsalFailed { rehearsal: name("rehearsal"), reason };
    assert_eq!(after(&[("2", failure)]), Next::Wait(why));
    assert_eq!(after(&[("2", Event::Rehearsed)]), Next::Apply);
}

#[test]
fn what_runs_before_a_rehearsal_counts_for_the_environment_after_it() {
    let pipeline = pipeline(vec![
        environment("acceptance", &[]),
        rehearsal("rehearsal", "production", &["acceptance"]),
        Environment {
            soak: Duration::from_secs(30 * 60),
            ..environment("production", &["rehearsal"])
        },
    ]);
    let back = Event::RolledBack { to: release("1"), reason: "slow".to_owned() };
    let rolled_back = [delivered("2"), vec![("2", back)], delivered("1")].concat();
    let soak = Why::Soak { environment: name("acceptance"), until: at(32) };
    for (acceptance, why) in
        [(delivered("2"), soak), (rolled_back, Why::Environment(name("acceptance")))]
    {
        let rehearsed = situation("rehearsal", &[("2", Event::Rehearsed)]);
        let production = situation("production", &[]);
        let situations = [situation("acceptance", &acceptance), rehearsed, production];
        assert_eq!(next(&pipeline, &situations), Next::Wait(why));
    }
}

#[test]
fn a_release_that_failed_comes_again_only_by_the_word_of_a_person_after_that() {
    let pipeline = pipeline(vec![environment("production", &[])]);
    let reason = "no answer".to_owned();
    let waits = Next::Wait(Why::VerificationFailed { reason });
    for (promoted, expected) in [(None, &waits), (Some(2), &waits), (Some(3), &Next::Apply)] {
        let (production, mut known) = situation("production", &failed("2"));
        known.promoted = promoted.map(at);
        assert_eq!(next(&pipeline, &[(production, known)]), *expected);
    }
}

#[test]
fn a_release_that_a_person_rolled_back_does_not_come_again_by_itself() {
    let pipeline = pipeline(vec![environment("production", &[])]);
    let back = Event::RolledBack { to: release("1"), reason: "slow".to_owned() };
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
fn an_interrupted_rehearsal_begins_anew_and_that_of_another_release_does_not() {
    let pipeline = two(rehearsal("rehearsal", "acceptance", &["other"]));
    let interrupted = |about| situation("rehearsal", &delivered(about)[..2]);
    assert_eq!(next(&pipeline, &[interrupted("2")]), Next::Rehearse);
    assert_eq!(next(&pipeline, &[interrupted("1")]), Next::Wait(Why::Environment(name("other"))));
}

#[test]
fn people_read_what_is_waited_for() {
    let soak = Why::Soak { environment: name("acceptance"), until: at(0) };
    assert_eq!(
        soak.to_string(),
        "waits until 2025-12-17T19:33:20Z for the release to soak in acceptance"
    );
}
