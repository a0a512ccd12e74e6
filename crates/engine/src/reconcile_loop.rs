//! Runs a reconciler in rounds, each after the delay that it requested or when something changes.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tracing::{debug, warn};
use vaultyard_model::ServerName;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::reconciler::{Reconciler, Report, Waiting};
use vaultyard_plan::reconcilers::Row;

use crate::reports::ReportReceiver;

/// The reconcilers of one cluster or server, each in its own task.
pub struct Running {
    /// The tasks. They exit only after `stop` is set and their current round is finished.
    pub tasks: JoinSet<()>,
    /// The signal that stops all tasks.
    pub stop: watch::Sender<bool>,
    /// Their reports.
    pub report_receivers: Vec<ReportReceiver>,
    clock: Arc<dyn Clock>,
}

impl Running {
    /// Creates an empty set.
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self {
            tasks: JoinSet::new(),
            stop: watch::channel(false).0,
            report_receivers: Vec::new(),
            clock,
        }
    }

    /// Starts the reconciler for a row. `server` is set if one runs per server. `wake` is as in [`keep`].
    pub fn start<T: Clone + Send + Sync + 'static>(
        &mut self,
        row: &'static Row,
        server: Option<&ServerName>,
        reconciler: impl Reconciler + 'static,
        wake: watch::Receiver<T>,
    ) -> watch::Receiver<Report> {
        let (publish, report) = watch::channel(Report::default());
        let (clock, stop) = (self.clock.clone(), self.stop.subscribe());
        self.tasks.spawn(keep(row.name, Box::new(reconciler), wake, publish, clock, stop));
        self.report_receivers.push(ReportReceiver {
            row,
            server: server.cloned(),
            report: report.clone(),
        });
        report
    }

    /// Subscribes to a row's report. A reconciler that was not started never completes a round.
    pub fn report(&self, row: &Row) -> watch::Receiver<Report> {
        let receiver = self.report_receivers.iter().find(|receiver| receiver.row.name == row.name);
        receiver
            .map_or_else(|| watch::channel(Report::default()).1, |receiver| receiver.report.clone())
    }
}

/// The minimum delay after an idle round, which prevents a busy loop.
const SHORTEST_PAUSE: Duration = Duration::from_millis(5);

/// Runs `reconciler` until `stop` is set, always finishing the current round. A change of `wake` starts a round early.
/// Dropping its sender does not stop the loop.
pub async fn keep<T: Clone + Send + Sync>(
    name: &str,
    mut reconciler: Box<dyn Reconciler>,
    mut wake: watch::Receiver<T>,
    report: watch::Sender<Report>,
    clock: Arc<dyn Clock>,
    mut stop: watch::Receiver<bool>,
) {
    while !*stop.borrow_and_update() {
        wake.mark_unchanged();
        let round = reconciler.reconcile(clock.now()).await;
        if let Some(step) = round.did {
            debug!(reconciler = name, step, "done");
        }
        note(name, &report, round.waiting, reconciler.as_ref(), clock.now());
        let pause = if round.did.is_some() { round.next } else { round.next.max(SHORTEST_PAUSE) };
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            Ok(()) = wake.changed() => {}
            Ok(()) = stop.changed() => {}
        }
    }
}

/// Publishes a round's result, and logs each new reason once.
fn note(
    name: &str,
    report: &watch::Sender<Report>,
    waiting: Option<Waiting>,
    reconciler: &dyn Reconciler,
    now: Timestamp,
) {
    let (found, storage) = (reconciler.found(), reconciler.storage());
    report.send_if_modified(|last| {
        let news = last.waiting != waiting || !last.begun;
        let found_news = last.found != found || last.storage != storage;
        if let Some(waiting) = waiting.as_ref().filter(|_| news) {
            if waiting.stuck {
                warn!(reconciler = name, "cannot continue: {}", waiting.reason);
            } else {
                debug!(reconciler = name, "waiting: {}", waiting.reason);
            }
        }
        if waiting.is_none() {
            last.last_success = Some(now);
        }
        last.waiting = waiting;
        (last.found, last.storage, last.begun) = (found, storage, true);
        news || found_news
    });
}
