//! Long-running tests: disruptions of the shared nodes, every permission, another key encryption, and every fault point
//! of unsealers and controllers. Run by `make soak`; each test prints its measurements.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use vaultyard_e2e::kubernetes::{Container, Kube, Machines, server_image};
use vaultyard_e2e::wait;

use crate::changes::rollouts::{declared, versions};
use crate::changes::{drains, rollouts, scale, vault, zones};
use crate::permissions::needed;
use crate::{key_stores, outages, pods, recovery};

mod backups;
mod clouds;
mod delivery;
mod gitops;
mod gke;
mod monitoring;
mod plugins;
mod released;
mod spread;
mod variants;

/// Fields that other managers add to the document's ConfigMap are drift, and are removed before a pod sees them.
const AS_CONTROLLER: &str = "--field-manager=vaultyard-cluster-controller";
/// How many clusters run concurrently. They mostly wait.
const AT_A_TIME: usize = 3;
/// Fault points that need data under other keys, a lost response or a cluster without a document. The single-machine
/// tests cover them.
const ELSEWHERE: [&str; 5] = [
    "keys/restart/",
    "keys/remove-peer/",
    "keys/wipe/",
    "keys/discard-intent/",
    "access/mount-secret/",
];
/// The kinds that the cluster controller writes, each with its name suffix.
const KEPT: [(&str, &str); 6] = [
    ("ConfigMap", "-document"),
    ("NetworkPolicy", "-servers"),
    ("Service", ""),
    ("PodDisruptionBudget", ""),
    ("StatefulSet", ""),
    ("Deployment", "-proxy"),
];
/// Secrets that are reissued when deleted.
const ISSUED: [&str; 3] = ["-server-certificates", "-identities", "-proxy-certificate"];

type Part = fn(&Machines, &Kube);

/// Exclusive use of the nodes blocks all other tests, so these scenarios share one cluster.
const PARTS: [(&str, Part); 4] = [
    ("nodes are drained", drains::nodes_one_after_the_other),
    ("a pod of higher priority", drains::a_preempted_leader),
    ("a node that takes no pods", pods::a_node_that_cannot_hold_its_pod),
    ("a kubelet is restarted", outages::a_kubelet_is_restarted),
];

#[test]
fn a_cluster_survives_node_failures() {
    let machines = Machines::own();
    let cluster = Kube::patient();
    for (what, part) in PARTS {
        let began = Instant::now();
        part(&machines, &cluster);
        println!("{what}: whole again after {:.1} s", began.elapsed().as_secs_f64());
    }
}

/// Runs `part` concurrently with other tests and prints its duration.
fn measured(what: &str, part: impl FnOnce()) {
    let _machines = Machines::shared();
    let began = Instant::now();
    part();
    println!("{what}: {:.1} s", began.elapsed().as_secs_f64());
}

#[test]
fn a_cluster_needs_each_permission_that_it_is_granted() {
    measured(
        "each right was asked for and given",
        needed::a_cluster_needs_each_permission_that_it_is_granted,
    );
}

#[test]
fn the_transit_engine_of_another_cluster_by_a_token() {
    measured(
        "keys by a token of another cluster",
        key_stores::the_transit_engine_of_another_cluster_by_a_token,
    );
}

/// The regular tests cover this on a single machine.
#[test]
fn a_configuration_is_rolled_out_and_a_broken_one_is_rolled_back() {
    measured(
        "a configuration, a broken one, and its rollback",
        rollouts::a_configuration_is_rolled_out_and_a_broken_one_is_rolled_back,
    );
}

#[test]
fn three_servers_become_five_and_three_again() {
    measured("3, 5 and 3 servers", || scale::three_become_five_and_three_again(&Kube::patient()));
}

#[test]
fn a_single_server_becomes_three_and_one_again() {
    measured(
        "1, 3, 1 and 3 servers",
        scale::a_single_server_becomes_three_and_one_again_without_a_failed_request,
    );
}

