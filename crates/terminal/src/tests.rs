//! Golden tests for the live view, and tests for the changes between two statuses.

use std::path::Path;

use jiff::{SignedDuration, Timestamp};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use vaultyard_api::{Certificate, Condition, Controller, Phase, Role, Server, Status};

use super::picture::{Picture, Style};
use super::seen::WatchState;
use crate::changes::{Change, Tone, between};

fn now() -> Timestamp {
    "2026-03-01T12:00:00Z".parse().unwrap()
}

fn before(seconds: i64) -> Timestamp {
    now() - SignedDuration::from_secs(seconds)
}

fn server(index: usize, zones: usize) -> Server {
    Server {
        name: format!("vault-{index}"),
        zone: Some(["a", "b", "c", "d", "e"][index % zones].to_owned()),
        address: format!("https://127.0.0.{}:8200", 11 + index),
        version: Some("2.7.2".to_owned()),
        initialized: Some(true),
        sealed: Some(false),
        role: if index == 0 { Role::Leader } else { Role::Standby },
        voter: Some(true),
        applied_index: Some(1_234),
        last_index: Some(1_234),
        damaged: false,
        available: None,
        certificate: Some(Certificate {
            serial: format!("0{index}"),
            not_after: "2026-03-31T06:00:00Z".to_owned(),
        }),
        image: None,
        last_end: None,
        storage: None,
        why: Vec::new(),
    }
}

fn ready(servers: usize, zones: usize) -> Status {
    let condition = |kind: &str, message: &str| Condition {
        remedy: None,
        kind: kind.to_owned(),
        status: "True".to_owned(),
        reason: "Sample".to_owned(),
        message: message.to_owned(),
    };
    let controller = |name: &str| Controller {
        name: name.to_owned(),
        ready: true,
        last_success: Some(before(2).to_string()),
        last_error: None,
    };
    Status {
        name: "vault".to_owned(),
        target: "local".to_owned(),
        phase: Phase::Ready,
        reason: format!("{servers} servers are unsealed, caught up and voting; vault-0 leads"),
        address: "https://127.0.0.10:8200".to_owned(),
        servers: (0..servers).map(|index| server(index, zones)).collect(),
        controllers: ["unsealer", "access", "certificates", "proxy"].map(controller).into(),
        conditions: vec![
            condition("Ready", "the cluster serves"),
            condition("RootTokenRevoked", "logins work and no token has policy root"),
            condition(
                "KeyBesideData",
                "key stored with data: a copy of this disk unseals the cluster",
            ),
        ],
        snapshots: None,
        names: Vec::new(),
    }
}

/// Server `index` was restarted and is sealed.
fn sealed(mut status: Status, index: usize) -> Status {
    let server = &mut status.servers[index];
    server.sealed = Some(true);
    server.role = Role::None;
    server.applied_index = None;
    server.why = vec!["it is sealed".to_owned()];
    status.phase = Phase::Degraded;
    status.reason = format!("{}: it is sealed", server.name);
    status
}

/// The leader's process exited, and there is no new leader.
fn leaderless(mut status: Status) -> Status {
    let gone = &mut status.servers[0];
    gone.version = None;
    gone.initialized = None;
    gone.sealed = None;
    gone.role = Role::None;
    gone.applied_index = None;
    gone.why = vec!["its process ended (signal 9); it is started again in 0.8s".to_owned()];
    for server in &mut status.servers {
        server.voter = None;
    }
    status.phase = Phase::Degraded;
    status.reason = format!("vault-0: {}", status.servers[0].why[0]);
    status.controllers[3].ready = false;
    status.controllers[3].last_success = None;
    status.controllers[3].last_error = Some("it knows no leader".to_owned());
    status
}

/// Returns the watch state after these responses, one per second up to now.
fn seen(answers: Vec<Result<Status, String>>) -> WatchState {
    let first = i64::try_from(answers.len()).unwrap();
    let mut seen = WatchState::nothing(before(first));
    for (answer, ago) in answers.into_iter().zip((0..first).rev()) {
        seen.note(before(ago), answer);
    }
    seen
}

