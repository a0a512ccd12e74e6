//! Manual actions: promoting a release, and starting a maintenance.

use jiff::Timestamp;
use vaultyard_admin::Protection;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Approved, Event, Log};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, bad_input, refused};

use crate::{DeliveryContext, PipelineError, Subject, notify};

/// Records on an environment's cluster, if it exists, which release it may run and whether manual changes are allowed.
pub(crate) async fn protect(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<(), Failure> {
    let (DeliveryContext { folder, .. }, log) = (context, context.folder.history(environment)?);
    let protection = Protection {
        permit: folder.permit(environment, digest, context.clock.now())?,
        needs_approval: folder.policy(environment, &log, None)?.is_some(),
        maintenance_until: maintenance_end(&log),
    };
    let cluster = context.cluster(environment, &folder.release(digest)?)?;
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
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
) -> Result<Timestamp, Failure> {
    let _lock = context.folder.lock()?;
    let (log, subject) =
        (context.folder.history(environment)?, Subject::maintenance(context.pipeline));
    let policy = context.folder.policy(environment, &log, None)?;
    let policy =
        policy.ok_or_else(|| bad_input(PipelineError::NotProtected(environment.clone())))?;
    let approved = context.folder.approved(environment, &subject, &log, context.clock.now())?;
    let mut approved =
        approved.map_err(|why| refused(PipelineError::NoMaintenance(environment.clone(), why)))?;
    approved.sort_by_key(|it| std::cmp::Reverse(it.until));
    approved.truncate(policy.required.max(1).into());
    let until = approved.last().map_or(Timestamp::MIN, |it| it.until);
    let approvals = approved.into_iter().map(Approved::from).collect();
    context.note(environment, &context.release.0, Event::Maintenance { approvals, until }).await?;
    protect(context, environment, &context.release.0).await?;
    notify::send_pending(context).await;
    Ok(until)
}

/// Records a manual promotion of the release to an environment.
///
/// # Errors
/// Its log cannot be written.
pub async fn promote(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    reason: &str,
) -> Result<(), Failure> {
    let _lock = context.folder.lock()?;
    let note = |event| context.note(environment, &context.release.0, event);
    if context.folder.history(environment)?.environment_state().frozen.is_some() {
        note(Event::Resumed { reason: reason.to_owned() }).await?;
    }
    note(Event::Promoted { reason: reason.to_owned() }).await
}
