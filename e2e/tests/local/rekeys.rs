//! Rekeying, and snapshots that were taken before a rekey.

use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::{Cluster, Home};

const ALONE: &str = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\n\
                     metadata: {name: vault}\nspec: {servers: {replicas: 1}}\n";

/// The time limit for `up` to refuse a document.
const REFUSED: Duration = Duration::from_secs(20);

fn verified(home: &Home) -> Value {
    serde_json::from_str(&home.run(&["keys", "verify", "--output", "json"]).stdout).unwrap()
}

fn number_of_rekeys(home: &Home) -> usize {
    let names = std::fs::read_dir(home.state().join("keys")).unwrap();
    names
        .filter(|name| name.as_ref().unwrap().file_name().to_string_lossy().starts_with("rekey-"))
        .count()
}

#[test]
fn new_shares_unseal_every_server_and_no_request_fails() {
    let mut cluster = Cluster::new();
    let refused = [
        (&["keys", "rekey"][..], 5),
        (&["keys", "rekey", "--yes", "other"], 2),
        (&["keys", "rekey", "--yes", "vault", "--key-threshold", "1"], 2),
        (&["keys", "rekey", "--yes", "vault", "--key-shares", "2"], 2),
    ];
    for (words, code) in refused {
        let said = cluster.home().run(words);
        assert_eq!(said.code, Some(code), "{said:#?}");
    }
    assert_eq!(number_of_rekeys(cluster.home()), 0, "nothing was changed");

    let writing = cluster.start_writing();
    writing.wait_for(20);
    let words = ["keys", "rekey", "--yes", "vault", "--key-shares", "7", "--key-threshold", "4"];
    let said = cluster.home().run(&words).done();
    assert!(said.contains("7 new shares") && said.contains("4 unseal a server"), "{said}");
    writing.wait_for(20);
    let journal = writing.stop();
    journal.expect_no_failure();
    let keys = verified(cluster.home());
    assert_eq!(keys["shares"].as_u64().zip(keys["threshold"].as_u64()), Some((7, 4)));
    assert_eq!(
        (&keys["rekey"], &keys["faults"]),
        (&Value::from(1), &Value::from(Vec::<Value>::new()))
    );
    assert!(keys["lastUnsealed"].is_null(), "no server needed them yet: {keys:#}");

    // The new shares unseal killed and restarted servers, including the former leader.
    let leader = cluster.leader();
    let _ = cluster.recovers_from(&[&leader], |cluster| cluster.kill(&[&leader]));
    let cluster = cluster.restart();
    let keys = verified(cluster.home());
    assert!(keys["lastUnsealed"].is_object(), "{keys:#}");
    assert_eq!(cluster.faults_of(&journal), []);
}

#[test]
fn restoring_an_older_snapshot_reinstates_its_shares() {
    let cluster = Cluster::new();
    let writing = cluster.start_writing();
    writing.wait_for(5);
    let journal = writing.stop();
    let name = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let rekey = ["keys", "rekey", "--yes", "vault"];
    let _ = cluster.home().run(&rekey).done();
    let _ = cluster.home().run(&["snapshot", "verify", "--restore", &name]).done();

    let restored = cluster.home().run(&["snapshot", "restore", &name, "--yes", "vault"]);
    assert_eq!(restored.code, Some(0), "{restored:#?}");
    // The snapshot's shares are stored again as the newest rekey.
    cluster.keys_verify();
    assert_eq!(verified(cluster.home())["rekey"], 2);
    let cluster = cluster.restart();
    cluster.keys_verify();
    assert_eq!(cluster.faults_of(&journal), []);
    let _ = cluster.home().run(&rekey).done();
    let cluster = cluster.restart();
    cluster.keys_verify();
    assert_eq!(cluster.faults_of(&journal), []);
    let refused = cluster.home().run(&["keys", "verify", "--restore"]);
    assert_eq!(refused.code, Some(2), "{refused:#?}");
    assert!(refused.stderr.contains("was taken with different key shares"), "{refused:#?}");
    // A new snapshot uses the current shares.
    let _ = cluster.home().run(&["snapshot", "take"]).done();
    let proven = cluster.home().run(&["keys", "verify", "--restore"]).done();
    assert!(proven.contains("of them unsealed a server restored from the snapshot"), "{proven}");
}

