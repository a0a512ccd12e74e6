//! Snapshots are taken, listed, verified and restored.

use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::{Cluster, Google, Home, SERVERS, wait};

#[test]
fn a_snapshot_is_stored_encrypted_and_a_modified_one_is_reported() {
    let cluster = Cluster::new();
    let home = cluster.home();
    let none = home.run(&["snapshot", "verify"]);
    assert_eq!(none.code, Some(2), "{none:#?}");
    assert!(none.stderr.contains("vaultyard snapshot take"), "{none:#?}");

    let name = home.run(&["snapshot", "take"]).done().trim().to_owned();
    let listed = home.run(&["snapshot", "list", "--output", "json"]).done();
    let listed: Value = serde_json::from_str(&listed).unwrap();
    assert_eq!(
        (&listed[0]["name"], listed[0]["fault"].is_null()),
        (&Value::from(name.clone()), true)
    );
    let verified = home.run(&["snapshot", "verify", "--output", "json"]).done();
    let verified: Value = serde_json::from_str(&verified).unwrap();
    assert_eq!(verified["name"], name);
    assert!(verified["index"].as_u64().is_some_and(|index| index > 0), "{verified:#}");

    assert!(listed[0]["proven"].is_null(), "{listed:#}");
    let proven = home.run(&["snapshot", "verify", "--restore", "--output", "json"]).done();
    let proven: Value = serde_json::from_str(&proven).unwrap();
    assert!(proven["restored"]["mounts"].as_u64().is_some_and(|mounts| mounts > 3), "{proven:#}");
    let listed = home.run(&["snapshot", "list", "--output", "json"]).done();
    let listed: Value = serde_json::from_str(&listed).unwrap();
    assert!(listed[0]["proven"].is_string(), "{listed:#}");
    let status = home.run(&["status"]).done();
    assert!(status.contains("the newest restore-tested one is"), "{status}");

    let file = home.state().join(format!("snapshots/{name}.snapshot"));
    assert_eq!(std::fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    let good = std::fs::read(&file).unwrap();
    for (what, at) in [("the header", 40), ("the archive", good.len() / 2)] {
        let mut changed = good.clone();
        changed[at] ^= 1;
        std::fs::write(&file, &changed).unwrap();
        let said = home.run(&["snapshot", "verify", &name]);
        assert_eq!(said.code, Some(1), "{what}: {said:#?}");
    }
    std::fs::write(&file, &good).unwrap();

    // Taking a snapshot requires a running server; verifying one does not.
    let home = cluster.stop();
    let taken = home.run(&["snapshot", "take"]);
    assert_eq!(taken.code, Some(1), "{taken:#?}");
    let _ = home.run(&["snapshot", "verify", &name]).done();
    let missing = home.run(&["snapshot", "verify", "20200101T000000Z"]);
    assert_eq!(missing.code, Some(1), "{missing:#?}");
    let wrong = home.run(&["snapshot", "verify", "latest"]);
    assert_eq!(wrong.code, Some(2), "{wrong:#?}");
    let left = std::fs::read_dir(home.state().join("snapshots")).unwrap().count();
    assert_eq!(
        left, 2,
        "something is left of the one that was not taken, beside the other and its proof"
    );
}

fn names(home: &Home) -> Vec<String> {
    let listed = home.run(&["snapshot", "list", "--output", "json"]).done();
    let listed: Vec<Value> = serde_json::from_str(&listed).unwrap();
    listed.iter().filter_map(|kept| kept["name"].as_str().map(str::to_owned)).collect()
}

/// Returns the first scheduled snapshot and a manual one taken after it.
fn one_scheduled_and_one_requested(home: &Home) -> (String, String) {
    let first = wait("one is taken", Duration::from_secs(60), || names(home).first().cloned());
    // Snapshot names have a resolution of one second.
    let asked = wait("another second has begun", Duration::from_secs(5), || {
        let taken = home.run(&["snapshot", "take"]);
        (taken.code == Some(0)).then(|| taken.stdout.trim().to_owned())
    });
    (first, asked)
}

/// A manual snapshot is kept until it is deleted manually.
#[test]
fn snapshots_are_taken_on_schedule_and_the_oldest_are_pruned() {
    let home = Home::new();
    let document = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
                    spec: {servers: {replicas: 1}, snapshots: {interval: 10s, retain: 1}}\n";
    let _ = home.write("vaultyard.yaml", document);
    let mut cluster = Cluster::from_parts(home, &[]);
    let home = cluster.home();
    let (first, asked) = one_scheduled_and_one_requested(home);
    let left = wait("the first is removed", Duration::from_secs(60), || {
        let names = names(home);
        (!names.contains(&first)).then_some(names)
    });
    assert!(left.contains(&asked) && left.len() == 2, "{left:?}");
    let status = cluster.wait_until_ready();
    let told = status.controllers.iter().find(|controller| controller.name == "snapshots").unwrap();
    assert!(told.ready, "{told:#?}");

    let home = cluster.home();
    let unasked = home.run(&["snapshot", "delete", &asked]);
    assert_eq!(unasked.code, Some(5), "{unasked:#?}");
    let unknown = home.run(&["snapshot", "delete", "20200101T000000Z", "--yes", "vault"]);
    assert_eq!(unknown.code, Some(2), "{unknown:#?}");
    let _ = home.run(&["snapshot", "delete", &asked, "--yes", "vault"]).done();
    assert!(!names(home).contains(&asked));
}

#[test]
fn a_scheduled_restore_test_runs_and_reports_a_modified_snapshot() {
    let home = Home::new();
    let document = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
                    spec: {servers: {replicas: 1}, snapshots: {restoreTest: {interval: 10s}}}\n";
    let _ = home.write("vaultyard.yaml", document);
    let cluster = Cluster::from_parts(home, &[]);
    let home = cluster.home();
    let told = |what: &str, holds: bool| {
        wait(what, Duration::from_secs(120), || {
            let status = cluster.status()?;
            let condition = status.conditions.iter().find(|it| it.kind == "SnapshotRestored")?;
            let told = condition.status == if holds { "True" } else { "False" };
            (told && condition.message.contains(what)).then(|| condition.message.clone())
        })
    };
    told("there is no snapshot to restore yet", false);
    let first = home.run(&["snapshot", "take"]).done().trim().to_owned();
    assert!(told("was restored at", true).contains(&first));
    assert!(home.run(&["status"]).done().contains("the newest restore-tested one is"));

    let changed = home.run(&["snapshot", "take"]).done().trim().to_owned();
    let file = home.state().join(format!("snapshots/{changed}.snapshot"));
    let mut bytes = std::fs::read(&file).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&file, &bytes).unwrap();
    assert!(told("cannot restore snapshot", false).contains(&changed));
    // A failed restore test does not affect clients.
    assert!(home.run(&["status"]).done().contains(": Ready\n"));
    let _ = home.run(&["snapshot", "delete", &changed, "--yes", "vault"]).done();
    assert!(told("was restored at", true).contains(&first));
}

