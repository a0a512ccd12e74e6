//! Self-healing never works against an operation in progress.

use std::fs;
use std::thread::{scope, sleep};
use std::time::Duration;

use rustix::process::Signal;
use vaultyard_e2e::{Cluster, Home, Said, Status, journal, wait_until_logged};

use super::as_administrator;

/// Takes a snapshot, has `run` restore it, and checks that it took effect without a restart.
fn restores(cluster: &mut Cluster, run: impl FnOnce(&Cluster, &[&str]) -> Said) {
    let name = cluster.home().run(&["snapshot", "take"]).done();
    let _ = as_administrator(cluster.home(), "bao write bulk/later v=1").done();
    let before = cluster.home().processes().servers();
    let restored =
        run(cluster, &["snapshot", "restore", name.trim(), "--without-test", "--yes", "vault"]);
    assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", cluster.up().said());
    cluster.wait_until_ready();
    assert_eq!(cluster.home().processes().servers(), before, "{}", cluster.up().said());
    let _ = as_administrator(cluster.home(), "bao read bulk/k1 > /dev/null").done();
    let later = as_administrator(cluster.home(), "bao read bulk/later");
    assert!(later.stderr.contains("No value found"), "{later:#?}");
}

#[test]
fn a_slow_server_is_not_killed_while_it_restores() {
    // With several threads the server still answers health checks, as it does at full speed.
    let home = Home::new().with_environment(vec![("GOMAXPROCS".to_owned(), "4".to_owned())]);
    let mut cluster = Cluster::single_server_in(home);
    let _ = as_administrator(cluster.home(), &journal::bulk_script(100)).done();
    restores(&mut cluster, |cluster, words| {
        let processes = cluster.home().processes();
        let (server, log) = (
            processes.server("vault-0").unwrap(),
            processes.folder_of("vault-0").join("server.log"),
        );
        scope(|scope| {
            // The restore then takes as long as that of a snapshot of gigabytes.
            scope.spawn(|| {
                wait_until_logged(&log, "applying snapshot");
                processes.slow_down(server, Duration::from_secs(20));
            });
            cluster.home().run(words)
        })
    });
}

pub(crate) fn three_servers_restore_700_mib_under_write_load(cluster: &mut Cluster) {
    let _ = as_administrator(cluster.home(), &journal::bulk_script(700)).done();
    let writing = cluster.start_writing();
    writing.wait_for(50);
    restores(cluster, |cluster, words| cluster.home().run(words));
    writing.wait_for(50);
    drop(writing.stop());
}

#[test]
fn a_leader_that_cannot_write_its_audit_file_hands_over() {
    let mut cluster = Cluster::new();
    let (leader, access) = (cluster.leader(), cluster.access());
    journal::provide(&access);
    let audit = cluster.home().processes().folder_of(&leader).join("audit.log");
    fs::remove_file(&audit).unwrap();
    fs::create_dir(&audit).unwrap();
    cluster.signal(&leader, Signal::HUP);

    cluster.wait_for("explained", |_, status| status.reason.contains("audit"));
    cluster
        .wait_for("under a new leader", |_, status| status.leader().is_some_and(|it| it != leader));
    journal::write_once(&access, "after", "the handover");
}

#[test]
fn deliver_fails_with_the_error_of_a_server_that_exits_at_start() {
    let home = crate::delivery::written();
    let document = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
                    spec: {servers: {replicas: 1, environment: {GOMEMLIMIT: 512MB}}}\n";
    let _ = home.write("vaultyard.yaml", document);
    let said = home.shell("timeout 120 vaultyard deliver --author ann@example.com");
    super::assert_refused(&said, "malformed GOMEMLIMIT");
}

/// Scales a cluster from one server to three, and returns it if vault-1 will hang in its next unseal.
///
/// If OpenBao's `retry_join` loop runs between a join and the first replicated data, it leaves a
/// challenge behind, and the next unseal waits for that join forever (`JoinRaftCluster` and
/// `unsealWithRaft` in OpenBao 2.6). The loop runs every 2 s, so a pause of the leader provokes it.
fn cluster_with_a_stale_join() -> Option<Cluster> {
    let cluster = Cluster::single_server();
    let (home, processes) = (cluster.home(), cluster.home().processes());
    let leader = processes.server("vault-0").unwrap();
    let log = processes.folder_of("vault-0").with_file_name("vault-1").join("server.log");
    let document = fs::read_to_string(home.folder().join("vaultyard.yaml")).unwrap();
    let _ = home.write("vaultyard.yaml", &document.replace("replicas: 1", "replicas: 3"));
    scope(|scope| {
        scope.spawn(|| {
            wait_until_logged(&log, "creating Raft");
            processes.signal(leader, Signal::STOP);
            sleep(Duration::from_millis(2500));
            processes.signal(leader, Signal::CONT);
        });
        let _ = home.run(&["apply", "--yes"]).done();
    });
    let log = fs::read_to_string(&log).unwrap();
    let (_, after_join) = log.split_once("creating Raft")?;
    after_join.contains("waiting for unseal keys to be supplied").then_some(cluster)
}

pub(crate) fn a_sealed_leader_that_hangs_in_unseal_is_restarted_with_its_data() {
    // Sometimes the loop itself completes the join, and leaves nothing behind.
    let mut cluster = (0..12).find_map(|_| cluster_with_a_stale_join()).unwrap();
    let operator = |home: &Home, status: &Status, command: &str| {
        let leader = status.servers.iter().find(|it| it.role == "leader").unwrap();
        as_administrator(home, &format!("BAO_ADDR={} bao operator {command}", leader.address))
    };
    let mut status = cluster.wait_until_ready();
    for _ in 0..10 {
        if status.leader() == Some("vault-1") {
            break;
        }
        let _ = operator(cluster.home(), &status, "step-down").done();
        status = cluster.wait_for("under a new leader", |_, it| {
            it.is_ready() && it.leader() != status.leader()
        });
    }
    assert_eq!(status.leader(), Some("vault-1"));
    let marker = cluster.data_of("vault-1").join("marker");
    fs::write(&marker, "").unwrap();
    cluster.recovers_from(&["vault-1"], |cluster| {
        let _ = operator(cluster.home(), &status, "seal").done();
    });
    assert!(marker.exists(), "{}", cluster.up().said());
}