#[test]
fn scaling_handles_a_document_change_midway() {
    measured("1, 3, 1, 3, 1 and 3 servers, two halfway", scale::the_document_changes_while_scaling);
}

#[test]
fn scaling_is_reverted_while_the_last_server_joins() {
    measured("1, 2 and 1 servers, twice", scale::scaling_is_reverted_while_the_last_server_joins);
}

#[test]
fn a_server_in_a_removed_zone_rejoins_in_another() {
    measured(
        "another zone, and a new volume",
        zones::a_server_in_a_removed_zone_rejoins_in_another,
    );
}

#[test]
fn a_cluster_is_recovered_from_only_its_keys_and_a_snapshot() {
    measured("all volumes lost, and brought back", || {
        key_stores::only_keys_and_a_snapshot_are_left_in_a_bucket(false)
    });
}

#[test]
fn a_cluster_is_compacted_and_then_restored_without_quorum() {
    let _machines = Machines::shared();
    let cluster = Kube::new();
    recovery::compaction_fails_no_request(&cluster);
    recovery::a_snapshot_is_restored_without_quorum(&cluster);
}

#[test]
fn quorum_is_recovered_while_a_node_is_cut_off() {
    let machines = Machines::own();
    recovery::a_server_on_a_lost_node_is_fenced(&machines, &Kube::new());
}

#[test]
fn an_auto_unseal_cluster_is_recovered_too() {
    let _machines = Machines::shared();
    key_stores::only_keys_and_a_snapshot_are_left_in_a_bucket(true);
}

#[test]
fn openshift_is_detected() {
    crate::platforms::openshift_is_detected_by_its_api_group(&Machines::own());
}

#[test]
fn external_secrets_operator() {
    crate::recipes::external_secrets_operator_copies_a_secret(&Machines::own());
}

#[test]
fn vault_2() {
    measured(
        "an upgrade from Vault 1.21 to 2.0",
        vault::vault_2_is_reached_without_a_failed_request,
    );
}

#[test]
fn vault_in_place_of_openbao() {
    measured(
        "new shares, a snapshot that is proven, another version and back",
        vault::vault_is_managed_rekeyed_upgraded_and_rolled_back_without_a_failed_request,
    );
}

#[test]
fn servers_of_vault_share_a_bucket() {
    measured("a bucket, a leader that goes, another version", vault::servers_share_a_bucket);
}

#[test]
fn the_api_server_is_down_for_a_minute() {
    let machines = Machines::own();
    outages::without_the_api_server(&machines, &Kube::patient(), Duration::from_secs(60));
}

#[test]
fn a_node_is_cut_off_for_two_minutes() {
    let machines = Machines::own();
    outages::with_a_node_cut_off(&machines, &Kube::new(), Duration::from_secs(120));
}

/// Each unsealer that reaches the fault point dies there once, and the cluster recovers automatically.
#[test]
fn unsealers_die_at_each_of_their_steps() {
    let machines = Machines::shared();
    // One cluster per fault point takes more than half of all volumes.
    machines.recycle_volumes();
    let points = Kube::declared("").vaultyard(&["fault-points"]).done();
    let points = points.lines().filter(|point| !ELSEWHERE.iter().any(|it| point.starts_with(it)));
    let open: Mutex<VecDeque<String>> = Mutex::new(points.map(str::to_owned).collect());
    assert!(open.lock().is_ok_and(|open| !open.is_empty()), "there are no fault points");
    let failed = Mutex::new(Vec::new());
    let take = || open.lock().expect("a queue").pop_front();
    std::thread::scope(|scope| {
        for _ in 0..AT_A_TIME {
            scope.spawn(|| {
                while let Some(point) = take() {
                    if catch_unwind(AssertUnwindSafe(|| comes_up_although(&point))).is_err() {
                        failed.lock().expect("a list").push(point);
                    }
                }
            });
        }
    });
    machines.recycle_volumes();
    let failed = failed.into_inner().expect("a list");
    assert!(failed.is_empty(), "no whole cluster after {failed:#?}");
}

