//! Operations on a cluster with a past, or with a part missing.

use std::net::Ipv4Addr;

use vaultyard_e2e::{Cluster, Collector, Home};

#[track_caller]
fn exits(cluster: &Cluster, command: &str, code: i32, expected: &str) {
    let output = cluster.home().shell(&format!("vaultyard {command} 2>&1"));
    assert!(output.code == Some(code) && output.stdout.contains(expected), "{output:#?}");
}

pub(crate) fn declare(home: &Home, spec: &str) {
    let head = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}";
    home.write("vaultyard.yaml", &format!("{head}\nspec: {{{spec}}}\n"));
}

#[test]
fn keys_from_before_a_rekey_stop_no_server() {
    let mut cluster = Cluster::single_server();
    let (keys, servers) =
        (cluster.home().state().join("keys"), cluster.home().processes().servers());
    let line = format!(
        "cp -a {keys:?} old; vaultyard keys rekey --yes vault; mv {keys:?} new; mv old {keys:?}"
    );
    let _ = cluster.home().shell(&line).done();
    declare(cluster.home(), "servers: {replicas: 1, environment: {A: b}}");
    for (command, code) in [
        ("apply --yes --timeout 8s", 4),
        ("keys verify", 1),
        ("restart", 5),
        ("keys rewrap", 5),
        ("seal --reason drill", 5),
    ] {
        exits(&cluster, command, code, "from before the last rekey");
    }
    assert_eq!(cluster.status().unwrap().holds("KeysKept"), Some(false));
    assert_eq!(cluster.home().processes().servers(), servers);

    let _ = cluster.home().shell(&format!("cp -a new/. {keys:?}")).done();
    cluster
        .wait_for("rolled out", |home, it| it.is_ready() && home.processes().servers() != servers);
}

#[test]
fn a_server_is_removed_only_after_its_audit_entries_are_delivered() {
    let (home, collector) = (Home::new(), Collector::at(Ipv4Addr::LOCALHOST));
    let spec = |count| {
        format!(
            "servers: {{replicas: {count}}}, audit: {{socket: {{address: 'tcp://{}'}}}}",
            collector.address
        )
    };
    declare(&home, &spec(3));
    let mut cluster = Cluster::from_parts(home, &[]);
    if cluster.leader() == "vault-0" {
        exits(&cluster, "replace vault-0 --yes vault", 0, "handed over");
    }
    let _ = cluster
        .home()
        .shell("eval \"$(vaultyard env)\"; vaultyard login; bao secrets enable -path=marker kv")
        .done();
    declare(cluster.home(), &spec(1));
    exits(&cluster, "apply --yes --timeout 1s", 4, "Audit logs");
    cluster.wait_for("held", |_, it| {
        it.conditions.iter().any(|it| it.message.contains("repair the device"))
    });
    collector.start();
    collector.wait_for("sys/mounts/marker");
    cluster.wait_for("scaled down", |_, it| it.is_ready() && it.servers.len() == 1);
}

#[test]
fn a_restart_that_cannot_complete_leaves_the_proxy_and_the_server_running() {
    let cluster = Cluster::single_server();
    let (home, servers) = (cluster.home(), cluster.home().processes().servers());
    home.shell("rm $VAULTYARD_STATE/servers/vault-0/process.json; vaultyard restart").done();
    home.shell("echo damaged > $VAULTYARD_STATE/pki/ca/servers.crt").done();
    exits(&cluster, "restart", 5, "keeps running");
    home.shell("eval \"$(vaultyard env)\"; bao status").done();
    assert_eq!(home.processes().servers(), servers);
}

#[test]
fn an_intruder_s_token_never_works_after_a_seal_on_a_full_disk_and_a_restore() {
    let home = Home::new();
    declare(&home, "servers: {replicas: 1}");
    let disk = home.put_on_a_disk(&home.state(), 512);
    let run = |line: &str| home.shell(&format!("exec 2>&1; {line}")).done();
    run(&format!("vaultyard up --detach --address {}", home.address()));
    run("vaultyard snapshot take > name; vaultyard login --print > token");
    disk.fill();
    run("vaultyard pause --yes --for 1h; vaultyard seal --reason break-in --yes vault");
    disk.empty();
    let overtaken = run("vaultyard unseal --restore $(cat name) --yes vault & \
         timeout 60 sh -c 'until grep -q restoring $VAULTYARD_STATE/sealed; do sleep 0.05; done'; \
         vaultyard seal --reason again --yes vault; ! wait $!");
    assert!(overtaken.contains("the cluster stays sealed"), "{overtaken}");
    run("vaultyard unseal --yes vault; vaultyard up --detach");
    assert!(
        run("eval \"$(vaultyard env)\"; ! BAO_TOKEN=$(cat token) bao token lookup").contains("403")
    );

    let evidence = home.state().join("servers/vault-0/data.before-recovery");
    assert!(evidence.exists());
    run("vaultyard recover --delete-copies --yes vault");
    assert!(!evidence.exists());
    assert!(run("vaultyard snapshot delete $(cat name) --yes vault").contains("the only one"));
}

#[test]
fn a_seal_drops_the_cached_shares() {
    let mut cluster = Cluster::single_server();
    exits(&cluster, "seal --reason break-in --yes vault; vaultyard keys verify", 0, "Not checked");
    let output = cluster
        .home()
        .shell("mv $VAULTYARD_STATE/keys hidden; timeout 15 vaultyard unseal --yes vault");
    assert!(output.code != Some(0) && output.stderr.contains("Note: "), "{output:#?}");
    cluster.home().shell("mv -T hidden $VAULTYARD_STATE/keys").done();
    cluster.wait_until_ready();
}
