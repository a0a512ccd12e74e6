//! `vaultyard snapshot --target kubernetes`. The unsealers perform these operations.

use std::process::ExitCode;

use vaultyard_api::operation::Work;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::snapshots::{named, refuse_a_bucket};

use crate::arguments::{Common, Output};
use crate::command::resumable;
use crate::output::{self, snapshots};

pub(super) async fn take(common: &Common) -> Result<ExitCode, Failure> {
    let cluster = common.cluster().await?;
    refuse_a_bucket(&cluster.document().await?.cluster)?;
    let take = async |progress: &_| {
        cluster.request(Work::TakeSnapshot, "is taking a snapshot", progress).await
    };
    let taken = resumable(common, take).await?;
    output::note(
        common,
        format!(
            "stored in {}, up to index {}",
            taken["place"].as_str().unwrap_or_default(),
            taken["index"]
        ),
    )?;
    output::data(taken["name"].as_str().unwrap_or_default())?;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn verify(
    common: &Common,
    name: Option<&str>,
    restore: bool,
    format: &Output,
) -> Result<ExitCode, Failure> {
    let cluster = common.cluster().await?;
    let name = cluster.snapshot(name).await?.name;
    let (work, doing) = if restore {
        cluster.refuse_during_rollout().await?;
        (Work::ProveSnapshot { name }, "is restoring the snapshot into a temporary server")
    } else {
        (Work::VerifySnapshot { name }, "is verifying the snapshot")
    };
    let result =
        resumable(common, async |progress| cluster.request(work, doing, progress).await).await?;
    output::print(
        format.output,
        &serde_json::from_value(result).map_err(failed)?,
        snapshots::verified,
    )?;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn delete(
    common: &Common,
    name: &str,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let cluster = common.cluster().await?;
    let name = cluster.snapshot(Some(name)).await?.name;
    output::ask::confirm(&snapshots::removes(&named(&name)?), cluster.names.cluster(), yes, 1)?;
    let work = Work::DeleteSnapshot { name };
    resumable(common, async |progress| {
        cluster.request(work, "is deleting the snapshot", progress).await
    })
    .await?;
    Ok(ExitCode::SUCCESS)
}