fn drawn(seen: &WatchState, width: u16, height: u16) -> Terminal<TestBackend> {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    let picture = Picture { seen, now: now(), style: Style { colours: true } };
    terminal.draw(|frame| frame.render_widget(picture, frame.area())).unwrap();
    terminal
}

/// Renders the live view as text.
fn text(seen: &WatchState, width: u16, height: u16) -> String {
    let view = drawn(seen, width, height).backend().to_string();
    view.lines().map(|line| line.trim_matches('"').trim_end().to_owned() + "\n").collect()
}

/// Compares with the file under `golden/`. Regenerates it if `UPDATE_GOLDEN` is set.
fn golden(name: &str, text: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/golden");
    let path = folder.join(name);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, text).unwrap();
    }
    let golden = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(text, golden, "{} differs; see CONTRIBUTING.md, Tests", path.display());
}

#[test]
fn three_ready_servers() {
    golden("ready.txt", &text(&seen(vec![Ok(ready(3, 3))]), 80, 24));
}

#[test]
fn one_sealed_server() {
    let answers = vec![Ok(ready(3, 3)), Ok(sealed(ready(3, 3), 2))];
    golden("sealed.txt", &text(&seen(answers), 80, 24));
}

#[test]
fn a_cluster_without_a_leader() {
    let answers = vec![Ok(ready(3, 3)), Ok(leaderless(ready(3, 3)))];
    golden("leaderless.txt", &text(&seen(answers), 100, 30));
}

#[test]
fn five_servers_on_a_narrow_terminal() {
    let answers = vec![Ok(ready(5, 5)), Ok(sealed(ready(5, 5), 3))];
    golden("narrow.txt", &text(&seen(answers), 40, 24));
}

#[test]
fn five_servers_in_three_zones() {
    golden("five-in-three-zones.txt", &text(&seen(vec![Ok(ready(5, 3))]), 80, 24));
}

#[test]
fn nine_servers() {
    let answers = vec![Ok(ready(9, 3)), Ok(sealed(ready(9, 3), 4))];
    golden("nine.txt", &text(&seen(answers), 80, 24));
}

#[test]
fn up_has_exited() {
    let answers = vec![Ok(ready(3, 3)), Err("no `vaultyard up` is running on /s".to_owned())];
    golden("gone.txt", &text(&seen(answers), 80, 24));
}

#[test]
fn up_was_never_running() {
    let answers = vec![Err("no `vaultyard up` is running on /s".to_owned())];
    golden("never.txt", &text(&seen(answers), 60, 8));
}

#[test]
fn every_size_can_be_drawn() {
    for status in [ready(1, 1), ready(9, 5), leaderless(sealed(ready(7, 3), 5))] {
        let seen = seen(vec![Ok(status)]);
        for width in [0, 1, 3, 10, 24, 40, 59, 60, 69, 70, 73, 74, 80, 121, 200] {
            for height in 0..32 {
                drawn(&seen, width, height);
            }
        }
    }
}

#[test]
fn the_leader_is_identifiable_without_colours() {
    let seen = seen(vec![Ok(leaderless(sealed(ready(3, 3), 1))), Ok(ready(3, 3))]);
    let mut terminal = Terminal::new(TestBackend::new(80, 24)).unwrap();
    let picture = Picture { seen: &seen, now: now(), style: Style { colours: false } };
    terminal.draw(|frame| frame.render_widget(picture, frame.area())).unwrap();
    let buffer = terminal.backend().buffer();
    let colourless = |cell: &ratatui::buffer::Cell| {
        [cell.fg, cell.bg].iter().all(|colour| *colour == ratatui::style::Color::Reset)
    };
    assert!(buffer.content().iter().all(colourless));
    assert!(terminal.backend().to_string().contains("★ vault-0"));
}

#[test]
fn equal_statuses_have_no_changes() {
    assert_eq!(between(&ready(3, 3), &ready(3, 3)), []);
}

