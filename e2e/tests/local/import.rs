//! Foreign snapshots: importing one creates a cluster, and a cluster recovers from a forced restore of one.

use vaultyard_e2e::{Cluster, Home};

#[test]
fn a_snapshot_of_another_cluster_is_imported() {
    let home = Home::new();
    let _ = home.set_up_by_hand();
    let address = home.address().to_string();
    let import = |keys: &str| {
        home.run(&["snapshot", "import", "old.snap", "--keys", keys, "--address", &address])
    };
    let none = import("old.snap");
    assert_eq!(none.code, Some(2), "{none:#?}");
    let shares = [
        "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAB\n",
        "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAC\n",
    ];
    let _ = home.write("wrong.txt", &shares.concat());
    let unsaid = import("wrong.txt");
    assert!(unsaid.code == Some(2) && unsaid.stderr.contains("--threshold"), "{unsaid:#?}");
    let _ = home.write("wrong.txt", &format!("{}a key threshold of 2.\n", shares.concat()));
    let wrong = import("wrong.txt");
    assert_eq!(wrong.code, Some(1), "{wrong:#?}");

    let said = import("init.txt");
    assert_eq!(said.code, Some(0), "{said:#?}");
    let ours = "eval \"$(vaultyard env)\"; vaultyard login; bao kv get -field=name old/hello";
    assert_eq!(home.shell(ours).done().lines().last(), Some("world"));
    let status = home.run(&["status"]).done();
    assert!(status.contains("3 servers are unsealed"), "{status}");
    let verified = home.run(&["keys", "verify"]);
    assert_eq!(verified.code, Some(0), "{verified:#?}");
    let _ = home.run(&["down"]).done();
    let again = import("init.txt");
    assert!(again.code == Some(2) && again.stderr.contains("already has data"), "{again:#?}");
}

#[test]
fn keys_are_read_from_the_json_that_operator_init_prints() {
    let home = Home::new();
    let _ = home.set_up_by_hand_with("json");
    let document = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
                    spec: {servers: {replicas: 1}}\n";
    let _ = home.write("vaultyard.yaml", document);
    let import = "vaultyard snapshot import old.snap --keys init.txt --address auto";
    let _ = home.shell(import).done();
    let read = "eval \"$(vaultyard env)\"; vaultyard login -q; bao kv get -field=name old/hello";
    assert_eq!(home.shell(read).done().lines().last(), Some("world"));
}

#[test]
fn a_cluster_recovers_from_a_forced_restore_of_a_foreign_snapshot() {
    let other = Home::new();
    let old = other.set_up_by_hand().snapshot.display().to_string();
    let mut cluster = Cluster::new();
    let line = |line: &str| format!("eval \"$(vaultyard env)\"; vaultyard login; {line}");
    let _ = cluster.home().shell(&line("bao kv put secret/own it=is")).done();
    let name = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let restore = format!("bao operator raft snapshot restore -force {old}");
    let _ = cluster.home().shell(&line(&restore)).done();

    let _ = cluster
        .wait_for("reported", |_, status| status.reason.contains("vaultyard snapshot restore"));
    let audit = cluster.home().state().join("servers/vault-1/audit.log");
    let written = std::fs::metadata(&audit).unwrap().len();
    let restored = cluster.home().run(&["snapshot", "restore", &name, "--yes", "vault"]);
    assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", cluster.home().run(&["why"]).stdout);
    assert!(std::fs::metadata(&audit).unwrap().len() >= written, "only its data goes");
    let mut cluster = Cluster::from_parts(cluster.stop(), &[]);
    assert!(cluster.wait_until_ready().is_ready());
    let _ = cluster.home().shell(&line("bao kv get secret/own")).done();
}
