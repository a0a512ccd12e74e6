//! The version and configuration of servers are changed while clients write.

use std::os::unix::process::ExitStatusExt;
use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::{Cluster, Faults, Home, SERVERS, Status, journal, wait};

/// The time limit for servers to reload settings that need no restart.
const TAKEN_OVER: Duration = Duration::from_secs(20);

pub(crate) fn document(home: &Home, version: &str, servers: &str) -> String {
    let text = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
         spec: {{servers: {{version: {version}{servers}}}}}\n"
    );
    home.write("cluster.yaml", &text).display().to_string()
}

/// Returns a cluster of this version, and the file that declares it.
pub(crate) fn cluster_of(version: &str) -> (Cluster, String) {
    let home = Home::new();
    for version in ["2.6.2", "2.7.1"] {
        home.has_fetched(version);
    }
    let file = document(&home, version, "");
    let cluster = Cluster::from_parts(home, &["-f", &file]);
    journal::provide(&cluster.access());
    (cluster, file)
}

pub(crate) fn versions(status: &Status) -> Vec<String> {
    status.servers.iter().filter_map(|server| server.version.clone()).collect()
}

/// Applies a changed document while clients write, and asserts that no write fails or is lost.
#[track_caller]
pub(crate) fn follows(cluster: &mut Cluster, version: &str, servers: &str) {
    let file = document(cluster.home(), version, servers);
    let before = cluster.home().processes().servers();
    let writing = cluster.start_writing();
    writing.wait_for(50);
    let applied = cluster.home().run(&["apply", "-f", &file, "--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.up().said());
    // The proxy holds requests during the leader change.
    assert!(applied.stderr.contains("held, for"), "{applied:#?}");
    writing.wait_for(50);
    let journal = writing.stop();
    let status = cluster.wait_until_ready();
    assert_eq!(versions(&status), [version; 3].map(str::to_owned));
    assert_eq!(status.holds("RolledOut"), Some(true));
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    let after = cluster.home().processes().servers();
    assert!(before.iter().all(|id| !after.contains(id)), "{before:?} {after:?}");
}

#[test]
fn a_minor_upgrade_fails_no_request_and_is_rolled_back_from_a_snapshot() {
    let (mut cluster, file) = cluster_of("2.6.2");
    let planned = document(cluster.home(), "2.7.2", "");
    let plan = cluster.home().run(&["plan", "-f", &planned, "--detailed-exitcode"]);
    assert_eq!(plan.code, Some(3), "{plan:#?}");
    assert!(
        plan.stdout.contains("2.6.2 → 2.7.2") && plan.stdout.contains("\n  rollback "),
        "{plan:#?}"
    );
    let unasked = cluster.home().run(&["apply", "-f", &planned]);
    assert_eq!(unasked.code, Some(5), "{unasked:#?}");
    follows(&mut cluster, "2.7.2", "");

    let [snapshot] = &snapshots(cluster.home())[..] else { panic!("another one was taken") };
    assert_eq!(listed(cluster.home())[0]["version"], "2.6.2");
    let back = document(cluster.home(), "2.6.2", "");
    assert_eq!(back, file);
    let refused = cluster.home().run(&["apply", "-f", &back, "--yes"]);
    assert_eq!(refused.code, Some(5), "{refused:#?}");
    assert!(refused.stderr.contains("is a snapshot"), "{refused:#?}");
    let rollback = cluster.home().run(&["rollback", "-f", &back, "--yes"]);
    assert_eq!(rollback.code, Some(5), "{rollback:#?}");
    assert!(rollback.stderr.contains(snapshot), "{rollback:#?}");
}

/// Another snapshot can be taken until a server of the new version becomes the leader.
#[test]
fn an_interrupted_snapshot_is_retaken_before_the_new_version_becomes_leader() {
    let (mut cluster, back) = cluster_of("2.6.2");
    let text = std::fs::read_to_string(&back).unwrap();
    let file = document(cluster.home(), "2.7.2", "");
    let late = cluster.home().run(&["apply", "-f", &file, "--yes", "--timeout", "100ms"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
    cluster.wait_for("begun", |_, status| versions(status).contains(&"2.7.2".to_owned()));
    let [cut] = &snapshots(cluster.home())[..] else { panic!("another one was taken") };
    let path = cluster.home().state().join(format!("snapshots/{cut}.snapshot"));
    let whole = std::fs::read(&path).unwrap();
    std::fs::write(&path, &whole[..whole.len() / 2]).unwrap();

    let applied = cluster.home().run(&["apply", "-f", &file, "--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.up().said());
    let new = snapshots(cluster.home()).into_iter().find(|name| name != cut).expect("another one");
    let verified = cluster.home().run(&["snapshot", "verify", &new]);
    assert_eq!(verified.code, Some(0), "{verified:#?}");
    std::fs::write(&back, text).unwrap();
    let rollback = cluster.home().run(&["rollback", "-f", &back, "--yes"]);
    assert!(rollback.code == Some(5) && rollback.stderr.contains(&new), "{rollback:#?}");
}

#[test]
fn a_patch_release_and_a_configuration_are_rolled_out_and_back() {
    let (mut cluster, file) = cluster_of("2.7.1");
    let nothing = cluster.home().run(&["rollback", "-f", &file, "--yes"]);
    assert_eq!(nothing.code, Some(2), "{nothing:#?}");
    let upgraded = cluster.home().run(&["upgrade", "--to", "2.7.2", "-f", &file, "--yes"]);
    assert_eq!(upgraded.code, Some(0), "{upgraded:#?}");
    for server in SERVERS {
        assert!(upgraded.stderr.contains(&format!("\n{server}  ")), "{upgraded:#?}");
    }
    let written = std::fs::read_to_string(&file).unwrap();
    assert_eq!(written, std::fs::read_to_string(document(cluster.home(), "2.7.2", "")).unwrap());
    follows(&mut cluster, "2.7.2", ", configuration: {max_lease_ttl: 1000h}");
    let rollback = ["rollback", "-f", &file, "--yes"];
    for says in [false, true] {
        let back = cluster.home().run(&rollback);
        assert_eq!(back.code, Some(0), "{back:#?}");
        let text = std::fs::read_to_string(&file).unwrap();
        assert_eq!(text.contains("max_lease_ttl: 1000h"), says, "{text}");
        assert_eq!(text == written, !says, "{text}");
        let of_server = cluster.home().state().join("servers/vault-0/server.json");
        let of_server = std::fs::read_to_string(of_server).unwrap();
        assert_eq!(of_server.contains("max_lease_ttl"), says, "{of_server}");
    }
    let earlier = cluster.home().run(&["upgrade", "--to", "2.7.1", "-f", &file, "--yes"]);
    assert_eq!(earlier.code, Some(0), "{earlier:#?}");
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.7.1"; 3].map(str::to_owned));
    let written = std::fs::read_to_string(&file).unwrap();
    assert!(written.contains("2.7.1") && written.contains("max_lease_ttl: 1000h"), "{written}");

    let kept = snapshots(cluster.home());
    let flags = ["--to", "2.7.2", "-f", &file, "--yes", "--without-snapshot"];
    let without = cluster.home().run(&[&["upgrade"], &flags[..]].concat());
    assert_eq!(without.code, Some(0), "{without:#?}");
    assert!(without.stdout.contains("snapshot    none is taken"), "{without:#?}");
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.7.2"; 3].map(str::to_owned));
    assert_eq!(snapshots(cluster.home()), kept);
}

/// A log level reaches all running servers, survives a restart, and can be reset.
#[test]
fn a_log_level_is_reloaded_without_a_restart() {
    let (mut cluster, _) = cluster_of("2.7.2");
    assert_eq!(journal::log_level(&cluster.access()), "info");
    let before = cluster.home().processes().servers();
    let wrong = document(cluster.home(), "2.7.2", ", configuration: {log_level: nonsense}");
    let refused = cluster.home().run(&["apply", "-f", &wrong, "--yes"]);
    assert_eq!(refused.code, Some(2), "{refused:#?}");
    assert!(refused.stderr.contains("the servers cannot start with log_level"), "{refused:#?}");
    let file = document(cluster.home(), "2.7.2", ", configuration: {log_level: debug}");
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let applied = cluster.home().run(&["apply", "-f", &file, "--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}");
    assert!(applied.stdout.contains("none is restarted"), "{applied:#?}");
    wait("all have taken it over", TAKEN_OVER, || {
        SERVERS.iter().all(|server| is_detailed(cluster.home(), server, 0)).then_some(())
    });
    assert_eq!(journal::log_level(&cluster.access()), "debug");
    writing.wait_for(20);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    assert_eq!(cluster.home().processes().servers(), before);
    let leader = cluster.leader();
    let logged = log(cluster.home(), &leader).len();
    let _ = cluster.recovers_from(&[&leader], |cluster| cluster.kill(&[&leader]));
    assert!(is_detailed(cluster.home(), &leader, logged), "{leader} begins with it");

    let file = document(cluster.home(), "2.7.2", "");
    let applied = cluster.home().run(&["apply", "-f", &file, "--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}");
    wait("the leader is as before", TAKEN_OVER, || {
        (journal::log_level(&cluster.access()) == "info").then_some(())
    });
}

/// Returns the log of a server.
fn log(home: &Home, server: &str) -> String {
    std::fs::read_to_string(home.state().join("servers").join(server).join("server.log")).unwrap()
}

/// Returns whether the server's log has a `debug` line after the first `behind` bytes.
fn is_detailed(home: &Home, server: &str, behind: usize) -> bool {
    log(home, server)[behind..].contains(r#""@level":"debug""#)
}

/// Returns the entries of `snapshot list`.
fn listed(home: &Home) -> Vec<Value> {
    let listed = home.run(&["snapshot", "list", "--output", "json"]).done();
    serde_json::from_str(&listed).unwrap()
}

/// Returns the names of the stored snapshots.
fn snapshots(home: &Home) -> Vec<String> {
    listed(home).iter().map(|it| it["name"].as_str().unwrap().to_owned()).collect()
}

/// The servers are killed with Vaultyard. Each restarts with the version it had, and the rollout resumes.
#[test]
fn a_rollout_resumes_after_vaultyard_is_killed() {
    let (mut cluster, _) = cluster_of("2.7.1");
    let file = document(cluster.home(), "2.7.2", "");
    let late = cluster.home().run(&["apply", "-f", &file, "--yes", "--timeout", "1s"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
    let _ = cluster
        .wait_for("changed in part", |_, status| versions(status).contains(&"2.7.2".to_owned()));
    let mut cluster = Cluster::from_parts(cluster.crash(), &[]);
    let status = cluster.wait_until_ready();
    assert_eq!(versions(&status), ["2.7.2"; 3].map(str::to_owned));
    assert_eq!(snapshots(cluster.home()).len(), 1);
}

/// Kills the first `up` while the document is applied, and each later one at the next fault point. The last `up`
/// completes the rollout.
#[track_caller]
fn dies_at_each(home: Home, file: &str, points: &[String]) -> Cluster {
    for (number, point) in points.iter().enumerate() {
        let faults = Faults { point: point.clone(), servers_live: false };
        println!("{faults:?}");
        let mut up = home.up_until(&faults);
        if number == 0 {
            wait("it is ready", Duration::from_secs(60), || {
                let status = home.run(&["status", "--output", "json"]);
                status.stdout.contains("\"phase\": \"Ready\"").then_some(())
            });
            // `apply` gets no result, because `up` is killed.
            let _ = home.run(&["apply", "-f", file, "--yes"]);
        }
        let ended = up.wait(Duration::from_secs(60));
        assert_eq!(ended.signal(), Some(9), "{faults:?} was not reached:\n{}", up.said());
        home.processes().wait_until_no_server_runs();
    }
    let mut cluster = Cluster::from_parts(home, &[]);
    let status = cluster.wait_until_ready();
    assert!(status.servers.iter().all(|server| server.voter == Some(true)), "{status:#?}");
    cluster
}

/// Returns the fault points of these rollout steps.
fn fault_points(home: &Home, steps: &[&str]) -> Vec<String> {
    let points = home.run(&["fault-points", "--of", "rollout"]).done();
    let of_them = |point: &&str| steps.iter().any(|step| point.contains(&format!("/{step}/")));
    points.lines().filter(of_them).map(str::to_owned).collect()
}

/// The soak tests cover the other fault points.
#[test]
fn a_server_replacement_converges_after_a_crash_at_each_fault_point() {
    let (cluster, _) = cluster_of("2.7.1");
    let home = cluster.stop();
    let points = fault_points(&home, &["take-snapshot", "renew"]);
    assert_eq!(points.len(), 4, "{points:?}");
    let file = document(&home, "2.7.2", "");
    let mut cluster = dies_at_each(home, &file, &points);
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.7.2"; 3].map(str::to_owned));
}

pub(crate) fn a_rollout_converges_after_a_crash_at_every_fault_point() {
    let (cluster, _) = cluster_of("2.7.1");
    let mut home = cluster.stop();
    let points = home.run(&["fault-points", "--of", "rollout"]).done();
    let step_points = |steps: &[&str]| fault_points(&home, steps);
    // A crash usually changes the leader, so each of these points needs its own rollout.
    let drain = step_points(&["drain"]);
    let (version, fewer, more) = (
        step_points(&["take-snapshot", "renew"]),
        step_points(&["remove-peer", "remove"]),
        step_points(&["add"]),
    );
    let all = version.len() + drain.len() + fewer.len() + more.len();
    assert_eq!(all, points.lines().count(), "{points}");
    for (points, version) in
        [(&version[..], "2.7.2"), (&drain[..1], "2.7.1"), (&drain[1..], "2.7.2")]
    {
        let file = document(&home, version, "");
        let mut cluster = dies_at_each(home, &file, points);
        assert_eq!(versions(&cluster.wait_until_ready()), [version; 3].map(str::to_owned));
        home = cluster.stop();
    }
    for (points, replicas) in [(&fewer, 1), (&more, 3)] {
        let file = document(&home, "2.7.2", &format!(", replicas: {replicas}"));
        let mut cluster = dies_at_each(home, &file, points);
        assert_eq!(cluster.wait_until_ready().servers.len(), replicas);
        home = cluster.stop();
    }
}
