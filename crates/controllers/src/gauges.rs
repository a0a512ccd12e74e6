//! The metrics of unsealers, proxies and controllers.

use jiff::Timestamp;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Holder {
    certificate: String,
}

/// The expiry times of the served certificates.
#[derive(Clone, Default)]
pub(crate) struct Expiries(Family<Holder, Gauge>);

impl Expiries {
    /// Registers the gauges.
    pub(crate) fn register(registry: &mut Registry) -> Self {
        let all = Self::default();
        registry.register(
            "certificate_expiry_timestamp_seconds",
            "When the served certificate expires, in seconds since 1970",
            all.0.clone(),
        );
        all
    }

    /// Sets the expiry time of the certificate that `holder` serves.
    pub(crate) fn set(&self, holder: &str, until: Timestamp) {
        let holder = Holder { certificate: holder.to_owned() };
        self.0.get_or_create(&holder).set(until.as_second());
    }
}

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
mod tests;
