//! Returns a local cluster to the old version and the snapshot from before the upgrade.

use std::time::Duration;

use vaultyard_daemon::state::{self, LocalState};
use vaultyard_daemon::{recovery, snapshots};
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::{self, Decision, Restore};
use vaultyard_runtime::snapshots::{Moment, named, not_intact};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_snapshots::verify::unlock;

use super::{Local, stop};
use crate::rollback::{refuse_other_version, report_backup};
use crate::{ApplyRequest, Guarded};

pub(super) async fn check(
    local: &Local,
    restore: &Restore,
    request: &ApplyRequest,
    progress: &Progress,
) -> Result<(), Failure> {
    refuse_other_version(restore, request)?;
    recovery::check_rollback(&local.known()?, restore, &request.document.cluster, progress).await
}

pub(super) async fn roll_back(
    local: &Local,
    restore: &Restore,
    request: &ApplyRequest,
    progress: &Progress,
) -> Result<(), Failure> {
    refuse_other_version(restore, request)?;
    let restored = replace_data(local, restore, request, progress).await;
    // After a failure the cluster has its former version and data, and should serve again.
    let started = start(local, request.timeout, progress).await;
    restored.and(started)
}

pub(super) async fn finish(
    local: &Local,
    timeout: Duration,
    progress: &Progress,
) -> Result<(), Failure> {
    local.permit(Operation::RollBack).await?;
    let LocalState { state, document, .. } = local.known()?;
    let change = state.version_change().map_err(failed)?;
    if let Decision::Unfinished(restore) = restore::decide(change.as_ref(), &document.cluster)? {
        state.keep_version_change(&restore.record(None, SystemClock.now())).map_err(failed)?;
    }
    start(local, timeout, progress).await
}

/// Stops the cluster, restores the snapshot, and declares the old version.
async fn replace_data(
    local: &Local,
    restore: &Restore,
    request: &ApplyRequest,
    progress: &Progress,
) -> Result<(), Failure> {
    let (known, key_storage) = &local.open_keys().await?;
    let cluster = &known.document.cluster.name;
    let (repository, ring) = (snapshots::repository(known)?, key_storage.load_all(cluster).await?);
    let control = local.control()?;
    let mut backup = None;
    if control.status().await.is_ok() {
        progress.waiting("saving the current data");
        let moment = Moment::asked(SystemClock.now());
        let taken = snapshots::take(known, key_storage, &repository, moment).await;
        backup = report_backup(taken.map(|taken| taken.name.to_string()), progress);
        // It may have been stopping already, for a command that was interrupted.
        if let Err(failure) = stop::stop(&control, progress).await
            && control.status().await.is_ok()
        {
            return Err(failure);
        }
    }
    // No `up` may start meanwhile.
    let _lock = state::take(known.state.paths().root(), cluster).await.map_err(failed)?;
    let (name, keys) = (named(restore.snapshot_name())?, &ring.current().header.generation);
    let opened = unlock(&repository, &name, cluster, keys, &*key_storage.encryption).await;
    let old = LocalState { document: request.document.clone(), ..known.clone() };
    let mut stops = Stops::listen()?;
    let (opened, current) = (opened.map_err(not_intact)?, recovery::CurrentData::Discard);
    recovery::run((&old, key_storage), &ring, opened, current, &mut stops, progress).await?;
    recovery::declare_rollback(&old, &restore.record(backup, SystemClock.now()))?;
    progress
        .done(format!("{cluster} has version {} and the data of {:.0}", restore.to, restore.taken));
    request.edit_file()
}

/// Starts the cluster in the background with its last document, unless it is running.
async fn start(local: &Local, timeout: Duration, progress: &Progress) -> Result<(), Failure> {
    if local.control()?.status().await.is_ok() {
        return Ok(());
    }
    local.start(&local.known()?.document, timeout, progress).await
}
