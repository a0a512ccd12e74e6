//! `support-bundle` works in every state of a cluster, and leaves its secrets out.

use std::fs::File;
use std::io::Write;

use rustix::process::Signal;
use vaultyard_e2e::bundle::{
    Bundle, IN_A_DOCUMENT, MARKER, PASSWORD, Planted, URL, exported_share, private_keys,
};
use vaultyard_e2e::{Cluster, Home, SERVERS, contents};

#[test]
fn a_bundle_has_no_secret_whether_the_cluster_is_ready_without_quorum_or_stopped() {
    let home = Home::new();
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\n# The old password was {PASSWORD}.\n\
         metadata: {{name: vault, annotations: {{note: {PASSWORD}, hook: '{URL}'}}}}\n\
         spec: {{servers: {{environment: {{PLANTED: {IN_A_DOCUMENT}}}}}}}\n"
    );
    let _ = home.write("vaultyard.yaml", &document);
    let mut cluster = Cluster::from_parts(home, &[]);
    let planted = plant(cluster.home());
    let bundle = |home: &Home| {
        let bundle = Bundle::written_by(|words| home.run(words));
        planted.expect_none_in(&bundle);
        bundle.expect("documents/cluster.json", "PLANTED");
        bundle.expect("logs/vaultyard.log", MARKER);
        bundle.expect("logs/vault-2.log", MARKER);
        bundle
    };

    cluster.wait_for("measured", |_, status| status.is_measured());
    let ready = bundle(cluster.home());
    assert_eq!(ready.missing(), [""; 0]);
    ready.expect("status.json", "reclaimableBytes");
    ready.expect("versions.json", "vault-2");
    ready.expect("metrics/vaultyard.txt", "WithinCapacity");
    ready.expect("metrics/vault-1.txt", "vault_core_unsealed");
    let again = cluster.home().run(&["support-bundle", "--out", "vaultyard.yaml"]);
    assert!(again.code == Some(2) && again.stderr.contains("already exists"), "{again:#?}");

    cluster.signal("vault-1", Signal::STOP);
    cluster.signal("vault-2", Signal::STOP);
    let without_quorum = bundle(cluster.home());
    assert_eq!(without_quorum.missing(), ["metrics/vault-1.txt", "metrics/vault-2.txt"]);

    let stopped = bundle(&cluster.crash());
    assert!(stopped.missing().contains(&"status.json".to_owned()), "{:?}", stopped.missing());
}

/// Stores a password in the cluster, and appends it to every log together with the cluster's real keys and a token.
fn plant(home: &Home) -> Planted {
    let store = format!(
        "bao secrets enable kv >&2; bao kv put kv/database password={PASSWORD} > /dev/null"
    );
    let token = home.shell(&format!(
        "eval \"$(vaultyard env)\"; vaultyard login -q; {store}; cat ~/.vault-token"
    ));
    let keys = private_keys(contents(&home.state().join("pki")).into_values());
    let planted = Planted::new(&token.done(), &exported_share(|words| home.run(words)), &keys);
    let logs = SERVERS.map(|server| format!("servers/{server}/server.log"));
    for log in logs.iter().map(String::as_str).chain(["vaultyard.log"]) {
        let mut log = File::options().append(true).open(home.state().join(log)).unwrap();
        log.write_all(planted.lines.as_bytes()).unwrap();
    }
    planted
}
