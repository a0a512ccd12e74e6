//! Everything that a pipeline's directory held at one moment. It reaches no cluster, and threads can share it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use jiff::Timestamp;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Entry, Event, Log};
use vaultyard_delivery::next_steps::{Health, Situation, Stage, next_steps};
use vaultyard_delivery::source::Source;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_plan::rollback_class::RollbackClass;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::redact::Redactor;
use vaultyard_settings::Settings;

use crate::{Expectation, Folder, Plan};

/// The state of a pipeline, from [`PipelineReader`](crate::PipelineReader).
pub struct PipelineState {
    /// The pipeline, as the newest release declares it.
    pub pipeline: Pipeline,
    /// The releases, newest first.
    pub releases: Vec<ReleaseRecord>,
    /// The environments in pipeline order, followed by those that are to be removed.
    pub environments: Vec<EnvironmentRecord>,
    /// All logs, including those of renamed and removed environments.
    pub logs: BTreeMap<ClusterName, VerifiedLog>,
    /// Removes the free-form values of the recent releases' documents from text.
    pub redactor: Redactor,
    /// Whether it is known that no delivery is running.
    pub is_idle: bool,
    pub(crate) folder: Mutex<Folder>,
    /// The plans that were requested, by release and environment.
    pub(crate) plans: Mutex<BTreeMap<(Digest, ClusterName), Arc<Plan>>>,
}

/// A release that appears in the logs.
pub struct ReleaseRecord {
    /// The release's digest.
    pub digest: Digest,
    /// When it last became the newest release.
    pub at: Timestamp,
    /// Its checkout; `None` for a release of an earlier version of Vaultyard.
    pub source: Option<Source>,
}

/// The state of one environment.
pub struct EnvironmentRecord {
    /// The environment's name.
    pub name: ClusterName,
    /// The state of its log, and the votes on the newest release. It assumes a healthy cluster.
    pub situation: Situation,
    /// The number of approvals that the newest release needs; `None` if it needs none.
    pub required: Option<u8>,
    /// What a rollback requires, if it is frozen.
    pub rollback: Option<RollbackClass>,
    /// The end of its last maintenance.
    pub maintenance_until: Option<Timestamp>,
    /// Its cluster; `None` before the first deployment, and between rehearsals.
    pub expectation: Option<Expectation>,
    /// The names of its logs, oldest first.
    pub(crate) names: Vec<ClusterName>,
}

/// A log whose hash chain is intact, and whose signature is trusted if the pipeline requires one.
pub struct VerifiedLog {
    /// The entries.
    pub log: Arc<Log>,
    /// The signer of the last entry, if the pipeline requires signatures.
    pub signer: Option<String>,
    /// A head that an earlier read returned, and that the log no longer contains.
    pub lost_head: Option<Digest>,
}

impl PipelineState {
    /// Returns the display name of a release.
    pub fn name_of(&self, release: &Digest) -> String {
        release.release_name(&self.pipeline.name)
    }

    /// Returns the environment with this name.
    pub fn environment(&self, name: &str) -> Option<&EnvironmentRecord> {
        self.environments.iter().find(|it| it.name.as_str() == name)
    }

    /// Returns an environment's entries under all its names, oldest first.
    pub fn entries<'a>(
        &'a self,
        environment: &'a EnvironmentRecord,
    ) -> impl DoubleEndedIterator<Item = &'a Entry> {
        environment
            .names
            .iter()
            .filter_map(|name| self.logs.get(name))
            .flat_map(|it| it.log.entries())
    }

    /// Returns the next step of the newest release in each environment. One without a health counts as healthy.
    pub fn stages(
        &self,
        health: impl Fn(&EnvironmentRecord) -> Option<Health>,
        now: Timestamp,
    ) -> Vec<Stage> {
        let Some(newest) = self.releases.first() else { return Vec::new() };
        let situation = |it: &EnvironmentRecord| {
            let mut situation =
                Situation { health: health(it).unwrap_or_default(), ..it.situation.clone() };
            if situation.env_state.change.destination().is_some() {
                situation.env_state.leave_cluster();
                situation.health = Health::default();
            }
            (it.name.clone(), situation)
        };
        next_steps(
            &self.pipeline,
            &newest.digest,
            &self.environments.iter().map(situation).collect(),
            now,
        )
    }

    /// Returns the plan of a release. If the environment has accepted it, or it is superseded, this is the plan that
    /// it had at that time.
    ///
    /// # Errors
    /// A release or a log is unreadable.
    pub fn plan(
        &self,
        release: &Digest,
        environment: &EnvironmentRecord,
        now: Timestamp,
    ) -> Result<Arc<Plan>, Failure> {
        let mut plans = self.plans.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (release.clone(), environment.name.clone());
        if let Some(plan) = plans.get(&key) {
            return Ok(Arc::clone(plan));
        }
        let history = Vec::from_iter(self.entries(environment).cloned());
        let state = &environment.situation.env_state;
        let is_pending = self.releases.first().is_some_and(|it| it.digest == *release)
            && (state.running.as_ref() != Some(release)
                || state.change.destination().is_some()
                || state.change.is_replanned);
        let is_of_it = |entry: &Entry| entry.release.as_ref() == Some(release);
        let accepted = history
            .iter()
            .rposition(|it| is_of_it(it) && matches!(it.event, Event::Accepted { .. }));
        // Its own rules were not in force yet.
        let end = accepted
            .map(|it| it.saturating_sub(1))
            .or_else(|| history.iter().rposition(is_of_it))
            .filter(|_| !is_pending);
        let (history, at) =
            end.map_or((&history[..], now), |end| (&history[..=end], history[end].at));
        let folder = self.folder();
        let plan = folder.plan_after(
            history,
            &(release.clone(), folder.release(release)?),
            &environment.name,
            at,
        )?;
        Ok(Arc::clone(plans.entry(key).or_insert(Arc::new(plan))))
    }

    /// Returns the settings that a release declares for an environment.
    ///
    /// # Errors
    /// The release or its settings are unreadable.
    pub fn settings(
        &self,
        release: &Digest,
        environment: &ClusterName,
    ) -> Result<Option<Settings>, Failure> {
        let folder = self.folder();
        folder
            .release(release)?
            .settings_of(environment.as_str())
            .map(|it| folder.settings(it))
            .transpose()
    }

    pub(crate) fn folder(&self) -> Folder {
        self.folder.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}
