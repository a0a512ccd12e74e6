//! Restores a snapshot on Kubernetes. Without quorum, every server is fenced first, and the cluster is then restored like
//! one that has lost all its data.

use vaultyard_api::object::annotation::CLIENTS_BLOCKED;
use vaultyard_api::operation::{TakenSnapshot, WAITED_FOR, Work};
use vaultyard_api::{Listed, Status};
use vaultyard_model::Version;
use vaultyard_plan::operation::Operation;
use vaultyard_plan::quorum::Presence;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::snapshots::named;

use super::Kubernetes;
use super::connect::ClusterHandle;
use super::operations::WHY;
use crate::repair::{self, recover};
use crate::restore::{ignoring_paused_rollout, oldest_reader, test_failed};
use crate::rollback::report_backup;
use crate::wait::until_ready;
use crate::{Guarded, RestorePlan, Result};

pub(super) async fn plan(
    kubernetes: &Kubernetes,
    name: &str,
    progress: &Progress,
) -> Result<RestorePlan> {
    kubernetes.permit(Operation::RestoreSnapshot).await?;
    let found = kubernetes.cluster().await?;
    let Listed { name, taken, server, bucket, version, .. } = found.snapshot(Some(name)).await?;
    let remains = recover::remains(kubernetes, progress).await?;
    let (status, version) = (found.status().await?, version.unwrap_or_default());
    // Without a leader, the restore runs in a temporary server anyway. A pod tests no snapshot of a later patch release.
    let test_with = oldest_reader(&status, &version)?.filter(|oldest| {
        status.leader().is_some() && Version::new(&version).is_ok_and(|it| it <= *oldest)
    });
    let mut unreachable = remains.iter().flat_map(|census| census.with(Presence::Unreachable));
    if let Some(holder) =
        unreachable.find(|it| bucket.is_none() && server.as_ref() == Some(&it.name))
    {
        let what = format!(
            "cannot restore {name}: it is on the volume of {}, which is unreachable",
            holder.name
        );
        return Err(Failure::text(Kind::Refused, what).hint(
            "choose another snapshot from `vaultyard snapshot list`, or run `vaultyard recover`",
        ));
    }
    drop(unreachable);
    let (cluster, taken) =
        (found.names.cluster().to_owned(), taken.unwrap_or_else(|| "-".to_owned()));
    Ok(RestorePlan {
        cluster,
        snapshot: named(&name)?,
        taken,
        offline: remains.is_some(),
        remains,
        test_with,
    })
}

pub(super) async fn restore(
    kubernetes: &Kubernetes,
    plan: &RestorePlan,
    progress: &Progress,
) -> Result<()> {
    let (found, name) = (kubernetes.cluster().await?, plan.snapshot.to_string());
    if let Some(census) = &plan.remains {
        found
            .request(
                Work::VerifySnapshot { name: name.clone() },
                "is verifying the snapshot",
                progress,
            )
            .await?;
        recover::fence(
            kubernetes,
            census.0.iter().filter(|it| it.presence != Presence::Empty),
            progress,
        )
        .await?;
        let are_empty =
            |status: &Status| status.servers.iter().all(|it| it.initialized == Some(false));
        repair::until(kubernetes, progress, are_empty).await?;
    }
    if plan.test_with.is_some() {
        let test = Work::ProveSnapshot { name: name.clone() };
        found.request(test, "is testing the snapshot", progress).await.map_err(test_failed)?;
    }
    back_up(found, progress).await?;
    found.request(Work::RestoreSnapshot { name }, "is restoring the snapshot", progress).await?;
    found.annotate(CLIENTS_BLOCKED, None).await?;
    let next = async || found.poll().await.map(ignoring_paused_rollout);
    until_ready((WAITED_FOR.unsigned_abs(), WHY), progress, next, async |_: &Status| Ok(true))
        .await?;
    progress.say(format!("{} has the data of {}", plan.cluster, plan.taken));
    Ok(())
}

/// Takes a snapshot of the current data, if that is possible.
pub(super) async fn back_up(cluster: &ClusterHandle, progress: &Progress) -> Result<()> {
    if cluster.status().await?.leader().is_some() {
        let taken =
            cluster.request_for(Work::TakeSnapshot, "is saving the current data", progress).await;
        report_backup(taken.map(|it: TakenSnapshot| it.name), progress);
    }
    Ok(())
}
