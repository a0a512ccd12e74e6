//! A delivery that is killed before and after every log entry, and a rehearsal with three servers.

use serde_json::{Value, json};
use vaultyard_e2e::Home;

use crate::delivery::{REFUSED, approve, declare, deliver, delivery_state, in_production, written};

/// Kills `deliver` before and after each event, so that each run gets one step further.
#[track_caller]
fn dies_at(home: &Home, environment: &str, events: &[&str]) {
    for point in events.iter().flat_map(|it| ["before", "after"].map(|when| format!("{it}/{when}")))
    {
        let died = home.shell(&format!("VAULTYARD_FAULT=delivery/{environment}/{point} exec vaultyard deliver --author ann@example.com"));
        assert_eq!(died.code, None, "{environment}/{point}: {died:#?}");
    }
}

fn applied(home: &Home, environment: &str) -> usize {
    let log = home.run(&["history", "--environment", environment, "--output", "json"]).done();
    let log: Vec<Value> = serde_json::from_str(&log).unwrap();
    log.iter().filter(|it| it["event"]["kind"] == "applied").count()
}

#[test]
fn nothing_is_applied_twice_and_no_copy_stays() {
    let home = written();
    approve(&home, &delivery_state(&deliver(&home)).0);
    let _ = deliver(&home).done();

    let steps = ["accepted", "began", "applied", "verified"];
    declare(&home, "2.7.2", REFUSED);
    dies_at(&home, "acceptance", &steps);
    dies_at(&home, "rehearsal", &["began"]);
    // Kill it while the copy is created, by a child process that outlives it.
    let _ = home.shell("vaultyard deliver --author ann@example.com & until test -e state/rehearsal/recovery || ! kill -0 $!; do sleep 0.05; done; kill -9 $!").done();
    dies_at(&home, "rehearsal", &["rehearsed", "destroyed"]);
    approve(&home, &delivery_state(&deliver(&home)).0);
    dies_at(&home, "production", &steps);
    let _ = deliver(&home).done();
    assert_eq!(["acceptance", "production"].map(|it| applied(&home, it)), [2, 2]);
    assert!(!home.state().join("rehearsal").exists());
    assert_eq!(home.processes().servers().len(), 2);

    declare(&home, "2.7.1", "404");
    dies_at(&home, "acceptance", &["verificationFailed", "rolledBack", "applied", "verified"]);
    assert_eq!(deliver(&home).code, Some(1));
    assert!(home.run(&["status", "--environment", "acceptance"]).done().contains("2.7.2"));
}

/// Only production's audit log mentions the secret. Its name has a no-break space, which servers reject by default.
#[test]
fn three_isolated_servers_are_upgraded_and_a_release_that_breaks_a_read_stops_there() {
    let home = written();
    let overlay = |any_name: bool| {
        let servers =
            json!({"replicas": 3, "configuration": {"disable_printable_check": any_name}});
        let _ = home.write("production.yaml", &json!({"spec": {"servers": servers}}).to_string());
    };
    overlay(true);
    approve(&home, &delivery_state(&deliver(&home)).0);
    let _ = deliver(&home).done();
    let _ = in_production(
        &home,
        "bao secrets enable -path=notes kv; bao write notes/a\u{a0}b name=world; bao read notes/a\u{a0}b",
    );

    declare(&home, "2.7.2", REFUSED);
    let waits = deliver(&home);
    assert_eq!(
        (waits.code, delivery_state(&waits).1),
        (Some(5), vec![true, true, false]),
        "{waits:#?}"
    );
    assert!(waits.stderr.contains("1 of 1 reads"), "{waits:#?}");

    overlay(false);
    let failed = deliver(&home);
    assert_eq!(
        (failed.code, delivery_state(&failed).1),
        (Some(1), vec![true, false, false]),
        "{failed:#?}"
    );
    assert!(
        failed.stderr.contains("a read replayed from production failed: GET /v1/notes/"),
        "{failed:#?}"
    );
}