#[test]
fn a_leader_failure_is_reported_in_order() {
    let texts = |from: &Status, to: &Status| -> Vec<String> {
        between(from, to).iter().map(Change::to_string).collect()
    };
    assert_eq!(
        texts(&ready(3, 3), &leaderless(ready(3, 3))),
        [
            "vault-0 is not responding",
            "no leader (was vault-0)",
            "proxy: it knows no leader",
            "the cluster is Degraded"
        ]
    );
    assert_eq!(
        texts(&leaderless(ready(3, 3)), &ready(3, 3)),
        [
            "vault-0 is responding: unsealed",
            "vault-0 is the leader",
            "proxy is ready",
            "the cluster is Ready"
        ]
    );
}

#[test]
fn a_leader_that_moves_is_one_change() {
    let mut after = ready(3, 3);
    after.servers[0].role = Role::Standby;
    after.servers[2].role = Role::Leader;
    let moved =
        Change::Leader { now: Some("vault-2".to_owned()), before: Some("vault-0".to_owned()) };
    assert_eq!(between(&ready(3, 3), &after), [moved]);
}

#[test]
fn added_and_removed_servers_are_reported() {
    let texts = |from: usize, to: usize| -> Vec<String> {
        let changes = between(&ready(from, from), &ready(to, to));
        changes.iter().map(Change::to_string).collect()
    };
    assert_eq!(texts(3, 5)[..2], ["vault-3 is added", "vault-4 is added"]);
    assert_eq!(texts(5, 3)[..2], ["vault-3 is removed", "vault-4 is removed"]);
}

#[test]
fn unsealing_is_shown_as_a_positive_change() {
    let changes = between(&sealed(ready(3, 3), 1), &ready(3, 3));
    assert_eq!(changes[0].to_string(), "vault-1: sealed → unsealed");
    assert!(changes.iter().all(|change| change.tone() == Tone::Good));
}

#[test]
fn certificate_vote_and_version_changes_are_reported_only_when_both_values_are_known() {
    let mut after = ready(3, 3);
    after.servers[1].version = Some("2.7.3".to_owned());
    after.servers[1].voter = Some(false);
    after.servers[1].certificate.as_mut().unwrap().serial = "ff".to_owned();
    let texts: Vec<String> = between(&ready(3, 3), &after).iter().map(Change::to_string).collect();
    assert_eq!(
        texts,
        [
            "vault-1 runs version 2.7.3",
            "vault-1 is no longer a voter",
            "vault-1 serves a new certificate"
        ]
    );
    let mut unknown = after.clone();
    unknown.servers[1].version = None;
    unknown.servers[1].voter = None;
    unknown.servers[1].certificate = None;
    assert_eq!(between(&after, &unknown), []);
    assert_eq!(between(&unknown, &after), []);
}

#[test]
fn conditions_are_reported_when_they_appear_change_and_disappear() {
    let mut generated = ready(3, 3);
    generated.conditions[1].status = "False".to_owned();
    generated.conditions[2].kind = "GeneratedRootToken".to_owned();
    let texts: Vec<String> =
        between(&ready(3, 3), &generated).iter().map(Change::to_string).collect();
    assert_eq!(
        texts,
        ["RootTokenRevoked is false", "GeneratedRootToken is true", "KeyBesideData is false"]
    );
}

#[test]
fn a_new_error_in_publishing_the_name_is_reported() {
    let failing = |error: Option<&str>| {
        let (name, last_error) = ("names".to_owned(), error.map(str::to_owned));
        let names = Controller { name, ready: false, last_success: None, last_error };
        Status { controllers: vec![names], ..ready(3, 3) }
    };
    let changes = between(&failing(None), &failing(Some("a wrong key")));
    assert_eq!(changes.iter().map(Change::to_string).collect::<Vec<_>>(), ["names: a wrong key"]);
}

#[test]
fn the_absence_and_return_of_up_are_each_reported_once() {
    let silent = || Err("connection refused".to_owned());
    let seen = seen(vec![Ok(ready(3, 3)), silent(), silent(), Ok(ready(3, 3)), silent()]);
    let changes: Vec<_> = seen.changes.iter().map(|(_, change)| change.clone()).collect();
    assert_eq!(changes, [Change::Gone, Change::Back, Change::Gone]);
    assert_eq!(seen.silence.unwrap().since, now());
}
