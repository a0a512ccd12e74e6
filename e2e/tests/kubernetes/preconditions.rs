//! Commands and rollouts leave alone a cluster that is not meant, or that could not come back.

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE};

#[test]
fn no_server_is_stopped_in_another_namespace_without_its_keys_or_with_a_terminating_volume() {
    let _machines = Machines::shared();
    let cluster = Kube::declared_up(SINGLE);
    let (name, server) = (cluster.name(), cluster.server(0));
    let pod = || cluster.pod(&server).unwrap()["metadata"]["uid"].clone();
    let (before, document) = (pod(), std::fs::read_to_string(cluster.document()).unwrap());
    let beside = |namespace: &str, command: &str| {
        cluster.write(
            "vaultyard.yaml",
            &document.replace("metadata:\n", &format!("metadata:\n  namespace: {namespace}\n")),
        );
        cluster.shell(&format!("cd; vaultyard {command}"))
    };
    let refused = beside("elsewhere", "down");
    assert!(refused.stderr.contains("no VaultCluster in the namespace elsewhere"), "{refused:#?}");
    let taken = beside(name, "snapshot take");
    assert!(
        taken.stderr.contains(&format!("Cluster {name}, namespace {name}, context ")),
        "{taken:#?}"
    );

    let is_held = |reason: &str| {
        cluster.wait_for(reason, |it| {
            it.conditions.iter().any(|it| it.kind == "RolledOut" && it.message.contains(reason))
        });
        assert_eq!(pod(), before);
    };
    let objects = crate::keys::objects(&cluster);
    crate::keys::delete(&cluster, &objects[1]);
    let patch = r#"{"spec": {"servers": {"configuration": {"default_lease_ttl": "48h"}}}}"#;
    let _ = cluster.kubectl(&["patch", "vaultcluster", name, "--type=merge", "--patch", patch]);
    is_held("cannot use the stored keys");
    let refused = cluster.vaultyard(&["compact", "--yes", name]);
    assert!(refused.code == Some(5) && refused.stderr.contains("holds no keys"), "{refused:#?}");

    let _ = cluster.kubectl(&["delete", "pvc", &format!("data-{server}"), "--wait=false"]);
    crate::keys::put(&cluster, &objects[1]);
    is_held("is terminating");
}
