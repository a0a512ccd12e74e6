//! A change is planned first, applied once approved, and rejected if the cluster cannot support it.

use serde_json::Value;
use vaultyard_e2e::kubernetes::{Kube, Machines, PATIENT};

use crate::ingress::{
    OF_NGINX, requests_through_an_ingress_survive_leader_changes_and_nginx_timeouts,
};
use crate::questions;

const CHANGES: Option<i32> = Some(3);
const BAD_INPUT: Option<i32> = Some(2);
const REFUSED: Option<i32> = Some(5);

/// Returns the JSON output of `plan`, and asserts the exit code that reports whether anything would change.
#[track_caller]
fn plan(cluster: &Kube, code: Option<i32>) -> Value {
    let said = cluster.plan(&["--detailed-exitcode", "--output", "json"]);
    assert_eq!(said.code, code, "{said:#?}");
    serde_json::from_str(&said.stdout).unwrap()
}

/// Returns the kinds of the objects with this action, in order.
fn kinds<'a>(plan: &'a Value, action: &str) -> Vec<&'a str> {
    let changes = plan["changes"].as_array().unwrap().iter();
    let done = changes.filter(|change| change["action"] == action);
    done.map(|change| change["kind"].as_str().unwrap()).collect()
}

#[test]
fn a_change_is_shown_approved_and_then_applied_or_refused() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(&format!("{PATIENT}{OF_NGINX}"));
    let first = plan(&cluster, CHANGES);
    assert!(kinds(&first, "create").contains(&"StatefulSet"), "{first:#}");
    assert_eq!(kinds(&first, "update"), Vec::<&str>::new());
    let said = cluster.apply(&[]);
    assert_eq!(said.code, REFUSED, "cannot prompt for approval: {said:#?}");
    let namespace = cluster.try_kubectl(&["get", "namespace", cluster.name()]);
    assert_ne!(namespace.code, Some(0), "something was written: {namespace:#?}");

    let said = cluster.apply(&["--yes"]);
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    assert_eq!(kinds(&plan(&cluster, Some(0)), "update"), Vec::<&str>::new());

    requests_through_an_ingress_survive_leader_changes_and_nginx_timeouts(&cluster);
    let writing = cluster.start_writing();
    writing.wait_for(30);
    cluster.declare(&format!("{PATIENT}  ingress: {{proxy: {{maxHeld: 77}}}}\n"));
    let second = plan(&cluster, CHANGES);
    assert_eq!(kinds(&second, "update"), ["VaultCluster", "ConfigMap", "Deployment"]);
    let field = &second["changes"][0]["fields"][0];
    assert_eq!(field["after"]["proxy"]["maxHeld"], 77, "{second:#}");
    assert_eq!(second["consequences"][0]["of"], "proxies");
    let kept = cluster.write("kept.json", "");
    let _ = cluster.plan(&["--out", &kept]).done();
    let _ = cluster.vaultyard(&["apply", &kept]).done();
    let again = cluster.vaultyard(&["apply", &kept]);
    assert_eq!(again.code, REFUSED, "it was made for what stood there before: {again:#?}");
    let proxies = format!("deployment/{}-proxy", cluster.name());
    let _ = cluster.kubectl(&["rollout", "status", &proxies, "--timeout=120s"]);
    writing.wait_for(30);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(kinds(&plan(&cluster, Some(0)), "update"), Vec::<&str>::new());
    what_it_cannot_become(&cluster);
    questions::are_answered_as_far_as_there_are_pods(&cluster);
}

/// Asserts that every command and the controller reject an unsupported change.
#[track_caller]
fn what_it_cannot_become(cluster: &Kube) {
    let name = cluster.name().to_owned();
    cluster.declare("  keys: {shares: 7}\n  servers: {storage: {raft: {size: 5Gi}}}\n");
    for said in [cluster.plan(&[]), cluster.apply(&["--yes"]), cluster.up(&[]), cluster.check(&[])]
    {
        assert_eq!(said.code, BAD_INPUT, "{said:#?}");
        for word in ["shares from 5 to 7", "size from 10Gi to 5Gi"] {
            assert!(said.stderr.contains(word), "{word:?} is missing: {said:#?}");
        }
    }
    // The controller rejects a change that bypasses the CLI.
    let patch = r#"{"spec":{"keys":{"shares":7}}}"#;
    let _ = cluster.kubectl(&["patch", "vaultcluster", &name, "--type=merge", "-p", patch]);
    let why = "cannot change spec.keys.shares from 5 to 7";
    let status = cluster.wait_for("refused", |status| status.reason.contains(why));
    assert_eq!(status.phase, "Degraded");
    let followed = cluster.object(&["configmap", &format!("{name}-document")]).unwrap();
    assert!(!followed["data"].to_string().contains("shares"), "{followed:#}");
    let patch = r#"{"spec":{"keys":null}}"#;
    let _ = cluster.kubectl(&["patch", "vaultcluster", &name, "--type=merge", "-p", patch]);
    let _ = cluster.wait_until_ready();
}
