//! No accepted change loses data or locks people out.

use vaultyard_e2e::Said;
use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE, image};

use crate::changes::rollouts::{declared, versions};

fn as_administrator(cluster: &Kube, line: &str) -> Said {
    let namespace = format!("--namespace {}", cluster.name());
    cluster.shell(&format!(
        "eval \"$(vaultyard env {namespace})\"; vaultyard login -q {namespace}; {line}"
    ))
}

pub(crate) fn a_field_that_was_added_with_kubectl_is_removed(cluster: &Kube) {
    let patch = r#"{"spec":{"proxy":{"open":["generate-root"]}}}"#;
    let _ =
        cluster.kubectl(&["patch", "vaultcluster", cluster.name(), "--type=merge", "-p", patch]);
    let _ = cluster.up(&[]).done();
    let object = cluster.object(&["vaultcluster", cluster.name()]).unwrap();
    assert!(object["spec"]["proxy"]["open"].is_null(), "{:#}", object["spec"]);
}

pub(crate) fn a_deleted_login_is_named_and_repaired(cluster: &Kube) {
    // Disabling the auth method also revokes the token that asks for it.
    let _ = as_administrator(cluster, "bao auth disable cert");
    cluster.wait_for("explained", |status| {
        status.reason.contains("auth/cert") && status.reason.contains("keys repair-login")
    });
    let _ = cluster.vaultyard(&["keys", "repair-login"]).done();
    cluster.wait_until_ready();
    let _ = as_administrator(cluster, "bao secrets list").done();
}

#[test]
fn a_server_that_exits_at_start_is_reported_with_its_own_error() {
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
