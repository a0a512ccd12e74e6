//! `seal` and `pause`, in the order of the runbooks in docs/disaster-recovery.md.

use std::fs;

use vaultyard_e2e::{Cluster, Home, Said};

use crate::snapshots::with_token;

const DOCUMENT: &str = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
                        spec:\n  servers: {replicas: 1}\n";

#[track_caller]
fn assert_fails(said: &Said, code: i32, text: &str) {
    assert!(said.code == Some(code) && said.stderr.contains(text), "{said:#?}");
}

#[test]
fn a_seal_lasts_until_it_is_lifted_and_a_pause_holds_a_rollout() {
    let home = Home::new();
    home.write("vaultyard.yaml", DOCUMENT);
    let mut cluster = Cluster::from_parts(home, &[]);
    let create = "bao secrets enable -path=secret kv >&2; bao kv put secret/kept it=is >&2; \
         bao token create -policy=default -field=token_accessor";
    let accessor = with_token(&cluster, create).done();
    let refused = with_token(&cluster, "bao operator seal");
    assert!(refused.stderr.contains("`vaultyard seal --reason TEXT`"), "{refused:#?}");
    let address = cluster.wait_until_ready().servers[0].address.clone();
    let _ = with_token(&cluster, &format!("BAO_ADDR={address} bao operator seal")).done();
    cluster.wait_for("reported", |_, it| it.is_ready() && it.holds("SealUndone") == Some(true));

    // A pipeline marks a protected environment with this file.
    let protected = cluster.home().state().join("protected");
    fs::write(&protected, "").unwrap();
    let _ = cluster.home().run(&["seal", "--reason", "leaked token", "--yes", "vault"]).done();
    assert!(cluster.home().processes().servers().is_empty());
    assert_fails(&cluster.home().run(&["unseal", "--yes", "vault"]), 5, "protected");
    fs::remove_file(protected).unwrap();

    let mut cluster = Cluster::starting(cluster.crash(), &[]);
    cluster.wait_until_said("No server is started");
    let why = cluster.home().run(&["why"]).done();
    assert!(why.contains("(leaked token); `vaultyard unseal`"), "{why}");
    assert_fails(&cluster.home().run(&["apply", "--yes"]), 5, "leaked token");
    assert!(cluster.home().processes().servers().is_empty());

    let _ = cluster.home().run(&["pause", "--for", "1h", "--yes"]).done();
    let _ = cluster.home().run(&["unseal", "--yes", "vault"]).done();
    assert_eq!(cluster.wait_until_ready().holds("Paused"), Some(true));
    let revoke = format!(
        "bao token revoke -accessor {accessor}; bao operator rotate; bao kv get secret/kept"
    );
    let _ = with_token(&cluster, &revoke).done();

    let before = cluster.home().processes().servers();
    let changed = DOCUMENT.replace("replicas: 1", "replicas: 1, environment: {GOGC: '200'}");
    cluster.home().write("vaultyard.yaml", &changed);
    let waiting = cluster.home().run(&["apply", "--yes", "--timeout", "2s"]);
    assert_fails(&waiting, 4, "`vaultyard resume`");
    assert_eq!(cluster.home().processes().servers(), before);
    let _ = cluster.home().run(&["resume", "--yes"]).done();
    cluster
        .wait_for("rolled out", |home, it| it.is_ready() && home.processes().servers() != before);

    let log = fs::read_to_string(cluster.home().state().join("vaultyard.log")).unwrap();
    for command in ["seal --reason 'leaked token'", "unseal", "pause --for 1h0m", "resume"] {
        assert!(log.contains(&format!("ran `vaultyard {command}`")), "{command}: {log}");
    }
}
