//! One-off operations that the unsealers run on request: snapshots and rekeys.

use std::time::Duration;

use rustix::process::Signal;
use serde_json::Value;
use vaultyard_e2e::kubernetes::{Container, Kube, Machines};
use vaultyard_e2e::{Said, journal, wait};

const BAD_INPUT: Option<i32> = Some(2);
/// Timeout for a temporary server to start or to be removed.
const PROOF: Duration = Duration::from_secs(60);

fn as_json(said: Said) -> Value {
    serde_json::from_str(&said.done()).unwrap()
}

/// Runs a command under load and asserts that no write fails. Returns its stdout.
#[track_caller]
fn while_clients_write(cluster: &Kube, words: &[&str]) -> String {
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let said = cluster.vaultyard(words);
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    writing.wait_for(20);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    said.stdout
}

#[test]
fn snapshots_are_taken_and_restored_and_new_shares_unseal_every_server() {
    let _machines = Machines::shared();
    // A rekey is refused during a leader election.
    let cluster = Kube::patient();
    let none = cluster.vaultyard(&["snapshot", "verify"]);
    assert_eq!(none.code, BAD_INPUT, "{none:#?}");

    let name = while_clients_write(&cluster, &["snapshot", "take"]).trim().to_owned();
    let all = as_json(cluster.vaultyard(&["snapshot", "list", "--output", "json"]));
    assert_eq!((all.as_array().unwrap().len(), &all[0]["name"]), (1, &Value::from(name.clone())));
    assert!(all[0]["fault"].is_null(), "{all:#}");
    let verified = as_json(cluster.vaultyard(&["snapshot", "verify", "--output", "json"]));
    assert_eq!(verified["name"], name);
    assert!(verified["index"].as_u64().is_some_and(|index| index > 0), "{verified:#}");
    let prove = ["snapshot", "verify", "--restore", "--output", "json"];
    let proven: Value = serde_json::from_str(&while_clients_write(&cluster, &prove)).unwrap();
    assert!(proven["restored"]["mounts"].as_u64().is_some_and(|mounts| mounts > 3), "{proven:#}");
    let status = cluster.vaultyard(&["status"]).done();
    assert!(status.contains("the newest restore-tested one is"), "{status}");
    assert_eq!(throw_away(&cluster), None, "nothing is left of it");
    a_crash_during_a_restore_test_leaves_nothing(
        &cluster,
        Container::Unsealer,
        "running the operation exited",
    );
    // The temporary server dies with the prover, and a request to it may fail first.
    a_crash_during_a_restore_test_leaves_nothing(&cluster, Container::Prover, "Error: ");

    let rekey = ["keys", "rekey", "--yes", cluster.name(), "--key-shares", "3", "--key-threshold"];
    let _ = cluster.wait_until_ready();
    let refused = cluster.vaultyard(&[&rekey[..], &["4"]].concat());
    assert_eq!(refused.code, Some(1), "{refused:#?}");
    assert!(refused.stderr.contains("invalid threshold 4 for 3 shares"), "{refused:#?}");
    let said = while_clients_write(&cluster, &[&rekey[..], &["2"]].concat());
    assert!(said.contains("3 new shares") && said.contains("2 unseal a server"), "{said}");
    let all: Vec<_> = (0..3).map(|ordinal| cluster.server(ordinal)).collect();
    let all: Vec<_> = all.iter().map(String::as_str).collect();
    cluster.survives(|cluster| cluster.delete_pods(&all));

    a_root_token_is_generated_and_reported(&cluster);
    let other = cluster.vaultyard(&["snapshot", "take"]).done().trim().to_owned();
    let _ = cluster.vaultyard(&["snapshot", "delete", &other, "--yes", cluster.name()]).done();
    let gone = cluster.vaultyard(&["snapshot", "delete", &other, "--yes", cluster.name()]);
    assert_eq!(gone.code, BAD_INPUT, "{gone:#?}");

    let writing = cluster.start_writing();
    writing.wait_for(20);
    let later = writing.stop();
    put_back(&cluster, &name);
    let lost = later.verdict(&journal::read_back(&cluster.access(), &later));
    assert_eq!(lost.len(), later.acknowledged(), "what came later is gone: {lost:#?}");
    // The shares from the time of the snapshot unseal it.
    cluster.survives(|cluster| cluster.delete_pods(&all));
    let _ = while_clients_write(&cluster, &[&rekey[..], &["2"]].concat());
    cluster.survives(|cluster| cluster.delete_pods(&all));
}

