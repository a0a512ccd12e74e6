//! The metrics of certificate expiry.

use std::fmt;

use jiff::Timestamp;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeLabelSet, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::watch;

use super::Expiry;

/// A collector that exports the certificates of the latest reading. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Expiries(watch::Sender<Vec<Expiry>>);

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    certificate: String,
}

impl Expiries {
    /// Replaces all certificates, so that one that is no longer used cannot fire an alert.
    pub fn set(&self, all: Vec<Expiry>) {
        self.0.send_replace(all);
    }
}

impl Collector for Expiries {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let all = self.0.borrow().clone();
        let mut gauge = |name, help, time: fn(&Expiry) -> Timestamp| {
            let family = Family::<Labels, Gauge>::default();
            for expiry in &all {
                let labels = Labels { certificate: expiry.name.clone() };
                family.get_or_create(&labels).set(time(expiry).as_second());
            }
            family.encode(encoder.encode_descriptor(name, help, None, MetricType::Gauge)?)
        };
        gauge(
            "certificate_expiry_timestamp_seconds",
            "When the certificate expires, in seconds since 1970",
            |expiry| expiry.not_after,
        )?;
        gauge(
            "certificate_warning_timestamp_seconds",
            "When the certificate needs attention unless it has been replaced, in seconds since 1970",
            Expiry::warning,
        )
    }
}
