//! A broken version reaches only one server, and no write is lost whichever server is the leader.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::{Cluster, Home, SERVERS, journal, wait};

use crate::rollout::{cluster_of, document, versions};

/// The time limit for an election and for its result to be reported.
const LED: Duration = Duration::from_secs(60);
/// The output of a broken binary.
const BROKEN: &str = "it is broken";
/// The log message of an old server that wins an election but cannot read the data of a newer minor version.
const CANNOT_LEAD: &str = "post-unseal setup failed";

/// Replaces the binary of this version with a script, and returns the path of the real binary.
fn replace_program(home: &Home, version: &str, script: impl FnOnce(&Path) -> String) -> PathBuf {
    let program = program(home, version);
    let real = std::fs::read_link(&program).unwrap();
    std::fs::remove_file(&program).unwrap();
    std::fs::write(&program, script(&real)).unwrap();
    std::fs::set_permissions(&program, Permissions::from_mode(0o755)).unwrap();
    real
}

fn program(home: &Home, version: &str) -> PathBuf {
    home.state().join("binaries").join(version).join("bao")
}

/// Makes the binary of this version fail on every server except `server`.
fn broken_but_for(home: &Home, version: &str, server: &str) -> PathBuf {
    replace_program(home, version, |real| {
        let real = real.display();
        format!(
            "#!/bin/sh\n[ \"$1\" = server ] || exec {real} \"$@\"\n\
             case $PWD/ in */{server}/*) exec {real} \"$@\" ;; esac\n\
             echo '{BROKEN}' >&2\nexit 1\n"
        )
    })
}

fn broken(home: &Home, version: &str) {
    let _ = broken_but_for(home, version, "nobody");
}

/// Makes servers of this version unreachable for their peers: they unseal and respond to clients, but never replicate.
fn deaf(home: &Home, version: &str) {
    let _ = replace_program(home, version, |real| {
        let real = real.display();
        format!(
            "#!/bin/sh\n[ \"$1\" = server ] || exec {real} \"$@\"\n\
             sed 's/\\(\"cluster_address\": *\"[^\"]*\\):[0-9]*\"/\\1:0\"/' server.json > deaf.json\n\
             exec {real} server -config=deaf.json\n"
        )
    });
}

