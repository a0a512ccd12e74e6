//! Audit devices in a pod.

use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::{Collector, journal, wait};

/// Returns the part of a `spec` that sends the audit log to standard output and to this collector.
pub(crate) fn devices(collector: &Collector) -> String {
    format!("  audit: {{stdout: {{}}, socket: {{address: 'tcp://{}'}}}}\n", collector.address)
}

/// Expects a single server with [`devices`], and a collector that was never started.
pub(crate) fn entries_wait_for_the_collector_and_reach_every_device(
    cluster: &Kube,
    collector: &Collector,
) {
    let (access, server) = (cluster.access(), cluster.server(0));
    journal::provide(&access);
    journal::write_once(&access, "audited", "plain-value");
    let _ = cluster
        .wait_for("reported", |it| it.is_ready() && it.holds("AuditDelivered") == Some(false));
    collector.start();
    assert!(!collector.wait_for("/audited").contains("plain-value"));
    let _ = cluster.wait_for("delivered", |it| it.holds("AuditDelivered") == Some(true));
    wait("the entry is printed", Duration::from_secs(30), || {
        cluster
            .kubectl(&["logs", &server, "--container", "unsealer"])
            .contains("/audited")
            .then_some(())
    });
    let merged = cluster.vaultyard(&["logs", "--audit", "--tail", "1000"]).done();
    let entry = merged.lines().find(|line| line.contains("/audited")).unwrap();
    assert_eq!(serde_json::from_str::<Value>(entry).unwrap()["server"], server);
}
