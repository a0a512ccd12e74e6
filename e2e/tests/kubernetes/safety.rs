//! No accepted change loses data or locks people out.

use std::fs;
use std::thread::scope;
use std::time::Duration;

use rustix::process::Signal;
use vaultyard_e2e::kubernetes::{BRIDGE, Container, Kube, Machines, SINGLE, image};
use vaultyard_e2e::{Cluster, Google, Home, Said, journal, vault_version, wait_until_logged};

use crate::changes::rollouts::{declared, versions};

fn as_administrator(cluster: &Kube, line: &str) -> Said {
    let namespace = format!("--namespace {}", cluster.name());
    cluster.shell(&format!(
        "eval \"$(vaultyard env {namespace})\"; vaultyard login -q {namespace}; {line}"
    ))
}

pub(crate) fn a_field_that_was_added_with_kubectl_is_removed(cluster: &Kube) {
    let open = || {
        let object = cluster.object(&["vaultcluster", cluster.name()]).unwrap();
        object["spec"]["ingress"]["proxy"]["open"].clone()
    };
    let patch = r#"{"spec":{"ingress":{"proxy":{"open":["generate-root"]}}}}"#;
    let _ =
        cluster.kubectl(&["patch", "vaultcluster", cluster.name(), "--type=merge", "-p", patch]);
    assert_eq!(open()[0], "generate-root");
    let _ = cluster.up(&[]).done();
    assert!(open().is_null(), "{}", open());
}

pub(crate) fn a_deleted_login_is_named_and_repaired(cluster: &Kube) {
    // Disabling the auth method also revokes the token that asks for it.
    let _ =
        as_administrator(cluster, "bao auth disable cert; bao auth disable vaultyard-kubernetes");
    cluster.wait_for("explained", |status| {
        status.reason.contains("auth/cert") && status.reason.contains("keys repair-login")
    });
    let _ = cluster.vaultyard(&["keys", "repair-login"]).done();
    let _ = as_administrator(cluster, "bao secrets list").done();
    cluster.wait_until_ready();
}

pub(crate) fn a_leader_that_cannot_write_its_audit_file_hands_over(cluster: &Kube) {
    let (leader, access) = (cluster.leader(), cluster.access());
    journal::provide(&access);
    let audit = cluster.files_of(&leader, Container::Server).join("vaultyard/data/audit.log");
    fs::remove_file(&audit).unwrap();
    fs::create_dir(&audit).unwrap();
    cluster.signal(&leader, Container::Server, Signal::HUP);

    cluster.wait_for("explained", |status| status.reason.contains("audit"));
    cluster.wait_for("led by another", |status| status.leader().is_some_and(|it| it != leader));
    journal::write_once(&access, "after", "the handover");

    let audit = cluster.files_of(&leader, Container::Unsealer).join("vaultyard/data/audit.log");
    fs::remove_dir(&audit).unwrap();
    cluster.wait_until_ready();
}

#[test]
fn a_slow_server_is_not_killed_while_it_restores() {
    let _machines = Machines::shared();
    // With several threads the server still answers health checks, as it does at full speed.
    let cluster = Kube::declared_up(&SINGLE.replacen('{', "{environment: {GOMAXPROCS: '4'}, ", 1));
    let _ = as_administrator(&cluster, &journal::bulk_script(100)).done();
    let name = cluster.vaultyard(&["snapshot", "take"]).done();
    let _ = as_administrator(&cluster, "bao write bulk/later v=1").done();

    let server = cluster.server(0);
    let restarts = cluster.restarts(&server, Container::Server);
    let log = cluster.files_of(&server, Container::Server).join("vaultyard/run/server.log");
    let throttle = cluster.throttle(&server);
    let restored = scope(|scope| {
        scope.spawn(|| {
            wait_until_logged(&log, "applying snapshot");
            throttle(Duration::from_secs(20));
        });
        cluster.vaultyard(&[
            "snapshot",
            "restore",
            name.trim(),
            "--without-test",
            "--yes",
            cluster.name(),
        ])
    });
    assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", cluster.all_there_is());
    cluster.wait_until_ready();
    assert_eq!(
        cluster.restarts(&server, Container::Server),
        restarts,
        "{}",
        cluster.all_there_is()
    );
    let lost = as_administrator(&cluster, "bao read bulk/k1 > /dev/null; bao read bulk/later");
    assert!(lost.stderr.contains("No value found at bulk/later"), "{lost:#?}");
}

