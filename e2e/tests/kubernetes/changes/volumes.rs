//! Volume expansion restarts no server.

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::Kube;

fn declare(cluster: &Kube, size: &str) {
    let storage = format!("{{raft: {{size: {size}}}}}");
    cluster.declare(&format!("  servers: {{replicas: 1, storage: {storage}}}\n"));
}

fn uid(cluster: &Kube, kind: &str, name: &str) -> Value {
    cluster.object(&[kind, name]).unwrap()["metadata"]["uid"].clone()
}

/// The test cluster's storage cannot expand volumes, so the test patches the claim's status.
pub(crate) fn a_volume_is_expanded_under_its_server(cluster: &Kube) {
    let (server, claim) = (cluster.server(0), format!("data-{}", cluster.server(0)));
    let (pod, set) = (uid(cluster, "pod", &server), uid(cluster, "statefulset", cluster.name()));
    declare(cluster, "11Gi");
    let plan = cluster.plan(&[]);
    for said in [
        "recreated without restarting its pods",
        "volumes     are expanded while their servers run",
    ] {
        assert!(plan.stdout.contains(said), "{plan:#?}");
    }
    let late = cluster.apply_within("15s", &["--yes"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
    let why =
        format!("{claim} in the namespace {} has yet to grow from 10Gi to 11Gi", cluster.name());
    assert!(late.stderr.contains(&why), "{late:#?}");

    let grown = json!({"status": {"capacity": {"storage": "11Gi"}}}).to_string();
    let words = ["patch", "pvc", &claim, "--subresource=status", "--type=merge", "-p", &grown];
    let _ = cluster.kubectl(&words);
    let applied = cluster.apply(&["--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.all_there_is());
    assert_eq!(uid(cluster, "pod", &server), pod);
    assert_ne!(uid(cluster, "statefulset", cluster.name()), set);
    let status = cluster.wait_until_ready();
    let drift = status.conditions.iter().find(|it| it.kind == "DriftCorrected");
    assert!(!format!("{drift:?}").contains("StatefulSet"), "{drift:?}");

    declare(cluster, "10Gi");
    let refused = cluster.apply(&["--yes"]);
    assert_eq!(refused.code, Some(2), "{refused:#?}");
    assert!(refused.stderr.contains("volumes can grow, but not shrink"), "{refused:#?}");
    declare(cluster, "11Gi");
}
