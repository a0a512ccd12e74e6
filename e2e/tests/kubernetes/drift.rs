//! Manual changes are reverted immediately and reported. Changes that cannot be reverted are reported too.

use std::time::{Duration, Instant};

use serde_json::json;
use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::wait;
use vaultyard_render::kubernetes::deletion_policy::MAY_BE_DELETED;

/// Timeout for reverting a change. The goal is one second; the rest allows for a busy machine.
const SOON: Duration = Duration::from_secs(10);

pub(crate) fn edited_and_deleted_objects_are_restored_and_an_invalid_document_changes_none(
    cluster: &Kube,
) {
    let name = cluster.name().to_owned();
    cluster.survives(|cluster| edits_and_deletes(cluster, &name));
    a_lost_authority(cluster, &name);
    a_wrong_document(cluster, &name);
}

#[track_caller]
fn edits_and_deletes(cluster: &Kube, name: &str) {
    let set = ["statefulset", name];
    let _ = cluster.kubectl(&["scale", "statefulset", name, "--replicas=1"]);
    wait("the StatefulSet has three replicas again", SOON, || {
        (cluster.object(&set)?["spec"]["replicas"] == 3).then_some(())
    });
    let told = cluster.wait_for("reported", |status| status.holds("DriftCorrected") == Some(true));
    let condition = told.conditions.iter().find(|it| it.kind == "DriftCorrected").unwrap();
    let what = "the StatefulSet";
    assert!(condition.message.contains(what), "{}", condition.message);
    assert!(condition.message.contains("replicas"), "{}", condition.message);
    let event = cluster.event("DriftCorrected");
    assert!(event.contains(what) && event.contains("replicas"), "{event}");

    // Add fields that no other field manager sets.
    let policy = format!("networkpolicy/{name}-deny");
    let opened = r#"{"spec":{"ingress":[{}]}}"#;
    let _ = cluster.kubectl(&["patch", &policy, "--type=merge", "-p", opened]);
    let elsewhere = r#"{"spec":{"template":{"spec":{"nodeSelector":{"nowhere":"1"}}}}}"#;
    let _ = cluster.kubectl(&["patch", "statefulset", name, "--type=merge", "-p", elsewhere]);
    wait("what was added is gone", SOON, || {
        let policy = &cluster.object(&[&policy])?["spec"]["ingress"];
        let pods = &cluster.object(&set)?["spec"]["template"]["spec"];
        (policy.is_null() && pods["nodeSelector"]["nowhere"].is_null()).then_some(())
    });

    let began = Instant::now();
    for object in [format!("service/{name}"), format!("configmap/{name}-document")] {
        let _ = cluster.kubectl(&["delete", &object]);
        wait(&format!("{object} is there again"), SOON, || cluster.object(&[&object]).map(drop));
    }
    let budget = format!("poddisruptionbudget/{name}");
    let _ = cluster.kubectl(&["label", "--overwrite", &budget, "app.kubernetes.io/component=mine"]);
    wait("the budget has its label again", SOON, || {
        let labels = &cluster.object(&[&budget])?["metadata"]["labels"];
        (labels["app.kubernetes.io/component"] == "server").then_some(())
    });
    assert!(began.elapsed() < 3 * SOON);
}

/// The CA is not needed until a certificate is due, so only its controller notices the loss. It does not create a new
/// one.
#[track_caller]
fn a_lost_authority(cluster: &Kube, name: &str) {
    let (operations, secret) = (cluster.operations(), format!("{name}-authority"));
    let kept = cluster.object_in(&operations, &["secret", &secret]).unwrap();
    let slip = cluster.try_kubectl(&["-n", &operations, "delete", "secret", &secret]);
    assert!(slip.stderr.contains("cannot be recovered without it"), "{slip:#?}");
    let meant = format!("{MAY_BE_DELETED}=true");
    let _ = cluster.kubectl_in(&operations, &["annotate", "secret", &secret, &meant]);
    let _ = cluster.kubectl_in(&operations, &["delete", "secret", &secret]);
    let status =
        cluster.wait_for("reported", |status| status.reason.contains("is missing or empty"));
    assert_eq!(status.phase, "Degraded", "{status:#?}");
    let backup = json!({
        "apiVersion": "v1", "kind": "Secret", "type": kept["type"], "data": kept["data"],
        "metadata": {"name": secret, "labels": kept["metadata"]["labels"]},
    });
    let file = cluster.write("authority.json", &backup.to_string());
    let _ = cluster.kubectl_in(&operations, &["create", "-f", &file]);
    let _ = cluster.wait_until_ready();
}

#[track_caller]
fn a_wrong_document(cluster: &Kube, name: &str) {
    let generation = |cluster: &Kube| {
        cluster.object(&["statefulset", name]).unwrap()["metadata"]["generation"].clone()
    };
    let before = generation(cluster);
    let patch = r#"{"spec":{"keys":{"shares":3,"threshold":5}}}"#;
    let said = cluster.try_kubectl(&["patch", "vaultcluster", name, "--type=merge", "-p", patch]);
    if said.code == Some(0) {
        let why = "threshold (5) must not exceed shares (3)";
        let status = cluster.wait_for("refused", |status| status.reason.contains(why));
        assert_eq!(status.phase, "Degraded");
        assert_eq!(status.named("leader").count(), 1, "what stands is still looked at");
    } else {
        assert!(said.stderr.contains("threshold"), "{}", said.stderr);
    }
    assert_eq!(generation(cluster), before);
}
