//! `rollback --restore` returns to the old minor version and its snapshot.

use vaultyard_e2e::{Cluster, Home, Status};

use super::{as_administrator, assert_refused};
use crate::delivery::{
    REFUSED, approve, declare, deliver, delivery_state, in_production, production_alone, written,
};
use crate::rollout::{cluster_of, versions};

fn versions_in(home: &Home, words: &[&str]) -> Vec<String> {
    let status = home.run(&[&["status", "--output", "json"], words].concat()).done();
    versions(&serde_json::from_str::<Status>(&status).unwrap())
}

/// Upgrades a 2.6.2 cluster and rolls it back under write load, following the printed hints.
pub(crate) fn upgrades_and_rolls_back(cluster: &mut Cluster, file: &str) {
    let home = cluster.home();
    let _ = as_administrator(home, "bao kv put secret/before v=1").done();
    let writing = cluster.start_writing();
    let _ = home.run(&["upgrade", "-f", file, "--to", "2.7.2", "--yes"]).done();
    let _ = as_administrator(home, "bao kv put secret/after v=1").done();

    assert_refused(&home.run(&["rollback", "-f", file, "--yes"]), "`vaultyard rollback --restore`");
    let unconfirmed = home.run(&["rollback", "-f", file, "--restore"]);
    assert_refused(&unconfirmed, "--yes");
    assert!(unconfirmed.stdout.contains("everything written after"), "{unconfirmed:#?}");
    assert_eq!(versions_in(home, &[]), ["2.7.2"; 3]);

    let back = home.run(&["rollback", "-f", file, "--restore", "--yes"]);
    assert!(back.code == Some(0) && back.stderr.contains("current data is saved"), "{back:#?}");
    assert_eq!(versions_in(home, &[]), ["2.6.2"; 3]);
    assert!(std::fs::read_to_string(file).unwrap().contains("2.6.2"));
    writing.wait_for(50);
    drop(writing.stop());
    let lost = as_administrator(home, "bao kv get secret/before; bao kv get secret/after");
    assert!(lost.stderr.contains("No value found at secret/data/after"), "{lost:#?}");

    // A repeated command loses nothing more.
    let _ = as_administrator(home, "bao kv put secret/since v=1").done();
    let _ = home.run(&["rollback", "-f", file, "--restore", "--yes"]).done();
    let _ = as_administrator(home, "bao kv get secret/since").done();
}

#[test]
fn three_servers_return_to_the_old_minor_and_can_be_upgraded_again() {
    let (mut cluster, file) = cluster_of("2.6.2");
    upgrades_and_rolls_back(&mut cluster, &file);
    let home = cluster.home();
    let _ = home.run(&["upgrade", "-f", &file, "--to", "2.7.2", "--yes"]).done();
    assert_eq!(versions_in(home, &[]), ["2.7.2"; 3]);
    let _ = home.run(&["down"]).done();
}

#[test]
fn a_protected_environment_returns_to_the_old_minor_during_maintenance() {
    let home = written();
    home.has_fetched("2.6.2");
    production_alone(&home, 1, "verification: checks.yaml");
    let delivered = |version, expected| {
        declare(&home, version, expected);
        approve(&home, &delivery_state(&deliver(&home)).0);
        deliver(&home)
    };
    let _ = delivered("2.6.2", REFUSED).done();
    assert_refused(&delivered("2.7.2", "404"), "`vaultyard rollback production --restore`");
    in_production(&home, "bao secrets enable -path=after kv");

    let restore = ["rollback", "production", "--restore", "--yes"];
    assert_refused(&home.run(&restore[..2]), "`vaultyard rollback production --restore`");
    assert_refused(&home.run(&restore), "`vaultyard maintenance production`");
    approve(&home, "maintenance");
    let _ = home.run(&["maintenance", "production"]).done();
    assert!(home.run(&restore).done().contains("production is rolled back to"));
    assert_eq!(versions_in(&home, &["--environment", "production"]), ["2.6.2"]);
    assert!(!in_production(&home, "bao secrets list").contains("after/"));

    let _ = home.run(&["maintenance", "production", "--end"]).done();
    let _ = delivered("2.7.2", REFUSED).done();
    assert_eq!(versions_in(&home, &["--environment", "production"]), ["2.7.2"]);
}
