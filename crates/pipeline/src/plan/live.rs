//! Observes what an environment's cluster has, as the baseline of a plan.

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::{Images, Release, is_same_image};
use vaultyard_durable as durable;
use vaultyard_model::ClusterName;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::images::gate::Inventories;
use vaultyard_settings::Options;

use super::compare::Baseline;
use super::review::Review;
use super::{Plan, fields};
use crate::cluster::Cluster;
use crate::documents::declared;
use crate::{DeliveryContext, Vulnerabilities, settings, vulnerabilities};

const NO_STEPS: &str = "cannot plan the servers";
/// How long the comparison of the images is cached.
const CACHE_TIME: SignedDuration = SignedDuration::from_mins(15);

/// Compares `context.release` with the cluster, the rules in force and the advisories.
pub(crate) async fn plan(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    inventories: &mut Inventories,
) -> Result<Plan, Failure> {
    let DeliveryContext { folder, release: wanted @ (digest, release), .. } = context;
    context.progress.waiting(format!("planning the release for {environment}"));
    let (history, state) = (folder.history(environment)?, folder.state(environment)?);
    let mut baseline = folder.baseline(&state, wanted, environment)?;
    context.cluster(environment, release)?.complete(&mut baseline, Options::default()).await?;
    let vulnerabilities = match state.running.filter(|_| baseline.running.is_some()) {
        Some(running) => {
            compare_images(context, environment, [running, digest.clone()], inventories).await?
        }
        None => None,
    };
    let review = folder.review(&history, wanted, environment, context.clock.now())?;
    Ok(Plan { vulnerabilities, ..folder.compare(baseline, release, environment, review)? })
}

/// Returns the plan of a rollback to this release, which leaves the rules as they are.
pub(crate) async fn rollback(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    to: &Release,
    from: Release,
) -> Result<Plan, Failure> {
    let rules = fields::rules(Some(to), to.policy_of(environment.as_str()));
    let mut baseline =
        Baseline { running: Some(from.clone()), actual: Some(from), rules, ..Baseline::default() };
    context.cluster(environment, to)?.complete(&mut baseline, settings::ROLLBACK).await?;
    let plan = context.folder.compare(baseline, to, environment, Review::default())?;
    Ok(Plan { rollback: None, rollback_class: None, ..plan })
}

impl Plan {
    /// Returns whether the settings were compared with the cluster.
    pub(crate) fn has_live_settings(&self) -> bool {
        self.not_compared.iter().all(|it| it.starts_with(NO_STEPS))
    }
}

impl Cluster<'_> {
    /// Replaces what the log implies with what the cluster has.
    async fn complete(&self, baseline: &mut Baseline, options: Options) -> Result<(), Failure> {
        baseline.not_compared.clear();
        let observation = match self.observe().await {
            Ok(observation) if observation.identity.exists() => observation,
            absent => {
                baseline.is_new_cluster = absent.is_ok();
                baseline.not_compared.extend(absent.err());
                return Ok(());
            }
        };
        if let Some(document) = observation.document {
            let actual = baseline.actual.get_or_insert_with(|| self.release.clone());
            self.correct(actual, &document, observation.images)?;
        }
        let (steps, cluster_plan) = self.plan().await.unwrap_or_else(|failure| {
            baseline.not_compared.push(format!("{NO_STEPS}: {failure}"));
            (format!("No plan: {failure}"), None)
        });
        (baseline.steps, baseline.cluster_plan) = (Some(steps), cluster_plan);
        match self.plan_settings(options).await {
            Ok(planned) => baseline.settings = planned.map(|(plan, _)| plan.summary),
            Err(failure) if failure.is_caused_by_change() => baseline.not_compared.push(format!("the release is likely to fail, because the running cluster rejects its settings: {failure}")),
            Err(failure) => {
                baseline.not_compared.push(format!("cannot plan the settings: {failure}"))
            }
        }
        Ok(())
    }

    /// Gives a release the cluster's document and images. Another spelling or a mirror is no difference.
    fn correct(
        &self,
        actual: &mut Release,
        document: &Document,
        images: Option<Images>,
    ) -> Result<(), Failure> {
        let name = self.environment.as_str();
        let spec = if document.cluster == declared(actual, self.environment)? {
            None
        } else if document.cluster == self.request.document.cluster {
            Some(&self.request.document.text)
        } else {
            Some(&document.text)
        };
        if let Some((text, content)) = spec.zip(actual.environments.get_mut(name)) {
            content.document["spec"] =
                serde_saphyr::from_str::<Value>(text).map_err(failed)?["spec"].take();
        }
        if let Some((known, observed)) = actual.images.as_mut().zip(images) {
            for (known, observed) in
                [(&mut known.vaultyard, observed.vaultyard), (&mut known.server, observed.server)]
            {
                if !is_same_image(known, &observed) {
                    *known = observed;
                }
            }
        }
        Ok(())
    }
}

#[derive(Serialize, Deserialize)]
struct CachedComparison {
    between: [Digest; 2],
    at: Timestamp,
    vulnerabilities: Option<Vulnerabilities>,
}

async fn compare_images(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    between: [Digest; 2],
    inventories: &mut Inventories,
) -> Result<Option<Vulnerabilities>, Failure> {
    let (folder, at) = (context.folder, context.clock.now());
    let file =
        folder.preview.borrow().is_none().then(|| folder.environment_file(environment, "plan"));
    let cached = file
        .as_ref()
        .and_then(|it| serde_json::from_slice::<CachedComparison>(&std::fs::read(it).ok()?).ok());
    if let Some(cached) =
        cached.filter(|it| it.between == between && at.duration_since(it.at).abs() <= CACHE_TIME)
    {
        return Ok(cached.vulnerabilities);
    }
    let releases = [&folder.release(&between[0])?, &context.release.1];
    let vulnerabilities =
        vulnerabilities::between(context, environment, releases, inventories).await?;
    let cached = CachedComparison { between, at, vulnerabilities };
    if let Some(file) = file {
        durable::replace(&file, json!(cached).to_string().as_bytes(), durable::PRIVATE)
            .map_err(cannot("write", &file))?;
    }
    Ok(cached.vulnerabilities)
}
