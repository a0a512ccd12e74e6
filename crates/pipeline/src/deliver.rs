//! Advances a release through the pipeline as far as it is allowed to.

use vaultyard_delivery::log::Event;
use vaultyard_delivery::next_steps::{Next, Stage, Why, first_step};
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::images::gate::Inventories;

use crate::context::name;
use crate::identity::{self, Sightings};
use crate::rehearsal::clear_away;
use crate::survey::{self, Healths};
use crate::{
    Checkout, DeliveryContext, Ending, failed_release, health, metrics, notify, order, plan,
    proposal, steps, verdicts, vulnerabilities,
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
    let (_lock, mut inventories) = (context.folder.lock()?, Inventories::default());
    order::refuse_outdated(context, checkout, supersedes)?;
    context.folder.refuse_abandoned(context.pipeline)?;
    let sightings = identity::find_all(context).await?;
    // Destroying a leftover copy of production must not wait for a registry.
    clear_away(context, &sightings).await?;
    let (content, release) = (&context.release.0, verdicts::add(context, &mut inventories).await?);
    let context = &DeliveryContext { release, ..*context };
    proposal::propose(context, content, checkout, &sightings).await?;
    advance(context, &sightings, inventories).await
}

/// Advances the newest release as far as possible.
///
/// # Errors
/// A problem that no step can resolve. The next call resumes any step that was started.
pub async fn deliver(context: &DeliveryContext<'_>) -> Result<Ending, Failure> {
    let _lock = context.folder.lock()?;
    context.folder.refuse_superseded(&context.release)?;
    let sightings = identity::find_all(context).await?;
    clear_away(context, &sightings).await?;
    advance(context, &sightings, Inventories::default()).await
}

async fn advance(
    context: &DeliveryContext<'_>,
    sightings: &Sightings,
    mut inventories: Inventories,
) -> Result<Ending, Failure> {
    survey::record_places(context, sightings).await?;
    // An earlier run may have been killed between a failure and the response to it.
    let (mut failed, mut healths) = (failed_release::decide(context).await?, Healths::new());
    for environment in context.permanent() {
        let Some(sighting) = sightings.get(environment) else { continue };
        healths.insert(environment.clone(), health::restore(context, environment, sighting).await?);
    }
    let stages = loop {
        notify::send_pending(context).await;
        context.folder.fetch_votes().await?;
        let (stages, _) = survey::stages(context, &healths)?;
        let Some(stage) = first_step(&stages) else { break stages };
        if let Next::Recheck(environment) = &stage.next {
            healths.insert(environment.clone(), health::recheck(context, environment).await?);
            continue;
        }
        if !stage.goes_on && stage.next != Next::Remove {
            vulnerabilities::refuse(context, &stage.environment, &mut inventories).await?;
        }
        if let Err(why) = steps::take(context, stage).await? {
            failed.push(format!(
                "{} in {}: {why}",
                name(context, &stage.release),
                stage.environment
            ));
            failed.extend(failed_release::decide(context).await?);
        }
        if stage.next == Next::Rehearse {
            clear_away(context, sightings).await?;
        }
        healths.remove(&stage.environment);
    };
    request_approvals(context, &stages).await?;
    metrics::write(context, &stages)?;
    notify::send_pending(context).await;
    survey::ending(context, &healths, failed, async |stage| {
        let needs_person = matches!(stage.next, Next::Wait(Why::Approvals(_) | Why::Promotion));
        plan::for_environment(context, &stage.environment, needs_person, &mut inventories).await
    })
    .await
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
