//! Full disks: initialisation waits for space, a server that runs out of space is reported, and no data is wiped.

use vaultyard_e2e::journal::Journal;
use vaultyard_e2e::{Cluster, Disk, Home, SERVERS};

#[test]
fn initialisation_waits_until_there_is_enough_disk_space() {
    let home = Home::new();
    let disk = home.put_on_a_disk(&home.state(), 90);
    let mut cluster = Cluster::starting(home, &[]);
    let status = cluster.wait_for("blocked by the full disk", |home, _| {
        home.run(&["why", "vault-0"]).stdout.contains("MiB free; initialisation requires")
    });
    assert!(status.servers.iter().all(|server| server.initialized != Some(true)), "{status:#?}");

    disk.resize(900);
    cluster.wait_until_ready();
    cluster.keys_verify();
}

/// Puts this directory of every server on its own disk.
fn put_on_disks(home: &Home, folder: &str) -> Vec<(&'static str, Disk)> {
    let disk = |server| {
        let place = home.state().join("servers").join(server).join(folder);
        (server, home.put_on_a_disk(&place, 160))
    };
    SERVERS.map(disk).into()
}

/// Returns a cluster in which this directory of every server is on its own disk.
pub(crate) fn on_disks(folder: &str) -> (Cluster, Vec<(&'static str, Disk)>) {
    let home = Cluster::new().stop();
    let disks = put_on_disks(&home, folder);
    (Cluster::from_parts(home, &[]), disks)
}

/// Fills the leader's disk, and returns the leader's name and the disk.
fn fill_the_leaders(cluster: &mut Cluster, disks: &[(&str, Disk)]) -> (String, Disk) {
    let leader = cluster.leader();
    let disk = fill(disks, &leader);
    (leader, disk)
}

/// Fills the disk of this server and returns it.
pub(crate) fn fill(disks: &[(&str, Disk)], server: &str) -> Disk {
    let (_, disk) = disks.iter().find(|(name, _)| *name == server).unwrap();
    disk.fill();
    disk.clone()
}

/// Writes more data than fits in the space that the server's files have already allocated.
pub(crate) fn write_much(home: &Home) {
    let line = "eval \"$(vaultyard env)\"; vaultyard login; head -c 900000 /dev/zero | tr '\\0' x > big; \
                bao kv put secret/big value=@big";
    // The write may fail because there is no leader.
    let _ = home.shell(line);
}

fn keeps_everything(cluster: Cluster, journal: &Journal) {
    let cluster = cluster.restart();
    assert_eq!(cluster.faults_of(journal), []);
    cluster.keys_verify();
}

pub(crate) fn a_leader_with_a_full_data_disk_is_reported_while_the_others_continue() {
    let (mut cluster, disks) = on_disks("data");
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let (full, disk) = fill_the_leaders(&mut cluster, &disks);
    cluster.wait_for("under a new leader, and reporting the full disk", |home, status| {
        write_much(home);
        let led = status.leader().is_some_and(|leader| leader != full);
        led && home.run(&["why", &full]).stdout.contains("free up space")
    });
    writing.wait_for(50);

    disk.empty();
    cluster.wait_until_ready();
    let journal = writing.stop();
    keeps_everything(cluster, &journal);
}

/// If there is space for the raft log but not for the data, the server panics, and again after each unseal.
pub(crate) fn a_server_that_panics_on_a_full_disk_is_reported_and_nothing_is_wiped() {
    let home = Cluster::new().stop();
    let disks = put_on_disks(&home, "data");
    let _ = put_on_disks(&home, "data/raft");
    let mut cluster = Cluster::from_parts(home, &[]);
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let (full, disk) = fill_the_leaders(&mut cluster, &disks);
    cluster.wait_for("reporting the exit reason", |home, _| {
        write_much(home);
        home.run(&["why", &full]).stdout.contains("no space left")
    });
    writing.wait_for(50);

    disk.empty();
    cluster.wait_until_ready();
    let journal = writing.stop();
    keeps_everything(cluster, &journal);
}

/// Such a leader responds with errors, so it still passes the liveness check.
#[test]
fn a_leader_whose_audit_disk_is_full_is_reported_and_hands_over() {
    let (mut cluster, disks) = on_disks(".");
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let (full, disk) = fill_the_leaders(&mut cluster, &disks);
    let about_room = format!("{full}: its disk is nearly full");
    cluster.wait_for("reporting the full disk", |_, status| status.reason.contains(&about_room));
    cluster
        .wait_for("under a new leader", |_, status| status.leader().is_some_and(|it| it != full));
    writing.wait_for(20);

    disk.empty();
    cluster.wait_until_ready();
    writing.wait_for(50);
    let journal = writing.stop();
    keeps_everything(cluster, &journal);
}
