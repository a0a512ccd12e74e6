//! Scaling up and down while clients write through the proxies.

use std::time::Duration;

use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::wait;

use super::rollouts::declared;

/// Scales to `replicas` under load and asserts that no write fails or is lost.
#[track_caller]
fn follows(cluster: &Kube, replicas: u8) {
    cluster.declare(&declared(&format!("replicas: {replicas}, ")));
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let applied = cluster.apply(&["--yes"]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.all_there_is());
    writing.wait_for(20);
    let journal = writing.stop();
    let status = cluster.wait_until_ready();
    assert_eq!(status.servers.len(), usize::from(replicas), "{status:#?}");
    assert!(status.servers.iter().all(|server| server.voter == Some(true)), "{status:#?}");
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
}

/// Five servers share three zones, so the existing ones get new scheduling rules first.
pub(crate) fn three_become_five_and_three_again(cluster: &Kube) {
    follows(cluster, 5);
    follows(cluster, 3);
}

/// Starts scaling to `replicas` without waiting for it to finish.
fn begins(cluster: &Kube, replicas: u8) {
    cluster.declare(&declared(&format!("replicas: {replicas}, ")));
    let late = cluster.apply_within("4s", &["--yes"]);
    assert_eq!(late.code, Some(4), "{late:#?}");
}

/// A superseded document is not applied further, and no step is left half done.
pub(crate) fn the_document_changes_while_scaling() {
    let cluster = Kube::declared_up(&declared("replicas: 1, "));
    begins(&cluster, 3);
    follows(&cluster, 1);
    follows(&cluster, 3);
    begins(&cluster, 1);
    follows(&cluster, 3);
}

/// A quota holds back the third server: first for good, and then until the document no longer has it.
pub(crate) fn scaling_is_reverted_while_the_last_server_joins() {
    let cluster = Kube::declared_up(&declared("replicas: 1, "));
    let _ = cluster.kubectl(&["create", "quota", "volumes", "--hard=persistentvolumeclaims=2"]);
    let status = || cluster.object(&["vaultcluster", cluster.name()]).unwrap()["status"].take();
    let is_held_back = || {
        begins(&cluster, 3);
        wait("the third server is joining", Duration::from_secs(120), || {
            (status()["coming"] == *cluster.server(2)).then_some(())
        });
    };
    is_held_back();
    follows(&cluster, 1);
    is_held_back();
    begins(&cluster, 1);
    let reverted = status();
    assert!(reverted["standing"] == 2 && reverted["leaving"].is_null(), "{reverted:#}");
    let _ = cluster.kubectl(&["delete", "quota", "volumes"]);
    follows(&cluster, 1);
}

pub(crate) fn a_single_server_becomes_three_and_one_again_without_a_failed_request() {
    let cluster = Kube::declared_up(&declared("replicas: 1, "));
    follows(&cluster, 3);
    follows(&cluster, 1);
    for ordinal in [1, 2] {
        let server = cluster.server(ordinal);
        wait(&format!("{server} is gone"), Duration::from_secs(60), || {
            cluster.object(&["pod", &server]).is_none().then_some(())
        });
        assert!(cluster.object(&["pvc", &format!("data-{server}")]).is_some(), "it is kept");
    }
    // A new server can start from the retained volume.
    follows(&cluster, 3);
}
