//! Restores the newest snapshot into a temporary server on the document's schedule. A restore outlasts a round, so it
//! runs in a separate task, which stops and cleans up when the reconciler is dropped.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tracing::{info, warn};
use vaultyard_keys::record::Generation;
use vaultyard_model::cluster::Snapshots;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::schedule::{filter_by_generation, is_due, last_verified};

use super::snapshot_schedule::Taking;
use super::{Ports, never};
use crate::failure::{Failure, failed};
use crate::stops::Stops;

/// The poll interval during a restore.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The longest interval between checks for a due test.
const RECHECK_INTERVAL: Duration = Duration::from_secs(60);
/// The longest delay before a failed test is retried.
const TRY_AGAIN: Duration = Duration::from_secs(3600);
/// The divisor of the test interval that caps the recheck interval and the retry delay.
const PART: u32 = 10;

/// The target that runs a cluster's restore tests.
#[async_trait]
pub trait Restoring: Send + Sync {
    /// Restores a snapshot into a temporary server and records it as verified. Cleans up even when `stopped`.
    async fn restore(&self, name: &Name, stopped: Stops) -> Result<(), Failure>;

    /// Returns whether another instance takes over when the leader changes.
    fn is_one_of_several(&self) -> bool {
        true
    }
}

/// The reconciler for scheduled restore tests.
pub(super) struct RestoreTestReconciler {
    wanted: watch::Receiver<Snapshots>,
    taking: Arc<dyn Taking>,
    restoring: Arc<dyn Restoring>,
    /// The cluster's key generation, cached because reading it may call a service.
    ours: Option<Generation>,
    under_way: Option<UnderWay>,
    /// The time and error of the last failed test.
    failed: Option<(Timestamp, String)>,
    found: Option<String>,
}

/// A running restore test. Dropping this stops it.
struct UnderWay {
    name: Name,
    done: JoinHandle<Result<(), Failure>>,
    _stop: watch::Sender<bool>,
}

pub(super) fn build(ports: &Ports) -> (RestoreTestReconciler, watch::Receiver<()>) {
    let Ports { snapshots, taking, restoring, .. } = ports.clone();
    (RestoreTestReconciler::new(snapshots, taking, restoring), never())
}

impl RestoreTestReconciler {
    fn new(
        wanted: watch::Receiver<Snapshots>,
        taking: Arc<dyn Taking>,
        restoring: Arc<dyn Restoring>,
    ) -> Self {
        Self { wanted, taking, restoring, ours: None, under_way: None, failed: None, found: None }
    }

    /// Advances the restore test. Returns the reason if no snapshot has been verified.
    async fn advance(
        &mut self,
        interval: Duration,
        now: Timestamp,
    ) -> Result<Option<String>, Failure> {
        self.note_end(now).await;
        if self.under_way.is_none() {
            self.look(interval, now).await?;
        }
        Ok(match (&self.failed, &self.found, &self.under_way) {
            (Some((_, why)), ..) => Some(why.clone()),
            (None, Some(_), _) => None,
            (None, None, Some(UnderWay { name, .. })) => {
                Some(format!("restoring snapshot {name} into a temporary server"))
            }
            (None, None, None) => Some("there is no snapshot to restore yet".to_owned()),
        })
    }

    /// Lists the snapshots, and starts testing the newest if a test is due.
    async fn look(&mut self, interval: Duration, now: Timestamp) -> Result<(), Failure> {
        let ours = match self.ours.take() {
            Some(known) => known,
            None => self.taking.generation().await?,
        };
        let ours = self.ours.insert(ours);
        let all =
            filter_by_generation(self.taking.repository().list().await.map_err(failed)?, ours);
        let last_test = last_verified(&all, now);
        self.found = last_test.map(|(name, at)| {
            format!("snapshot {name} was restored at {at}, and its data was read")
        });
        // A manual test may have succeeded since the failure.
        self.failed.take_if(|(failed, _)| last_test.is_some_and(|(_, at)| at > *failed));
        let tried = self.failed.as_ref().map(|(at, _)| *at);
        let due = is_due(last_test.map(|(_, at)| at), interval, now)
            && is_due(tried, TRY_AGAIN.min(interval / PART), now);
        if let Some(newest) = all.last().filter(|_| due) {
            let name = newest.name.clone();
            info!(%name, "testing the snapshot by restoring it into a temporary server");
            self.under_way = Some(self.begin(name));
        }
        Ok(())
    }