/// Counts the snapshot files in the state directory.
fn files(home: &Home) -> usize {
    std::fs::read_dir(home.state().join("snapshots")).map_or(0, Iterator::count)
}

#[test]
fn snapshots_in_a_bucket_are_verified_restored_and_deleted() {
    let google = Google::start(Ipv4Addr::LOCALHOST.into());
    let home = Home::new().with_environment(google.environment());
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
         spec: {{servers: {{replicas: 1}}, snapshots: {{interval: 10s, retain: 1, store: {}}}}}\n",
        google.snapshots()
    );
    let _ = home.write("vaultyard.yaml", &document);
    let checked = home.run(&["check"]).done();
    let works = "stored in gs://vault-keys/vault/snapshots: works";
    assert!(checked.contains(works), "{checked}");
    let mut cluster = Cluster::from_parts(home, &[]);
    let home = cluster.home();
    let (first, asked) = one_scheduled_and_one_requested(home);
    let listed = home.run(&["snapshot", "list"]).done();
    assert!(listed.contains("bucket gs://vault-keys/vault/snapshots"), "{listed}");
    let _ = home.run(&["snapshot", "verify", "--restore", &asked]).done();
    assert!(home.run(&["status"]).done().contains("the newest restore-tested one is"));
    let _ = home.run(&["snapshot", "restore", &asked, "--yes", "vault"]).done();
    assert!(cluster.wait_until_ready().is_ready());

    let home = cluster.home();
    wait("the first is removed", Duration::from_secs(60), || {
        let names = names(home);
        (names.contains(&asked) && !names.contains(&first)).then_some(())
    });
    let _ = home.run(&["snapshot", "delete", &asked, "--yes", "vault"]).done();
    assert!(!names(home).contains(&asked));

    drop(google);
    let taken = home.run(&["snapshot", "take"]);
    assert_eq!(taken.code, Some(1), "{taken:#?}");
    let place = "cannot store the snapshot in bucket gs://vault-keys/vault/snapshots";
    assert!(taken.stderr.contains(place), "{taken:#?}");
    wait("nothing is left of those that were taken in vain", Duration::from_secs(20), || {
        (files(home) == 0).then_some(())
    });
    let listed = home.run(&["snapshot", "list"]);
    assert_eq!(listed.code, Some(1), "a bucket that is away is no empty one: {listed:#?}");
    let _ = home.run(&["status"]).done();
}

