//! Planned pod terminations (evictions, node drains) fail no request, even for the leader.

use std::time::Duration;

use rustix::process::Signal;
use serde_json::json;
use vaultyard_e2e::kubernetes::{Container, Kube, Logs, Machines, Undo, another_digest, own_image};
use vaultyard_e2e::wait;

/// Runs `planned` under load and asserts that no write fails or is lost.
#[track_caller]
pub(crate) fn fails_no_request(cluster: &Kube, planned: impl FnOnce(&Kube)) {
    let mut logs = Logs::follow(cluster);
    let writing = cluster.start_writing();
    writing.wait_for(50);
    planned(cluster);
    let _ = cluster.wait_until_ready();
    writing.wait_for(50);
    logs.follow_new();
    let journal = writing.stop();
    if let Some(moment) = journal.first_failure {
        println!("around the first failure, at {moment}:\n{}", logs.around(moment));
    }
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
}

#[test]
fn a_drain_and_another_vaultyard_release_fail_no_request() {
    let _machines = Machines::shared();
    let cluster = Kube::patient();
    its_node(&cluster);
    another_release(&cluster);
}

pub(crate) fn only_an_unplanned_termination_fails_requests() {
    let _machines = Machines::shared();
    let cluster = Kube::patient();
    a_leader(&cluster);
    all_proxies(&cluster);
    an_unplanned_leader_loss_fails_requests(&cluster);
}

fn a_leader(cluster: &Kube) {
    fails_no_request(cluster, |cluster| {
        let leader = cluster.leader();
        cluster.delete_pods(&[&leader]);
        let _ = cluster.wait_until_ready();
        assert_ne!(cluster.leader(), leader, "another one leads");
    });
}

/// Drains only this cluster's pods, because other tests share the node.
fn its_node(cluster: &Kube) {
    fails_no_request(cluster, |cluster| {
        let leader = cluster.leader();
        let node = cluster.node_of(&leader);
        let ours = format!("--pod-selector=app.kubernetes.io/instance={}", cluster.name());
        let words = ["--ignore-daemonsets", "--delete-emptydir-data", "--timeout=120s", &ours];
        let drained = cluster.try_kubectl(&[&["drain", &node], &words[..]].concat());
        let _ = cluster.kubectl(&["uncordon", &node]);
        assert_eq!(drained.code, Some(0), "{drained:#?}");
        let _ = cluster.wait_until_ready();
        assert_ne!(cluster.leader(), leader, "another one leads");
    });
}

fn all_proxies(cluster: &Kube) {
    fails_no_request(cluster, |cluster| {
        let proxies = format!("deployment/{}-proxy", cluster.name());
        let _ = cluster.kubectl(&["rollout", "restart", &proxies]);
        let _ = cluster.kubectl(&["rollout", "status", &proxies, "--timeout=120s"]);
    });
}

fn another_release(cluster: &Kube) {
    let image = another_digest(&own_image());
    fails_no_request(cluster, |cluster| {
        let up = cluster.up(&["--image", &image]);
        assert_eq!(up.code, Some(0), "{up:#?}");
    });
    // Checks controllers, proxies and servers.
    for pod in cluster.pods().unwrap() {
        assert!(pod["spec"].to_string().contains(&image), "{pod:#}");
    }
}

/// Shows that the clients do detect failed requests, which the other scenarios rely on.
#[track_caller]
fn an_unplanned_leader_loss_fails_requests(cluster: &Kube) {
    let writing = cluster.start_writing();
    writing.wait_for(50);
    let leader = cluster.leader();
    cluster.recovers_from(&[&leader], |cluster| {
        // Leave writes unanswered when the leader dies, so that their outcome is unknown.
        cluster.signal(&leader, Container::Server, Signal::STOP);
        writing.wait_for_all_in_flight();
        cluster.kill(&[&leader]);
    });
    assert!(writing.has_failed());
    let journal = writing.stop();
    assert_eq!(cluster.faults_of(&journal), []);
}

/// Drains each node of all its pods, including those of other clusters.
pub(crate) fn nodes_one_after_the_other(machines: &Machines, cluster: &Kube) {
    fails_no_request(cluster, |cluster| {
        for node in ["node-a", "node-b", "node-c"] {
            machines.drain(node);
            machines.uncordon(node);
            let _ = cluster.wait_until_ready();
        }
    });
}

/// Preempts every pod on the leader's node, including those of other clusters.
pub(crate) fn a_preempted_leader(machines: &Machines, cluster: &Kube) {
    let image = own_image();
    let class = json!({
        "apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass",
        "metadata": {"name": "goes-first"}, "value": 1_000_000,
    });
    fails_no_request(cluster, |cluster| {
        let leader = cluster.leader();
        let node = cluster.node_of(&leader);
        let room =
            cluster.object(&["node", &node]).unwrap()["status"]["allocatable"]["cpu"].clone();
        let pod = json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "goes-first", "namespace": "default"},
            "spec": {
                "priorityClassName": "goes-first",
                "nodeSelector": {"kubernetes.io/hostname": node},
                // The command is irrelevant: the pod holds the capacity once it is bound.
                "containers": [{"name": "it", "image": image, "args": ["completions", "bash"],
                                "resources": {"requests": {"cpu": room}}}],
            },
        });
        let words = ["delete", "pod/goes-first", "priorityclass/goes-first", "-n", "default"];
        let undo = Undo::new(machines, &[&words[..], &["--ignore-not-found"]].concat());
        for (name, object) in [("class.json", &class), ("pod.json", &pod)] {
            let file = cluster.write(name, &object.to_string());
            let _ = cluster.kubectl_in("default", &["create", "-f", &file]);
        }
        wait("the leader's place is taken", Duration::from_secs(120), || {
            let pod = cluster.pod_in("default", "goes-first")?;
            (pod["spec"]["nodeName"] == node.as_str()).then_some(())
        });
        let _ = cluster.wait_for("under a new leader", |status| {
            status.leader().is_some_and(|other| other != leader)
        });
        drop(undo);
    });
}
