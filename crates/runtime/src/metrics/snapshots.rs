//! The times of the newest snapshots.

use std::fmt;

use jiff::Timestamp;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::gauge::ConstGauge;
use tokio::sync::watch;
use vaultyard_api::Listed;
use vaultyard_model::port::clock::Clock;

use crate::system::SystemClock;

/// A collector that exports when the newest snapshot of a listing was taken, and the newest restore-tested one. A gauge
/// is omitted if there is no such snapshot.
#[derive(Debug)]
pub struct SnapshotTimes(pub watch::Receiver<Option<Vec<Listed>>>);

/// Returns both times. Future timestamps come from a wrong clock and are ignored.
fn newest(all: &[Listed], now: Timestamp) -> [Option<Timestamp>; 2] {
    let taken = |it: &Listed| it.taken_at().filter(|at| *at <= now);
    let whole = || all.iter().filter(|it| it.fault.is_none());
    let proven = whole().filter(|it| it.proven.is_some());
    [whole().filter_map(taken).max(), proven.filter_map(taken).max()]
}

impl Collector for SnapshotTimes {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let [taken, proven] =
            newest(self.0.borrow().as_deref().unwrap_or_default(), SystemClock.now());
        for (name, help, time) in [
            (
                "snapshot_taken_timestamp_seconds",
                "When the newest snapshot was taken, in seconds since 1970",
                taken,
            ),
            (
                "snapshot_proven_timestamp_seconds",
                "When the newest snapshot that passed a restore test was taken, in seconds since 1970",
                proven,
            ),
        ] {
            let Some(time) = time else { continue };
            let gauge = ConstGauge::new(time.as_second());
            gauge.encode(encoder.encode_descriptor(name, help, None, MetricType::Gauge)?)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(taken: &str, proven: bool, fault: Option<&str>) -> Listed {
        Listed {
            name: "20261130T000000Z".to_owned(),
            bytes: 1,
            fault: fault.map(str::to_owned),
            taken: Some(taken.to_owned()),
            server: None,
            version: None,
            scheduled: true,
            proven: proven.then(|| "2026-11-30T09:00:00Z".to_owned()),
            bucket: None,
        }
    }

    #[test]
    fn damaged_snapshots_and_those_from_the_future_do_not_count() {
        let all = [
            kept("1970-01-01T00:02:00Z", true, None),
            kept("1970-01-01T00:03:00Z", false, None),
            kept("1970-01-01T00:01:00Z", true, None),
            kept("1970-01-01T00:04:00Z", true, Some("it is cut off")),
            kept("1971-01-01T00:00:00Z", true, None),
        ];
        let now = Timestamp::from_second(1000).unwrap();
        let seconds = |all| newest(all, now).map(|time| time.map(Timestamp::as_second));
        assert_eq!(seconds(&all[..]), [Some(180), Some(120)]);
        assert_eq!(seconds(&all[1..2]), [Some(180), None]);
        assert_eq!(seconds(&[]), [None, None]);
    }
}
