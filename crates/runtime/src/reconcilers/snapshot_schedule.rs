//! Takes snapshots on the document's schedule, and deletes those beyond the retention limit.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tracing::{info, warn};
use vaultyard_keys::record::Generation;
use vaultyard_model::cluster::Snapshots;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_snapshots::folder::StoredSnapshot;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::schedule::{counting, is_due, newest, surplus};
use vaultyard_snapshots::take::Taken;

use super::{Ports, never};
use crate::failure::{Failure, failed};

/// The interval between checks for a due or requested snapshot.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The interval for a remote store. It is shorter if snapshots are more frequent.
const REMOTE_POLL_INTERVAL: Duration = Duration::from_secs(60);
/// The longest retry delay. The first is short, because a new cluster's logins work only after a moment.
const AGAIN: Duration = Duration::from_secs(30);

/// The target that takes and stores a cluster's snapshots.
#[async_trait]
pub trait Taking: Send + Sync {
    /// Returns whether this process is currently responsible for taking snapshots.
    fn is_mine(&self) -> bool;

    /// Returns the snapshot repository.
    fn repository(&self) -> Arc<SnapshotRepository>;

    /// Returns the cluster's key generation, which identifies its snapshots.
    async fn generation(&self) -> Result<Generation, Failure>;

    /// Takes a scheduled snapshot.
    async fn take_scheduled(&self, now: Timestamp) -> Result<Taken, Failure>;
}

/// The reconciler for scheduled snapshots.
pub(super) struct ScheduleReconciler {
    wanted: watch::Receiver<Snapshots>,
    taking: Arc<dyn Taking>,
    /// The cluster's key generation, cached on first use.
    ours: Option<Generation>,
    retry_delay: Duration,
}

pub(super) fn build(ports: &Ports) -> (ScheduleReconciler, watch::Receiver<()>) {
    let (wanted, taking) = (ports.snapshots.clone(), ports.taking.clone());
    (ScheduleReconciler { wanted, taking, ours: None, retry_delay: POLL_INTERVAL }, never())
}

#[async_trait]
impl Reconciler for ScheduleReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let mut round = round_of(self.advance(now).await, self.retry_delay);
        self.retry_delay =
            if round.waiting.is_some() { AGAIN.min(self.retry_delay * 2) } else { POLL_INTERVAL };
        let interval = self.wanted.borrow().interval;
        if let (true, None, Some(interval)) =
            (self.taking.repository().is_elsewhere(), &round.waiting, interval)
        {
            round.next = REMOTE_POLL_INTERVAL.min(interval / 2).max(POLL_INTERVAL);
        }
        round
    }
}

/// Converts a snapshot result into a reconcile result. A failure is retried after `again`.
pub fn round_of(
    advanced: Result<Option<&'static str>, Failure>,
    again: Duration,
) -> ReconcileOutcome {
    match advanced {
        Ok(did) => ReconcileOutcome { did, waiting: None, next: POLL_INTERVAL },
        Err(failure) => {
            let reason = format!("cannot take a snapshot: {}", failure.message());
            warn!("{reason}");
            let waiting = Some(Waiting { reason, stuck: false });
            ReconcileOutcome { did: None, waiting, next: again }
        }
    }
}

impl ScheduleReconciler {
    async fn advance(&mut self, now: Timestamp) -> Result<Option<&'static str>, Failure> {
        let Snapshots { interval, retain, .. } = self.wanted.borrow().clone();
        let Some(interval) = interval else { return Ok(None) };
        let (repository, is_mine) = (self.taking.repository(), self.taking.is_mine());
        // A remote store is shared, and only one instance manages it.
        if repository.is_elsewhere() && !is_mine {
            return Ok(None);
        }
        if repository.is_elsewhere() && self.ours.is_none() {
            self.ours = Some(self.taking.generation().await?);
        }
        let ours = self.ours.as_ref().filter(|_| repository.is_elsewhere());
        let all = counting(repository.list().await.map_err(failed)?, ours);
        // A snapshot that cannot be deleted must not keep a new one from being taken.
        if is_mine && is_due(newest(&all, now), interval, now) {
            let taken = self.taking.take_scheduled(now).await?;
            info!(name = %taken.name, "a snapshot was taken");
            self.remove_surplus(&repository, &all, retain).await.ok();
            return Ok(Some("take-snapshot"));
        }
        self.remove_surplus(&repository, &all, retain).await.map(|()| None)
    }

    async fn remove_surplus(
        &self,
        repository: &SnapshotRepository,
        all: &[StoredSnapshot],
        retain: u16,
    ) -> Result<(), Failure> {
        for name in surplus(all, usize::from(retain)) {
            repository.remove(&name).await.map_err(failed)?;
            info!(%name, "deleted a snapshot beyond the retention limit");
        }
        Ok(())
    }
}
