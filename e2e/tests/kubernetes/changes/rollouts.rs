//! Changes roll out one server at a time, the leader last, and no request fails.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_e2e::journal::Pace;
use vaultyard_e2e::kubernetes::{Kube, Machines, PATIENT, image};
use vaultyard_e2e::{Status, journal, wait};

/// Timeout for servers to reload a setting that needs no restart. Kubelet must deliver it first.
const TAKEN_OVER: Duration = Duration::from_secs(150);
/// Timeout for a version change to start, which includes its plan and the replacement of the controllers.
const BEGUN: Duration = Duration::from_secs(150);
/// A write every 25 ms, so that one arrives during the leader change, which can take less than 100 ms.
const FREQUENT: Pace = Pace { writers: 4, every: Duration::from_millis(100) };
/// An invalid duration that prevents servers from starting.
const BROKEN: &str = "configuration: {max_lease_ttl: nonsense}, ";

/// Returns [`PATIENT`] with additional fields in `spec.servers`.
pub(crate) fn declared(servers: &str) -> String {
    PATIENT.replacen('{', &format!("{{{servers}"), 1)
}

/// Returns the `uid` of every server pod.
fn pods(cluster: &Kube) -> BTreeSet<String> {
    let uid = |server| cluster.pod(&cluster.server(server)).unwrap()["metadata"]["uid"].to_string();
    (0..3).map(uid).collect()
}

