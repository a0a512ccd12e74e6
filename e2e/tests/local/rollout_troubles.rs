//! Rollouts that coincide with another failure.

use std::net::Ipv4Addr;

use vaultyard_e2e::{Cluster, Google, Home, SERVERS, Status, journal};

use crate::disk::{fill, on_disks, write_much};
use crate::rollout::document;

const OTHER: &str = ", configuration: {max_lease_ttl: 1000h}";

/// Starts a rollout without waiting for it to finish.
#[track_caller]
fn begins(cluster: &Cluster) {
    let file = document(cluster.home(), "2.7.2", OTHER);
    let late = cluster.home().run(&["apply", "-f", &file, "--yes", "--timeout", "1s"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
}

fn is_done(status: &Status) -> bool {
    status.is_ready() && status.holds("RolledOut") == Some(true)
}

/// Counts how many of these processes are still running.
fn stay(home: &Home, before: &[u32]) -> usize {
    let now = home.processes().servers();
    before.iter().filter(|id| now.contains(id)).count()
}

#[test]
fn a_leader_killed_during_a_rollout_loses_no_acknowledged_write() {
    let mut cluster = Cluster::new();
    let before = cluster.home().processes().servers();
    let writing = cluster.start_writing();
    writing.wait_for(20);
    begins(&cluster);
    cluster.wait_for("begun", |home, _| stay(home, &before) < SERVERS.len());
    let leader = cluster.leader();
    cluster.kill(&[&leader]);
    cluster.wait_for("done despite the failure", |home, status| {
        is_done(status) && stay(home, &before) == 0
    });
    writing.wait_for(20);
    assert_eq!(cluster.faults_of(&writing.stop()), []);
}

/// A process that has decrypted the keys once can still unseal servers with them.
pub(crate) fn servers_are_changed_while_key_decryption_is_unavailable() {
    let google = Google::start(Ipv4Addr::LOCALHOST.into());
    let home = Home::new().with_environment(google.environment());
    let keys = google.keys();
    let declare = |home: &Home, more: &str| {
        let text = format!(
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
             spec: {{keys: {keys}{more}}}\n"
        );
        home.write("vaultyard.yaml", &text).display().to_string()
    };
    let _ = declare(&home, "");
    let mut cluster = Cluster::from_parts(home, &[]);
    journal::provide(&cluster.access());
    let before = cluster.home().processes().servers();
    drop(google);
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let other = declare(cluster.home(), ", servers: {configuration: {max_lease_ttl: 1000h}}");
    let applied = cluster.home().run(&["apply", "-f", &other, "--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.up().said());
    assert_eq!(stay(cluster.home(), &before), 0);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    assert!(cluster.wait_until_ready().is_ready());
}

pub(crate) fn no_server_is_touched_while_the_disk_of_another_is_full() {
    let (mut cluster, disks) = on_disks("data");
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let full = cluster.standby();
    let disk = fill(&disks, &full);
    cluster.wait_for("reporting the full disk", |home, _| {
        write_much(home);
        home.run(&["why", &full]).stdout.contains("free up space")
    });
    let others = |cluster: &Cluster| {
        let processes = cluster.home().processes();
        let others = SERVERS.iter().filter(|server| **server != full);
        others.filter_map(|server| processes.server(server)).collect::<Vec<_>>()
    };
    let before = others(&cluster);
    begins(&cluster);
    writing.wait_for(20);
    assert_eq!(others(&cluster), before);

    disk.empty();
    cluster.wait_for("done once space is free", |home, status| {
        is_done(status) && stay(home, &before) == 0
    });
    let journal = writing.stop();
    assert_eq!(cluster.faults_of(&journal), []);
}