/// Replaces the local key-encryption key, which is meant for evaluation, with age, then drops the former encryption.
#[test]
fn rewrap_encrypts_the_same_shares_with_another_key() {
    let home = Home::new();
    let _ = home.write("vaultyard.yaml", ALONE);
    let cluster = Cluster::from_parts(home, &[]);
    let early = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let home = cluster.stop();
    let recipient =
        home.shell("age-keygen -o identity 2>/dev/null && age-keygen -y identity").done();
    let identity = home.folder().join("identity").display().to_string();
    let age = format!("{{age: {{recipients: [{}], identityFile: {identity}}}}}", recipient.trim());
    let [alone, with_former] = ["", ", formerEncryption: {local: {}}"].map(|former| {
        let spec = "spec: {servers: {replicas: 1}";
        ALONE.replace(spec, &format!("{spec}, keys: {{encryption: {age}{former}}}"))
    });
    declared_in_vain(&home, &alone, "keep the old encryption in spec.keys.formerEncryption");

    let _ = home.write("vaultyard.yaml", &with_former);
    let cluster = Cluster::from_parts(home, &[]);
    cluster.keys_verify();
    let home = cluster.stop();
    declared_in_vain(&home, &alone, "`vaultyard keys rewrap`");
    let _ = home.write("vaultyard.yaml", &with_former);
    let cluster = Cluster::from_parts(home, &[]);
    let dies = "VAULTYARD_FAULT=rekey/prove-keys/after vaultyard keys rewrap || exit $?";
    let said = cluster.home().shell(dies);
    assert_eq!(said.code, Some(137), "{said:#?}");
    cluster.keys_verify();
    let said = cluster.home().run(&["keys", "rewrap"]).done();
    assert!(said.contains("encrypted by age"), "{said}");
    assert_eq!(number_of_rekeys(cluster.home()), 2);
    let _ = cluster.home().run(&["snapshot", "verify", "--restore", &early]).done();

    let home = cluster.stop();
    let _ = home.write("vaultyard.yaml", &alone);
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.keys_verify();
    let _ = cluster.recovers_from(&["vault-0"], |cluster| cluster.kill(&["vault-0"]));
    let lost = cluster.home().run(&["snapshot", "verify", &early]);
    assert_eq!(lost.code, Some(1), "{lost:#?}");
    let late = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let _ = cluster.home().run(&["snapshot", "verify", "--restore", &late]).done();
}

/// Asserts that `up` refuses this document as bad input, with a message that contains `words`.
#[track_caller]
fn declared_in_vain(home: &Home, document: &str, words: &str) {
    let _ = home.write("vaultyard.yaml", document);
    let mut up = home.up(&[]);
    assert_eq!(up.wait(REFUSED).code(), Some(2), "{}", up.said());
    assert!(up.said().contains(words), "{}", up.said());
}

/// The server is unsealed whichever shares are valid after the crash, and the next rekey succeeds.
#[test]
fn a_rekey_survives_a_crash_at_any_step() {
    let home = Home::new();
    let _ = home.write("vaultyard.yaml", ALONE);
    dies_at_each_step(Cluster::from_parts(home, &[]));
}

/// Kills a rekey of this single-server cluster at each step, and asserts that the next rekey completes.
pub(crate) fn dies_at_each_step(mut cluster: Cluster) {
    let points = cluster.home().run(&["fault-points", "--of", "rekey"]).done();
    assert!(points.lines().count() > 10, "{points}");
    for point in points.lines() {
        println!("{point}");
        let dies = format!("VAULTYARD_FAULT={point} vaultyard keys rekey --yes vault || exit $?");
        let said = cluster.home().shell(&dies);
        assert_eq!(said.code, Some(137), "{point} was not reached: {said:#?}");
        // At the first point the newest stored keys are not valid yet; at the second they are, but that is not recorded.
        if ["rekey/store-keys/after", "rekey/give-back/after"].contains(&point) {
            let _ = cluster.recovers_from(&["vault-0"], |cluster| cluster.kill(&["vault-0"]));
        }
        let verify = cluster.home().run(&["keys", "verify"]);
        let unsettled =
            ["rekey/store-keys/after", "rekey/prove", "rekey/give-back", "rekey/record/before"];
        let sure = !unsettled.iter().any(|step| point.starts_with(step));
        assert_eq!(verify.code, Some(i32::from(!sure)), "{point}: {verify:#?}");
        let _ = cluster.home().run(&["keys", "rekey", "--yes", "vault"]).done();
        cluster.keys_verify();
    }
    let _ = cluster.restart();
}

/// The newest stored keys are not valid at that point, and a joining server does not report that.
#[test]
fn a_server_that_lost_its_data_joins_during_an_unfinished_rekey() {
    let mut cluster = Cluster::new();
    let dies = "VAULTYARD_FAULT=rekey/store-keys/after vaultyard keys rekey --yes vault || exit $?";
    let said = cluster.home().shell(dies);
    assert_eq!(said.code, Some(137), "{said:#?}");
    let standby = cluster.standby();
    let _ = cluster.recovers_from(&[&standby], |cluster| {
        let data = cluster.data_of(&standby);
        std::fs::remove_dir_all(&data).expect("the data is there and can be removed");
        cluster.kill(&[&standby]);
    });
    let unsettled = cluster.home().run(&["keys", "export", "--shares", "1", "--recipient", "age1"]);
    assert_eq!(unsettled.code, Some(1), "{unsettled:#?}");
    assert!(unsettled.stderr.contains("vaultyard keys rekey"), "{unsettled:#?}");
    let _ = cluster.home().run(&["keys", "rekey", "--yes", "vault"]).done();
    cluster.keys_verify();
}
