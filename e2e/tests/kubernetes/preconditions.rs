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
    cluster.wait_for("the claim is reported", |it| it.holds("VolumesIntact") == Some(false));
    let stopped = cluster.vaultyard(&["down"]);
    assert!(stopped.stderr.contains("is terminating"), "{stopped:#?}");

    // The server returns empty. Waiting for it would only delay the restore.
    let lost = cluster.up(&[]);
    assert!(
        lost.stderr.contains("no server has any data") && !lost.stderr.contains("not ready within"),
        "{lost:#?}"
    );
}

#[test]
fn a_volume_size_that_was_never_granted_can_be_taken_back() {
    let _machines = Machines::shared();
    let spec = |size| format!("  servers: {{replicas: 1, storage: {{raft: {{size: {size}}}}}}}\n");
    let cluster = Kube::declared_up(&spec("1Gi"));
    cluster.kubectl(&["create", "quota", "storage", "--hard=requests.storage=15Gi"]);
    cluster.kubectl(&["wait", "quota/storage", "--for=jsonpath={.status.used}"]);
    cluster.declare(&spec("200Gi"));
    let refused = cluster.apply(&["--yes"]);
    assert!(refused.code == Some(2) && refused.stderr.contains("exceeded quota"), "{refused:#?}");

    let patch = r#"{"spec": {"servers": {"storage": {"raft": {"size": "200Gi"}}}}}"#;
    cluster.kubectl(&["patch", "vaultcluster", cluster.name(), "--type=merge", "--patch", patch]);
    cluster.wait_for("the quota is reported", |it| it.reason.contains("exceeded quota"));
    cluster.declare(&spec("1Gi"));
    cluster.apply(&["--yes", "--adopt"]).done();
}

#[test]
fn no_proxy_runs_between_a_seal_and_the_end_of_its_restore() {
    let _machines = Machines::shared();
    let cluster = Kube::declared_up(SINGLE);
    let (name, snapshot) = (cluster.name(), cluster.vaultyard(&["snapshot", "take"]).done());
    let writing = cluster.start_writing();
    writing.wait_for(3);
    let journal = writing.stop();
    cluster.vaultyard(&["pause", "--yes"]).done();
    cluster.vaultyard(&["seal", "--reason", "break-in", "--yes", name]).done();
    let mistyped = cluster.vaultyard(&["unseal", "--restore", "20200101T000000Z", "--yes", name]);
    assert!(mistyped.stderr.contains("there is no snapshot"), "{mistyped:#?}");
    cluster.wait_for("clients are blocked", |it| it.reason.contains("clients are blocked"));
    assert_eq!(cluster.pods_of(name, "proxy").len(), 0);

    cluster.vaultyard(&["unseal", "--restore", snapshot.trim(), "--yes", name]).done();
    vaultyard_e2e::journal::provide(&cluster.access());
    assert_eq!(cluster.faults_of(&journal).len(), journal.acknowledged());
}