#[test]
fn a_scheduled_restore_test_is_reported_in_the_status() {
    let _machines = Machines::shared();
    let cluster = Kube::declared_up(
        "  servers: {replicas: 1}\n  snapshots: {interval: 10s, restoreTest: {interval: 10s}}\n",
    );
    cluster.wait_for("restored", |status| status.holds("SnapshotRestored") == Some(true));
    // The list is updated slightly later.
    wait("it is listed as proven", PROOF, || {
        let listed = as_json(cluster.vaultyard(&["snapshot", "list", "--output", "json"]));
        let proven = listed.as_array()?.iter().any(|it| it["proven"].is_string());
        proven.then_some(())
    });
}

#[track_caller]
fn a_root_token_is_generated_and_reported(cluster: &Kube) {
    let token = cluster.vaultyard(&["keys", "generate-root", "--yes", cluster.name()]).done();
    let root = cluster.access().with_token(token.trim());
    assert_eq!(journal::policies(&root), serde_json::json!(["root"]));
    cluster.wait_for("reported", |status| status.holds("RootTokenRevoked") == Some(false));
    journal::revoke(&root);
    cluster.wait_for("no longer reported", |status| status.holds("RootTokenRevoked") == Some(true));
}

/// Returns a server whose pod has a temporary server.
fn throw_away(cluster: &Kube) -> Option<String> {
    (0..3).map(|ordinal| cluster.server(ordinal)).find(|it| has_temporary_server(cluster, it))
}

fn has_temporary_server(cluster: &Kube, server: &str) -> bool {
    let volume = cluster.files_of(server, Container::Server).join("vaultyard/data");
    volume.join("throw-away").exists() || volume.join("throw-away.json").exists()
}

/// Follows the runbook "A deleted secret" on a cluster with one server.
pub(crate) fn a_deleted_secret_is_found_in_a_snapshot_and_restored(cluster: &Kube) {
    let said = cluster.shell(&format!(
        r#"vaultyard="vaultyard --namespace {name}"
        eval "$($vaultyard env)"; $vaultyard login
        bao secrets enable -path=deleted kv-v2 >&2
        bao kv put deleted/shop/db password=hunter2 >&2
        snapshot=$($vaultyard snapshot take)
        bao secrets disable deleted >&2
        $vaultyard snapshot open $snapshot -- bao kv list deleted/shop
        $vaultyard snapshot restore $snapshot --path deleted/shop/db --yes {name}
        bao kv get -field=password deleted/shop/db"#,
        name = cluster.name()
    ));
    let said = said.done();
    assert!(said.contains("----\ndb\n") && said.contains("create     deleted/shop/db\n"), "{said}");
    assert!(said.trim().ends_with("0 skipped.\nhunter2"), "{said}");
    let is_removed = || (!has_temporary_server(cluster, &cluster.server(0))).then_some(());
    wait("the copy is removed", PROOF, is_removed);
}

#[track_caller]
fn a_crash_during_a_restore_test_leaves_nothing(cluster: &Kube, container: Container, told: &str) {
    let said = std::thread::scope(|scope| {
        let proving = scope.spawn(|| cluster.vaultyard(&["snapshot", "verify", "--restore"]));
        let at = wait("a temporary server", PROOF, || throw_away(cluster));
        cluster.signal(&at, container, Signal::KILL);
        proving.join().unwrap()
    });
    assert_eq!(said.code, Some(1), "{said:#?}");
    assert!(said.stderr.contains(told), "{said:#?}");
    wait("nothing is left of it", PROOF, || throw_away(cluster).is_none().then_some(()));
    let _ = cluster.wait_until_ready();
}

fn put_back(cluster: &Kube, name: &str) {
    let unknown = ["snapshot", "restore", "20200101T000000Z", "--yes", cluster.name()];
    let unknown = cluster.vaultyard(&unknown);
    assert_eq!(unknown.code, BAD_INPUT, "{unknown:#?}");
    let unasked = cluster.vaultyard(&["snapshot", "restore", name]);
    assert_eq!(unasked.code, Some(5), "{unasked:#?}");
    let restored = cluster.vaultyard(&["snapshot", "restore", name, "--yes", cluster.name()]);
    assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", cluster.all_there_is());
    let _ = cluster.wait_until_ready();
}
