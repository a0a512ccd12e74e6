//! When a controller dies, the other replica takes over and finishes its work.

use std::time::{Duration, Instant};

use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::wait;

/// Timeout for a failover after a kill, which waits for the Lease to expire.
const AFTER_A_KILL: Duration = Duration::from_secs(15);
/// Timeout for a failover after the Lease is released. The goal is two seconds; the rest allows for a busy machine.
const IN_ORDER: Duration = Duration::from_secs(10);

pub(crate) fn another_takes_over_after_a_kill_and_at_once_after_a_clean_shutdown(cluster: &Kube) {
    cluster.survives(hand_over_and_come_back);
}

#[track_caller]
fn hand_over_and_come_back(cluster: &Kube) {
    let leading = |cluster: &Kube| cluster.leading("cluster-controller");
    let other_than = |before: &str, within: Duration| {
        let before = before.to_owned();
        wait("another controller leads", within + Duration::from_secs(5), || {
            leading(cluster).filter(|now| *now != before)
        })
    };
    let first = leading(cluster).expect("a controller leads");
    let began = Instant::now();
    cluster.kill_pod(&cluster.operations(), &first, "controller");
    // The killed container restarts under the same pod name. Force-delete it, so that the other replica takes over.
    let words = ["delete", "pod", &first, "--force", "--grace-period=0"];
    let _ = cluster.kubectl_in(&cluster.operations(), &words);
    let second = other_than(&first, AFTER_A_KILL);
    assert!(began.elapsed() < AFTER_A_KILL + IN_ORDER, "{:?}", began.elapsed());

    // Wait for a replica that can take over.
    let deployment = format!("{}-cluster-controller", cluster.name());
    let words = ["rollout", "status", "deployment", &deployment, "--timeout=120s"];
    let _ = cluster.kubectl_in(&cluster.operations(), &words);
    let began = Instant::now();
    let words = ["delete", "pod", &second, "--wait=false"];
    let _ = cluster.kubectl_in(&cluster.operations(), &words);
    let _ = other_than(&second, IN_ORDER);
    println!("another controller led {:.1} s after an orderly end", began.elapsed().as_secs_f64());
    assert!(began.elapsed() < IN_ORDER, "{:?}", began.elapsed());
    let _ = cluster.wait_until_ready();

    // With no controller left, the last status is reported as stale.
    let scale = |replicas: &str| {
        let words = ["scale", "deployment", &deployment, "--replicas", replicas];
        let _ = cluster.kubectl_in(&cluster.operations(), &words);
    };
    scale("0");
    let status = cluster.wait_for("reported as stale", |status| status.phase == "Unknown");
    assert!(status.reason.contains("no cluster controller"), "{}", status.reason);
    assert_eq!(status.holds("Ready"), Some(false));
    scale("2");
}
