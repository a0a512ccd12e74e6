//! The clock jumps, before startup and while the cluster is running.

use vaultyard_e2e::{Cluster, Home, contents};

const HOUR: i64 = 3_600;
const DAY: i64 = 24 * HOUR;

#[test]
fn a_clock_outside_the_cas_validity_is_refused_and_nothing_is_changed() {
    let home = Cluster::new().stop();
    for wrong_by in [-30 * DAY, 20 * 365 * DAY] {
        let before = contents(&home.state());
        home.set_clock(wrong_by);
        let said = home.run(&["up"]);
        assert_eq!(said.code, Some(1), "{said:#?}");
        assert!(said.stderr.contains("the current time is"), "{said:#?}");
        // Only the lock file, which holds the last process ID, may change.
        let mut changed = contents(&home.state());
        changed.retain(|path, content| before.get(path) != Some(content));
        assert!(changed.keys().all(|path| path.ends_with("lock")), "{:?}", changed.keys());
    }
    home.set_clock(0);
    Cluster::from_parts(home, &[]).keys_verify();
}

pub(crate) fn a_clock_jump_stops_no_server_and_loses_no_request() {
    // The CA is a day old, so that it is still valid when the clock is two hours behind.
    let home = Home::new();
    home.set_clock(-DAY);
    let mut cluster = Cluster::from_parts(home, &[]);
    let servers = cluster.home().processes().servers();
    let writing = cluster.start_writing();
    for wrong_by in [2 * HOUR, 10 * DAY, 0, -2 * HOUR] {
        cluster.home().set_clock(wrong_by);
        // Give every reconciler a few rounds in which to react.
        writing.wait_for(100);
        cluster.wait_until_ready();
    }
    cluster.home().set_clock(-30 * DAY);
    let status =
        cluster.wait_for("reporting the clock problem", |_, status| status.phase == "Degraded");
    assert!(status.reason.contains("the current time is"), "{status:#?}");
    writing.wait_for(100);
    cluster.home().set_clock(0);
    cluster.wait_until_ready();
    let journal = writing.stop();
    assert_eq!(cluster.faults_of(&journal), []);
    assert_eq!(cluster.home().processes().servers(), servers, "a server was ended");
}
