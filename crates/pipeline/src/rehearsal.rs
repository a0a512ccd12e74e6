//! Rehearses a release on a copy of another environment, with its current data but no access to its external systems.

use tokio::time::timeout;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::Event;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, Kind, failed};

use crate::documents::rehearsal_of;
use crate::verify::Client;
use crate::way::{Way, name};
use crate::{PipelineError, load};

/// Runs a rehearsal. `Ok(Err)` means that the release failed, which is logged. The next step destroys the copy.
pub(crate) async fn rehearse(
    way: &Way<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let Some(rehearsal) = rehearsal_of(way.pipeline, environment) else {
        return Err(failed(PipelineError::NoEnvironment(environment.to_string())));
    };
    way.note(environment, digest, Event::Began).await?;
    let tried = timeout(rehearsal.time_limit, attempt(way, environment, &rehearsal.of, digest));
    let reason = match tried.await {
        Ok(Ok(Ok(()))) => {
            way.note(environment, digest, Event::Rehearsed).await?;
            way.progress.done(format!("{} was rehearsed in {environment}", name(way, digest)));
            return Ok(Ok(()));
        }
        Ok(Ok(Err(reason))) => reason,
        Ok(Err(failure)) if failure.kind() == Kind::Interrupted => return Err(failure),
        Ok(Err(failure)) => way.report(environment, &failure),
        Err(_) => format!("the rehearsal timed out after {:?}", rehearsal.time_limit),
    };
    way.note(environment, digest, Event::RehearsalFailed { reason: reason.clone() }).await?;
    Ok(Err(reason))
}

async fn attempt(
    way: &Way<'_>,
    environment: &ClusterName,
    of: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let release = way.folder.release(digest)?;
    let (copy, original) = (way.cluster(environment, &release)?, way.cluster(of, &release)?);
    if copy.copy_from(&original).await? {
        if let Err(why) = load::apply(&copy, &original, &release).await? {
            return Ok(Err(why));
        }
    } else if way.folder.history(of)?.standing().verified_since.is_some() {
        return Ok(Err(format!("cannot find the cluster of {of} where the release declares it")));
    } else {
        // The original does not exist yet, so the release will create a new cluster.
        copy.apply().await?;
    }
    Ok(Client::of(&copy, &release).await?.verify().await.map(drop))
}

/// Destroys the copies of finished or abandoned rehearsals.
pub(crate) async fn clear_away(way: &Way<'_>) -> Result<(), Failure> {
    for environment in way.pipeline.environments.iter().filter(|it| it.rehearsal.is_some()) {
        let environment = &environment.name;
        let log = way.folder.history(environment)?;
        let began = log.entries().iter().rfind(|it| it.event == Event::Began);
        if let Some(digest) =
            began.and_then(|it| it.release.as_ref()).filter(|_| log.standing().exists)
        {
            let copy = way.cluster(environment, &way.folder.release(digest)?)?;
            copy.admin.discard_copy(&copy.request.document, &copy.progress).await?;
            way.note(environment, digest, Event::Destroyed).await?;
            way.progress.done(format!("{environment} is destroyed"));
        }
    }
    Ok(())
}
