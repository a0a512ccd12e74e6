//! Vaultyard is killed at every fault point of initialisation, both with and without its servers. The next `up`
//! resumes, and the result is exactly one working cluster.

use std::collections::VecDeque;
use std::os::unix::process::ExitStatusExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::thread;
use std::time::Duration;

use vaultyard_e2e::{Cluster, Faults, Home, journal};

/// The number of concurrent clusters. They mostly wait, for elections and for each other.
const AT_A_TIME: usize = 4;

/// The steps that run only for a server whose data is encrypted with other keys.
const REPLACING: [&str; 2] = ["keys/restart/", "keys/remove-peer/"];
/// The steps that run only after a lost init response, which a crash at `LOSES_THE_ANSWER` causes.
const BEGINNING_ANEW: [&str; 2] = ["keys/wipe/", "keys/discard-intent/"];
const LOSES_THE_ANSWER: &str = "keys/request/after";
/// The steps that a single-server cluster declared in a file never reaches.
const NOT_ALONE: [&str; 2] = ["keys/join/", "access/mount-secret/"];
const ALONE: &str = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\n\
                     metadata: {name: vault}\nspec: {servers: {replicas: 1}}\n";

/// The fault points for one cluster: each `up` is killed at the next one.
#[derive(Debug)]
struct Deaths {
    points: Vec<String>,
    servers_live: bool,
    /// Whether the cluster has a single server.
    alone: bool,
}

#[test]
fn every_fault_point_leads_to_a_working_cluster() {
    let points = fault_points();
    all_recover(in_turn(&points).collect());
}

/// Tests each fault point on its own cluster.
pub(crate) fn each_alone_leads_to_a_working_cluster() {
    let points = fault_points();
    all_recover(in_turn(&points).flat_map(Deaths::each_alone).collect());
}

/// Returns the fault points that a new cluster can reach, in execution order.
fn fault_points() -> Vec<String> {
    let points = Home::new().run(&["fault-points"]).done();
    let points = points.lines().filter(|point| !is_of(point, &REPLACING)).map(str::to_owned);
    let (anew, mut points): (Vec<_>, Vec<_>) = points.partition(|it| is_of(it, &BEGINNING_ANEW));
    let lost = points.iter().position(|point| point == LOSES_THE_ANSWER);
    let after = lost.expect("an answer can be lost") + 1;
    points.splice(after..after, anew);
    points
}

fn is_of(point: &str, steps: &[&str]) -> bool {
    steps.iter().any(|step| point.starts_with(step))
}

/// Groups the points into sequences that one cluster can pass through. Followers do not affect a step if the servers
/// are killed too, or if the step only configures the cluster. Those cases use a single server, which needs a third
/// of the processes.
fn in_turn(points: &[String]) -> impl Iterator<Item = Deaths> {
    let those = |holds: &dyn Fn(&str) -> bool| {
        points.iter().filter(|point| holds(point)).cloned().collect::<Vec<_>>()
    };
    let keys = those(&|it| it.starts_with("keys/") && !is_of(it, &NOT_ALONE));
    let access = those(&|it| it.starts_with("access/") && !is_of(it, &NOT_ALONE));
    let not_alone = those(&|it| is_of(it, &NOT_ALONE));
    assert_eq!(keys.len() + access.len() + not_alone.len(), points.len(), "{points:#?}");
    [false, true].into_iter().flat_map(move |servers_live| {
        let deaths =
            |points: &Vec<String>, alone| Deaths { points: points.clone(), servers_live, alone };
        [deaths(&keys, !servers_live), deaths(&access, true), deaths(&not_alone, false)]
    })
}

impl Deaths {
    fn each_alone(self) -> impl Iterator<Item = Self> {
        let Self { points, servers_live, alone } = self;
        points.into_iter().map(move |point| {
            let lost = is_of(&point, &BEGINNING_ANEW).then(|| LOSES_THE_ANSWER.to_owned());
            Self { points: lost.into_iter().chain([point]).collect(), servers_live, alone }
        })
    }

    fn are_recovered_from(&self) {
        let home = Home::new();
        if self.alone {
            let _ = home.write("vaultyard.yaml", ALONE);
        }
        for point in &self.points {
            let faults = Faults { point: point.clone(), servers_live: self.servers_live };
            println!("{faults:?}");
            dies_at(&home, &faults);
        }
        is_whole(home);
    }
}

/// Runs `AT_A_TIME` cases concurrently, and reports all that do not recover.
fn all_recover(deaths: VecDeque<Deaths>) {
    assert!(!deaths.is_empty());
    let (open, failed) = (Mutex::new(deaths), Mutex::new(Vec::new()));
    thread::scope(|scope| {
        for _ in 0..AT_A_TIME {
            scope.spawn(|| {
                while let Some(deaths) = take(&open) {
                    if catch_unwind(AssertUnwindSafe(|| deaths.are_recovered_from())).is_err() {
                        failed.lock().expect("a list").push(deaths);
                    }
                }
            });
        }
    });
    let failed = failed.into_inner().expect("a list");
    assert!(failed.is_empty(), "no recovery from {failed:#?}");
}

fn take(open: &Mutex<VecDeque<Deaths>>) -> Option<Deaths> {
    open.lock().expect("a queue").pop_front()
}

/// Returns the fault both with and without killing the servers.
fn both_ways(point: &str) -> [Faults; 2] {
    [false, true].map(|servers_live| Faults { point: point.to_owned(), servers_live })
}

/// Asserts that `up` reaches this fault point and is killed there.
pub(crate) fn dies_at(home: &Home, faults: &Faults) {
    let mut up = home.up_until(faults);
    let ended = up.wait(Duration::from_secs(60));
    assert_eq!(ended.signal(), Some(9), "{faults:?} was not reached:\n{}", up.said());
    if !faults.servers_live {
        home.processes().wait_until_no_server_runs();
    }
}

/// Asserts that the next `up` produces a working cluster.
pub(crate) fn is_whole(home: Home) -> Cluster {
    let cluster = Cluster::from_parts(home, &[]);
    cluster.keys_verify();
    journal::provide(&cluster.access());
    let writing = cluster.start_writing();
    writing.wait_for(5);
    assert_eq!(cluster.faults_of(&writing.stop()), []);
    cluster
}

/// A follower gets the data of an earlier cluster with other keys. The other servers have a quorum, so it is removed
/// from raft, is wiped, and rejoins.
pub(crate) fn a_follower_with_data_under_other_keys_is_replaced_whenever_vaultyard_dies() {
    let home = Cluster::new().stop();
    let save = "mv state/servers/vault-2/data foreign; vaultyard destroy --yes vault";
    let _ = home.shell(save).done();
    let mut cluster = Cluster::from_parts(home, &[]);
    let points = cluster.home().run(&["fault-points"]).done();
    for faults in points.lines().filter(|point| is_of(point, &REPLACING)).flat_map(both_ways) {
        println!("{faults:?}");
        let writing = cluster.start_writing();
        writing.wait_for(5);
        let journal = writing.stop();
        let home = cluster.stop();
        let swap = "rm -r state/servers/vault-2/data; cp -a foreign state/servers/vault-2/data";
        let _ = home.shell(swap).done();
        dies_at(&home, &faults);
        cluster = is_whole(home);
        assert_eq!(cluster.faults_of(&journal), []);
    }
}
