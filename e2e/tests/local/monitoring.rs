//! The files of `render --monitoring` work with a real Prometheus.

mod rules;

use std::path::Path;

use vaultyard_e2e::prometheus::{DiscardingCollector, Prometheus, begin_root_generation};
use vaultyard_e2e::{Cluster, Home, SERVERS};
use vaultyard_testkit::parts;

#[test]
fn prometheus_fills_the_dashboard_and_fires_the_right_alerts() {
    monitor(Home::new(), "replicas: 3");
}

pub(crate) fn prometheus_monitors_vault_too() {
    let (home, version) = (Home::new(), vaultyard_e2e::vault_version());
    home.has_vault(&version);
    monitor(home, &format!("software: vault, version: {version}"));
}

/// `servers` has the fields of `spec.servers`.
fn monitor(home: Home, servers: &str) {
    let collector = DiscardingCollector::start(home.address().into());
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{{servers}}}\n{}",
        collector.spec()
    );
    let _ = home.write("vaultyard.yaml", &document);
    let home = Cluster::from_parts(home, &[]).stop();
    let directory = |server: &str| home.state().join("servers").join(server);
    let disks = SERVERS.map(|server| (server, home.put_on_a_disk(&directory(server), 400)));
    let mut cluster = Cluster::from_parts(home, &[]);
    let leader = cluster.leader();
    let home = cluster.home();
    let render = |kind: &str| home.run(&["render", "--monitoring", kind]).done();
    parts::require("prometheus");
    let prometheus = Prometheus::start(Path::new("prometheus"), home.address(), render);
    let _ = home.run(&["snapshot", "take"]).done();
    let _ = home.run(&["snapshot", "verify", "--restore"]).done();
    prometheus.expect_healthy("vault");

    drop(collector);
    let _ = home.run(&["keys", "generate-root", "--yes", "vault"]).done();
    begin_root_generation(&home.state().join("servers").join(&leader).join("admin.sock"));
    for alert in ["RootTokenGenerating", "RootTokenCreated", "RootTokenInUse", "AuditNotDelivered"]
    {
        prometheus.expect_alert(&format!("Vaultyard{alert}"), "");
    }

    // The keys are checked every ten minutes.
    let _ = home.shell(&format!("rm '{}'/keys/keys-*", home.state().display())).done();
    home.set_clock(601);
    prometheus.expect_alert("VaultyardKeysUnreadable", "");
    prometheus.expect_answer("Keys readable", 0);

    let _ = crate::disk::fill(&disks, &leader);
    for alert in ["AuditFailing", "VolumeFull", "VolumeFillingUp"] {
        prometheus.expect_alert(&format!("Vaultyard{alert}"), &format!(r#"instance="{leader}""#));
    }
}
