//! The latest readings, which the watchers write and the pages read.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};

use jiff::{SignedDuration, Timestamp};
use vaultyard_admin::changes::Tone;
use vaultyard_admin::{Observation, ProxyStatus};
use vaultyard_api::{Listed, Status};
use vaultyard_model::port::clock::Clock;
use vaultyard_pipeline::PipelineState;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::redact::Redactor;
use vaultyard_settings::access::Directory;

use crate::decision::LastDecision;

/// The age from which a reading no longer describes the present.
const STALE: SignedDuration = SignedDuration::from_secs(5);
/// The name of the cluster in a console without a pipeline. No environment has this name.
pub(crate) const ONLY_CLUSTER: &str = "";

/// An error and its remedy.
#[derive(Clone)]
pub(crate) struct Problem {
    pub(crate) message: String,
    pub(crate) hint: Option<String>,
}

impl Problem {
    pub(crate) fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), hint: None }
    }
}

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        Self { message: failure.message().to_owned(), hint: failure.what_to_do() }
    }
}

/// The last value that was read, and the error of the last attempt if that failed.
pub(crate) struct Reading<T> {
    pub(crate) last: Option<(Timestamp, Arc<T>)>,
    pub(crate) problem: Option<Problem>,
}

impl<T> Reading<T> {
    pub(crate) fn record(&mut self, result: Result<impl Into<Arc<T>>, Problem>, now: Timestamp) {
        match result {
            Ok(value) => (self.last, self.problem) = (Some((now, value.into())), None),
            Err(problem) => self.problem = Some(problem),
        }
    }

    /// Returns the last value, however old it is.
    pub(crate) fn value(&self) -> Option<&T> {
        self.last.as_ref().map(|(_, value)| &**value)
    }

    pub(crate) fn at(&self) -> Option<Timestamp> {
        self.last.as_ref().map(|(at, _)| *at)
    }

    /// Returns the value if it is recent, and no attempt has failed since.
    pub(crate) fn current(&self, now: Timestamp) -> Option<&T> {
        let is_recent = self.at().is_some_and(|at| now.duration_since(at).abs() < STALE);
        self.value().filter(|_| is_recent && self.problem.is_none())
    }
}

impl<T> Default for Reading<T> {
    fn default() -> Self {
        Self { last: None, problem: None }
    }
}

impl<T> Clone for Reading<T> {
    fn clone(&self) -> Self {
        Self { last: self.last.clone(), problem: self.problem.clone() }
    }
}

/// One observation of a cluster.
pub(crate) struct ClusterSample {
    /// `None` if the cluster is stopped.
    pub(crate) status: Option<Status>,
    /// `None` if the cluster's document cannot be read.
    pub(crate) observation: Option<Observation>,
    /// Removes the free-form values of the cluster's document from its messages.
    pub(crate) redactor: Redactor,
}

/// Everything that is known about one cluster.
#[derive(Clone, Default)]
pub(crate) struct ClusterReadings {
    pub(crate) sample: Reading<ClusterSample>,
    pub(crate) proxies: Reading<Vec<ProxyStatus>>,
    pub(crate) snapshots: Reading<Vec<Listed>>,
    pub(crate) settings: Reading<Directory>,
    /// The last search, and when a page last showed it. Reading the settings needs a login, so they are read only then.
    pub(crate) search: Option<(Timestamp, String)>,
    /// The changes that the console has seen, newest first.
    pub(crate) activity: VecDeque<(Timestamp, Tone, String)>,
}

/// Everything that a page can show.
#[derive(Clone)]
pub(crate) struct Readings {
    /// `None` in a console for one cluster.
    pub(crate) pipeline: Option<Reading<PipelineState>>,
    /// The clusters by environment, or [`ONLY_CLUSTER`].
    pub(crate) clusters: BTreeMap<String, ClusterReadings>,
    pub(crate) decision: Option<LastDecision>,
    /// When a page was last requested.
    pub(crate) viewed: Timestamp,
}

/// The shared readings. The lock is never held during I/O.
pub(crate) struct Board {
    readings: Mutex<Readings>,
    clock: Arc<dyn Clock>,
}

impl Board {
    pub(crate) fn new(has_pipeline: bool, clock: Arc<dyn Clock>) -> Self {
        let (pipeline, viewed) = (has_pipeline.then(Reading::default), clock.now());
        Self {
            readings: Readings { pipeline, clusters: BTreeMap::new(), decision: None, viewed }
                .into(),
            clock,
        }
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    pub(crate) fn update<T>(&self, change: impl FnOnce(&mut Readings, Timestamp) -> T) -> T {
        change(&mut self.readings.lock().unwrap_or_else(PoisonError::into_inner), self.now())
    }

    pub(crate) fn update_cluster<T>(
        &self,
        name: &str,
        change: impl FnOnce(&mut ClusterReadings, Timestamp) -> T,
    ) -> T {
        self.update(|readings, now| {
            change(readings.clusters.entry(name.to_owned()).or_default(), now)
        })
    }

    /// Returns a copy for a page, and records that the console is in use.
    pub(crate) fn view(&self) -> Readings {
        self.update(|readings, now| {
            readings.viewed = now;
            readings.clone()
        })
    }
}
