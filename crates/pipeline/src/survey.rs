//! Reports each environment's running release and pending step, without changing anything.

use std::collections::BTreeMap;

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::identity::Place;
use vaultyard_delivery::next_steps::{
    Health, Next, Situation, Stage, Why, has_arrived, next_steps,
};
use vaultyard_model::ClusterName;
use vaultyard_plan::rollback_class::RollbackClass;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::images::gate::Inventories;

use crate::context::name;
use crate::history::Preview;
use crate::identity::{self, Sightings};
use crate::{Checkout, DeliveryContext, Plan, health, order, plan, proposal, verdicts};

/// What one run has found that is not in the logs.
#[derive(Default)]
pub(crate) struct Run {
    /// The health of each environment. One that is missing was just changed, and counts as healthy.
    pub(crate) healths: BTreeMap<ClusterName, Health>,
    /// See [`Situation::postponed`].
    pub(crate) postponed: BTreeMap<ClusterName, BTreeMap<Digest, String>>,
    /// The failures, and the actions taken in response.
    pub(crate) failed: Vec<String>,
}

/// The state of a release in its pipeline.
pub struct Ending {
    /// The name of the release.
    pub release: String,
    /// The state of each environment.
    pub environments: Vec<EnvironmentReport>,
    /// Whether all permanent environments run the release and are healthy.
    pub arrived: bool,
    /// The failures that need an operator, and the actions taken in response.
    pub failed: Vec<String>,
    /// Why environments on Kubernetes could not be observed, in a report that changes nothing.
    pub unobserved: Vec<String>,
}

/// The state of one environment.
pub struct EnvironmentReport {
    /// The next step.
    pub stage: Stage,
    /// The release's plan.
    pub plan: Plan,
    /// The name of the release that it runs.
    pub running: Option<String>,
    /// What is in force although the running release does not declare it, after a partial deployment or rollback.
    pub remains: Vec<String>,
    /// The current or future location of the environment's cluster.
    pub place: Option<Place>,
    /// Why it is not healthy.
    pub problem: Option<String>,
    /// Whether changes need approvals.
    pub needs_approvals: bool,
    /// What a rollback of a frozen environment requires; `None` if it has no earlier release.
    pub rollback: Option<RollbackClass>,
}

/// Observes the environments, and reports the state of `context.release`.
///
/// # Errors
/// A log or a release is unreadable.
pub async fn survey(context: &DeliveryContext<'_>) -> Result<Ending, Failure> {
    observed(context, &find_all(context).await, async |stage, _| {
        context.folder.plan(&context.release, &stage.environment, context.clock.now())
    })
    .await
}

/// Reports what [`deliver_files`](crate::deliver_files) would find and plan. Writes no log, so it needs no key.
///
/// # Errors
/// The files are not a valid release.
pub async fn preview(
    context: &DeliveryContext<'_>,
    checkout: &dyn Checkout,
) -> Result<Ending, Failure> {
    context.folder.preview.replace(Some(Preview::default()));
    let context = &DeliveryContext { release: crate::signers::add(context)?, ..*context };
    context.folder.refuse_abandoned(context.pipeline)?;
    if let Err(outdated) = order::refuse_outdated(context, checkout, None) {
        context.progress.warn(format!("Warning: {}", outdated.message()));
    }
    let (sightings, mut inventories) = (find_all(context).await, Inventories::default());
    let (content, release) = (&context.release.0, verdicts::add(context, &mut inventories).await?);
    let context = &DeliveryContext { release, ..*context };
    proposal::propose(context, content, checkout, &sightings).await?;
    record_places(context, &sightings).await?;
    observed(context, &sightings, async |stage, is_reachable| {
        let environment = &stage.environment;
        match is_reachable
            && plan::is_pending(&context.folder.state(environment)?, &context.release, environment)
        {
            true => plan::live::plan(context, environment, &mut inventories).await,
            false => context.folder.plan(&context.release, environment, context.clock.now()),
        }
    })
    .await
}

/// Builds a report from these observations. If a cluster is unreachable, its pending step is derived from its log.
async fn observed(
    context: &DeliveryContext<'_>,
    sightings: &Sightings,
    mut plan: impl AsyncFnMut(&Stage, bool) -> Result<Plan, Failure>,
) -> Result<Ending, Failure> {
    for (name, ..) in crate::rehearsal::copies(context)? {
        context.progress.warn(format!(
            "Note: {name} holds a copy of real data, until `vaultyard deliver` destroys it"
        ));
    }
    let mut run = Run::default();
    for (name, sighting) in sightings.iter().filter(|(_, sighting)| sighting.is_ok()) {
        run.healths.insert(name.clone(), health::inspect(context, name, sighting).await?);
    }
    let plan =
        async |stage: &Stage| plan(stage, run.healths.contains_key(&stage.environment)).await;
    let mut ending = ending(context, &run, plan).await?;
    for EnvironmentReport { stage, problem, .. } in &mut ending.environments {
        let Some(Err(why)) = sightings.get(&stage.environment) else { continue };
        (*problem, ending.arrived) = (Some(why.clone()), false);
        if context.release.1.images_of(stage.environment.as_str()).is_some() {
            ending.unobserved.push(format!("cannot plan for {}: {why}", stage.environment));
        }
        if stage.next == Next::Done {
            stage.next = Next::Wait(Why::Unobserved(why.clone()));
        }
    }
    Ok(ending)
}