/// Asserts that a rollout stalls for `reason` at the first server, and is rolled back without a failed request.
#[track_caller]
fn reaches_one_server_and_is_rolled_back(
    from: &str,
    to: &str,
    harm: fn(&Home, &str),
    reason: &str,
    back: &[&str],
) {
    let (mut cluster, _) = cluster_of(from);
    harm(cluster.home(), to);
    let leader = cluster.leader();
    let before = cluster.home().processes().servers();
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let file = document(cluster.home(), to, "");
    let late = cluster.home().run(&["apply", "-f", &file, "--yes", "--timeout", "20s"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
    let status = cluster.wait_for("stopped at the first", |_, status| {
        status.phase == "Upgrading" && status.reason.contains(reason)
    });
    assert!(status.reason.starts_with("2 servers are still to be replaced"), "{}", status.reason);
    assert_eq!(status.leader(), Some(leader.as_str()));
    let after = cluster.home().processes().servers();
    assert_eq!(before.iter().filter(|id| after.contains(id)).count(), 2, "{before:?} {after:?}");

    let back = cluster.home().run(&[back, &["-f", &file, "--yes"]].concat());
    assert_eq!(back.code, Some(0), "{back:#?}");
    writing.wait_for(20);
    let journal = writing.stop();
    assert_eq!(versions(&cluster.wait_until_ready()), [from; 3].map(str::to_owned));
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    assert_eq!(cluster.leader(), leader);
}

pub(crate) fn a_version_that_serves_but_lags() {
    let back = ["upgrade", "--to", "2.7.2"];
    reaches_one_server_and_is_rolled_back("2.7.2", "2.7.1", deaf, "it has not caught up", &back);
}

/// A minor upgrade can be rolled back until a server of the new version has been the leader.
#[test]
fn a_version_that_does_not_run() {
    reaches_one_server_and_is_rolled_back("2.6.2", "2.7.1", broken, BROKEN, &["rollback"]);
}

/// An election winner has every acknowledged write, but an old server cannot read what a newer minor version wrote
/// as the leader.
pub(crate) fn an_old_server_elected_after_a_new_leader_loses_nothing() {
    let (mut cluster, _) = cluster_of("2.6.2");
    let old = cluster.leader();
    let new = SERVERS.into_iter().rfind(|server| *server != old).unwrap();
    let real = broken_but_for(cluster.home(), "2.7.1", new);
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let file = document(cluster.home(), "2.7.1", "");
    let late = cluster.home().run(&["apply", "-f", &file, "--yes", "--timeout", "20s"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
    cluster.wait_for("stopped at the second", |_, status| status.reason.contains(BROKEN));

    // A server that has just started rarely wins the next election.
    leads_after_the_end_of(&mut cluster, &old, |cluster| cluster.leader() == new);
    let log = cluster.home().state().join("servers").join(&old).join("server.log");
    leads_after_the_end_of(&mut cluster, new, |_| {
        std::fs::read_to_string(&log).unwrap().contains(CANNOT_LEAD)
    });

    restore(cluster.home(), "2.7.1", &real);
    let applied = cluster.home().run(&["apply", "-f", &file, "--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.up().said());
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.7.1"; 3].map(str::to_owned));
    writing.wait_for(20);
    assert_eq!(cluster.faults_of(&writing.stop()), []);
}

/// Once a new minor version has been the leader, old servers win elections but cannot become active. Losing the last
/// new server would leave the cluster without a leader permanently.
pub(crate) fn one_server_is_upgraded_and_becomes_leader_when_only_old_ones_remain() {
    let home = Home::new();
    ["2.6.2", "2.7.1"].iter().for_each(|version| home.has_fetched(version));
    let five = |home: &Home, version| document(home, version, ", replicas: 5");
    let file = five(&home, "2.6.2");
    let mut cluster = Cluster::from_parts(home, &["-f", &file]);
    journal::provide(&cluster.access());
    let gone = cluster.home().state().join("gone");
    let real = replace_program(cluster.home(), "2.7.1", |real| {
        let (real, gone) = (real.display(), gone.display());
        format!(
            "#!/bin/sh\n[ \"$1\" = server ] || exec {real} \"$@\"\n\
             case $PWD/ in\n*/vault-4/*) [ -e {gone} ] || exec {real} \"$@\" ;;\n\
             */vault-3/*) ;;\n*) exec {real} \"$@\" ;;\nesac\n\
             echo '{BROKEN}' >&2\nexit 1\n"
        )
    });
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let file = five(cluster.home(), "2.7.1");
    let late = cluster.home().run(&["apply", "-f", &file, "--yes", "--timeout", "20s"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
    cluster.wait_for("stopped at the second", |_, status| status.reason.contains(BROKEN));
    wait("the new one is elected", LED, || {
        let leader = cluster.leader();
        if leader != "vault-4" {
            cluster.kill(&[&leader]);
        }
        (leader == "vault-4").then_some(())
    });
    let change = cluster.home().state().join("version-change.json");
    wait("it is noted that it has led", LED, || {
        let change: Value = serde_json::from_slice(&std::fs::read(&change).unwrap()).unwrap();
        (change["led"] == true).then_some(())
    });

    std::fs::write(&gone, "").unwrap();
    cluster.kill(&["vault-4"]);
    cluster.wait_for("another upgraded server is leader", |_, status| {
        let leader = status.servers.iter().find(|server| server.role == "leader");
        leader.is_some_and(|it| it.name != "vault-4" && it.version.as_deref() == Some("2.7.1"))
    });
    writing.wait_for(20);

    restore(cluster.home(), "2.7.1", &real);
    let applied = cluster.home().run(&["apply", "-f", &file, "--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.up().said());
    assert_eq!(versions(&cluster.wait_until_ready()), ["2.7.1"; 5].map(str::to_owned));
    writing.wait_for(20);
    assert_eq!(cluster.faults_of(&writing.stop()), []);
}

/// Restores the real binary of this version.
fn restore(home: &Home, version: &str, real: &Path) {
    let program = program(home, version);
    std::fs::remove_file(&program).unwrap();
    std::os::unix::fs::symlink(real, program).unwrap();
}

/// Kills `server` repeatedly until the election that follows satisfies `came_out`.
#[track_caller]
fn leads_after_the_end_of(
    cluster: &mut Cluster,
    server: &str,
    mut came_out: impl FnMut(&mut Cluster) -> bool,
) {
    wait(&format!("another one than {server} is elected"), LED, || {
        cluster.kill(&[server]);
        let _ = cluster.leader();
        came_out(cluster).then_some(())
    });
}
