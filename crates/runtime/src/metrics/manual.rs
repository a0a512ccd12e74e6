//! Generates the list of metrics in `docs/monitoring.md` from the registries that export them.

use jiff::Timestamp;
use vaultyard_api::Listed;
use vaultyard_certificates::inspect::Certificate;
use vaultyard_model::status::{ConditionType, Phase};
use vaultyard_model::storage::StorageUsage;
use vaultyard_testkit::{generated, sample};

use super::server::ServerSample;
use super::snapshots::SnapshotTimes;
use super::*;
use crate::expiry::{Expiries, Expiry, Replacement};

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
    let certificate = Certificate {
        subject: String::new(),
        common_name: None,
        issuer: String::new(),
        sans: Vec::new(),
        serial: String::new(),
        not_before: Timestamp::UNIX_EPOCH,
        not_after: observed.at,
        is_ca: true,
        usages: Vec::new(),
        fingerprint: String::new(),
    };
    let expiries = Expiries::default();
    expiries.set(vec![Expiry::new("ca", Replacement::Rotation, &certificate)]);
    registry.register_collector(Box::new(expiries));
    let status = Status {
        name,
        target: "local",
        phase: Phase::Ready,
        reason: String::new(),
        address: String::new(),
        servers: Vec::new(),
        controllers: Vec::new(),
        conditions: vec![Condition::new(ConditionType::Ready, true, "Ready", String::new())],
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
    let mut text = String::new();
    encode(&mut text, &everything()).unwrap();
    generated::metrics("metrics", &text);
}