/// Logs the clusters that were found, unless the environment still has to move there.
pub(crate) async fn record_places(
    context: &DeliveryContext<'_>,
    sightings: &Sightings,
) -> Result<(), Failure> {
    for (environment, sighting) in sightings {
        if let Some(sighting) = sighting.as_ref().ok().filter(|it| !it.moves) {
            identity::record(context, environment, &sighting.observation.identity).await?;
        }
    }
    Ok(())
}

/// Observes the environments. One whose cluster is elsewhere counts as unreachable.
async fn find_all(context: &DeliveryContext<'_>) -> Sightings {
    let mut sightings = Sightings::new();
    for name in context.permanent() {
        let found = identity::find(context, name).await;
        sightings.insert(name.clone(), found.unwrap_or_else(|it| Err(it.message().to_owned())));
    }
    sightings
}

/// Returns the next step for each environment, and the state that it was derived from.
pub(crate) fn stages(
    context: &DeliveryContext<'_>,
    run: &Run,
) -> Result<(Vec<Stage>, BTreeMap<ClusterName, Situation>), Failure> {
    let DeliveryContext { folder, pipeline, release, .. } = context;
    let (now, mut situations) = (context.clock.now(), BTreeMap::new());
    let declared = pipeline.environments.iter().map(|it| it.name.clone());
    for name in declared.chain(folder.to_remove(pipeline)?) {
        let mut env_state = folder.state(&name)?;
        if env_state.change.destination().is_some() {
            env_state.leave_cluster();
        }
        let (votes, health) = (folder.tally(&name, release, now)?, run.healths.get(&name).cloned());
        let postponed = run.postponed.get(&name).cloned().unwrap_or_default();
        situations.insert(
            name,
            Situation { env_state, votes, postponed, health: health.unwrap_or_default() },
        );
    }
    Ok((next_steps(pipeline, &release.0, &situations, now), situations))
}

/// Builds the report. Failures of earlier runs are repeated until an operator decides.
pub(crate) async fn ending(
    context: &DeliveryContext<'_>,
    run: &Run,
    mut plan: impl AsyncFnMut(&Stage) -> Result<Plan, Failure>,
) -> Result<Ending, Failure> {
    let ((stages, situations), mut failed) = (stages(context, run)?, run.failed.clone());
    let (arrived, is_repeated) = (has_arrived(context.pipeline, &stages), failed.is_empty());
    let mut environments = Vec::new();
    for stage in stages {
        let environment = &stage.environment;
        let Some(situation) = situations.get(environment) else { continue };
        // An environment that is being removed is no longer observed, so its logged problem may be over.
        let problem =
            situation.problem().filter(|_| !context.pipeline.removed.contains(environment));
        let (state, problem) = (&situation.env_state, problem.map(str::to_owned));
        // A failed rehearsal also appears as the reason why its successors wait.
        let failed_here = state.frozen.is_some() || state.refused.contains_key(&stage.release);
        match (&stage.next, &problem) {
            (Next::Wait(why), _) if why.is_failure() && failed_here => {
                failed.extend(is_repeated.then(|| format!("{environment} {why}")));
            }
            (_, Some(problem)) if state.maintenance(context.clock.now()).is_none() => {
                failed.push(format!("{environment} is not healthy: {problem}"));
            }
            _ => {}
        }
        for (release, reason) in situation.postponed.iter().filter(|_| stage.next != Next::Done) {
            failed.push(format!(
                "{} waits in {environment}, and the next delivery resumes it: {reason}",
                name(context, release)
            ));
        }
        let place =
            state.change.destination().or(state.identity.as_ref()).map(|it| it.place.clone());
        let running = state.running.as_ref().map(|digest| name(context, digest));
        let needs_approvals =
            context.folder.policy(environment, state, Some(&context.release.1))?.is_some();
        let rollback = context.folder.rollback_if_frozen(environment, state)?;
        let plan = plan(&stage).await?;
        environments.push(EnvironmentReport {
            remains: crate::remains::describe(context, environment, state)?,
            stage,
            plan,
            running,
            place,
            problem,
            needs_approvals,
            rollback,
        });
    }
    let release = name(context, &context.release.0);
    Ok(Ending { release, environments, arrived, failed, unobserved: Vec::new() })
}
