//! Manual actions: promoting a release, and starting a maintenance.

use jiff::Timestamp;
use vaultyard_admin::Protection;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Approved, Event, Log};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, bad_input, refused};

use crate::{PipelineError, Subject, Way, notify};

/// Records on an environment's cluster, if it exists, which release it may run and whether manual changes are allowed.
pub(crate) async fn protect(
    way: &Way<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<(), Failure> {
    let (Way { folder, .. }, log) = (way, way.folder.history(environment)?);
    let protection = Protection {
        permit: folder.permit(environment, digest, way.clock.now())?,
        needs_approval: folder.policy(environment, &log, None)?.is_some(),
        maintenance_until: maintenance_end(&log),
    };
    let cluster = way.cluster(environment, &folder.release(digest)?)?;
    cluster.admin.protect(&cluster.request.document.cluster, &protection).await
}

/// Returns when the last maintenance ends.
pub(crate) fn maintenance_end(log: &Log) -> Option<Timestamp> {
    log.entries().iter().rev().find_map(|entry| match entry.event {
        Event::Maintenance { until, .. } => Some(until),
        _ => None,
    })
}

/// Allows manual changes to an environment that runs `way`'s release, until the maintenance approvals expire.
///
/// # Errors
/// There are not enough approvals.
pub async fn begin_maintenance(
    way: &Way<'_>,
    environment: &ClusterName,
) -> Result<Timestamp, Failure> {
    let _lock = way.folder.lock()?;
    let (log, subject) = (way.folder.history(environment)?, Subject::maintenance(way.pipeline));
    let policy = way.folder.policy(environment, &log, None)?;
    let policy =
        policy.ok_or_else(|| bad_input(PipelineError::NotProtected(environment.clone())))?;
    let approved = way.folder.approved(environment, &subject, &log, way.clock.now())?;
    let mut approved =
        approved.map_err(|why| refused(PipelineError::NoMaintenance(environment.clone(), why)))?;
    approved.sort_by_key(|it| std::cmp::Reverse(it.until));
    approved.truncate(policy.required.max(1).into());
    let until = approved.last().map_or(Timestamp::MIN, |it| it.until);
    let approvals = approved.into_iter().map(Approved::from).collect();
    way.note(environment, &way.release.0, Event::Maintenance { approvals, until }).await?;
    protect(way, environment, &way.release.0).await?;
    notify::tell(way).await;
    Ok(until)
}

/// Records a manual promotion of the release to an environment.
///
/// # Errors
/// Its log cannot be written.
pub async fn promote(
    way: &Way<'_>,
    environment: &ClusterName,
    reason: &str,
) -> Result<(), Failure> {
    let _lock = way.folder.lock()?;
    let note = |event| way.note(environment, &way.release.0, event);
    if way.folder.history(environment)?.standing().frozen.is_some() {
        note(Event::Resumed { reason: reason.to_owned() }).await?;
    }
    note(Event::Promoted { reason: reason.to_owned() }).await
}
