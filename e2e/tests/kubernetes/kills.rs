//! Servers and unsealers die while clients write. The cluster always recovers automatically, and no acknowledged write
//! is lost or applied twice.

use std::time::Duration;

use rustix::process::Signal;
use vaultyard_e2e::kubernetes::{Container, Kube};
use vaultyard_e2e::wait;

use crate::pods;

/// Applies `harm` under load, waits for readiness, and checks the journal against the store.
#[track_caller]
fn survives(cluster: &Kube, harm: impl FnOnce(&Kube)) {
    let writing = cluster.start_writing();
    writing.wait_for(30);
    harm(cluster);
    writing.wait_for(30);
    let journal = writing.stop();
    let _ = cluster.wait_until_ready();
    assert_eq!(cluster.faults_of(&journal), [], "{:#?}", journal.failed().collect::<Vec<_>>());
}

pub(crate) fn servers_are_killed_and_frozen_and_a_volume_is_deleted(cluster: &Kube) {
    for harm in [servers_one_by_one_and_all_at_once, a_frozen_leader] {
        survives(cluster, harm);
    }
    cluster.survives(pods::a_standby_with_its_volume);
}

pub(crate) fn unsealers_are_killed_and_pods_are_deleted(cluster: &Kube) {
    survives(cluster, unsealers_alone);
    pods::are_deleted_and_keep_their_volumes(cluster);
}

fn servers_one_by_one_and_all_at_once(cluster: &Kube) {
    let standby = cluster.standby();
    cluster.recovers_from(&[&standby], |cluster| cluster.kill(&[&standby]));
    let leader = cluster.leader();
    cluster.recovers_from(&[&leader], |cluster| cluster.kill(&[&leader]));
    let all = [0, 1, 2].map(|ordinal| cluster.server(ordinal));
    let all = all.each_ref().map(String::as_str);
    cluster.recovers_from(&all, |cluster| cluster.kill(&all));
}

/// Freezes the leader, which its unsealer then kills.
fn a_frozen_leader(cluster: &Kube) {
    let leader = cluster.leader();
    cluster.recovers_from(&[&leader], |cluster| {
        cluster.signal(&leader, Container::Server, Signal::STOP);
    });
}

/// Kills only the unsealers. Their servers keep running.
fn unsealers_alone(cluster: &Kube) {
    let servers = [0, 1, 2].map(|ordinal| cluster.server(ordinal));
    let restarts = |container| servers.each_ref().map(|pod| cluster.restarts(pod, container));
    let before = (restarts(Container::Server), restarts(Container::Unsealer));
    for pod in &servers {
        cluster.signal(pod, Container::Unsealer, Signal::KILL);
    }
    wait("all unsealers have restarted", Duration::from_secs(60), || {
        let now = restarts(Container::Unsealer);
        now.iter().zip(&before.1).all(|(now, before)| now > before).then_some(())
    });
    let _ = cluster.wait_until_ready();
    assert_eq!(restarts(Container::Server), before.0);
}