pub(crate) fn a_server_that_exits_at_start_is_reported_with_its_own_error() {
    const ERROR: &str = "cannot have DefaultLeaseTTL larger than MaxLeaseTTL";
    let _machines = Machines::shared();
    let cluster =
        Kube::declared(&SINGLE.replacen('{', "{configuration: {max_lease_ttl: 100h}, ", 1));
    let up = cluster.up(&[]);
    assert!(up.code == Some(1) && up.stderr.contains(ERROR), "{up:#?}");
    for command in ["status", "why"] {
        let said = cluster.vaultyard(&[command]);
        assert!(said.stdout.contains(ERROR), "{said:#?}");
    }
}

#[test]
fn three_servers_roll_back_to_the_old_minor_and_its_snapshot() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(&declared("version: 2.6.2, "));
    let (file, old_image) = (cluster.document(), image("openbao-2.6.2"));
    let _ = cluster.up(&["--server-image", &old_image]).done();
    let _ = as_administrator(&cluster, "bao secrets enable kv; bao write kv/before v=1").done();
    let _ = cluster.upgrade(&["--to", "2.7.2", "--yes"]).done();
    let _ = as_administrator(&cluster, "bao write kv/after v=1").done();

    let restore = ["rollback", "-f", &file, "--restore", "--yes", "--server-image", &old_image];
    let same_image = cluster.vaultyard(&restore[..5]);
    assert!(
        same_image.code == Some(2) && same_image.stderr.contains("--server-image"),
        "{same_image:#?}"
    );
    let back = cluster.vaultyard(&restore);
    assert_eq!(back.code, Some(0), "{back:#?}\n{}", cluster.all_there_is());
    assert!(back.stdout.contains("everything written after"), "{back:#?}");
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.6.2"; 3]);
    let lost = as_administrator(&cluster, "bao read kv/before; bao read kv/after");
    assert!(lost.stderr.contains("No value found at kv/after"), "{lost:#?}");

    // A repeated command loses nothing more.
    let _ = as_administrator(&cluster, "bao write kv/since v=1").done();
    let _ = cluster.vaultyard(&restore).done();
    let _ = as_administrator(&cluster, "bao read kv/since").done();
}

/// No server container is created, so the test needs no Vault image.
#[test]
fn no_server_starts_on_the_data_bucket_of_another_cluster() {
    let _machines = Machines::shared();
    let (google, version) = (Google::start(BRIDGE.into()), vault_version());
    let shared = google.shared_by_servers();
    let spec =
        format!("  servers: {{software: vault, version: {version}, replicas: 1, {shared}}}\n");
    let home = Home::new();
    home.has_vault(&version);
    let header = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: first}";
    let _ = home.write("vaultyard.yaml", &format!("{header}\nspec:\n{spec}"));
    let state = home.state().display().to_string();
    let _owner = Cluster::from_parts(home, &[]);

    let cluster = Kube::declared(&spec);
    assert_ne!(cluster.up_within("5s", &[]).code, Some(0));
    cluster.wait_for("the owner is named", |status| status.reason.contains(&state));
    let pod = cluster.object(&["pod", &cluster.server(0)]).unwrap();
    let server = &pod["status"]["containerStatuses"][0];
    assert!(server["containerID"].is_null(), "{server:#}");
    let adopted = cluster.vaultyard(&["keys", "adopt", "--yes", cluster.name()]).done();
    assert!(adopted.contains("This cluster now owns"), "{adopted}");
}
