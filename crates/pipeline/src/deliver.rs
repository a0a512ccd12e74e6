//! Advances a release through the pipeline as far as it is allowed to.

use std::collections::BTreeSet;

use vaultyard_delivery::log::Event;
use vaultyard_delivery::next_steps::{Health, Next, Situation, Stage, Why, first_step};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::images::gate::Inventories;

use crate::context::name;
use crate::documents::original;
use crate::identity::{self, Sightings};
use crate::plan::{self, saved};
use crate::protection::until_maintenance;
use crate::survey::{self, Run};
use crate::{
    Checkout, DeliveryContext, Ending, failed_release, health, metrics, notify, order, proposal,
    rehearsal, signers, steps, verdicts, vulnerabilities,
};

/// Makes `context.release`, which was read from this checkout, the newest release, and advances it as far as possible.
/// `supersedes` names the release that the files replace, if their history does not show it.
///
/// # Errors
/// The checkout is outdated, an environment is not the cluster in its log, or as [`deliver`].
pub async fn deliver_files(
    context: &DeliveryContext<'_>,
    checkout: &dyn Checkout,
    supersedes: Option<&str>,
) -> Result<Ending, Failure> {
    let (_lock, mut inventories) = (context.folder.lock("deliver")?, Inventories::default());
    let context = &DeliveryContext { release: signers::add(context)?, ..*context };
    let sightings = prepare(context, || {
        order::refuse_outdated(context, checkout, supersedes)?;
        context.folder.refuse_abandoned(context.pipeline)
    })
    .await?;
    log_rejections(context).await?;
    let (content, release) = (&context.release.0, verdicts::add(context, &mut inventories).await?);
    let context = &DeliveryContext { release, ..*context };
    proposal::propose(context, content, checkout, &sightings).await?;
    advance(context, &sightings, inventories).await.map_err(Failure::after_changes)
}

/// Advances the newest release as far as possible.
///
/// # Errors
/// A problem that no step can resolve. The next call resumes any step that was started.
pub async fn deliver(context: &DeliveryContext<'_>) -> Result<Ending, Failure> {
    let _lock = context.folder.lock("promote")?;
    let sightings = prepare(context, || context.folder.refuse_superseded(&context.release)).await?;
    advance(context, &sightings, Inventories::default()).await
}

/// Finds the clusters if `check` passes. A leftover copy of production is destroyed in any case.
async fn prepare(
    context: &DeliveryContext<'_>,
    check: impl FnOnce() -> Result<(), Failure>,
) -> Result<Sightings, Failure> {
    let is_changed =
        rehearsal::copies(context)?.len() > rehearsal::destroy_copies(context).await?.len();
    let sightings = async {
        check()?;
        identity::find_all(context).await
    };
    sightings.await.map_err(|it| if is_changed { it.after_changes() } else { it })
}

async fn advance(
    context: &DeliveryContext<'_>,
    sightings: &Sightings,
    mut inventories: Inventories,
) -> Result<Ending, Failure> {
    survey::record_places(context, sightings).await?;
    // An earlier run may have been killed between a failure and the response to it.
    let mut run = Run { failed: failed_release::decide(context).await?, ..Run::default() };
    for environment in context.permanent() {
        let Some(sighting) = sightings.get(environment) else { continue };
        run.healths
            .insert(environment.clone(), health::restore(context, environment, sighting).await?);
    }
    // The environments that were planned since the last step.
    let mut planned = BTreeSet::new();
    let stages = 'steps: loop {
        notify::send_pending(context).await;
        context.folder.fetch_votes().await?;
        let (stages, situations) = survey::stages(context, &run)?;
        let step = first_step(&stages);
        for stage @ Stage { environment, .. } in &stages {
            if needs_plan(context, stage, &situations[environment], step)?
                && planned.insert(environment.clone())
            {
                if saved::refresh(context, environment, &mut inventories).await?
                    && context.folder.state(environment)?.change.is_replanned
                {
                    run.postponed.remove(environment);
                }
                continue 'steps;
            }
        }
        let Some(stage) = step else { break stages };
        planned.clear();
        if let Next::Recheck(environment) = &stage.next {
            run.healths.insert(environment.clone(), health::recheck(context, environment).await?);
            continue;
        }
        if !stage.goes_on && stage.next != Next::Remove {
            vulnerabilities::refuse(context, &stage.environment, &mut inventories).await?;
        }
        take(context, stage, &mut run).await?;
    };
    run.failed.extend(rehearsal::destroy_copies(context).await?);
    request_approvals(context, &stages).await?;
    metrics::write(context, &stages)?;
    notify::send_pending(context).await;
    survey::ending(context, &run, async |stage| {
        context.folder.plan(&context.release, &stage.environment, context.clock.now())
    })
    .await
}

