//! The metrics of controllers.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Led {
    lease: String,
}

/// Registers whether this controller pod is the leader, and how often it has corrected drift.
pub fn controller(registry: &mut Registry, lease: &str, leads: bool, corrected: &Counter) {
    let turn = Family::<Led, Gauge>::default();
    turn.get_or_create(&Led { lease: lease.to_owned() }).set(i64::from(leads));
    registry.register("controller_leads", "Whether this pod holds the Lease and is active", turn);
    registry.register(
        "drift_corrected",
        "How often this pod has restored an object that was changed or deleted externally",
        corrected.clone(),
    );
}

#[cfg(test)]
mod tests {
    use prometheus_client::encoding::text::encode;

    use super::*;

    #[test]
    fn the_manual_lists_every_metric() {
        let mut registry = Registry::with_prefix("vaultyard");
        controller(&mut registry, "vault-cluster-controller", true, &Counter::default());
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        vaultyard_testkit::generated::metrics("controller metrics", &text);
    }
}
