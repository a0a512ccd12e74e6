//! Generates the list of metrics in `docs/monitoring.md` from the registries that export them.

use std::collections::BTreeSet;

use tokio::sync::watch;
use vaultyard_api::Listed;
use vaultyard_model::status::{Condition, Phase, Status};
use vaultyard_model::storage::StorageUsage;
use vaultyard_runtime::metrics::Conditions;
use vaultyard_runtime::metrics::server::{ServerSample, prometheus_text};
use vaultyard_runtime::metrics::snapshots::SnapshotTimes;
use vaultyard_testkit::{generated, sample};

use super::*;

/// Returns a registry in which every metric has a value.
fn everything() -> Registry {
    let mut registry = Registry::with_prefix("vaultyard");
    let (name, observed) = (sample::cluster(3).name, sample::observed(3));
    let usage = StorageUsage {
        size_bytes: Some(1),
        reclaimable_bytes: Some(1),
        leases: Some(1),
        tokens: Some(1),
    };
    ServerSample {
        name: &name.server(0),
        observed: Some(&observed),
        usage: Some(usage),
        volume_bytes: Some(1),
    }
    .register(&mut registry, Some(false));
    vaultyard_proxy::Metrics::register(&mut registry);
    controller(&mut registry, "vault-cluster-controller", true, &Counter::default());
    let status = Status {
        name,
        target: "local",
        phase: Phase::Ready,
        reason: String::new(),
        address: String::new(),
        servers: Vec::new(),
        controllers: Vec::new(),
        conditions: vec![Condition {
            kind: "Ready",
            holds: true,
            reason: "Ready",
            message: String::new(),
        }],
    };
    registry.register_collector(Box::new(Conditions(watch::channel(Some(status)).1)));
    let snapshot = Listed {
        name: String::new(),
        bytes: 1,
        fault: None,
        taken: Some(Timestamp::UNIX_EPOCH.to_string()),
        server: None,
        version: None,
        scheduled: true,
        proven: Some(Timestamp::UNIX_EPOCH.to_string()),
        bucket: None,
    };
    registry.register_collector(Box::new(SnapshotTimes(watch::channel(Some(vec![snapshot])).1)));
    registry
}

#[test]
fn the_manual_lists_every_metric() {
    let text = prometheus_text(&everything());
    let row = |family: &str| {
        let mut lines = family.lines();
        let (name, help) = lines.next().unwrap().split_once(' ').unwrap();
        let kind = lines.next().unwrap().rsplit(' ').next().unwrap();
        let pairs =
            lines.filter_map(|line| line.split_once('{')).flat_map(|(_, pairs)| pairs.split(','));
        let labels =
            pairs.filter_map(|pair| pair.split_once('=')).filter(|(label, _)| *label != "le");
        let labels =
            Vec::from_iter(BTreeSet::from_iter(labels.map(|(label, _)| format!("`{label}`"))));
        format!("| `{name}` | {kind} | {} | {}. |\n", labels.join(", "), help.trim_end_matches('.'))
    };
    let rows = String::from_iter(BTreeSet::from_iter(text.split("# HELP ").skip(1).map(row)));
    let table = format!("| metric | type | labels | description |\n|---|---|---|---|\n{rows}");
    generated::section("monitoring.md", "metrics", &table);
}
