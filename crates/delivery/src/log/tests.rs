use super::*;

fn production() -> ClusterName {
    ClusterName::new("production").unwrap()
}

fn at(minute: i64) -> Timestamp {
    Timestamp::from_second(1_766_000_000 + 60 * minute).unwrap()
}

fn release() -> Digest {
    Digest::compute(b"release")
}

/// The text of a log with one event for each of these minutes.
fn written(minutes: &[i64]) -> String {
    let mut log = Log::read(&production(), "").unwrap();
    let mut text = String::new();
    for minute in minutes {
        let (_, line) = log.next(at(*minute), Some(release()), Event::Began).unwrap();
        log.push(&line).unwrap();
        text.push_str(&line);
    }
    text
}

fn problem(text: &str) -> (u64, Problem) {
    match Log::read(&production(), text) {
        Err(LogError::Broken { line, problem }) => (line, problem),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_line_is_canonical_json_that_is_read_as_it_was_written() {
    let approval = Approved {
        principal: "ada@example.com".to_owned(),
        fingerprint: "SHA256:abc".to_owned(),
        reason: "geprüft".to_owned(),
    };
    let event = Event::Accepted { approvals: vec![approval], exception: false };
    let log = Log::read(&production(), "").unwrap();
    let (entry, line) = log.next(at(0), Some(release()), event).unwrap();
    let expected = format!(
        r#"{{"at":"2025-12-17T19:33:20Z","environment":"production","event":{{"approvals":[{{"fingerprint":"SHA256:abc","principal":"ada@example.com","reason":"geprüft"}}],"kind":"accepted"}},"format":1,"previous":null,"release":"{}","sequence":1}}"#,
        release()
    );
    assert_eq!(line, expected + "\n");
    let read = Log::read(&production(), &line).unwrap();
    assert_eq!(read.entries(), [entry]);
    assert_eq!(read.head(), Some(Digest::compute(line.trim_end().as_bytes())));
}

#[test]
fn every_event_can_be_written_and_read() {
    let reason = || "because".to_owned();
    let events = [
        Event::Accepted { approvals: Vec::new(), exception: false },
        Event::Began,
        Event::Applied,
        Event::Verified { checks: 2 },
        Event::VerificationFailed { reason: reason() },
        Event::RolledBack { to: release(), reason: reason(), by: None, void: Vec::new() },
        Event::Frozen { reason: reason() },
        Event::Resumed { reason: reason() },
        Event::Rehearsed { rollbacks: 0 },
        Event::RehearsalFailed { reason: reason() },
        Event::Destroyed,
    ];
    let mut log = Log::read(&production(), "").unwrap();
    let mut text = String::new();
    for event in &events {
        let (_, line) = log.next(at(0), None, event.clone()).unwrap();
        log.push(&line).unwrap();
        text.push_str(&line);
    }
    let read = Log::read(&production(), text).unwrap();
    assert!(read.entries().iter().map(|entry| &entry.event).eq(&events));
}

#[test]
fn an_unfinished_last_line_is_no_broken_log() {
    let text = written(&[0, 1]);
    let whole = written(&[0]).len();
    for end in [whole + 1, text.len() - 1] {
        let unfinished = Log::read(&production(), &text[..end]).unwrap_err();
        assert_eq!(unfinished, LogError::Unfinished { whole });
        assert_eq!(Log::read(&production(), &text[..whole]).unwrap().entries().len(), 1);
    }
    let half_a_character = [text.as_bytes(), b"{\"\xc3"].concat();
    let unfinished = Log::read(&production(), half_a_character).unwrap_err();
    assert_eq!(unfinished, LogError::Unfinished { whole: text.len() });
}

#[test]
fn a_broken_line_counts_for_more_than_an_unfinished_one() {
    let text = written(&[0, 1]).replacen("began", "applied", 1) + "{";
    assert_eq!(problem(&text), (2, Problem::Previous));
}

#[test]
fn a_line_that_was_changed_removed_or_moved_is_named() {
    let text = written(&[0, 1, 2]);
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    assert_eq!(problem(&text.replacen("began", "applied", 1)), (2, Problem::Previous));
    let missing = Problem::Sequence { expected: 2, found: 3 };
    assert_eq!(problem(&[lines[0], lines[2]].concat()), (2, missing));
    let moved = Problem::Sequence { expected: 1, found: 2 };
    assert_eq!(problem(&[lines[1], lines[0]].concat()), (1, moved));
    assert_eq!(problem(&lines[0].replace("{\"at", "{ \"at")), (1, Problem::NotCanonical));
    let unknown_field = lines[0].replace("\"sequence\":1", "\"sequence\":1,\"x\":1");
    assert_eq!(problem(&unknown_field), (1, Problem::NotCanonical));
    assert!(matches!(problem("\n"), (1, Problem::NotAnEntry(_))));
    assert!(matches!(problem("{}\n"), (1, Problem::NotAnEntry(_))));
}

#[test]
fn the_log_of_another_environment_is_refused() {
    let acceptance = ClusterName::new("acceptance").unwrap();
    let error = Log::read(&acceptance, written(&[0])).unwrap_err();
    let message = "line 1 belongs to the log of production, not of acceptance";
    assert_eq!(error.to_string(), message);
}

#[test]
fn a_newer_format_is_named_even_if_its_events_are_unknown() {
    let newer = written(&[0]).replace("\"format\":1", "\"format\":2");
    assert_eq!(problem(&newer), (1, Problem::Format(2)));
    assert_eq!(problem(&newer.replace("began", "paused")), (1, Problem::Format(2)));
}

#[test]
fn time_may_go_back_by_five_minutes_and_no_more() {
    let text = written(&[10, 5]);
    assert_eq!(Log::read(&production(), &text).unwrap().entries()[1].at, at(5));
    let earlier = text.replace(&at(5).to_string(), &at(4).to_string());
    let problem_of_time = Problem::Time { latest: at(10), found: at(4) };
    assert_eq!(problem(&earlier), (2, problem_of_time));
}

#[test]
fn a_clock_that_was_set_back_further_does_not_stop_the_log() {
    let text = written(&[1_000, 0, 1]);
    let log = Log::read(&production(), text).unwrap();
    assert_eq!(log.entries()[2].at, at(1_000));
}

#[test]
fn a_log_whose_end_was_cut_off_does_not_hold_its_head() {
    let text = written(&[0, 1, 2]);
    let head = Log::read(&production(), &text).unwrap().head().unwrap();
    let longer = Log::read(&production(), written(&[0, 1, 2, 3])).unwrap();
    assert!(longer.holds(&head));
    assert!(!Log::read(&production(), written(&[0, 1])).unwrap().holds(&head));
}
