//! Self-healing never works against an operation in progress.

use std::collections::BTreeSet;
use std::fs;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use rustix::process::Signal;
use vaultyard_e2e::{Cluster, Home, Said, journal};

use super::as_administrator;

/// Writes so many MiB of data that does not compress.
pub(crate) fn fill(home: &Home, mebibytes: u32) {
    let line = format!(
        r#"bao secrets enable -path=bulk kv
        printf '{{"v":"%s"}}' "$(head -c 393216 /dev/urandom | base64 -w0)" > half.json
        printf 'X-Vault-Token: %s' "$(cat .vault-token)" > header
        curl -sSf --cacert "$BAO_CACERT" -H @header --data-binary @half.json "$BAO_ADDR/v1/bulk/k[1-{}]""#,
        mebibytes * 2
    );
    let _ = as_administrator(home, &line).done();
}

/// Takes a snapshot, has `run` restore it, and checks that it took effect without a restart.
fn restores(cluster: &mut Cluster, run: impl FnOnce(&Cluster, &[&str]) -> Said) {
    let name = cluster.home().run(&["snapshot", "take"]).done();
    let _ = as_administrator(cluster.home(), "bao write bulk/later v=1").done();
    let before = cluster.home().processes().servers();
    let restored = run(cluster, &["snapshot", "restore", name.trim(), "--yes", "vault"]);
    assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", cluster.up().said());
    cluster.wait_until_ready();
    assert_eq!(cluster.home().processes().servers(), before, "{}", cluster.up().said());
    let _ = as_administrator(cluster.home(), "bao read bulk/k1 > /dev/null").done();
    let later = as_administrator(cluster.home(), "bao read bulk/later");
    assert!(later.stderr.contains("No value found"), "{later:#?}");
}

#[test]
fn a_slow_server_is_not_killed_while_it_restores() {
    // With several threads the server still answers health checks, as it does at full speed.
    let home = Home::new().with_environment(vec![("GOMAXPROCS".to_owned(), "4".to_owned())]);
    let mut cluster = Cluster::of_one_in(home);
    fill(cluster.home(), 100);
    restores(&mut cluster, |cluster, words| {
        let processes = cluster.home().processes();
        let (server, log) = (
            processes.server("vault-0").unwrap(),
            processes.folder_of("vault-0").join("server.log"),
        );
        let logged = |words| fs::read_to_string(&log).unwrap().contains(words);
        scope(|scope| {
            // The restore then takes as long as that of a snapshot of gigabytes.
            scope.spawn(|| {
                let began = Instant::now();
                while !logged("applying snapshot") {
                    assert!(
                        began.elapsed() < Duration::from_secs(180),
                        "the restore did not begin"
                    );
                    sleep(Duration::from_millis(1));
                }
                processes.slow_down(server, Duration::from_secs(20));
            });
            cluster.home().run(words)
        })
    });
}

pub(crate) fn three_servers_restore_700_mib_under_write_load(cluster: &mut Cluster) {
    fill(cluster.home(), 700);
    let writing = cluster.start_writing();
    writing.wait_for(50);
    restores(cluster, |cluster, words| cluster.home().run(words));
    writing.wait_for(50);
    drop(writing.stop());
}

#[test]
fn a_leader_that_cannot_write_its_audit_file_hands_over() {
    let mut cluster = Cluster::new();
    let (leader, access) = (cluster.leader(), cluster.access());
    journal::provide(&access);
    let audit = cluster.home().processes().folder_of(&leader).join("audit.log");
    fs::remove_file(&audit).unwrap();
    fs::create_dir(&audit).unwrap();
    cluster.signal(&leader, Signal::HUP);

    cluster.wait_for("explained", |_, status| status.reason.contains("audit"));
    cluster.wait_for("led by another", |_, status| status.leader().is_some_and(|it| it != leader));
    journal::write_once(&access, "after", "the handover");
}

#[test]
fn deliver_fails_with_the_error_of_a_server_that_exits_at_start() {
    let home = crate::delivery::written();
    let document = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n\
                    spec: {servers: {replicas: 1, environment: {GOMEMLIMIT: 512MB}}}\n";
    let _ = home.write("vaultyard.yaml", document);
    let said = home.shell("timeout 120 vaultyard deliver --author ann@example.com");
    super::assert_refused(&said, "malformed GOMEMLIMIT");
}

/// A server that has joined since its start hangs in its next unseal in about one of six clusters,
/// by a race in OpenBao's `retry_join`. So this tries several.
pub(crate) fn sealing_every_leader_removes_no_data() {
    for _ in 0..8 {
        let mut cluster = Cluster::new();
        let mut sealed = BTreeSet::new();
        for _ in 0..12 {
            let status = cluster.wait_until_ready();
            let leader = status.servers.iter().find(|it| it.role == "leader").unwrap();
            let command = if sealed.insert(leader.name.clone()) { "seal" } else { "step-down" };
            let line = format!("BAO_ADDR={} bao operator {command}", leader.address);
            let _ = as_administrator(cluster.home(), &line);
            if sealed.len() == 3 {
                break;
            }
        }
        cluster.wait_until_ready();
        let log = fs::read_to_string(cluster.home().state().join("vaultyard.log")).unwrap();
        assert!(!log.contains("removing the server's data"), "{log}");
    }
}
