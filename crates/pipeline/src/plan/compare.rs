//! Derives a plan from what an environment has and what a release declares. It reaches no cluster.

use vaultyard_api::plan as api;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::difference::differences;
use vaultyard_delivery::log::EnvironmentState;
use vaultyard_delivery::release::Release;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::Failure;
use vaultyard_settings::{Settings, Summary, preview};

use super::review::Review;
use super::{Impact, Plan, Scope, fields, moves, risks, secrets};
use crate::{Folder, failed_release};

/// What an environment has before a release.
#[derive(Default)]
pub(crate) struct Baseline {
    /// The release to which a rollback would return.
    pub(super) running: Option<Release>,
    /// The running release, with the document and the images that the cluster really has.
    pub(super) actual: Option<Release>,
    /// Whether the release creates the cluster.
    pub(super) is_new_cluster: bool,
    /// The rules in force, which a rollback does not restore.
    pub(super) rules: fields::Fields,
    /// The changes to the cluster's settings.
    pub(super) settings: Option<Summary>,
    pub(super) steps: Option<String>,
    pub(super) cluster_plan: Option<api::Plan>,
    pub(super) not_compared: Vec<String>,
}

impl Folder {
    /// Returns the baseline that the log implies.
    pub(super) fn baseline(
        &self,
        state: &EnvironmentState,
        (digest, _): &(Digest, Release),
        environment: &ClusterName,
    ) -> Result<Baseline, Failure> {
        let read = |digest: &Option<Digest>| digest.as_ref().map(|it| self.release(it)).transpose();
        let (actual, policy) = (read(&state.running)?, self.policy(environment, state, None)?);
        Ok(Baseline {
            running: actual.clone().filter(|_| !moves(state, digest)),
            actual,
            rules: fields::rules(read(&state.accepted)?.as_ref(), policy.as_ref()),
            not_compared: vec!["no delivery has compared this release with the cluster".to_owned()],
            ..Baseline::default()
        })
    }

    /// Returns the scope of the plan that earlier versions showed, which compared only the two releases.
    pub(super) fn unsaved_scope(
        &self,
        state: &EnvironmentState,
        wanted: &(Digest, Release),
        environment: &ClusterName,
    ) -> Result<Scope, Failure> {
        let mut baseline = self.baseline(state, wanted, environment)?;
        let running = baseline.actual.as_ref();
        baseline.rules =
            fields::rules(running, running.and_then(|it| it.policy_of(environment.as_str())));
        let mut plan = self.compare(baseline, &wanted.1, environment, Review::default())?;
        plan.changes.retain(|it| !it.path.starts_with("settings."));
        Ok(Scope::new(&plan, false))
    }

    pub(super) fn compare(
        &self,
        baseline: Baseline,
        release: &Release,
        environment: &ClusterName,
        review: Review,
    ) -> Result<Plan, Failure> {
        let Baseline {
            running,
            actual,
            is_new_cluster,
            rules,
            settings,
            steps,
            cluster_plan,
            not_compared,
        } = baseline;
        let Some(content) = release.environments.get(environment.as_str()) else {
            return Ok(Plan { risks: review.risks.clone(), review, ..Plan::default() });
        };
        let before = self.fields(actual.as_ref(), environment, rules)?;
        let after = self.fields(
            Some(release),
            environment,
            fields::rules(Some(release), content.policy.as_ref()),
        )?;
        let is_changed = running.as_ref().and_then(|it| it.settings_of(environment.as_str()))
            != content.settings.as_ref();
        let settings = match settings {
            None if is_changed => {
                Some(self.settings_between([running.as_ref(), Some(release)], environment)?)
            }
            observed => observed.filter(|it| is_changed || !it.changes.is_empty()),
        };
        let rollback = running
            .as_ref()
            .map(|it| failed_release::between([it, release], environment))
            .transpose()?;
        let updated = actual.filter(|_| running.is_some() || steps.is_some());
        let impact =
            updated.map(|it| Impact::between([&it, release], environment, cluster_plan.as_ref()));
        let mut plan = Plan {
            changes: differences(&before, &after),
            rollback_class: rollback.as_ref().map(|it| it.class().to_owned()),
            impact: impact.transpose()?,
            verdicts: content.verdicts.clone(),
            not_compared,
            settings,
            steps,
            cluster_plan,
            review,
            ..Plan::default()
        };
        secrets::redact(&mut plan, [&before, &after]);
        plan.rollback = rollback.map(|it| risks::rollback(&it, &plan));
        Ok(Plan { risks: risks::of(&plan), scope: Scope::new(&plan, is_new_cluster), ..plan })
    }

    /// Compares the settings of two releases.
    pub(crate) fn settings_between(
        &self,
        releases: [Option<&Release>; 2],
        environment: &ClusterName,
    ) -> Result<Summary, Failure> {
        let [before, after] = releases.map(|it| self.settings_of(it, environment));
        Ok(preview(&before?, &after?))
    }

    pub(super) fn settings_of(
        &self,
        release: Option<&Release>,
        environment: &ClusterName,
    ) -> Result<Settings, Failure> {
        release
            .and_then(|it| it.settings_of(environment.as_str()))
            .map_or(Ok(Settings::default()), |it| self.settings(it))
    }
}
