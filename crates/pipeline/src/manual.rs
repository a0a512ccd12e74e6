//! Manual actions: promoting a release, and starting a maintenance.

use jiff::Timestamp;
use vaultyard_admin::Protection;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Approved, Entry, Event};
use vaultyard_delivery::protection::maintenance;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure};

use crate::{DeliveryContext, PipelineError, executables, identity, notify};

/// The person who promotes or rolls back a release.
pub struct Operator {
    /// The operator's name, which is not authenticated.
    pub name: String,
    /// The reason to record in the log.
    pub reason: String,
}

/// Records on an environment's cluster, if it exists, which release it may run and whether manual changes are allowed.
pub(crate) async fn protect(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<(), Failure> {
    let folder = context.folder;
    let protection = Protection {
        pipeline: context.pipeline.name.to_string(),
        permit: folder.permit(environment, digest, context.clock.now())?,
        needs_approval: folder.policy(environment, &folder.state(environment)?, None)?.is_some(),
        maintenance_until: maintenance_end(&folder.history(environment)?),
    };
    let cluster = context.cluster(environment, &folder.release(digest)?)?;
    cluster.admin.protect(&cluster.request.document.cluster, &protection).await
}

/// Returns whether manual changes are allowed now.
pub(crate) fn is_in_maintenance(history: &[Entry], now: Timestamp) -> bool {
    maintenance_end(history).is_some_and(|until| until > now)
}

pub(crate) fn maintenance_end(history: &[Entry]) -> Option<Timestamp> {
    history.iter().rev().find_map(|entry| match entry.event {
        Event::Maintenance { until, .. } => Some(until),
        _ => None,
    })
}

/// Allows manual changes to an environment that runs `context.release`, until the maintenance approvals expire.
///
/// # Errors
/// There are not enough approvals.
pub async fn begin_maintenance(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
) -> Result<Timestamp, Failure> {
    let _lock = context.folder.lock()?;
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
    context.note(environment, &context.release.0, Event::Maintenance { approvals, until }).await?;
    protect(context, environment, &context.release.0).await?;
    notify::send_pending(context).await;
    Ok(until)
}

/// Records a manual promotion of the release to an environment, optionally with an exception from freezes and windows.
///
/// # Errors
/// The release is superseded, the exception needs approvals, or the log cannot be written.
pub async fn promote(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    Operator { name, reason }: Operator,
    exception: bool,
) -> Result<(), Failure> {
    let DeliveryContext { folder, release, .. } = context;
    let (_lock, state) = (folder.lock()?, folder.state(environment)?);
    folder.refuse_superseded(release)?;
    if let Some(script) = executables::changed(&release.1.scripts, &folder.checkout).pop() {
        return Err(PipelineError::ScriptChanged(script.clone()).bad_input());
    }
    if exception && folder.policy(environment, &state, Some(&release.1))?.is_some() {
        let release = crate::context::name(context, &release.0);
        return Err(PipelineError::ExceptionNeedsApprovals(release, environment.clone()).refused());
    }
    let note = |event| context.note(environment, &release.0, event);
    if state.frozen.is_some() {
        note(Event::Resumed { reason: reason.clone() }).await?;
    }
    note(Event::Promoted { reason, by: Some(name), exception }).await
}
