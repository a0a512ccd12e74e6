//! A server with another server's data would never join, and one with incomplete data would look new. Such a server
//! is not started, the reason is reported, and no data is wiped.

use vaultyard_e2e::{Cluster, Home};

/// Applies `harm` to the stopped servers' directories. Asserts that vault-1 is not started, that `why` reports
/// `words`, and that the other servers work.
#[track_caller]
fn is_told(home: Home, harm: &str, words: &str) -> Home {
    let _ = home.shell(&format!("cd state/servers; {harm}")).done();
    let mut cluster = Cluster::starting(home, &[]);
    cluster.wait_for("under a leader, and reporting the problem", |home, status| {
        status.leader().is_some() && home.run(&["why", "vault-1"]).stdout.contains(words)
    });
    assert_eq!(cluster.home().processes().server("vault-1"), None);
    cluster.stop_unready()
}

#[test]
fn a_server_with_foreign_or_partial_data_is_not_started() {
    let cluster = Cluster::new();
    let writing = cluster.start_writing();
    writing.wait_for(5);
    let journal = writing.stop();
    let home = cluster.stop();

    let another = "mv vault-1/data kept; cp -a vault-2/data vault-1/data";
    let home = is_told(home, another, "belongs to vault-2");
    let half = "rm -r vault-1/data; mv kept vault-1/data; mv vault-1/data/vault.db kept.db";
    let home = is_told(home, half, "incomplete");
    let home = is_told(home, ": > vault-1/data/vault.db", "incomplete");

    let _ = home.shell("cd state/servers; mv kept.db vault-1/data/vault.db").done();
    let cluster = Cluster::from_parts(home, &[]);
    cluster.keys_verify();
    assert_eq!(cluster.faults_of(&journal), []);
}
