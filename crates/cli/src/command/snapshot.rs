//! `vaultyard snapshot` on this machine. On Kubernetes, the unsealers perform these operations.

pub(crate) mod import;
pub(crate) mod restore;
mod take;
pub(crate) mod verify;

use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::snapshots::repository;
use vaultyard_keys::record::Generation;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::snapshots::{listed, named};
use vaultyard_snapshots::folder::Kept;
use vaultyard_snapshots::repository::SnapshotRepository;

use super::wait;
use crate::arguments::{Common, Output, Snapshot};
use crate::output;
use crate::output::snapshots::{removes, show_all, unknown};

pub(super) fn run(common: &Common, snapshot: &Snapshot) -> Result<ExitCode, Failure> {
    match snapshot {
        Snapshot::Import(arguments) => import::run(common, arguments),
        Snapshot::Take => wait(take::run(common)),
        Snapshot::List(output) => wait(list(common, output)),
        Snapshot::Delete { name, yes } => wait(delete(common, name, yes.as_deref())),
        Snapshot::Restore { name, yes } => wait(restore::run(common, name, yes.as_deref())),
        Snapshot::Verify { name, restore, output } => {
            wait(verify::run(common, name.as_deref(), *restore, output))
        }
    }
}

/// Returns the newest snapshot that belongs to these keys or has an unreadable header.
pub(crate) async fn newest(
    repository: &SnapshotRepository,
    ours: &Generation,
) -> Result<Kept, Failure> {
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
        return Err(unknown(&name));
    }
    output::ask::confirm(&removes(&name), known.document.cluster.name.as_str(), yes, 1)?;
    repository.remove(&name).await.map_err(failed)?;
    Ok(ExitCode::SUCCESS)
}

async fn list(common: &Common, arguments: &Output) -> Result<ExitCode, Failure> {
    let known = local::state::known(common.state.as_deref())?;
    let all = repository(&known)?.list().await.map_err(failed)?;
    show_all(&all.into_iter().map(listed).collect(), arguments)
}
