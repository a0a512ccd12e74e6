//! Syncs with Flux's own apply and prune code.

use std::time::Duration;

use vaultyard_e2e::kubernetes::{Kube, Machines};
use vaultyard_e2e::wait;
use vaultyard_testkit::parts;

use crate::changes::drains::fails_no_request;

#[test]
fn a_synced_cluster_survives_its_migration_a_scale_down_and_a_prune() {
    let flux = parts::path("flux", "flux/sync").display().to_string();
    let released = parts::built("released-binary", "released/build/debug/vaultyard");
    let image = std::fs::read_to_string(parts::built("released-image", "released/image")).unwrap();
    let _machines = Machines::shared();
    let cluster = Kube::declared(
        "  servers: {storage: {raft: {performanceMultiplier: 5}}}\n  ingress: {className: none}\n",
    );
    let (name, document) = (cluster.name(), cluster.document());
    let sync = |objects: &str| {
        cluster.write("current", objects);
        cluster
            .shell(&format!("cd; touch previous; {flux} previous current; mv current previous"))
            .done()
    };
    let until = |what, holds: &dyn Fn() -> bool| {
        wait(what, Duration::from_mins(8), || holds().then_some(()))
    };
    let identities = || {
        cluster.kubectl(&[
            "get",
            "statefulset,deployment,service,secret",
            "-o",
            "jsonpath={.items[*].metadata.uid}",
        ])
    };

    cluster
        .shell("vaultyard render --definition | kubectl apply --server-side --force-conflicts -f -")
        .done();
    sync(&cluster.run_by(&released, &["render", "-f", &document, "--image", &image]).done());
    cluster.wait_until_ready();
    let before = identities();

    // Argo CD applies the policy in an earlier wave, so skipping the migration only fails its sync.
    let policy = cluster
        .render()
        .split("---\n")
        .filter(|it| it.contains("sync-wave"))
        .collect::<Vec<_>>()
        .join("---\n");
    cluster.kubectl(&["apply", "--server-side", "-f", &cluster.write("policy", &policy)]);
    until("the prune is refused", &|| {
        cluster
            .try_kubectl(&["delete", "statefulset", name, "--dry-run=server"])
            .stderr
            .contains("--with-workloads")
    });
    let argo = "--as=system:serviceaccount:argocd:argocd-application-controller";
    let refused = cluster.try_kubectl(&[
        "delete",
        "pvc",
        "--all",
        "--dry-run=server",
        argo,
        "--as-group=system:masters",
    ]);
    assert!(refused.stderr.contains("cannot prune this volume"), "{refused:#?}");

    fails_no_request(&cluster, |cluster| {
        sync(&cluster.vaultyard(&["render", "-f", &document, "--with-workloads"]).done());
        assert!(!sync(&cluster.render()).contains(" deleted"));
        until("all pods are upgraded", &|| !format!("{:?}", cluster.pods()).contains(&image));
        cluster.declare("  servers: {replicas: 1, storage: {raft: {performanceMultiplier: 5}}}\n");
        sync(&cluster.render());
        until("two servers have left", &|| cluster.pod(&cluster.server(1)).is_none());
        until("the Ingress is deleted", &|| cluster.object(&["ingress", name]).is_none());
    });
    fails_no_request(&cluster, |cluster| {
        assert!(sync("").contains(&format!("VaultCluster/{name}/{name} deleted")));
        assert!(
            cluster
                .object_in(&cluster.operations(), &["secret", &format!("{name}-authority")])
                .is_some()
        );
        sync(&cluster.render());
    });
    assert_eq!(identities(), before);
}
