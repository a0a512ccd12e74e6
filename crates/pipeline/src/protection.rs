//! Protects an environment's cluster, and lifts that protection in an emergency. These commands do not take the
//! pipeline's lock, so that no delivery can block them.

use std::time::Duration;

use jiff::Timestamp;
use tokio::time::sleep;
use vaultyard_admin::{Observation, Protection};
use vaultyard_delivery::approval::{Signed, unattainable};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Approved, Event};
use vaultyard_delivery::protection::maintenance;
use vaultyard_delivery::release::Policy;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure};

use crate::{Access, DeliveryContext, Operator, PipelineError, identity, notify};

/// How often a step looks for a maintenance.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Records on an environment's cluster, if it exists, which release it may run and whether manual changes are allowed.
pub(crate) async fn protect(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<(), Failure> {
    let (folder, state) = (context.folder, context.folder.state(environment)?);
    let protection = Protection {
        pipeline: context.pipeline.name.to_string(),
        permit: folder.permit(environment, digest, context.clock.now())?,
        needs_approval: folder.policy(environment, &state, None)?.is_some(),
        maintenance_until: state.maintenance_until,
    };
    let cluster = context.cluster(environment, &folder.release(digest)?)?;
    cluster.admin.protect(&cluster.request.document.cluster, &protection).await
}

/// Protects a cluster again that has lost its protection, for example because it was rebuilt from a backup.
pub(crate) async fn ensure(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    observation: &Observation,
) -> Result<(), Failure> {
    let state = context.folder.state(environment)?;
    if !observation.is_unprotected
        || state.removed
        || context.folder.policy(environment, &state, None)?.is_none()
    {
        return Ok(());
    }
    // The accepted release has the approvers, also after a rollback.
    let running = context
        .folder
        .running(environment)
        .ok()
        .map(|(digest, _)| digest)
        .filter(|it| state.accepted.as_ref() != Some(it));
    for release in state.accepted.iter().chain(&running) {
        protect(context, environment, release).await?;
    }
    Ok(())
}

/// Allows manual changes to an environment that runs `context.release`, until the maintenance approvals expire.
///
/// # Errors
/// There are not enough approvals.
pub async fn begin_maintenance(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
) -> Result<Timestamp, Failure> {
    identity::require(context, environment).await?;
    let policy = context.folder.policy(environment, &context.folder.state(environment)?, None)?;
    let policy =
        policy.ok_or_else(|| PipelineError::NotProtected(environment.clone()).bad_input())?;
    let subject = (&maintenance(context.pipeline.name.as_str()), &policy);
    let approved =
        context.folder.maintenance_approvals(environment, subject, context.clock.now())?;
    let mut approved =
        approved.map_err(|why| PipelineError::NoMaintenance(environment.clone(), why).refused())?;
    approved.sort_by_key(|it| std::cmp::Reverse(it.until));
    approved.truncate(policy.required.max(1).into());
    let until = approved.last().map_or(Timestamp::MIN, |it| it.until);
    let approvals = approved.into_iter().map(Approved::from).collect();
    record(context, environment, Event::Maintenance { approvals, until }).await.map(|()| until)
}

/// Ends a maintenance early. Returns whether one was in progress.
///
/// # Errors
/// The cluster cannot be reached, or the log cannot be written.
pub async fn end_maintenance(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    by: String,
) -> Result<bool, Failure> {
    identity::require(context, environment).await?;
    let (folder, now) = (context.folder, context.clock.now());
    if folder.state(environment)?.maintenance(now).is_none() {
        // An earlier attempt may have stopped after the log.
        return protect(context, environment, &context.release.0).await.map(|()| false);
    }
    let void = folder
        .unused(&maintenance(context.pipeline.name.as_str()), environment, now)?
        .iter()
        .map(Signed::id)
        .collect();
    record(context, environment, Event::MaintenanceEnded { by, void }).await.map(|()| true)
}

/// Replaces the approvers without their approval. The authority for that is administrative access to the cluster.
///
/// # Errors
/// The policy cannot be met, the log cannot be written, or the caller lacks that access.
pub async fn reset_approvers(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    policy: Policy,
    Operator { name: by, reason }: Operator,
) -> Result<(), Failure> {
    let (folder, now) = (context.folder, context.clock.now());
    folder
        .policy(environment, &folder.state(environment)?, None)?
        .ok_or_else(|| PipelineError::NotProtected(environment.clone()).bad_input())?;
    if let Some(obstacle) = unattainable(&policy, now) {
        return Err(PipelineError::Unattainable(environment.clone(), obstacle).bad_input());
    }
    crate::select(context, environment, Access::Use).await?;
    // Nothing may change that cannot be logged.
    folder.key(now)?;
    let cluster = context.cluster(environment, &context.release.1)?;
    cluster
        .admin
        .reset_approvers(&cluster.request.document.cluster, &policy, &cluster.progress)
        .await?;
    record(context, environment, Event::ApproversReset { by, reason, policy }).await
}

async fn record(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    event: Event,
) -> Result<(), Failure> {
    let known = context.folder.history(environment)?.len();
    let note = async || {
        context.folder.synchronise().await?;
        // The bucket may have stored the first attempt.
        if context.folder.history(environment)?.iter().skip(known).any(|it| it.event == event) {
            return Ok(());
        }
        context.note(environment, &context.release.0, event.clone()).await
    };
    // A delivery on another machine may have written this entry first.
    if note().await.is_err() {
        note().await?;
    }
    protect(context, environment, &context.folder.running(environment)?.0).await.map_err(|it| {
        it.hint("the log has the entry; run the command again to update the cluster")
    })?;
    notify::send_pending(context).await;
    Ok(())
}

/// Runs `work`, and abandons it when a maintenance of the environment begins.
pub(crate) async fn until_maintenance<T>(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    work: impl Future<Output = T>,
) -> Option<T> {
    let begun = async {
        loop {
            sleep(POLL_INTERVAL).await;
            // The work itself reports an unusable bucket or log.
            context.folder.fetch_emergencies(environment).await.ok();
            if context
                .folder
                .state(environment)
                .is_ok_and(|it| it.maintenance(context.clock.now()).is_some())
            {
                break;
            }
        }
    };
    tokio::select! {
        result = Box::pin(work) => Some(result),
        () = begun => None,
    }
}
