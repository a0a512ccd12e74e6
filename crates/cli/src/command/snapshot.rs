//! `vaultyard snapshot`

mod contents;
mod import;
mod kubernetes;
mod take;
pub(super) mod verify;

use std::process::ExitCode;

use vaultyard_admin::kubernetes::operations::unknown_snapshot;
use vaultyard_daemon as local;
use vaultyard_daemon::snapshots::repository;
use vaultyard_keys::record::Generation;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::snapshots::{listed, named};
use vaultyard_snapshots::folder::StoredSnapshot;
use vaultyard_snapshots::repository::SnapshotRepository;

use super::with_progress;
use crate::arguments::Target::{Kubernetes, Local};
use crate::arguments::{Common, Output, Snapshot};
use crate::output;
use crate::output::snapshots::{removes, show_all};

pub(super) async fn run(common: &Common, snapshot: &Snapshot) -> Result<ExitCode, Failure> {
    match (snapshot, common.target) {
        (Snapshot::Open { name, command }, _) => contents::open(common, name, command).await,
        (Snapshot::Restore { name, path: Some(path), yes, .. }, _) => {
            contents::restore(common, name, path, yes.as_deref()).await
        }
        (Snapshot::Restore { name, path: None, without_test, yes }, _) => {
            restore(common, name, *without_test, yes.as_deref()).await
        }
        (Snapshot::Import(arguments), Local) => import::local(common, arguments).await,
        (Snapshot::Import(arguments), Kubernetes) => import::kubernetes(common, arguments).await,
        (Snapshot::Take, Local) => take::run(common).await,
        (Snapshot::Take, Kubernetes) => kubernetes::take(common).await,
        (Snapshot::List(output), Local) => list(common, output).await,
        (Snapshot::List(output), Kubernetes) => {
            show_all(&common.cluster().await?.snapshots().await?, output)
        }
        (Snapshot::Delete { name, yes }, Local) => delete(common, name, yes.as_deref()).await,
        (Snapshot::Delete { name, yes }, Kubernetes) => {
            kubernetes::delete(common, name, yes.as_deref()).await
        }
        (Snapshot::Verify { name, restore, output }, Local) => {
            verify::run(common, name.as_deref(), *restore, output).await
        }
        (Snapshot::Verify { name, restore, output }, Kubernetes) => {
            kubernetes::verify(common, name.as_deref(), *restore, output).await
        }
    }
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
    with_progress(common, async |progress| admin.restore(&plan, progress).await).await?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the newest snapshot that belongs to these keys or has an unreadable header.
pub(crate) async fn newest(
    repository: &SnapshotRepository,
    ours: &Generation,
) -> Result<StoredSnapshot, Failure> {
    let mut all = repository.list().await.map_err(failed)?;
    all.retain(|kept| kept.header.as_ref().map_or(true, |it| it.generation == *ours));
    let newest = all.pop();
    newest.ok_or_else(|| {
        let what = format!("there is no snapshot in {}", repository.describe());
        Failure::text(Kind::BadInput, what).hint("take one with `vaultyard snapshot take`")
    })
}

async fn delete(common: &Common, name: &str, yes: Option<&str>) -> Result<ExitCode, Failure> {
    let name = named(name)?;
    let known = local::state::known(common.state.as_deref())?;
    let repository = repository(&known)?;
    if !repository.list().await.map_err(failed)?.iter().any(|kept| kept.name == name) {
        return Err(unknown_snapshot(&name));
    }
    output::ask::confirm(&removes(&name), known.document.cluster.name.as_str(), yes, 1)?;
    common.local().delete_snapshot(&name).await?;
    Ok(ExitCode::SUCCESS)
}

async fn list(common: &Common, arguments: &Output) -> Result<ExitCode, Failure> {
    let known = local::state::known(common.state.as_deref())?;
    let all = repository(&known)?.list().await.map_err(failed)?;
    show_all(&all.into_iter().map(listed).collect(), arguments)
}