pub(crate) fn a_configuration_is_rolled_out_and_a_broken_one_is_rolled_back() {
    let cluster = Kube::patient();
    journal::provide(&cluster.access());
    let writing = journal::start(&cluster.access(), FREQUENT);
    writing.wait_for(50);
    let first = pods(&cluster);
    a_log_level_is_reloaded(&cluster);
    assert_eq!(pods(&cluster), first);
    cluster.declare(&declared("configuration: {max_lease_ttl: 1000h}, "));
    let plan = cluster.plan(&[]);
    assert!(plan.stdout.contains("replaced one at a time, the leader last"), "{plan:#?}");
    let leader = cluster.leader();
    let applied = cluster.apply(&["--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.all_there_is());
    println!("{}", applied.stderr);
    assert!(applied.stderr.contains("held, for"), "{applied:#?}");
    let table: Vec<_> = applied.stderr.lines().filter(|line| line.ends_with(" s")).collect();
    let last = table.iter().rfind(|line| line.starts_with(cluster.name()));
    assert!(last.is_some_and(|line| line.starts_with(&leader)), "{applied:#?}");
    let second = pods(&cluster);
    assert!(first.is_disjoint(&second), "{first:?} {second:?}");

    let leader = cluster.leader();
    cluster.declare(&declared(BROKEN));
    let late = cluster.apply_within("20s", &["--yes"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
    // The next controller leader resumes the rollout.
    let controller = cluster.leading("cluster-controller").unwrap();
    let _ = cluster.kubectl_in(&cluster.operations(), &["delete", "pod", &controller]);
    let status = cluster.wait_for("stopped at the first", |status| {
        let told = status.reason.contains("its process exited");
        status.phase == "Upgrading" && told && status.leader().is_some()
    });
    assert!(status.reason.starts_with("2 servers are still to be replaced"), "{}", status.reason);
    assert_eq!(status.leader(), Some(leader.as_str()));
    let third = pods(&cluster);
    assert_eq!(second.intersection(&third).count(), 2, "{second:?} {third:?}");

    let back = cluster.vaultyard(&["rollback", "--yes"]);
    assert_eq!(back.code, Some(0), "{back:#?}\n{}", cluster.all_there_is());
    let fourth = pods(&cluster);
    assert_eq!(third.intersection(&fourth).count(), 2, "{third:?} {fourth:?}");
    assert_eq!(cluster.leader(), leader);
    writing.wait_for(50);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
}

/// Changes the log level, which replaces no pod.
#[track_caller]
fn a_log_level_is_reloaded(cluster: &Kube) {
    assert_eq!(journal::log_level(&cluster.access()), "info");
    cluster.declare(&declared("configuration: {log_level: debug}, "));
    let applied = cluster.apply(&["--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}");
    assert!(applied.stdout.contains("none is restarted"), "{applied:#?}");
    wait("the leader has taken it over", TAKEN_OVER, || {
        (journal::log_level(&cluster.access()) == "debug").then_some(())
    });
}

/// Returns the versions that the servers report.
pub(crate) fn versions(status: &Status) -> Vec<String> {
    status.servers.iter().filter_map(|server| server.version.clone()).collect()
}

/// Returns the current or last version change.
fn change_of(cluster: &Kube) -> Value {
    let object = cluster.object(&["vaultcluster", cluster.name()]).unwrap();
    object["status"]["versionChange"].clone()
}

/// Returns the name of the change's snapshot, without the server that stores it.
fn snapshot_of(change: &Value) -> Option<&str> {
    change["snapshot"].as_str()?.split('/').nth(1)
}

#[test]
fn an_upgrade_fails_no_request_and_is_bound_to_a_snapshot() {
    let _machines = Machines::shared();
    let spec = |version: &str| declared(&format!("version: {version}, "));
    let cluster = Kube::declared(&spec("2.6.2"));
    let up = cluster.up(&["--server-image", &image("openbao-2.6.2")]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    let writing = cluster.start_writing();
    writing.wait_for(50);

    let (upgraded, lost) = std::thread::scope(|scope| {
        let upgrading = scope.spawn(|| cluster.upgrade(&["--to", "2.7.2", "--yes"]));
        // Until the new version becomes the leader, a replacement snapshot can still be taken.
        let lost = wait("the change is bound to a snapshot that is listed", BEGUN, || {
            let object = cluster.object(&["vaultcluster", cluster.name()])?;
            let bound = snapshot_of(&object["status"]["versionChange"])?;
            let mut listed = object["status"]["snapshots"].as_array()?.iter();
            listed.any(|it| it["name"] == bound).then(|| bound.to_owned())
        });
        let _ = cluster.vaultyard(&["snapshot", "delete", &lost, "--yes", cluster.name()]).done();
        (upgrading.join().unwrap(), lost)
    });
    assert_eq!(upgraded.code, Some(0), "{upgraded:#?}\n{}", cluster.all_there_is());
    for said in ["snapshot    is taken first", "way back    only from that snapshot"] {
        assert!(upgraded.stdout.contains(said), "{upgraded:#?}");
    }
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.7.2"; 3].map(str::to_owned));
    assert!(std::fs::read_to_string(cluster.document()).unwrap().contains("version: 2.7.2"));
    let change = change_of(&cluster);
    assert_eq!((&change["from"], &change["led"]), (&json!(["2.6.2"]), &json!(true)), "{change:#}");
    let snapshot = snapshot_of(&change).unwrap();
    assert_ne!(snapshot, lost);
    let _ = cluster.vaultyard(&["snapshot", "verify", snapshot]).done();

    let document = cluster.document();
    let rollback = cluster.vaultyard(&["rollback", "-f", &document, "--yes"]);
    assert_eq!(rollback.code, Some(5), "{rollback:#?}");
    assert!(rollback.stderr.contains(snapshot), "{rollback:#?}");
    cluster.declare(&spec("2.6.2"));
    let refused = cluster.apply(&["--yes", "--server-image", &image("openbao-2.6.2")]);
    assert_eq!(refused.code, Some(5), "{refused:#?}");
    assert!(refused.stderr.contains("is a snapshot"), "{refused:#?}");

    cluster.declare(&spec("2.7.1"));
    let flags = ["--yes", "--without-snapshot", "--server-image", &image("openbao-2.7.1")];
    let applied = cluster.apply(&flags);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.all_there_is());
    let change = change_of(&cluster);
    assert_eq!(change["withoutSnapshot"], true, "{change:#}");
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.7.1"; 3].map(str::to_owned));
    writing.wait_for(50);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
}
