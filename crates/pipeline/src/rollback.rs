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
use crate::plan::{Plan, live};
use crate::{DeliveryContext, Operator, PipelineError, failed_release, identity, notify, steps};

/// A rollback that an operator can confirm.
pub struct RollbackPlan {
    /// The name of the earlier release.
    pub release: String,
    /// The changes.
    pub plan: Plan,
    /// The restore that the earlier version needs, and a description of what it loses.
    pub restore: Option<(Restore, String)>,
    to: Digest,
    may_restore: bool,
}

/// Plans a rollback from `context.release`. With `may_restore`, it may lose data that the earlier release cannot read.
///
/// # Errors
/// There is no such release, or the rollback is not possible.
pub async fn plan_rollback(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    to: Option<Digest>,
    may_restore: bool,
) -> Result<RollbackPlan, Failure> {
    identity::require(context, environment).await?;
    let history = context.folder.history(environment)?;
    let to =
        rollback_target(context, environment, (&history, &EnvironmentState::after(&history)), to)?;
    match failed_release::barred(context, environment, &history, &to)? {
        Some(RollbackClass::Restore { .. }) if may_restore => {}
        Some(class) => {
            let restores = matches!(class, RollbackClass::Restore { kept: Before::Snapshot, .. });
            let (environment, why) = (environment.clone(), class.to_string());
            return Err(PipelineError::NoRollback { environment, why, restores }.refused());
        }
        None => {}
    }
    let restore =
        if may_restore { plan_restore(context, environment, &history, &to).await? } else { None };
    let plan = match restore {
        // The snapshot replaces the settings too.
        Some(_) => Plan::default(),
        None => {
            live::rollback(
                context,
                environment,
                &context.folder.release(&to)?,
                left(context, &history, &to)?,
            )
            .await?
        }
    };
    Ok(RollbackPlan { release: name(context, &to), plan, restore, to, may_restore })
}

/// Returns the release that a rollback goes to: `named`, else the last one verified in the environment.
fn rollback_target(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    (history, state): (&[Entry], &EnvironmentState),
    named: Option<Digest>,
) -> Result<Digest, Failure> {
    // A rollback that was interrupted or has failed is repeated, and goes no further back.
    let begun = failed_release::under_way(history).map(|(to, _)| to);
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
async fn plan_restore(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    history: &[Entry],
    to: &Digest,
) -> Result<Option<(Restore, String)>, Failure> {
    let old = context.folder.release(to)?;
    let version = |release: &Release| declared(release, environment).map(|it| it.servers.version);
    if version(&left(context, history, to)?)? == version(&old)? {
        return Ok(None);
    }
    let Cluster { admin, request, progress, .. } = old_cluster(context, environment, history, to)?;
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

/// Rolls an environment back from `context.release`, and describes what remains of that release.
///
/// # Errors
/// The environment has changed since the plan, or the rollback fails too.
pub async fn roll_back(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    planned: RollbackPlan,
    Operator { name: by, reason }: Operator,
) -> Result<Vec<String>, Failure> {
    let (_lock, from) = (context.folder.lock("rollback")?, &context.release.0);
    identity::require(context, environment).await?;
    let (history, env_state) =
        (context.folder.history(environment)?, context.folder.state(environment)?);
    if context.folder.running(environment)?.0 != *from {
        return Err(PipelineError::ChangedMeanwhile(environment.clone()).refused());
    }
    let RollbackPlan { plan, restore, to, may_restore, .. } = planned;
    let limit = Some(&plan.scope).filter(|_| !may_restore && plan.has_live_settings());
    let restore = restore.map(|(restore, _)| restore);
    let is_protected =
        restore.is_some() && context.folder.policy(environment, &env_state, None)?.is_some();
    if is_protected && env_state.maintenance(context.clock.now()).is_none() {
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
                admin.roll_back(&now, &request, &progress).await.map_err(Failure::after_changes)?
            }
            (Ok(Decision::Done), _) => admin.finish_rollback(request.timeout, &progress).await?,
            (_, Some(_)) => {
                return Err(PipelineError::ChangedMeanwhile(environment.clone()).failed());
            }
            (_, None) => {}
        }
    }
    let deploy =
        async || match steps::apply(context, environment, &to, crate::settings::ROLLBACK, limit)
            .await?
        {
            Ok(()) => steps::check(context, environment, &to).await,
            failure => Ok(failure),
        };
    let deployed = deploy().await;
    notify::send_pending(context).await;
    let hint = format!(
        "the rollback is logged; run `vaultyard rollback {environment}` again to finish it"
    );
    deployed
        .map_err(|it| Failure::text(it.kind(), it.after_changes().in_full()).hint(hint))?
        .map_err(|why| PipelineError::Command(why).failed().hint("run the command again to repeat this rollback, or add the name of an earlier release"))?;
    crate::remains::describe(context, environment, &context.folder.state(environment)?)
}