/// Logs in and runs a shell command in the cluster's environment.
pub(crate) fn with_token(cluster: &Cluster, line: &str) -> vaultyard_e2e::Said {
    let login = "eval \"$(vaultyard env)\"; vaultyard login 2>/dev/null;";
    cluster.home().shell(&format!("{login} {line}"))
}

#[test]
fn a_restored_cluster_has_the_data_of_its_snapshot_and_keeps_working() {
    let mut cluster = Cluster::new();
    let _ = with_token(&cluster, "bao kv put secret/before it=is").done();
    let name = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let _ = with_token(&cluster, "bao kv put secret/after it=is").done();
    let servers = cluster.home().processes().servers();

    let unasked = cluster.home().run(&["snapshot", "restore", &name]);
    assert_eq!(unasked.code, Some(5), "{unasked:#?}");
    let other = cluster.home().run(&["snapshot", "restore", &name, "--yes", "other"]);
    assert_eq!(other.code, Some(2), "{other:#?}");
    let _ = with_token(&cluster, "bao kv get secret/after").done();

    let restored = cluster.home().run(&["snapshot", "restore", &name, "--yes", "vault"]);
    assert_eq!(restored.code, Some(0), "{restored:#?}");
    assert!(cluster.wait_until_ready().is_ready());
    let _ = with_token(&cluster, "bao kv get secret/before").done();
    let gone = with_token(&cluster, "bao kv get secret/after");
    assert_eq!(gone.code, Some(2), "{gone:#?}");
    let _ = with_token(&cluster, "bao kv put secret/later it=is").done();
    assert_eq!(cluster.home().processes().servers(), servers, "a server was ended");
    cluster.keys_verify();

    // Every server has the restored data, whichever becomes the leader.
    let cluster = Cluster::from_parts(cluster.stop(), &[]);
    let _ = with_token(&cluster, "bao kv get secret/before").done();
    let _ = with_token(&cluster, "bao kv get secret/later").done();
}

/// Stops the cluster and deletes all server data and the directory `more`. The keys and snapshots remain.
pub(crate) fn lost(cluster: Cluster, more: &str) -> Home {
    let home = cluster.stop();
    for server in SERVERS {
        std::fs::remove_dir_all(home.state().join("servers").join(server)).unwrap();
    }
    if !more.is_empty() {
        std::fs::remove_dir_all(home.state().join(more)).unwrap();
    }
    home
}

#[test]
fn a_cluster_is_recovered_from_only_its_keys_and_a_snapshot() {
    let mut cluster = Cluster::new();
    let _ = with_token(&cluster, "bao kv put secret/before it=is").done();
    let name = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let _ = with_token(&cluster, "bao kv put secret/after it=is").done();
    for more in ["", "pki"] {
        let home = lost(cluster, more);
        let mut up = home.up(&[]);
        assert_eq!(up.wait(Duration::from_secs(30)).code(), Some(1));
        assert!(up.said().contains("no server has any data"), "{}", up.said());
        let restored = home.run(&["snapshot", "restore", &name, "--yes", "vault"]);
        assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", up.said());
        let again = home.run(&["snapshot", "restore", &name, "--yes", "vault"]);
        assert_eq!(again.code, Some(1), "nothing is replaced unseen: {again:#?}");
        cluster = Cluster::from_parts(home, &[]);
        assert!(cluster.wait_until_ready().is_ready());
        let _ = with_token(&cluster, "bao kv get secret/before").done();
        assert_eq!(with_token(&cluster, "bao kv get secret/after").code, Some(2));
        cluster.keys_verify();
    }
    // The first snapshot predates the current CA.
    let _ = cluster.home().run(&["snapshot", "verify", "--restore", &name]).done();
    let _ = cluster.home().run(&["snapshot", "take"]).done();
    let _ = cluster.home().run(&["snapshot", "verify", "--restore"]).done();
}

#[test]
fn a_downloaded_snapshot_is_verified_and_restored() {
    let cluster = Cluster::new();
    let home = cluster.home();
    let mount = r#"eval "$(vaultyard env)"; BAO_TOKEN=$(vaultyard login --print) bao secrets enable -path=later kv"#;
    home.shell("cd; it=$(vaultyard snapshot take); vaultyard snapshot download $it copy; vaultyard snapshot delete $it --yes vault").done();
    home.shell(mount).done();
    let truncated =
        home.shell("cd; head -c -1 copy > cut; vaultyard snapshot restore cut --yes vault");
    assert_eq!(
        (truncated.code, home.run(&["snapshot", "list", "--output", "json"]).done().trim()),
        (Some(1), "[]"),
        "{truncated:#?}"
    );
    home.shell("cd; vaultyard snapshot restore copy --without-test --yes vault").done();
    // This mount succeeds only if the restore has removed the first one.
    home.shell(mount).done();
}
