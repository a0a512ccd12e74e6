//! Reads one cluster: its status, proxies and snapshots, and its settings while a page shows them.

use std::sync::Arc;
use std::time::Duration;

use jiff::SignedDuration;
use serde_json::Value;
use tokio::time::{Instant, sleep};
use vaultyard_admin::changes::{Change, Tone, between};
use vaultyard_admin::{Activity, Caller, ClusterAdmin, Location};
use vaultyard_api::Status;
use vaultyard_model::Cluster;
use vaultyard_pipeline::Expectation;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::redact::Redactor;

use super::{INTERVAL, pause, within};
use crate::board::{Board, ClusterReadings, ClusterSample, Problem};

/// The time limit for one request, and the time of failures after which the kubeconfig is read again.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How long the settings are shown before they are read again. Each read is a login, and appears in the audit log.
const SETTINGS_INTERVAL: Duration = Duration::from_secs(30);
/// The time without a request after which the Access page counts as closed.
const SEARCH_LIFETIME: SignedDuration = SignedDuration::from_millis(1_500);
const SETTINGS_TIMEOUT: Duration = Duration::from_secs(120);
/// The number of changes to keep.
const MAX_ACTIVITY: usize = 20;

/// The watcher of one cluster.
pub(super) struct ClusterWatcher {
    board: Arc<Board>,
    name: String,
}

impl ClusterWatcher {
    pub(super) fn new(board: Arc<Board>, name: String) -> Self {
        Self { board, name }
    }

    /// Follows an environment to wherever its cluster is.
    pub(super) async fn follow_environment(&self) {
        let location = || self.expected(|it| it.location.clone());
        loop {
            let current = location();
            let moved = async {
                while location() == current {
                    sleep(INTERVAL / 4).await;
                }
            };
            match &current {
                Some(current) => {
                    tokio::select! { () = moved => {}, () = self.follow(current) => {} }
                }
                None => moved.await,
            }
            self.board
                .update_cluster(&self.name, |cluster, _| *cluster = ClusterReadings::default());
        }
    }

    pub(super) async fn follow(&self, location: &Location) {
        loop {
            let admin = &*vaultyard_admin::open(location, Caller::User);
            tokio::select! {
                () = self.samples(admin) => {}
                () = self.proxies(admin) => {}
                () = self.snapshots(admin) => {}
                () = self.settings(admin) => {}
            }
        }
    }

    fn expected<T>(&self, read: impl FnOnce(&Expectation) -> T) -> Option<T> {
        let (_, state) =
            self.board.update(|readings, _| readings.pipeline.as_ref()?.last.clone())?;
        state.environment(&self.name)?.expectation.as_ref().map(read)
    }

    /// Returns the current status. Nothing else is read from a cluster without one, which may be the wrong cluster.
    fn status(&self) -> Option<Status> {
        self.board.update_cluster(&self.name, |it, now| it.sample.current(now)?.status.clone())
    }

    /// Samples the cluster, until that has failed for [`TIMEOUT`].
    async fn samples(&self, admin: &dyn ClusterAdmin) {
        let (mut declared, mut succeeded) = (None, Instant::now());
        while succeeded.elapsed() < TIMEOUT {
            let sample = within(TIMEOUT, self.sample(admin, &mut declared)).await;
            let has_succeeded = sample.is_ok();
            self.board.update_cluster(&self.name, |cluster, now| {
                let changes =
                    changes(cluster, &sample).into_iter().map(|(tone, text)| (now, tone, text));
                changes.for_each(|change| cluster.activity.push_front(change));
                cluster.activity.truncate(MAX_ACTIVITY);
                cluster.sample.record(sample, now);
            });
            pause(&self.board, INTERVAL).await;
            if has_succeeded {
                succeeded = Instant::now();
            }
        }
    }

    async fn sample(
        &self,
        admin: &dyn ClusterAdmin,
        declared: &mut Option<Cluster>,
    ) -> Result<ClusterSample, Failure> {
        *declared = match self.expected(|it| it.cluster().clone()).or(declared.take()) {
            None => admin.declared().await.ok().map(|it| it.document.cluster),
            known => known,
        };
        let Some(cluster) = declared else {
            let status = match admin.status().await {
                Err(_) if matches!(admin.exists().await, Ok(false)) => None,
                status => Some(status?),
            };
            return Ok(ClusterSample { status, observation: None, redactor: Redactor::default() });
        };
        let observation = admin.observe(cluster).await?;
        self.expected(|it| it.identify(&observation)).transpose()?;
        let status = match &observation.activity {
            Activity::Stopped | Activity::Starting => None,
            Activity::Unknown(why) => return Err(Failure::text(Kind::Failed, why)),
            Activity::Held(_) => Some(admin.status().await?),
            Activity::Running { status, .. } => Some(Status::clone(status)),
        };
        let document = observation
            .document
            .as_ref()
            .and_then(|it| serde_saphyr::from_str::<Value>(&it.text).ok());
        Ok(ClusterSample {
            status,
            observation: Some(observation),
            redactor: Redactor::for_documents(document.iter()),
        })
    }

