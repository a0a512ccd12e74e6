//! A new Vaultyard process replaces the running one, as in an upgrade of Vaultyard itself.

use std::time::Duration;

use vaultyard_e2e::Cluster;

#[test]
fn a_new_vaultyard_process_takes_over_the_servers_without_a_failed_request() {
    let mut cluster = Cluster::new();
    let servers = cluster.home().processes().servers();
    let writing = cluster.start_writing();
    writing.wait_for(50);
    for _ in 0..2 {
        let restarted = cluster.home().run(&["restart"]);
        assert_eq!(restarted.code, Some(0), "{restarted:#?}\n{}", cluster.up().said());
        writing.wait_for(50);
    }
    let journal = writing.stop();
    cluster.wait_until_ready();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    assert!(journal.longest_gap < Duration::from_secs(20), "{:?}", journal.longest_gap);
    assert_eq!(cluster.home().processes().servers(), servers, "none was ended");

    // The new process supervises the servers although it did not start them.
    let leader = cluster.leader();
    cluster.recovers_from(&[&leader], |cluster| cluster.kill(&[&leader]));
    cluster.crash().processes().wait_until_no_server_runs();
}
