//! Crashes, refusals and large documents.

use std::time::Duration;

use jiff::Timestamp;

use super::fake::Server;
use super::{ROLE, SPEC, applied, apply, plan, secrets, settings, shown};
use crate::{Options, drift};

#[tokio::test(start_paused = true)]
async fn after_a_crash_at_any_write_the_next_apply_finishes_and_repeats_no_action() {
    let complete = applied(SPEC).await;
    let writes = complete.state().writes.len();
    for crash in 1..=writes {
        let server = Server::default();
        server.state().hang_after = Some(crash);
        assert!(tokio::time::timeout(Duration::from_secs(1), apply(&server, SPEC)).await.is_err());
        server.state().hang_after = None;
        let warnings = shown(&server, SPEC).await;
        apply(&server, SPEC).await.unwrap();
        assert!(plan(&server, SPEC).await.unwrap().is_empty(), "crash at {crash}");
        assert_eq!(server.get(ROLE), complete.get(ROLE));
        let runs = server.writes_to("database/rotate-root/main").len();
        assert!(
            runs == 1 || (runs == 0 && warnings.contains("was interrupted")),
            "crash at {crash}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn an_item_that_was_written_just_before_a_crash_is_ours() {
    let server = Server::default();
    server.state().hang_after =
        applied(SPEC).await.state().writes.iter().position(|it| it.0 == ROLE).map(|it| it + 1);
    assert!(tokio::time::timeout(Duration::from_secs(1), apply(&server, SPEC)).await.is_err());
    server.state().hang_after = None;
    assert!(shown(&server, "drift: report").await.contains(&format!("- {ROLE}")));
}

#[tokio::test(start_paused = true)]
async fn throttling_and_a_leader_change_only_delay_an_apply() {
    let server = Server::default();
    server.state().refusals.insert(ROLE.into(), vec![429, 503, 429]);
    assert_eq!(apply(&server, SPEC).await.unwrap().changed, 7);
}

#[tokio::test]
async fn a_failing_item_is_named_and_stops_only_what_depends_on_it() {
    let server = Server::default();
    server.state().refusals.insert("database/config/main".into(), vec![403; 2]);
    let error = apply(&server, SPEC).await.unwrap_err().to_string();
    assert!(error.contains("database/config/main: the server answered 403"), "{error}");
    assert!(error.contains("database/rotate-root/main: not attempted"), "{error}");
    assert!(!server.get(ROLE).is_null());
    assert_eq!(apply(&server, SPEC).await.unwrap().changed, 2);
}

#[tokio::test]
async fn the_receipts_of_many_items_stay_below_the_entry_limit_and_are_compacted() {
    let role = |n| format!("\n    role/r{n}: {{token_ttl: 1h}}");
    let spec = format!(
        "auth:\n approle:\n  type: approle\n  paths:{}",
        (0..3_000).map(role).collect::<String>()
    );
    let server = applied(&spec).await;
    assert!(server.state().writes.iter().all(|(_, body)| body.to_string().len() < 1 << 20));
    assert!(plan(&server, &spec).await.unwrap().is_empty());
    apply(&server, "drift: report").await.unwrap();
    assert_eq!(server.state().objects.keys().filter(|it| it.contains("/receipts/")).count(), 1);
}

#[tokio::test]
async fn a_deleted_item_stays_ours_if_it_cannot_be_restored() {
    let server = applied(SPEC).await;
    for path in [ROLE, "sys/mounts/secret"] {
        server.state().objects.remove(path);
    }
    server.state().refusals.insert(ROLE.into(), vec![400; 2]);
    let (secrets, options) = (secrets("hunter2"), Options { rollback: true, ..Options::default() });
    let plan = crate::plan(&server, &settings(SPEC), &secrets, options).await.unwrap();
    let error = crate::apply(&server, plan, &secrets, Timestamp::UNIX_EPOCH).await.unwrap_err();
    assert!(error.to_string().contains("sys/mounts/secret: was deleted outside"), "{error}");
    assert_eq!(drift::find(&server).await.unwrap().len(), 2);
}
