//! `pause` and `seal`.

use std::time::Duration;

use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::wait;

pub(crate) fn a_pause_keeps_an_edit_and_a_seal_outlasts_the_pod(cluster: &Kube) {
    let (name, server) = (cluster.name(), cluster.server(0));
    let service = format!("service/{name}");
    let is_edited = || {
        let labels = &cluster.object(&[&service]).unwrap()["metadata"]["labels"];
        labels["app.kubernetes.io/component"] == "mine"
    };
    let _ = cluster.vaultyard(&["pause", "--for", "1h", "--yes"]).done();
    let _ =
        cluster.kubectl(&["label", "--overwrite", &service, "app.kubernetes.io/component=mine"]);

    let _ = cluster.vaultyard(&["seal", "--reason", "leaked token", "--yes", name]).done();
    let event = cluster.event("OperatorAction");
    assert!(event.contains(" ran `vaultyard "), "{event}");
    let refused = cluster.up(&[]);
    assert!(refused.code == Some(5) && refused.stderr.contains("leaked token"), "{refused:#?}");
    for command in [&["snapshot", "take"][..], &["recover", "--yes", name]] {
        let refused = cluster.vaultyard(command);
        assert!(refused.code == Some(5) && refused.stderr.contains(" unseal`"), "{refused:#?}");
    }

    // Neither a lost annotation nor a new pod lifts the seal.
    let _ = cluster.kubectl(&["annotate", "vaultcluster", name, "vaultyard.dev/sealed-"]);
    cluster.delete_pods(&[&server]);
    wait("the new pod is sealed", Duration::from_secs(60), || {
        let log = cluster.try_kubectl(&["logs", &server, "--container=unsealer"]).stdout;
        log.contains("the server is sealed until").then_some(())
    });
    let why = cluster.vaultyard(&["why"]).done();
    assert!(why.contains("(leaked token)") && why.contains(&format!("{name} unseal`")), "{why}");

    let _ = cluster.vaultyard(&["unseal", "--yes", name]).done();
    assert!(is_edited());
    let _ = cluster.vaultyard(&["resume", "--yes"]).done();
    wait("the edit is reverted", Duration::from_secs(10), || (!is_edited()).then_some(()));
    let _ = cluster.wait_until_ready();
}
