//! `vaultyard rollback`, for a cluster outside a pipeline.

use std::process::ExitCode;

use vaultyard_model::Cluster;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::rollback::restore::Decision;

use super::{Consent, confirm_and_apply, request};
use crate::arguments::{Change, Common, Rollback, Target};
use crate::command::{interruptible, with_progress};
use crate::output::{self, ask};

/// Applies the previous document, if that is safe.
pub(crate) async fn run(common: &Common, change: &Change) -> Result<ExitCode, Failure> {
    let (admin, file) = (common.admin(), common.location().file(change.file.as_deref()).await?);
    let request = request(change, admin.declared().await?.rollback(file)?);
    confirm_and_apply(common, &*admin, &request, None, Consent::from_flag(change.yes)).await
}

/// Also restores the snapshot from before the upgrade, if the old version cannot read the data.
pub(crate) async fn with_restore(
    common: &Common,
    arguments: &Rollback,
) -> Result<ExitCode, Failure> {
    let (admin, Rollback { change, dry_run, .. }) = (common.admin(), arguments);
    let declared = admin.declared().await?;
    let cluster @ Cluster { name, servers, .. } = &declared.document.cluster;
    let restore = match declared.decide_restore()? {
        Decision::Restore(restore) => restore,
        Decision::KeepData { snapshot } => {
            eprintln!(
                "Note: the old version can read the current data, so no snapshot is restored."
            );
            if let Some(name) = snapshot {
                eprintln!(
                    "To restore the old data too, run `vaultyard snapshot restore {name}` afterwards."
                );
            }
            return if *dry_run { Ok(ExitCode::SUCCESS) } else { run(common, change).await };
        }
        Decision::Done | Decision::Unfinished(_) => {
            eprintln!(
                "{name} is already rolled back to {}; no snapshot is restored.",
                servers.version
            );
            if !dry_run {
                with_progress(common, async |progress| {
                    admin.finish_rollback(change.timeout, progress).await
                })
                .await?;
            }
            return Ok(ExitCode::SUCCESS);
        }
    };
    let file = common.location().file(change.file.as_deref()).await?;
    let request = request(
        change,
        restore.document(file, &declared.document, declared.former.clone(), declared.target)?,
    );
    with_progress(common, async |progress| {
        admin.check_rollback(&restore, &request, progress).await
    })
    .await?;
    if !ask::approve_restore(&restore.plan(cluster), *dry_run, change.yes)? {
        return Ok(ExitCode::SUCCESS);
    }
    let rolled_back = with_progress(common, async |progress| {
        let work = admin.roll_back(&restore, &request, progress);
        // On one machine, the rollback handles Ctrl-C itself and starts the cluster again.
        if common.target == Target::Local { work.await } else { interruptible(work).await }
    });
    rolled_back.await?;
    output::note(common, format!("{name} is rolled back to {}", restore.to))
}
