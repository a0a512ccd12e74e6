//! HashiCorp Vault servers that store their data in one bucket, without raft. The holder of the lock is the leader.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use vaultyard_e2e::{Cluster, Faults, Google, Home, journal, vault_version, wait};

use crate::rollout::{document, follows, versions};

const SOON: Duration = Duration::from_secs(60);

fn of_software(google: &Google) -> String {
    format!(", software: vault, {}", google.shared_by_servers())
}

fn home(version: &str) -> (Google, Home) {
    let home = Home::new();
    home.has_vault(version);
    (Google::start(IpAddr::V4(Ipv4Addr::LOCALHOST)), home)
}

#[test]
fn a_leader_failure_loses_no_acknowledged_write() {
    let (google, home) = home(&vault_version());
    let file = document(&home, &vault_version(), &of_software(&google));
    let mut cluster = Cluster::from_parts(home, &["-f", &file]);
    journal::provide(&cluster.access());
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let leader = cluster.leader();
    cluster.recovers_from(&[&leader], |cluster| cluster.kill(&[&leader]));
    let journal = writing.stop();
    assert_eq!(cluster.faults_of(&journal), []);
    let refused = cluster.home().run(&["snapshot", "take"]);
    assert_eq!(refused.code, Some(2), "{refused:#?}");
}

pub(crate) fn servers_change_their_version_without_a_failed_request() {
    let (google, home) = home("1.21.0");
    home.has_vault("1.21.1");
    let servers = of_software(&google);
    let file = document(&home, "1.21.0", &servers);
    let mut cluster = Cluster::from_parts(home, &["-f", &file]);
    journal::provide(&cluster.access());
    let planned = document(cluster.home(), "1.21.1", &servers);
    let plan = cluster.home().run(&["plan", "-f", &planned]).done();
    assert!(plan.contains("none: bucket storage does not support snapshots"), "{plan}");
    follows(&mut cluster, "1.21.1", &servers);
    let back = cluster.home().run(&["rollback", "-f", &planned, "--yes"]);
    assert_eq!(back.code, Some(0), "{back:#?}");
    assert_eq!(versions(&cluster.wait_until_ready()), ["1.21.0"; 3].map(str::to_owned));
}

/// The keys are lost in that case, and the servers have no local data that could be wiped.
#[test]
fn a_lost_init_response_requires_an_empty_bucket_and_starts_over() {
    let (google, home) = home(&vault_version());
    let _ = home.write(
        "vaultyard.yaml",
        &std::fs::read_to_string(document(&home, &vault_version(), &of_software(&google))).unwrap(),
    );
    let point = "keys/request/after".to_owned();
    home.up_until(&Faults { point, servers_live: false }).wait(SOON);
    let mut up = home.up(&[]);
    wait("the remedy is reported", SOON, || {
        home.run(&["why"]).stdout.contains("Delete all its objects").then_some(())
    });
    up.interrupt();
    up.wait(SOON);
    google.empty();
    let _ready = Cluster::from_parts(home, &[]);
}
