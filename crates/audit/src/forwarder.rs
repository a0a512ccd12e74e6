//! Forwards one server's audit log. Each device has its own loop and position, so none waits for another. A position
//! advances only after a delivery, so an entry can arrive twice, but is not skipped.

use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};
use vaultyard_model::cluster::{AuditDevice, AuditKind};
use vaultyard_model::{Cluster, ServerName};

use crate::deliveries::{Deliveries, DeviceProgress};
use crate::log::{AuditLog, LogPage, LogPosition};
use crate::sink::{HeaderSecrets, Sink};

/// The interval between checks for new entries.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The upper bound of the delay after a failure, which starts at [`POLL_INTERVAL`] and doubles.
const LONGEST_BACKOFF: Duration = Duration::from_secs(8);
/// How long a device may take for one batch.
const SEND_TIMEOUT: Duration = Duration::from_secs(10);
/// How long secrets and CAs are used before they are read again. A failure shortens this.
const SINK_LIFETIME: Duration = Duration::from_secs(300);

const NO_STDOUT: &str = "`vaultyard up --detach` has no standard output; run `vaultyard up` in the foreground or under systemd";

/// The inputs of one server's forwarding.
pub struct Forwarder {
    /// The server.
    pub server: ServerName,
    /// Its audit log. The devices' positions are stored in the same directory.
    pub log: AuditLog,
    /// The declared cluster.
    pub cluster: watch::Receiver<Cluster>,
    /// Reads the values of HTTP headers.
    pub secrets: Arc<dyn HeaderSecrets>,
    /// Whether the standard output of this process leads anywhere.
    pub has_stdout: bool,
    /// Receives the progress.
    pub deliveries: Deliveries,
}

impl Forwarder {
    /// Forwards entries to the devices that are declared at the time, forever. Cancel safe.
    pub async fn run(self) {
        join_all(AuditKind::ALL.map(|kind| self.follow(kind))).await;
    }

    async fn follow(&self, kind: AuditKind) {
        let (mut cluster, mut active) = (self.cluster.clone(), None::<DeviceLoop<'_>>);
        loop {
            let declared = cluster.borrow_and_update().audit.device(kind).cloned();
            let pause = match declared {
                Some(device) => {
                    active.get_or_insert_with(|| DeviceLoop::new(self, &device)).round(device).await
                }
                None => {
                    active = None;
                    Duration::MAX
                }
            };
            tokio::select! {
                () = sleep(pause) => {}
                Ok(()) = cluster.changed() => {}
            }
        }
    }
}

/// The state of one device's loop.
struct DeviceLoop<'a> {
    forwarder: &'a Forwarder,
    progress: DeviceProgress,
    /// The device's sink, and when it was opened.
    sink: Option<(Sink, Instant)>,
    /// The position of the first undelivered entry; `None` for the oldest one.
    position: Option<LogPosition>,
    position_file: PathBuf,
    backoff: Duration,
}

impl<'a> DeviceLoop<'a> {
    fn new(forwarder: &'a Forwarder, device: &AuditDevice) -> Self {
        let position_file =
            forwarder.log.0.with_file_name(format!("audit-{}.position", device.kind().as_str()));
        // Without a readable position, everything is sent again.
        let position =
            std::fs::read_to_string(&position_file).ok().and_then(|text| text.parse().ok());
        let progress = DeviceProgress::new(device.clone());
        Self { forwarder, progress, sink: None, position, position_file, backoff: POLL_INTERVAL }
    }

    /// Delivers one batch, and returns the delay until the next.
    async fn round(&mut self, device: AuditDevice) -> Duration {
        if device != self.progress.device {
            (self.progress.device, self.sink, self.backoff) = (device, None, POLL_INTERVAL);
        }
        let result = self.deliver().await;
        self.report(result.clone().err());
        let next_backoff =
            if result.is_ok() { POLL_INTERVAL } else { LONGEST_BACKOFF.min(self.backoff * 2) };
        let backoff = std::mem::replace(&mut self.backoff, next_backoff);
        match result {
            Ok(()) if self.progress.pending_bytes > 0 => Duration::ZERO,
            Ok(()) => POLL_INTERVAL,
            Err(_) => backoff,
        }
    }

