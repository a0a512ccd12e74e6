//! The runbooks of docs/disaster-recovery.md for quorum, and `compact`.

use rustix::process::Signal;
use vaultyard_e2e::journal::{self, Journal};
use vaultyard_e2e::kubernetes::{Container, Kube, Machines};

fn written(cluster: &Kube) -> Journal {
    let writing = cluster.start_writing();
    writing.wait_for(20);
    writing.stop()
}

/// Returns the leader, which has every acknowledged write, and the standbys.
fn leader_and_standbys(cluster: &Kube) -> (String, Vec<String>) {
    let leader = cluster.leader();
    let standbys =
        (0..3).map(|ordinal| cluster.server(ordinal)).filter(|it| *it != leader).collect();
    (leader, standbys)
}

/// Deletes the volumes of these servers together, and returns the status's reason.
#[track_caller]
fn lose_volumes(cluster: &Kube, servers: &[String]) -> String {
    for server in servers {
        let _ = cluster.kubectl(&["delete", "pvc", &format!("data-{server}"), "--wait=false"]);
    }
    cluster.delete_pods(&servers.iter().map(String::as_str).collect::<Vec<_>>());
    let empty = format!("without data: {}", servers.join(", "));
    cluster.wait_for("without quorum", |status| status.reason.contains(&empty)).reason
}

/// Runs a command that requires confirmation, optionally killing it at a fault point.
#[track_caller]
fn confirmed(cluster: &Kube, command: &str, fault: Option<&str>) {
    let (name, point) = (cluster.name(), fault.unwrap_or_default());
    let said = cluster.shell(&format!(
        "VAULTYARD_FAULT=repair/{point} vaultyard {command} --namespace {name} --yes {name} || exit"
    ));
    let killed = 128 + Signal::KILL.as_raw();
    assert_eq!(
        said.code,
        Some(fault.map_or(0, |_| killed)),
        "{said:#?}\n{}",
        cluster.all_there_is()
    );
}

pub(crate) fn lost_quorum_is_recovered(cluster: &Kube) {
    let journal = written(cluster);
    let (survivor, lost) = leader_and_standbys(cluster);
    let reason = lose_volumes(cluster, &lost);
    assert!(
        reason.starts_with("quorum lost") && reason.contains("`vaultyard recover`"),
        "{reason}"
    );
    confirmed(cluster, "recover", None);
    assert_eq!(cluster.faults_of(&journal), []);
    let volume = cluster.files_of(&survivor, Container::Server).join("vaultyard/data");
    assert!(volume.join("data.before-recovery/vault.db").exists());
}

pub(crate) fn compaction_fails_no_request(cluster: &Kube) {
    let name = cluster.name();
    let login =
        format!("eval \"$(vaultyard env --namespace {name})\"; vaultyard login --namespace {name}");
    let _ = cluster
        .shell(&format!("{login}; {}; bao secrets disable bulk", journal::bulk_script(12)))
        .done();
    let writing = cluster.start_writing();
    writing.wait_for(20);
    confirmed(cluster, "compact", Some("hand-over/after"));
    confirmed(cluster, "compact", None);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    for server in (0..3).map(|ordinal| cluster.server(ordinal)) {
        let file =
            cluster.files_of(&server, Container::Server).join("vaultyard/data/data/vault.db");
        let used = std::os::unix::fs::MetadataExt::blocks(&file.metadata().unwrap()) * 512;
        assert!(used < 8 << 20, "{server}: {used}");
    }
}

pub(crate) fn a_snapshot_is_restored_without_quorum(cluster: &Kube) {
    let before = written(cluster);
    let name = cluster.vaultyard(&["snapshot", "take"]).done().trim().to_owned();
    let after = written(cluster);
    lose_volumes(cluster, &leader_and_standbys(cluster).1);
    confirmed(cluster, &format!("snapshot restore {name}"), None);
    assert_eq!(cluster.faults_of(&before), []);
    assert_eq!(cluster.faults_of(&after).len(), after.acknowledged());
}

/// A server on a node that is cut off keeps its data. The recovery, killed at each step, must not continue until that
/// server has stopped.
pub(crate) fn a_server_on_a_lost_node_is_fenced(machines: &Machines, cluster: &Kube) {
    let journal = written(cluster);
    let (_, others) = leader_and_standbys(cluster);
    let node = cluster.node_of(&others[0]);
    let volume = || {
        cluster.object(&["pvc", &format!("data-{}", others[0])]).map(|it| it["metadata"].clone())
    };
    let old = volume().unwrap();
    machines.cut(&node);
    cluster.wait_for("observed", |status| status.servers.iter().any(|it| it.sealed.is_none()));
    let reason = lose_volumes(cluster, &others[1..]);
    assert!(reason.contains(&format!("unreachable: {}", others[0])), "{reason}");
    for point in ["copy/before", "copy/after", "fence/before"] {
        confirmed(cluster, "recover", Some(point));
    }
    std::thread::scope(|scope| {
        let fencing = scope.spawn(|| confirmed(cluster, "recover", Some("fence/after")));
        cluster.wait_for("fencing", |_| {
            volume().is_some_and(|it| it["deletionTimestamp"].is_string())
        });
        assert!(!fencing.is_finished());
        machines.join(&node);
    });
    confirmed(cluster, "recover", None);
    assert_ne!(volume().unwrap()["uid"], old["uid"]);
    assert_eq!(cluster.faults_of(&journal), []);

    // The reconnected server can restore quorum before its kubelet stops it, so only another loss is sure to promote.
    lose_volumes(cluster, &leader_and_standbys(cluster).1);
    for point in [Some("promote/before"), Some("promote/after"), None] {
        confirmed(cluster, "recover", point);
    }
    assert_eq!(cluster.faults_of(&journal), []);
}
