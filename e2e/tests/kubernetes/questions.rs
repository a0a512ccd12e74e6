//! Commands that inspect or access a running cluster.

use std::net::TcpStream;
use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_e2e::bundle::exported_share;
use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::wait;

/// Follows the README: access is through a local port that closes with the terminal.
#[track_caller]
pub(crate) fn a_secret_is_written_from_a_terminal(cluster: &Kube) {
    let vaultyard = format!("vaultyard --namespace {}", cluster.name());
    let said = cluster.shell(&format!(
        "eval \"$({vaultyard} env)\"; {vaultyard} login; echo address $BAO_ADDR\n\
         bao secrets enable -path=secret kv-v2\n\
         bao kv put -mount=secret greeting text=hello; bao kv get -mount=secret greeting"
    ));
    let said = said.done();
    assert!(said.contains("hello"), "{said}");
    let address = said.lines().find_map(|line| line.strip_prefix("address https://"));
    let address = address.unwrap_or_else(|| panic!("no address: {said}"));
    assert!(address.starts_with("127.0.0.1:"), "{address}");
    wait("the port is closed", Duration::from_secs(20), || {
        TcpStream::connect(address).is_err().then_some(())
    });
}

#[track_caller]
pub(crate) fn are_answered_for_each_server(cluster: &Kube) {
    let servers = [0, 1, 2].map(|ordinal| cluster.server(ordinal));
    let why = cluster.vaultyard(&["why"]).done();
    for server in &servers {
        assert!(why.contains(&format!("{server}: healthy")), "{why}");
    }

    let all = cluster.vaultyard(&["logs", "--tail", "3"]).done();
    for server in &servers {
        let prefix = format!("{server} | ");
        assert_eq!(all.lines().filter(|line| line.starts_with(&prefix)).count(), 3, "{all}");
    }
    let one = cluster.vaultyard(&["logs", &servers[1], "--tail", "3"]).done();
    assert_eq!(one.lines().filter(|line| !line.contains(" | ")).count(), 3, "{one}");

    let nobody = cluster.vaultyard(&["why", "nobody"]);
    assert_eq!(nobody.code, Some(2), "{nobody:#?}");
    assert!(nobody.stderr.contains(&servers[0]), "the known ones are named: {nobody:#?}");
}

/// Uses the caller's own permissions.
#[track_caller]
pub(crate) fn keys_are_verified_and_exported(cluster: &Kube) {
    let verified = cluster.vaultyard(&["keys", "verify", "--output", "json"]).done();
    let verified: Value = serde_json::from_str(&verified).unwrap();
    assert_eq!((&verified["shares"], &verified["threshold"]), (&json!(5), &json!(3)));
    assert_eq!(verified["faults"], json!([]), "{verified:#}");
    let restore = cluster.vaultyard(&["keys", "verify", "--restore"]);
    assert_eq!(restore.code, Some(2), "{restore:#?}");
    assert!(restore.stderr.contains("snapshot verify --restore"), "{restore:#?}");
    let share = exported_share(|words| cluster.vaultyard(words));
    // Base64 of 33 bytes.
    assert_eq!(share.trim().len(), 44, "it is no share");
}

/// Leaves the cluster without controllers, and checks that `destroy` still works.
#[track_caller]
pub(crate) fn are_answered_as_far_as_there_are_pods(cluster: &Kube) {
    let servers = [0, 1, 2].map(|ordinal| cluster.server(ordinal));
    // A missing pod is reported, and the other pods' logs are still shown.
    // Remove everything that would recreate the pod first.
    let operations = cluster.operations();
    let _ = cluster.kubectl_in(&operations, &["scale", "deployment", "--all", "--replicas=0"]);
    let _ = cluster.kubectl(&["delete", "statefulset", cluster.name(), "--cascade=orphan"]);
    let _ = cluster.kubectl(&["delete", "pod", &servers[2], "--timeout=120s"]);
    let some = cluster.vaultyard(&["logs", "--tail", "3"]);
    assert_eq!(some.code, Some(1), "{some:#?}");
    assert!(some.stdout.contains(&format!("{} | ", servers[0])), "{some:#?}");
    assert!(some.stderr.contains(&format!("{} | ", servers[2])), "{some:#?}");
    let destroyed = cluster.vaultyard(&["destroy", "--yes", cluster.name()]);
    assert_eq!(destroyed.code, Some(0), "{destroyed:#?}");
}
