//! Settings on a cluster that people and other applies change too.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::json;

use super::fake::Server;
use super::{ROLE, SPEC, applied, apply, plan, secrets, settings, shown};
use crate::api::Api;
use crate::lock::Locked;
use crate::{Address, Options, SettingsError, drift};

const NOW: Timestamp = Timestamp::UNIX_EPOCH;

#[tokio::test(start_paused = true)]
async fn of_two_applies_one_waits_however_long_the_other_takes() {
    let server = Server::default();
    // The retries of this write outlast the lease.
    server.state().refusals.insert(ROLE.into(), vec![429; 11]);
    let (first, second) = tokio::join!(apply(&server, SPEC), apply(&server, SPEC));
    assert_eq!(first.unwrap().changed + second.unwrap().changed, 7);
    assert_eq!(server.writes_to("database/rotate-root/main").len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_suspended_apply_loses_the_lock_and_writes_nothing_more() {
    let server = Server::default();
    let suspended = Locked::acquire(&server).await.unwrap();
    tokio::time::timeout(Duration::from_secs(12), apply(&server, SPEC)).await.unwrap().unwrap();
    let write =
        async { Ok((&suspended as &dyn Api).write(&Address::new("", "late"), &json!({})).await) };
    assert!(matches!(suspended.hold(write).await, Err(SettingsError::Locked)));
    assert!(server.writes_to("late").is_empty());
}

#[tokio::test]
async fn a_change_that_the_plan_did_not_show_is_refused() {
    let server = applied(SPEC).await;
    let plan = plan(&server, &SPEC.replace("15m", "1h")).await.unwrap();
    server.state().objects.get_mut(ROLE).unwrap()["token_policies"] = json!(["other"]);
    let result = crate::apply(&server, plan, &secrets("hunter2"), NOW).await;
    assert!(matches!(result, Err(SettingsError::Stale(path)) if path == ROLE));
    assert_eq!(server.get(ROLE)["token_ttl"], 900);
}

#[tokio::test]
async fn enforcement_undoes_no_rotation() {
    let spec = "drift: enforce
engines: {kv: {type: kv, paths: {app: {key: $(secret first), region: one}}}}
auth:
  userpass: {type: userpass, paths: {users/ann: {password: $(secret first), token_ttl: 1h}}}
  corp: {type: corp, paths: {config: {password: $(secret first), url: one}}}";
    let server = applied(spec).await;
    for (path, fields) in [
        ("kv/app", json!({"key": "rotated", "region": "two"})),
        ("auth/userpass/users/ann", json!({"token_ttl": 1})),
        ("auth/corp/config", json!({"url": "two"})),
    ] {
        server.state().objects.insert(path.into(), fields);
    }
    server.state().writes.clear();
    assert_eq!(drift::revert(&server, &secrets("hunter2"), NOW).await.unwrap().changed, 2);
    assert_eq!(server.get("kv/app"), json!({"key": "rotated", "region": "one"}));
    assert!(!format!("{:?}", server.state().writes).contains("hunter2"));
    assert!(shown(&server, spec).await.contains("password is sent again"));
}

#[tokio::test(start_paused = true)]
async fn a_rollback_restores_an_adopted_item_wherever_the_apply_was_killed() {
    let (before, role) = (
        "auth: {approle: {type: approle}}",
        json!({"token_ttl": 60, "token_policies": ["theirs"]}),
    );
    for crash in 1.. {
        let server = applied(before).await;
        server.state().objects.insert(ROLE.into(), role.clone());
        server.state().writes.clear();
        server.state().hang_after = Some(crash);
        let has_finished =
            tokio::time::timeout(Duration::from_secs(1), apply(&server, SPEC)).await.is_ok();
        server.state().hang_after = None;
        let (secrets, options) =
            (secrets("hunter2"), Options { rollback: true, ..Options::default() });
        let plan = crate::plan(&server, &settings(before), &secrets, options).await.unwrap();
        crate::apply(&server, plan, &secrets, NOW).await.unwrap();
        assert_eq!(server.get(ROLE), role, "crash at {crash}");
        if has_finished {
            return;
        }
    }
}

#[tokio::test]
async fn an_item_stays_adopted_when_its_removal_is_rolled_back() {
    let before = "auth: {approle: {type: approle}}";
    for removal in [before, "external: {auth: [approle]}"] {
        let (server, role) = (
            applied(before).await,
            json!({"token_ttl": 60, "token_num_uses": 0, "token_policies": ["theirs"]}),
        );
        server.state().objects.insert(ROLE.into(), role.clone());
        for (spec, rollback) in [(SPEC, false), (removal, false), (SPEC, true), (before, true)] {
            let (secrets, options) =
                (secrets("hunter2"), Options { rollback, ..Options::default() });
            let plan = crate::plan(&server, &settings(spec), &secrets, options).await.unwrap();
            crate::apply(&server, plan, &secrets, NOW).await.unwrap();
        }
        assert_eq!(server.get(ROLE), role, "{removal}");
    }
}

#[tokio::test]
async fn nothing_that_becomes_external_is_deleted_then_or_later() {
    let server = applied(SPEC).await;
    for spec in ["external: {policies: [ci], auth: [approle]}", "drift: report"] {
        assert_eq!(apply(&server, spec).await.unwrap().changed, 0);
    }
    assert!(!server.get(ROLE).is_null() && !server.get("sys/policies/acl/ci").is_null());
}

#[test]
fn a_referenced_external_object_does_not_change_the_digest_of_a_release() {
    let stored = json!(settings("external: {policies: [a]}\ngroups: {a: {policies: [a]}}"));
    assert_eq!(
        Vec::from_iter(stored.as_object().unwrap().keys()),
        ["drift", "items", "tests", "remove"]
    );
}