    fn begin(&self, name: Name) -> UnderWay {
        let (stop, stopped) = watch::channel(false);
        let (restoring, snapshot) = (self.restoring.clone(), name.clone());
        let restore =
            async move { restoring.restore(&snapshot, Stops::from_channel(stopped)).await };
        UnderWay { name, done: tokio::spawn(restore), _stop: stop }
    }

    /// Records the result of a finished restore.
    async fn note_end(&mut self, now: Timestamp) {
        let Some(UnderWay { name, done, .. }) =
            self.under_way.take_if(|under_way| under_way.done.is_finished())
        else {
            return;
        };
        match done.await.map_err(failed).and_then(|done| done) {
            Ok(()) => {
                info!(%name, "the snapshot was restored, and its data was read");
                self.failed = None;
            }
            Err(failure) => {
                let why = format!("cannot restore snapshot {name}: {}", failure.in_full());
                warn!("{why}");
                self.failed = Some((now, why));
            }
        }
    }
}

#[async_trait]
impl Reconciler for RestoreTestReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let interval = self.wanted.borrow().restore_test;
        let Some(interval) = interval.filter(|_| self.taking.is_mine()) else {
            // The new leader's instance takes over. A sole instance continues through a brief loss of the leader.
            let stops = interval.is_none() || self.restoring.is_one_of_several();
            self.under_way.take_if(|it| stops || it.done.is_finished());
            self.found = None;
            let reason = "waiting for the server to become the leader".to_owned();
            let waiting = interval.map(|_| Waiting { reason, stuck: false });
            return ReconcileOutcome { did: None, waiting, next: POLL_INTERVAL };
        };
        let why = match self.advance(interval, now).await {
            Ok(why) => why,
            Err(failure) => Some(format!("cannot run a restore test: {}", failure.message())),
        };
        let next = if self.under_way.is_some() {
            POLL_INTERVAL
        } else {
            RECHECK_INTERVAL.min(interval / PART)
        };
        let waiting = why.map(|reason| Waiting { reason, stuck: false });
        ReconcileOutcome { did: None, waiting, next }
    }

    fn found(&self) -> Option<String> {
        self.found.clone()
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::cluster::Store;
    use vaultyard_snapshots::repository::SnapshotRepository;
    use vaultyard_snapshots::take::Taken;

    use super::*;

    /// A cluster without a known leader, whose restores last until they are stopped.
    struct NoLeader {
        several: bool,
    }

    #[async_trait]
    impl Taking for NoLeader {
        fn is_mine(&self) -> bool {
            false
        }

        fn repository(&self) -> Arc<SnapshotRepository> {
            unreachable!("nothing is listed without a leader")
        }

        async fn generation(&self) -> Result<Generation, Failure> {
            unreachable!("no key is read without a leader")
        }

        async fn take_scheduled(&self, _: Timestamp) -> Result<Taken, Failure> {
            unreachable!("this reconciler takes none")
        }
    }

    #[async_trait]
    impl Restoring for NoLeader {
        async fn restore(&self, _: &Name, mut stopped: Stops) -> Result<(), Failure> {
            stopped.next().await;
            Ok(())
        }

        fn is_one_of_several(&self) -> bool {
            self.several
        }
    }

    #[tokio::test]
    async fn a_wanted_restore_survives_a_leader_change_and_is_not_taken_over() {
        let (now, wanted) = (Timestamp::UNIX_EPOCH, Some(TRY_AGAIN));
        for (several, restore_test, goes_on) in
            [(false, wanted, true), (true, wanted, false), (false, None, false)]
        {
            let declared = Snapshots {
                interval: None,
                retain: 1,
                restore_test,
                store: Store::Directory { path: None },
            };
            let cluster = Arc::new(NoLeader { several });
            let mut reconciler =
                RestoreTestReconciler::new(watch::channel(declared).1, cluster.clone(), cluster);
            reconciler.under_way = Some(reconciler.begin(Name::at(now)));
            reconciler.reconcile(now).await;
            assert_eq!(reconciler.under_way.is_some(), goes_on, "{several} {restore_test:?}");
        }
    }
}