fn comes_up_although(point: &str) {
    let cluster = Kube::declared("");
    let name = cluster.name();
    let _ = cluster.kubectl(&["create", "namespace", name]);
    let (document, fault) = (format!("{name}-document"), format!("--from-literal=fault={point}"));
    let _ = cluster.kubectl(&["create", "configmap", &document, &fault, AS_CONTROLLER]);
    let began = Instant::now();
    let said = cluster.up(&["--adopt"]);
    assert_eq!(said.code, Some(0), "{point}: {said:#?}\n{}", cluster.all_there_is());
    let servers = [0, 1, 2].map(|ordinal| cluster.server(ordinal));
    let died = servers.iter().filter(|pod| cluster.restarts(pod, Container::Unsealer) > Some(0));
    let died = died.count();
    println!("{point}: {died} died, Ready after {:.1} s", began.elapsed().as_secs_f64());
    assert!(died > 0, "{point} was not reached");
    let writing = cluster.start_writing();
    writing.wait_for(5);
    assert_eq!(cluster.faults_of(&writing.stop()), []);
}

#[test]
fn repeatedly_killed_controllers_still_bring_a_cluster_up() {
    let _machines = Machines::shared();
    let cluster = Kube::declared("");
    let began = Instant::now();
    std::thread::scope(|scope| {
        let up = scope.spawn(|| cluster.up(&[]));
        while !up.is_finished() {
            for part in ["cluster-controller", "certificates-controller"] {
                for pod in cluster.pods_of(&cluster.operations(), part) {
                    let _ = cluster.try_kill_pod(&cluster.operations(), &pod, "controller");
                }
            }
            std::thread::sleep(Duration::from_secs(2));
        }
        let said = up.join().unwrap();
        // `up` may time out after so many kills, but the cluster must become ready.
        assert!(matches!(said.code, Some(0 | 4)), "{said:#?}\n{}", cluster.all_there_is());
    });
    let _ = cluster.wait_until_ready();
    println!(
        "controllers killed again and again: Ready after {:.1} s",
        began.elapsed().as_secs_f64()
    );
}

/// A controller dies right after writing each kind of object, and it or the other replica continues.
#[test]
fn controllers_die_after_each_write() {
    let _machines = Machines::shared();
    Kube::new().survives(|cluster| {
        let name = cluster.name();
        for (kind, suffix) in KEPT {
            let (point, object) =
                (format!("cluster/{kind}/after"), format!("{kind}/{name}{suffix}"));
            goes_on(cluster, "cluster-controller", &point, &object);
        }
        for suffix in ISSUED {
            let secret = format!("{name}{suffix}");
            let point = format!("certificates/{secret}/after");
            goes_on(cluster, "certificates-controller", &point, &format!("secret/{secret}"));
        }
    });
}

/// The rollout fault points, each with the version and number of servers that trigger it.
const IN_A_ROLLOUT: [(&str, &str, usize); 8] = [
    ("rollout/take-snapshot/before", "2.7.2", 3),
    ("rollout/take-snapshot/after", "2.7.1", 3),
    ("rollout/evict/before", "2.7.2", 3),
    ("rollout/evict/after", "2.7.1", 3),
    ("rollout/remove/before", "2.7.1", 1),
    ("rollout/add/before", "2.7.1", 3),
    ("rollout/remove/after", "2.7.1", 1),
    ("rollout/add/after", "2.7.1", 3),
];

