//! Rehearses a release on a copy of another environment, with its current data but no access to its external systems.

use tokio::time::timeout;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::Event;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Rehearsal;
use vaultyard_runtime::failure::{Advice, Failure, Kind};

use crate::context::{DeliveryContext, name};
use crate::documents::rehearsal_of;
use crate::identity::Sightings;
use crate::verify::Client;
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
    context.note(environment, digest, Event::Began).await?;
    let tried = timeout(rehearsal.time_limit, attempt(context, environment, &rehearsal.of, digest));
    let reason = match tried.await {
        Ok(Ok(Ok(()))) => {
            let rollbacks = context.folder.state(&rehearsal.of)?.change.rollbacks;
            context.note(environment, digest, Event::Rehearsed { rollbacks }).await?;
            context
                .progress
                .done(format!("{} was rehearsed in {environment}", name(context, digest)));
            return Ok(Ok(()));
        }
        Ok(Ok(Err(reason))) => reason,
        Ok(Err(failure)) if failure.kind() == Kind::Interrupted => return Err(failure),
        Ok(Err(failure)) => context.report(environment, &failure),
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
    if copy.copy_from(&original).await? {
        if let Err(why) = load::apply(&copy, &original).await? {
            return Ok(Err(why));
        }
    } else {
        // The original does not exist yet, so the release will create a new cluster.
        copy.apply().await?;
    }
    // Not under load: settings may take access away on purpose.
    copy.apply_settings(settings::REHEARSAL).await?;
    Ok(Client::new(&copy).await?.verify().await.map(drop))
}

/// Destroys the copies of finished or abandoned rehearsals.
pub(crate) async fn clear_away(
    context: &DeliveryContext<'_>,
    sightings: &Sightings,
) -> Result<(), Failure> {
    let is_reachable = |it: &Rehearsal| sightings.get(&it.of).is_some_and(Result::is_ok);
    let all = context.pipeline.environments.iter();
    for environment in all.filter(|it| it.rehearsal.as_ref().is_some_and(is_reachable)) {
        let environment = &environment.name;
        let log = context.folder.log(environment)?;
        let began = log.entries().iter().rfind(|it| it.event == Event::Began);
        if let Some(digest) =
            began.and_then(|it| it.release.as_ref()).filter(|_| log.environment_state().exists)
        {
            let copy = context.cluster(environment, &context.folder.release(digest)?)?;
            copy.admin.discard_copy(&copy.request.document, &copy.progress).await?;
            context.note(environment, digest, Event::Destroyed).await?;
            context.progress.done(format!("{environment} is destroyed"));
        }
    }
    Ok(())
}