    async fn deliver(&mut self) -> Result<(), String> {
        let sink = self.open().await;
        // Read even without a sink, so that the backlog and gaps are reported.
        let began = Instant::now();
        let page = self.read(sink.as_ref().map_or(0, |(sink, _)| sink.batch_bytes())).await?;
        let (sink, opened) = sink?;
        if !page.entries.is_empty() {
            let mut sending = pin!(sink.send(&page.entries));
            let late = format!("it did not accept a batch within {} s", SEND_TIMEOUT.as_secs());
            match timeout(SEND_TIMEOUT, &mut sending).await {
                Ok(sent) => sent?,
                // A write to standard output cannot be cancelled.
                Err(_) if matches!(sink, Sink::Stdout) => {
                    self.report(Some(late));
                    sending.await?;
                }
                Err(_) => return Err(late),
            }
        }
        self.sink = Some((sink, opened));
        self.progress.delivered += page.entries.len() as u64;
        self.progress.pending_bytes = page.remaining_bytes;
        if page.remaining_bytes == 0 {
            self.progress.caught_up = began;
        }
        self.advance(page.end).await;
        Ok(())
    }

    async fn open(&mut self) -> Result<(Sink, Instant), String> {
        let (Forwarder { server, secrets, has_stdout, .. }, device) =
            (self.forwarder, &self.progress.device);
        match self.sink.take().filter(|(_, opened)| opened.elapsed() < SINK_LIFETIME) {
            Some(open) => Ok(open),
            None if *device == AuditDevice::Stdout && !has_stdout => Err(NO_STDOUT.to_owned()),
            None => Ok((Sink::open(device, server, &**secrets).await?, Instant::now())),
        }
    }

    async fn read(&mut self, bytes: u64) -> Result<LogPage, String> {
        let (log, from) = (self.forwarder.log.clone(), self.position);
        let page = blocking(move || log.read(from, bytes)).await;
        let page = page.map_err(|error| format!("cannot read the audit file: {error}"))?;
        if page.gap {
            self.progress.gaps += 1;
            self.progress.last_gap = Some(Instant::now());
        }
        self.progress.pending_bytes = page.pending_bytes;
        self.advance(page.start).await;
        self.publish();
        Ok(page)
    }

    /// Stores the position in place, which works on a full disk. It is not synced: an old one only repeats entries.
    async fn advance(&mut self, to: Option<LogPosition>) {
        let Some(position) = to.filter(|_| to != self.position) else { return };
        self.position = to;
        let path = self.position_file.clone();
        let stored = blocking(move || {
            let mut options = File::options();
            let file =
                options.write(true).create(true).mode(vaultyard_durable::PRIVATE).open(path)?;
            file.write_all_at(position.to_string().as_bytes(), 0)
        });
        if let Err(error) = stored.await {
            warn!("cannot write {}: {error}", self.position_file.display());
        }
    }

    /// Publishes the result of an attempt, and logs it if it has changed.
    fn report(&mut self, error: Option<String>) {
        let (server, device) = (&self.forwarder.server, &self.progress.device);
        match &error {
            _ if error == self.progress.error => {}
            Some(error) => warn!(%server, "cannot deliver audit entries to {device}: {error}"),
            None => info!(%server, "audit entries are delivered to {device} again"),
        }
        self.progress.error = error;
        self.publish();
    }

    fn key(&self) -> (ServerName, AuditKind) {
        (self.forwarder.server.clone(), self.progress.device.kind())
    }

    fn publish(&self) {
        self.forwarder
            .deliveries
            .0
            .send_modify(|all| drop(all.insert(self.key(), self.progress.clone())));
    }
}

impl Drop for DeviceLoop<'_> {
    fn drop(&mut self) {
        self.forwarder.deliveries.0.send_modify(|all| drop(all.remove(&self.key())));
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    spawn_blocking(work).await?
}

#[cfg(test)]
mod tests;
