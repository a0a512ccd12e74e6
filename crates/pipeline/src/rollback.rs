//! `vaultyard rollback ENVIRONMENT`: returns an environment to an earlier release.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Entry, EnvironmentState, Event};
use vaultyard_delivery::release::Release;
use vaultyard_model::ClusterName;
use vaultyard_plan::proposal::Before;
use vaultyard_plan::rollback_class::RollbackClass;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::rollback::restore::{Decision, Restore};

use crate::cluster::Cluster;
use crate::context::name;
use crate::documents::declared;
use crate::manual::is_in_maintenance;
use crate::{DeliveryContext, Operator, PipelineError, failed_release, identity, notify, steps};

/// How a rollback treats data that the earlier release cannot read.
pub enum Data {
    /// The rollback is refused.
    Keep,
    /// The snapshot from before the upgrade is restored, if [`plan_restore`] found that necessary.
    Restore(Option<Restore>),
}

/// Returns the release that a rollback goes to: `named`, else the last one verified in the environment.
fn rollback_target(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    (history, state): (&[Entry], &EnvironmentState),
    named: Option<Digest>,
    may_restore: bool,
) -> Result<Digest, Failure> {
    // An interrupted rollback is repeated and goes no further back. So is one that failed for lack of a restore.
    let begun = failed_release::under_way(history)
        .map(|(to, _)| to)
        .filter(|_| state.interrupted.is_some() || may_restore);
    let to = named.or_else(|| begun.or(state.last_good.as_ref()).cloned());
    let to = to.ok_or_else(|| PipelineError::NothingBefore(environment.clone()).bad_input())?;
    // What was verified in a cluster that the environment has left does not count.
    let here = history.iter().rev().take_while(|it| !matches!(it.event, Event::Moved(_)));
    let mut was_left = false;
    for entry in here.filter(|it| it.release.as_ref() == Some(&to)) {
        match &entry.event {
            Event::RolledBack { to: other, .. } => was_left |= *other != to,
            Event::Verified { .. } if was_left => {
                let release = name(context, &to);
                return Err(PipelineError::WasRolledBack(release, environment.clone()).refused());
            }
            Event::Verified { .. } => return Ok(to.clone()),
            _ => {}
        }
    }
    let (environment, release) = (environment.clone(), name(context, &to));
    Err(PipelineError::NeverVerified { environment, release }.refused())
}

/// Returns the restore that a rollback needs, and a description of what it loses; `None` if it needs no restore.
///
/// # Errors
/// There is no such release, or its snapshot cannot be restored.
pub async fn plan_restore(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    to: Option<Digest>,
) -> Result<Option<(Restore, String)>, Failure> {
    let history = context.folder.history(environment)?;
    let state = EnvironmentState::after(&history);
    let to = rollback_target(context, environment, (&history, &state), to, true)?;
    let old = context.folder.release(&to)?;
    let version = |release: &Release| declared(release, environment).map(|it| it.servers.version);
    if version(&left(context, &history, &to)?)? == version(&old)? {
        return Ok(None);
    }
    let Cluster { admin, request, progress, .. } =
        old_cluster(context, environment, &history, &to)?;
    let Decision::Restore(restore) = admin.declared().await?.decide_restore()? else {
        return Ok(None);
    };
    admin.check_rollback(&restore, &request, &progress).await?;
    let text = restore.plan(&request.document.cluster);
    Ok(Some((restore, text)))
}

/// Returns the release that a rollback to `to` replaces: the last other one whose rollout began.
fn left(context: &DeliveryContext<'_>, history: &[Entry], to: &Digest) -> Result<Release, Failure> {
    let begun = history.iter().rev().filter(|entry| entry.event == Event::Began);
    let other = begun.filter_map(|entry| entry.release.as_ref()).find(|release| *release != to);
    context.folder.release(other.unwrap_or(to))
}

/// Returns the cluster with the document and the server image of the release `to`.
fn old_cluster<'a>(
    context: &'a DeliveryContext<'a>,
    environment: &'a ClusterName,
    history: &[Entry],
    to: &Digest,
) -> Result<Cluster<'a>, Failure> {
    let mut cluster = context.cluster(environment, &context.folder.release(to)?)?;
    // The Vaultyard image of the old release may not support a restore, so it is applied afterwards.
    cluster.request.images.image =
        left(context, history, to)?.images.map(|running| running.vaultyard);
    Ok(cluster)
}

/// Rolls an environment back from `context.release`, and returns the name of the earlier release.
///
/// # Errors
/// There is no such release, the rollback would lose data that must be kept, or it fails too.
pub async fn roll_back(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    to: Option<Digest>,
    data: Data,
    Operator { name: by, reason }: Operator,
) -> Result<String, Failure> {
    let _lock = context.folder.lock()?;
    identity::require(context, environment).await?;
    let (history, from) = (context.folder.history(environment)?, &context.release.0);
    let env_state = EnvironmentState::after(&history);
    let (may_restore, restore) = match data {
        Data::Keep => (false, None),
        Data::Restore(restore) => (true, restore),
    };
    let to = rollback_target(context, environment, (&history, &env_state), to, may_restore)?;
    match failed_release::barred(context, environment, &history, &to)? {
        Some(RollbackClass::Restore { .. }) if may_restore => {}
        Some(class) => {
            let restores = matches!(class, RollbackClass::Restore { kept: Before::Snapshot, .. });
            let (environment, why) = (environment.clone(), class.to_string());
            return Err(PipelineError::NoRollback { environment, why, restores }.refused());
        }
        None => {}
    }
    let is_protected =
        restore.is_some() && context.folder.policy(environment, &env_state, None)?.is_some();
    if is_protected && !is_in_maintenance(&history, context.clock.now()) {
        return Err(PipelineError::NeedsMaintenance(environment.clone()).refused());
    }
    let event =
        failed_release::rollback(context, environment, to.clone(), reason.clone(), Some(by))?;
    context.note(environment, from, event).await?;
    if env_state.frozen.is_some() {
        context.note(environment, from, Event::Resumed { reason }).await?;
    }
    if may_restore {
        let Cluster { admin, request, progress, .. } =
            old_cluster(context, environment, &history, &to)?;
        // The cluster may have changed since the plan, and a snapshot must never be restored twice.
        match (admin.declared().await?.decide_restore(), restore) {
            (Ok(Decision::Restore(now)), Some(planned)) if now == planned => {
                admin.roll_back(&now, &request, &progress).await?
            }
            (Ok(Decision::Done), _) => admin.finish_rollback(request.timeout, &progress).await?,
            (_, Some(_)) => {
                return Err(PipelineError::ChangedMeanwhile(environment.clone()).failed());
            }
            (_, None) => {}
        }
    }
    let deploy = async || match steps::apply(context, environment, &to).await? {
        Ok(()) => steps::check(context, environment, &to).await,
        failure => Ok(failure),
    };
    let deployed = deploy().await;
    notify::send_pending(context).await;
    deployed?.map_err(|why| PipelineError::Command(why).failed())?;
    Ok(name(context, &to))
}
