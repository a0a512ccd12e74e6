//! Temporary outages of Kubernetes components and the network. These tests need exclusive use of the nodes.

use std::time::{Duration, Instant};

use vaultyard_e2e::kubernetes::{Kube, Machines, Part};
use vaultyard_e2e::{journal, wait};

/// Waits until the outage has lasted long enough.
fn wait_out(began: Instant, outage: Duration) {
    wait("the outage is over", outage * 2, || (began.elapsed() >= outage).then_some(()));
}

/// Servers, unsealers and proxies keep working without the API server, and no request fails.
#[track_caller]
pub(crate) fn without_the_api_server(machines: &Machines, cluster: &Kube, outage: Duration) {
    // Log in first: after the outage, ServiceAccount logins fail for up to a minute until kube-proxy reconnects.
    let access = cluster.access();
    let writing = cluster.start_writing();
    writing.wait_for(30);
    machines.stop(&Part::ApiServer);
    let began = Instant::now();
    // Clients are unaffected.
    writing.wait_for(150);
    wait_out(began, outage);
    machines.start(&Part::ApiServer);
    let back = Instant::now();
    writing.wait_for(30);
    let journal = writing.stop();
    let _ = cluster.wait_until_ready();
    println!(
        "no API server for {outage:?}: {} writes, longest gap {:?}, Ready again {:?} after its return",
        journal.acknowledged(),
        journal.longest_gap,
        back.elapsed()
    );
    journal.expect_no_failure();
    assert_eq!(journal.verdict(&journal::read_back(&access, &journal)), []);
    machines.wait_until_at_work();
}

/// Partitions the leader's node. Another server becomes the leader, and no acknowledged write is lost.
#[track_caller]
pub(crate) fn with_a_node_cut_off(machines: &Machines, cluster: &Kube, outage: Duration) {
    cluster.survives(|cluster| {
        let leader = cluster.leader();
        let node = cluster.node_of(&leader);
        machines.cut(&node);
        let began = Instant::now();
        let _ = cluster.wait_for("under a new leader", |status| {
            status.leader().is_some_and(|other| other != leader)
        });
        println!("the leader's node cut off: another leads {:?} later", began.elapsed());
        wait_out(began, outage);
        machines.join(&node);
        let back = Instant::now();
        let _ = cluster.wait_until_ready();
        println!("after {outage:?} cut off: Ready again {:?} after its return", back.elapsed());
    });
}

pub(crate) fn a_kubelet_is_restarted(machines: &Machines, cluster: &Kube) {
    cluster.survives(|cluster| {
        let kubelet = Part::Kubelet(cluster.node_of(&cluster.leader()));
        machines.stop(&kubelet);
        machines.start(&kubelet);
    });
}
