//! Importing another cluster's snapshot, and recovering a cluster that a forced restore has overwritten.

use vaultyard_e2e::Home;
use vaultyard_e2e::kubernetes::{Kube, Machines};

#[test]
fn a_foreign_snapshot_is_imported_and_a_forced_restore_is_undone() {
    let _machines = Machines::shared();
    let (home, other) = (Home::new(), Home::new());
    let (ours, others) = (home.set_up_by_hand(), other.set_up_by_hand());
    let cluster = Kube::declared("");
    let import = |keys: &str| {
        let snapshot = ours.snapshot.display().to_string();
        let document = cluster.document();
        cluster.vaultyard(&["snapshot", "import", &snapshot, "--keys", keys, "-f", &document])
    };
    let wrong = import(&ours.snapshot.display().to_string());
    assert_eq!(wrong.code, Some(2), "{wrong:#?}");
    assert!(cluster.object_in("default", &["namespace", cluster.name()]).is_none());
    let said = import(&ours.keys.display().to_string());
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    let own = format!("vaultyard --namespace {}", cluster.name());
    let bao =
        |line: &str| cluster.shell(&format!("eval \"$({own} env)\"; {own} login; {line}")).done();
    assert_eq!(bao("bao kv get -field=name old/hello").lines().last(), Some("world"));
    assert!(cluster.wait_until_ready().is_ready());
    let verified = cluster.vaultyard(&["keys", "verify"]);
    assert_eq!(verified.code, Some(0), "{verified:#?}");
    let again = import(&ours.keys.display().to_string());
    assert!(again.code == Some(2) && again.stderr.contains("already has data"), "{again:#?}");

    let _ = bao("bao kv put old/later it=is");
    let name = cluster.vaultyard(&["snapshot", "take"]).done().trim().to_owned();
    let _ =
        bao(&format!("bao operator raft snapshot restore -force {}", others.snapshot.display()));
    let _ =
        cluster.wait_for("reported", |status| status.reason.contains("vaultyard snapshot restore"));
    let restored = cluster.vaultyard(&["snapshot", "restore", &name, "--yes", cluster.name()]);
    assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", cluster.all_there_is());
    assert!(cluster.wait_until_ready().is_ready());
    let _ = bao("bao kv get old/later");
}
