//! Rehearses a release on a copy of another environment, with its current data but no access to its external systems.

use tokio::time::timeout;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::Event;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::{Advice, Failure, Kind};

use crate::context::{DeliveryContext, name};
use crate::documents::rehearsal_of;
use crate::{PipelineError, load, settings};

/// Runs a rehearsal. `Ok(Err)` means that the release failed, which is logged. The next step destroys the copy.
pub(crate) async fn rehearse(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let Some(rehearsal) = rehearsal_of(context.pipeline, environment) else {
        return Err(PipelineError::NoEnvironment(environment.to_string()).failed());
    };
    let copy = context.cluster(environment, &context.folder.release(digest)?)?;
    crate::verify::check_files(&copy)?;
    if let Some(remaining) = destroy_copies(context)
        .await?
        .pop()
        .filter(|_| context.folder.state(environment).is_ok_and(|it| it.exists))
    {
        return Err(Failure::text(Kind::Failed, remaining));
    }
    context.note(environment, digest, Event::Began).await?;
    let tried = timeout(rehearsal.time_limit, attempt(context, environment, &rehearsal.of, digest));
    let reason = match tried.await {
        Ok(Ok(Ok(()))) => {
            let rollbacks = context.folder.state(&rehearsal.of)?.change.rollbacks;
            context.note(environment, digest, Event::Rehearsed { rollbacks }).await?;
            context.progress.done(format!(
                "{} passed the rehearsal for {}",
                name(context, digest),
                rehearsal.of
            ));
            return Ok(Ok(()));
        }
        Ok(Ok(Err(reason))) => reason,
        Ok(Err(failure)) if !copy.is_at_fault(&failure).await => return Err(failure),
        Ok(Err(failure)) => context.report(environment, &failure.after_changes()),
        Err(_) => format!("the rehearsal timed out after {:?}", rehearsal.time_limit),
    };
    context.note(environment, digest, Event::RehearsalFailed { reason: reason.clone() }).await?;
    Ok(Err(reason))
}

async fn attempt(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    of: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let release = context.folder.release(digest)?;
    let (copy, original) =
        (context.cluster(environment, &release)?, context.cluster(of, &release)?);
    if copy.copy_from(&original).await.map_err(|it| it.caused_by_change(false))? {
        if let Err(why) = load::apply(&copy, &original).await? {
            return Ok(Err(why));
        }
    } else {
        // The original does not exist yet, so the release will create a new cluster.
        copy.apply().await?;
    }
    // Not under load: settings may take access away on purpose.
    copy.apply_settings(settings::REHEARSAL, None).await?;
    Ok(crate::verify::verdict(&copy).await?.map(drop))
}

/// Returns the rehearsals that were started and not destroyed, each with the release and the pipeline that started it.
pub(crate) fn copies(
    context: &DeliveryContext<'_>,
) -> Result<Vec<(ClusterName, Digest, Pipeline)>, Failure> {
    let mut copies = Vec::new();
    for name in context.folder.environments()? {
        let log = context.folder.log(&name)?;
        let last =
            log.entries().iter().rfind(|it| matches!(it.event, Event::Began | Event::Destroyed));
        let Some(digest) =
            last.filter(|it| it.event == Event::Began).and_then(|it| it.release.clone())
        else {
            continue;
        };
        let release = context.folder.release(&digest)?;
        if !release.environments.contains_key(name.as_str()) {
            copies.push((name, digest, crate::pipeline_of(&release, context.pipeline.clone())?));
        }
    }
    Ok(copies)
}

/// Destroys the copies of finished or abandoned rehearsals. Describes those that remain.
pub(crate) async fn destroy_copies(context: &DeliveryContext<'_>) -> Result<Vec<String>, Failure> {
    let mut remaining = Vec::new();
    for (name, digest, pipeline) in copies(context)? {
        let release = (digest.clone(), context.folder.release(&digest)?);
        let mut destroyed = destroy(
            &DeliveryContext { pipeline: &pipeline, release: release.clone(), ..*context },
            &name,
        )
        .await;
        // The kubeconfig context may have been renamed since.
        if destroyed.is_err() && rehearsal_of(context.pipeline, &name).is_some() {
            destroyed = destroy(&DeliveryContext { release, ..*context }, &name).await;
        }
        remaining.extend(
            destroyed
                .err()
                .map(|it| format!("cannot destroy the copy in {name}, which has real data: {it}")),
        );
    }
    Ok(remaining)
}

async fn destroy(context: &DeliveryContext<'_>, environment: &ClusterName) -> Result<(), Failure> {
    let ((digest, release), original) =
        (&context.release, crate::documents::original(context.pipeline, environment));
    // Anywhere else there is nothing to destroy, and the log would forget the copy.
    let here = context
        .cluster(original, release)?
        .observe()
        .await
        .map_err(|it| Failure::text(Kind::Failed, it))?
        .identity
        .place;
    let places =
        Vec::from_iter(context.folder.history(original)?.into_iter().filter_map(
            |it| match it.event {
                Event::Located(identity) | Event::Moved(identity) => Some(identity.place),
                Event::Proposed(proposal) => Some(proposal.destination?.place),
                _ => None,
            },
        ));
    let copy = context.cluster(environment, release)?;
    if let Some(place) = places.last().filter(|_| !places.iter().any(|it| it.is_same_site(&here)))
        && crate::identity::require(context, original).await.is_err()
    {
        return Err(Failure::text(Kind::Failed, format!("it is next to {place}")));
    }
    copy.admin.discard_copy(&copy.request.document, &copy.progress).await?;
    context.note(environment, digest, Event::Destroyed).await?;
    context.progress.done(format!("{environment} is destroyed"));
    Ok(())
}
