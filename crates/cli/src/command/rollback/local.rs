//! `vaultyard rollback --restore` on this machine.

use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::state::Known;
use vaultyard_daemon::{recovery, snapshots};
use vaultyard_manifest::Target;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::edit::Edit;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::{self, Decision, Restore};
use vaultyard_runtime::snapshots::{Moment, named, not_sound};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_snapshots::verify::unlock;

use crate::arguments::{Common, Rollback};
use crate::command::down::local as down;
use crate::command::up::detach;
use crate::command::{apply, wait};
use crate::output;

pub(crate) fn run(common: &Common, arguments: &Rollback) -> Result<ExitCode, Failure> {
    let known = local::state::known(common.state.as_deref())?;
    let change = known.state.version_change().map_err(failed)?;
    let restore = match restore::decide(change.as_ref(), &known.document.cluster)? {
        Decision::Restore(restore) => restore,
        Decision::KeepData { snapshot } => {
            super::note_data_kept(snapshot.as_deref());
            if arguments.dry_run {
                return Ok(ExitCode::SUCCESS);
            }
            return wait(apply::local::rollback(common, &arguments.change));
        }
        finished => {
            super::note_done(&known.document.cluster);
            if arguments.dry_run {
                return Ok(ExitCode::SUCCESS);
            }
            // Here the old version is declared only after its data is in place.
            if let Decision::Unfinished(restore) = finished {
                let record = restore.record(None, SystemClock.now());
                known.state.keep_version_change(&record).map_err(failed)?;
            }
            return start(common, &known, arguments);
        }
    };
    let file = local::document::named_or_default(arguments.change.file.as_deref());
    let former = local::document::before(&known.state)?;
    let (edit, document) = restore.document(file, &known.document, former, Target::Local)?;
    let progress = output::progress(common.quiet);
    let checked = wait(recovery::check_rollback(&known, &restore, &document.cluster, &progress));
    progress.end();
    checked?;
    if !super::confirmed(&restore, &known.document.cluster, arguments)? {
        return Ok(ExitCode::SUCCESS);
    }
    progress.resume();
    let restored = wait(replace_data(common, &known, &restore, (document, edit), &progress));
    progress.end();
    // After a failure the cluster has its former version and data, and should serve again.
    let started = start(common, &known, arguments);
    restored.and(started)
}

/// Stops the cluster, restores the snapshot, and declares the old version.
async fn replace_data(
    common: &Common,
    known: &Known,
    restore: &Restore,
    (document, edit): (Document, Option<Edit>),
    progress: &Progress,
) -> Result<(), Failure> {
    let cluster = &known.document.cluster.name;
    let (_, custody) = local::keys::of_state(common.state.as_deref()).await?;
    let (repository, ring) = (snapshots::repository(known)?, custody.load_all(cluster).await?);
    let control = local::state::control(common.state.as_deref())?;
    let mut backup = None;
    if control.status().await.is_ok() {
        progress.waiting("saving the current data");
        let moment = Moment::asked(SystemClock.now());
        let taken = snapshots::take(known, &custody, &repository, moment).await;
        backup = super::note_backup(taken.map(|taken| taken.name.to_string()), progress);
        // It may have been stopping already, for a command that was interrupted.
        if let Err(failure) = down::stop(&control, progress).await
            && control.status().await.is_ok()
        {
            return Err(failure);
        }
    }
    // No `up` may start meanwhile.
    let _lock = local::state::take(known.state.paths().root(), cluster).await.map_err(failed)?;
    let (name, keys) = (named(restore.snapshot_name())?, &ring.current().header.generation);
    let opened = unlock(&repository, &name, cluster, keys, &*custody.encryption).await;
    let old = Known { document, ..known.clone() };
    let mut stops = Stops::listen()?;
    recovery::run((&old, &custody), &ring, opened.map_err(not_sound)?, &mut stops, progress)
        .await?;
    recovery::declare_rollback(&old, &restore.record(backup, SystemClock.now()))?;
    progress
        .done(format!("{cluster} has version {} and the data of {:.0}", restore.to, restore.taken));
    edit.map_or(Ok(()), |edit| edit.make(&old.document.text))
}

/// Starts the cluster in the background with its last document, unless it is running.
fn start(common: &Common, known: &Known, arguments: &Rollback) -> Result<ExitCode, Failure> {
    let control = local::state::control(common.state.as_deref())?;
    if wait(async { Ok(control.status().await.is_ok()) })? {
        return Ok(ExitCode::SUCCESS);
    }
    let mut words = detach::up(common, Some(&known.state.paths().document()));
    words.push(format!("--timeout={}s", arguments.change.timeout.as_secs()).into());
    detach::run(common, words)
}
