//! `vaultyard snapshot`

mod contents;
mod files;
mod import;

use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use super::{resumable, with_cleanup, with_progress};
use crate::arguments::Target::{Kubernetes, Local};
use crate::arguments::{Common, Snapshot};
use crate::output;
use crate::output::snapshots::{show_all, verified};

pub(super) async fn run(common: &Common, snapshot: &Snapshot) -> Result<ExitCode, Failure> {
    match (snapshot, common.target) {
        (Snapshot::Open { name, command }, _) => contents::open(common, name, command).await,
        (Snapshot::Restore { name, path: Some(path), yes, .. }, _) => {
            contents::restore(common, &files::stored(common, name).await?, path, yes.as_deref())
                .await
        }
        (Snapshot::Restore { name, path: None, without_test, yes }, _) => {
            restore(common, &files::stored(common, name).await?, *without_test, yes.as_deref())
                .await
        }
        (Snapshot::Import(arguments), Local) => import::local(common, arguments).await,
        (Snapshot::Import(arguments), Kubernetes) => import::kubernetes(common, arguments).await,
        (Snapshot::Download { name, file }, _) => {
            files::download(common, name, file.as_deref()).await
        }
        (Snapshot::Take, _) => {
            let taken =
                resumable(common, async |progress| common.admin().take_snapshot(progress).await)
                    .await?;
            output::note(
                common,
                format!("stored in {}, up to index {}", taken.location, taken.index),
            )?;
            output::data(taken.name).map(|()| ExitCode::SUCCESS)
        }
        (Snapshot::List(output), _) => show_all(&common.admin().list_snapshots().await?, output),
        (Snapshot::Delete { name, yes }, _) => delete(common, name, yes.as_deref()).await,
        (Snapshot::Verify { name, restore, output }, _) => {
            let verify = async |progress: &_| {
                common.admin().verify_snapshot(name.as_deref(), *restore, progress).await
            };
            output::print(output.output, &with_cleanup(common, verify).await?, verified)
                .map(|()| ExitCode::SUCCESS)
        }
    }
}

async fn delete(common: &Common, name: &str, yes: Option<&str>) -> Result<ExitCode, Failure> {
    let admin = common.admin();
    let warning = admin.plan_snapshot_deletion(name).await?;
    output::confirm_plan(common, &warning, &admin.cluster_name().await?, yes, 1)?;
    resumable(common, async |progress| admin.delete_snapshot(name, progress).await).await?;
    Ok(ExitCode::SUCCESS)
}

async fn restore(
    common: &Common,
    name: &str,
    without_test: bool,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let admin = common.admin();
    let mut plan =
        with_progress(common, async |progress| admin.plan_restore(name, progress).await).await?;
    plan.test_with.take_if(|_| without_test);
    output::confirm_plan(common, &plan.warning(), &plan.cluster, yes, 2)?;
    with_cleanup(common, async |progress| admin.restore(&plan, progress).await).await?;
    Ok(ExitCode::SUCCESS)
}
