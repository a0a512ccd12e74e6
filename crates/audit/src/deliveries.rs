//! The progress of all forwarders in a process, as metrics and as a condition.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use prometheus_client::metrics::MetricType;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use vaultyard_model::ServerName;
use vaultyard_model::cluster::{AuditDevice, AuditKind};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_plan::audit::{DeviceHealth, problem};

/// How long a shutdown waits for the last entries to be delivered.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);
/// The interval between updates of the condition.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// The delivery of one server's entries to one device.
#[derive(Debug, Clone)]
pub(crate) struct DeviceProgress {
    pub(crate) device: AuditDevice,
    /// The error of the last attempt, if it failed.
    pub(crate) error: Option<String>,
    /// The device has all entries from before this time, or was declared at this time.
    pub(crate) caught_up: Instant,
    pub(crate) last_gap: Option<Instant>,
    pub(crate) pending_bytes: u64,
    pub(crate) delivered: u64,
    pub(crate) gaps: u64,
}

impl DeviceProgress {
    /// Returns the progress of a device to which nothing has been sent yet.
    pub(crate) fn new(device: AuditDevice) -> Self {
        Self {
            device,
            error: None,
            caught_up: Instant::now(),
            last_gap: None,
            pending_bytes: 0,
            delivered: 0,
            gaps: 0,
        }
    }
}

/// The progress of each server and device. As a collector, it exports the metrics `audit_*`.
#[derive(Debug, Clone, Default)]
pub struct Deliveries(pub(crate) watch::Sender<BTreeMap<(ServerName, AuditKind), DeviceProgress>>);

impl Deliveries {
    /// Waits briefly until every working device has the entries that were written so far.
    pub async fn flush(&self) {
        let (now, mut all) = (Instant::now(), self.0.subscribe());
        let flushed =
            all.wait_for(|all| all.values().all(|it| it.error.is_some() || it.caught_up >= now));
        timeout(FLUSH_TIMEOUT, flushed).await.ok();
    }

    /// Returns the reconciler that reports on this server's devices.
    pub fn reporter(&self, server: &ServerName) -> AuditReporter {
        AuditReporter { deliveries: self.clone(), server: server.clone() }
    }
}

impl Collector for Deliveries {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let all = self.0.borrow().clone();
        if all.is_empty() {
            return Ok(());
        }
        let mut family = |name, help, kind, value: fn(&DeviceProgress) -> u64| {
            let mut family = encoder.encode_descriptor(name, help, None, kind)?;
            all.iter().try_for_each(|((server, device), progress)| {
                let labels = [("server", server.as_str()), ("device", device.as_str())];
                let (mut series, value) = (family.encode_family(&labels)?, value(progress));
                match kind {
                    MetricType::Counter => {
                        series.encode_counter::<[(&str, &str); 0], _, u64>(&value, None)
                    }
                    _ => series.encode_gauge(&i64::try_from(value).unwrap_or(i64::MAX)),
                }
            })
        };
        let help = "Whether the last attempt to deliver audit entries to the device succeeded";
        family("audit_device_up", help, MetricType::Gauge, |it| it.error.is_none().into())?;
        let help =
            "Audit entries on the server's volume that the device has not received yet, in bytes";
        family("audit_pending_bytes", help, MetricType::Gauge, |it| it.pending_bytes)?;
        let help = "Audit entries that were delivered to the device";
        family("audit_delivered_entries", help, MetricType::Counter, |it| it.delivered)?;
        let help = "How often audit entries were dropped before the device received them";
        family("audit_gaps", help, MetricType::Counter, |it| it.gaps)
    }
}

/// The reconciler behind the condition `AuditDelivered`. It only reports, so a slow device cannot delay it.
pub struct AuditReporter {
    deliveries: Deliveries,
    server: ServerName,
}

impl AuditReporter {
    /// Returns why the server's entries are not being delivered.
    pub fn problem(&self) -> Option<Waiting> {
        problem(&self.server, &self.devices())
    }

    fn devices(&self) -> Vec<DeviceHealth> {
        let all = self.deliveries.0.borrow();
        let own = all.iter().filter(|((server, _), _)| *server == self.server);
        own.map(|(_, it)| DeviceHealth {
            device: it.device.clone(),
            error: it.error.clone(),
            behind_for: it.caught_up.elapsed(),
            since_loss: it.last_gap.map(|at| at.elapsed()),
        })
        .collect()
    }
}

#[async_trait]
impl Reconciler for AuditReporter {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        ReconcileOutcome { did: None, waiting: self.problem(), next: REPORT_INTERVAL }
    }

    fn found(&self) -> Option<String> {
        let devices: Vec<_> = self.devices().iter().map(|it| it.device.to_string()).collect();
        (!devices.is_empty())
            .then(|| format!("the audit log is delivered to {}", devices.join(", ")))
    }
}

#[cfg(test)]
mod tests {
    use prometheus_client::encoding::text::encode;
    use prometheus_client::registry::Registry;
    use vaultyard_testkit::{generated, sample};

    use super::*;

    #[test]
    fn the_manual_lists_every_metric() {
        let progress = DeviceProgress::new(AuditDevice::Stdout);
        let key = (sample::cluster(1).name.server(0), progress.device.kind());
        let mut registry = Registry::with_prefix("vaultyard");
        registry
            .register_collector(Box::new(Deliveries(watch::Sender::new([(key, progress)].into()))));
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        generated::metrics("audit metrics", &text);
    }
}