/// The next controller leader finishes the rollout, and no request fails.
#[test]
fn controllers_die_at_each_step_of_a_rollout() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(&declared("version: 2.7.1, "));
    let up = cluster.up(&["--server-image", &server_image("openbao", "2.7.1")]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    let points = cluster.vaultyard(&["fault-points", "--of", "rollout"]).done();
    let mut tried = IN_A_ROLLOUT.map(|(point, _, _)| point);
    tried.sort_unstable();
    let mut points: Vec<_> = points.lines().collect();
    points.sort_unstable();
    assert_eq!(points, tried);
    let writing = cluster.start_writing();
    writing.wait_for(20);
    for (point, version, servers) in IN_A_ROLLOUT {
        comes_there_although(&cluster, point, version, servers);
    }
    writing.wait_for(20);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
}

fn comes_there_although(cluster: &Kube, point: &str, version: &str, servers: usize) {
    const CONTROLLER: &str = "cluster-controller";
    is_to_die(cluster, CONTROLLER, point);
    let _ = cluster.wait_until_ready();
    let began = Instant::now();
    cluster.declare(&declared(&format!("version: {version}, replicas: {servers}, ")));
    let image = server_image("openbao", version);
    let applied = cluster.apply_within("5s", &["--yes", "--server-image", &image]);
    assert!(matches!(applied.code, Some(0 | 4)), "{applied:#?}");
    has_died(cluster, CONTROLLER, point);
    // Clear the fault, or a controller that dies before the step would crash-loop.
    let deployment = format!("deployment/{}-{CONTROLLER}", cluster.name());
    let _ =
        cluster.kubectl_in(&cluster.operations(), &["set", "env", &deployment, "VAULTYARD_FAULT-"]);
    cluster.wait_for(&format!("whole after {point}"), |status| {
        status.is_ready() && versions(status) == vec![version.to_owned(); servers]
    });
    println!("{point}: whole again after {:.1} s", began.elapsed().as_secs_f64());
}

/// Sets a fault point on a controller and waits until a pod that has it is the leader.
fn is_to_die(cluster: &Kube, controller: &str, point: &str) {
    let operations = cluster.operations();
    let deployment = format!("deployment/{}-{controller}", cluster.name());
    let fault = format!("VAULTYARD_FAULT={point}");
    let _ = cluster.kubectl_in(&operations, &["set", "env", &deployment, &fault]);
    let words = ["rollout", "status", &deployment, "--timeout=120s"];
    let _ = cluster.kubectl_in(&operations, &words);
    // The old pod may still be the leader when the Deployment rollout finishes.
    wait(&format!("one leads that is to die at {point}"), Duration::from_secs(60), || {
        let pod = cluster.pod_in(&operations, &cluster.leading(controller)?)?;
        pod["spec"]["containers"].to_string().contains(point).then_some(())
    });
}

/// Waits until a controller pod has restarted.
fn has_died(cluster: &Kube, controller: &str, point: &str) {
    let operations = cluster.operations();
    wait(&format!("{point} was reached"), Duration::from_secs(60), || {
        let pods = cluster.pods_of(&operations, controller);
        let restarts = pods.iter().map(|pod| cluster.restarts_in(&operations, pod, "controller"));
        restarts.into_iter().flatten().any(|count| count > 0).then_some(())
    });
}

/// Sets a fault point on a controller, deletes the object, and waits until both are back.
fn goes_on(cluster: &Kube, controller: &str, point: &str, object: &str) {
    is_to_die(cluster, controller, point);
    let _ = cluster.wait_until_ready();
    let began = Instant::now();
    // Orphan the pods, as an operator would to have their owner recreated.
    let _ = cluster.kubectl(&["delete", object, "--cascade=orphan", "--wait=false"]);
    has_died(cluster, controller, point);
    wait(&format!("{object} is there again"), Duration::from_secs(60), || {
        cluster.object(&[object]).map(drop)
    });
    let _ = cluster.wait_until_ready();
    println!("{point}: whole again after {:.1} s", began.elapsed().as_secs_f64());
}

#[test]
fn random_operations_lose_no_write() {
    crate::sequences::play();
}