/// Returns whether a plan is due: as soon as someone can approve it, right before it is applied, and when a run ends.
fn needs_plan(
    context: &DeliveryContext<'_>,
    stage: &Stage,
    Situation { env_state: state, health, .. }: &Situation,
    step: Option<&Stage>,
) -> Result<bool, Failure> {
    let (environment, wanted @ (digest, release)) = (&stage.environment, &context.release);
    if !release.environments.contains_key(environment.as_str())
        || matches!(health, Health::Unreachable(_))
        || steps::is_rollback(context, environment, digest)?
    {
        return Ok(false);
    }
    let is_protected = context.folder.policy(environment, state, Some(release))?.is_some()
        || state.change.is_accepted && state.approved_plan.is_some();
    let is_missing = state.change.plan_of(digest).is_none();
    Ok(match &stage.next {
        Next::Apply if step == Some(stage) => is_protected && stage.release == *digest,
        _ if !plan::is_pending(state, wanted, environment) => false,
        // What operators change by hand is undone before the release is applied.
        Next::Wait(Why::Maintenance(..)) => is_protected && is_missing,
        Next::Wait(Why::Promotion | Why::Closed(_) | Why::Soak { .. }) if step.is_none() => true,
        _ => is_protected && (is_missing || step.is_none()),
    })
}

/// Takes a step. Only evidence against the release fails it; anything else postpones the step until the next run.
async fn take(context: &DeliveryContext<'_>, stage: &Stage, run: &mut Run) -> Result<(), Failure> {
    let Stage { environment, release, .. } = stage;
    let original = original(context.pipeline, environment);
    match until_maintenance(context, original, steps::take(context, stage)).await {
        None | Some(Ok(Ok(()))) => {}
        Some(Ok(Err(reason))) => {
            run.failed.push(format!("{} in {environment}: {reason}", name(context, release)));
            run.failed.extend(failed_release::decide(context).await?);
        }
        Some(Err(failure)) if failure.kind() == Kind::Interrupted || stage.next == Next::Remove => {
            return Err(failure);
        }
        Some(Err(failure)) => {
            let reason = context.report(environment, &failure.after_changes());
            run.postponed.entry(environment.clone()).or_default().insert(release.clone(), reason);
        }
    }
    run.healths.remove(environment);
    if stage.next == Next::Rehearse {
        rehearsal::destroy_copies(context).await?;
    }
    Ok(())
}

/// Logs the rejections of the newest release, before another one supersedes it.
async fn log_rejections(context: &DeliveryContext<'_>) -> Result<(), Failure> {
    let Some(newest) = context.folder.newest(context.pipeline)? else { return Ok(()) };
    for environment in context.permanent() {
        // The policy of that release may be the reason why it is being replaced.
        let tally =
            context.folder.tally(environment, &newest, context.clock.now()).unwrap_or_default();
        for event in tally.rejections.into_iter().map(|it| Event::Rejected(it.into())) {
            if !context
                .folder
                .history(environment)?
                .iter()
                .any(|it| it.event == event && it.release.as_ref() == Some(&newest.0))
            {
                context.note(environment, &newest.0, event).await?;
            }
        }
    }
    Ok(())
}

/// Logs, once per change, that approvals are needed. The webhook then notifies the approvers.
async fn request_approvals(context: &DeliveryContext<'_>, stages: &[Stage]) -> Result<(), Failure> {
    for Stage { environment, release, next, .. } in stages {
        if let Next::Wait(Why::Approvals(missing)) = next
            && !context.folder.state(environment)?.change.approval_requested
        {
            let missing = missing.to_string();
            context.note(environment, release, Event::ApprovalRequested { missing }).await?;
        }
    }
    Ok(())
}
