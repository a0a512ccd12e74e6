//! Changes that affect every cluster.

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE};

/// Deleting the CRD deletes every VaultCluster.
#[test]
fn one_up_redeclares_all_clusters_and_none_loses_a_server_to_a_cordoned_node() {
    let machines = Machines::own();
    let up = || {
        let cluster = Kube::declared(SINGLE);
        let said = cluster.up(&[]);
        assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
        cluster
    };
    let (one, other) = (up(), up());
    let _ = one.kubectl(&["delete", "crd", "vaultclusters.vaultyard.dev"]);
    let said = one.up(&[]);
    assert_eq!(said.code, Some(0), "{said:#?}");
    assert!(said.stderr.contains("from its last document"), "{said:#?}");
    assert!(one.wait_until_ready().is_ready() && other.wait_until_ready().is_ready());

    // The server's volume exists only on this node.
    let (server, node) = (one.server(0), one.node_of(&one.server(0)));
    let pod = || one.pod(&server).map(|pod| pod["metadata"]["uid"].clone());
    let before = pod();
    machines.cordon(&node);
    one.declare("  servers: {replicas: 1, configuration: {default_lease_ttl: 48h}}\n");
    let late = one.apply_within("20s", &["--yes"]);
    let stays = pod();
    machines.uncordon(&node);
    assert_eq!(late.code, Some(4), "{late:#?}");
    assert!(late.stderr.contains(&format!("kubectl uncordon {node}")), "{late:#?}");
    assert_eq!(stays, before, "it goes on");
    let said = one.up(&[]);
    assert_eq!(said.code, Some(0), "{said:#?}");
    assert_ne!(pod(), before);
}