    async fn proxies(&self, admin: &dyn ClusterAdmin) {
        loop {
            let proxies = within(TIMEOUT, admin.proxies(&self.until_running().await)).await;
            self.board.update_cluster(&self.name, |it, now| it.proxies.record(proxies, now));
            pause(&self.board, INTERVAL).await;
        }
    }

    async fn snapshots(&self, admin: &dyn ClusterAdmin) {
        loop {
            let (status, began) = (self.until_running().await, Instant::now());
            let listed = match status.snapshots {
                None => within(TIMEOUT, admin.status_with_snapshots()).await.map(|it| it.snapshots),
                listed => Ok(listed),
            };
            let listed = listed
                .and_then(|it| it.ok_or_else(|| Problem::new("the snapshots cannot be listed")));
            self.board.update_cluster(&self.name, |it, now| it.snapshots.record(listed, now));
            // Listing a bucket costs one request for each snapshot.
            pause(&self.board, INTERVAL.max(began.elapsed() * 20)).await;
        }
    }

    async fn settings(&self, admin: &dyn ClusterAdmin) {
        let search = || {
            self.board.update_cluster(&self.name, |it, now| {
                let (at, search) = it.search.clone()?;
                (now.duration_since(at) < SEARCH_LIFETIME).then_some(search)
            })
        };
        // An environment's log grows when a release has applied its settings.
        let entries = || {
            self.board.update(|it, _| {
                let state = it.pipeline.as_ref()?.value()?;
                Some(state.entries(state.environment(&self.name)?).count())
            })
        };
        let mut last = None;
        loop {
            let is_ready = self.until_running().await.is_ready();
            let inputs = search().map(|search| (search, entries(), is_ready));
            let is_due = last.as_ref().is_none_or(|(at, before): &(Instant, _)| {
                *before != inputs || at.elapsed() > SETTINGS_INTERVAL
            });
            if is_due && inputs.is_some() {
                let settings = within(SETTINGS_TIMEOUT, admin.read_access()).await;
                self.board.update_cluster(&self.name, |it, now| it.settings.record(settings, now));
            }
            if is_due {
                last = Some((Instant::now(), inputs));
            }
            pause(&self.board, INTERVAL / 4).await;
        }
    }

    async fn until_running(&self) -> Status {
        loop {
            match self.status() {
                Some(status) => return status,
                None => pause(&self.board, INTERVAL / 4).await,
            }
        }
    }
}

/// Describes what has changed since the last sample, including each step that a rollout reports.
fn changes(
    cluster: &ClusterReadings,
    sample: &Result<ClusterSample, Problem>,
) -> Vec<(Tone, String)> {
    let Some(before) = cluster.sample.value() else { return Vec::new() };
    let (before, after) = match (&before.status, sample.as_ref().map(|it| &it.status)) {
        (_, Err(_)) if cluster.sample.problem.is_none() => {
            return vec![(Tone::Bad, "the cluster cannot be reached".to_owned())];
        }
        (Some(_), Ok(None)) => return vec![(Tone::Bad, "the cluster has stopped".to_owned())],
        (None, Ok(Some(_))) => return vec![(Tone::Plain, "the cluster has started".to_owned())],
        (Some(before), Ok(Some(after))) => (before, after),
        _ => return Vec::new(),
    };
    let is_back = cluster
        .sample
        .problem
        .is_some()
        .then(|| (Tone::Good, "the cluster can be reached again".to_owned()));
    let step = after.under_way().filter(|step| before.under_way() != Some(step));
    let step = step.map(|it| (Tone::Plain, format!("rollout: {}", it.message)));
    // Controllers and conditions repeat what the servers show, and a rollout is expected to stop servers.
    let is_planned = before.under_way().or(after.under_way()).is_some();
    let of_servers = between(before, after).into_iter().filter_map(|change| match change {
        Change::Controller { .. } | Change::Condition { .. } => None,
        Change::Ended { .. } if is_planned => None,
        Change::State { .. } if is_planned => Some((Tone::Plain, change.to_string())),
        _ => Some((change.tone(), change.to_string())),
    });
    is_back.into_iter().chain(step).chain(of_servers).collect()
}
