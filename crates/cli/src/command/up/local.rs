//! `vaultyard up` on this machine

use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use tokio::sync::watch;
use vaultyard_admin::changes::between;
use vaultyard_api as api;
use vaultyard_daemon as local;
use vaultyard_daemon::assemble::channels::End;
use vaultyard_daemon::assemble::{Assembly, assemble, exec_new_binary, stop};
use vaultyard_daemon::handover::HandoverState;
use vaultyard_daemon::prepare::{Site, not_begun, prepare};
use vaultyard_daemon::recovery;
use vaultyard_daemon::run::{Outcome, until_ready};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::Status;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_runtime::{background, logging};
use vaultyard_target_local::Spawner;

use super::summary;
use crate::arguments::{Common, Up};
use crate::command::settings::included::Included;
use crate::command::{interruptible, wait, with_progress};
use crate::output;

const RETRY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) fn run(common: &Common, arguments: &Up) -> Result<ExitCode, Failure> {
    if arguments.detach {
        return wait(detach(common, arguments));
    }
    let folder = local::state::folder(common.state.as_deref())?;
    let handover = HandoverState::claim(&folder)?;
    let up = |spawner| wait(in_foreground(common, arguments, &folder, handover, spawner));
    system::spawning(up).map_err(cannot("start", "a thread"))?
}

/// Runs the same command in the background.
async fn detach(common: &Common, up: &Up) -> Result<ExitCode, Failure> {
    let began = Instant::now();
    let document = common.location().document(up.document.file.as_deref())?;
    let settings = super::settings(common, up, &document.cluster).await?;
    let replace = |word| if word == "--detach" { "--in-background".into() } else { word };
    let arguments: Vec<_> = std::env::args_os().skip(1).map(replace).collect();
    with_progress(common, async |progress| {
        common.local().start_with(&arguments, "", progress).await
    })
    .await?;
    with_progress(common, async |progress| {
        if let Some(settings) = settings {
            interruptible(settings.apply(None, progress)).await?;
        }
        let left = up.timeout.saturating_sub(began.elapsed());
        super::published(&common.local(), &document.cluster, left, progress).await
    })
    .await?;
    Ok(ExitCode::SUCCESS)
}

async fn in_foreground(
    common: &Common,
    arguments: &Up,
    folder: &Path,
    handover: HandoverState,
    spawner: Spawner,
) -> Result<ExitCode, Failure> {
    let began = Instant::now();
    if arguments.in_background {
        background::leave_the_terminal()?;
    }
    let named = arguments.document.file.as_deref();
    let document = match handover.has_servers() {
        // The file may have changed since the start. Only `apply` picks that up.
        true => local::document::last_or_built_in(folder)?,
        false => local::document::find(named, folder)?,
    };
    common.local().guard_start(&document)?;
    let settings = match handover.has_servers() {
        true => None,
        false => super::settings(common, arguments, &document.cluster).await?,
    };
    let progress = output::progress(common.quiet);
    progress.say(format!("{} in {}", document.headline(), folder.display()));
    let mut stops = Stops::listen()?;
    let is_restart = handover.has_servers();
    if !is_restart {
        local::ownership::refuse_foreign(&document.cluster, folder, &progress).await?;
    }
    let mut is_logging = false;
    let assembly = loop {
        let (address, binaries) = (arguments.document.address, folder.join("binaries"));
        let site = Site {
            folder,
            address,
            binaries,
            handover: handover.try_clone()?,
            spawner: spawner.clone(),
        };
        let prepared = tokio::select! {
            prepared = prepare(document.clone(), site, &progress) => prepared,
            _ = stops.next() => Err(not_begun()),
        };
        let assembled = async {
            let (prepared, control) = prepared?;
            if !is_logging {
                logging::start(common.verbose, &prepared.state.paths().log())?;
                is_logging = true;
            }
            assemble(prepared, control).await
        };
        match assembled.await {
            // The inherited servers would exit with this process.
            Err(failure) if is_restart && failure.kind() != Kind::Interrupted => {
                progress.warn(format!("{}; the servers keep running, retrying", failure.in_full()));
                tracing::error!("cannot complete the restart: {}", failure.in_full());
                tokio::select! {
                    () = tokio::time::sleep(RETRY_INTERVAL) => {}
                    () = local::restart::until_stopped(folder, &document.cluster.name) => return Err(failure),
                    _ = stops.next() => return Err(failure),
                }
            }
            assembled => break assembled.inspect_err(|_| progress.end())?,
        }
    };
    drop(handover);
    let code =
        live(assembly, (arguments, settings), is_restart, &progress, &mut stops, began).await;
    progress.end();
    code
}

/// Runs the cluster from the start of the first server until the last one has stopped.
async fn live(
    mut assembly: Assembly,
    (arguments, settings): (&Up, Option<Included>),
    is_restart: bool,
    progress: &Progress,
    stops: &mut Stops,
    began: Instant,
) -> Result<ExitCode, Failure> {
    let mut asked = assembly.channels.end.subscribe();
    let outcome = {
        let stop_requested = async {
            tokio::select! {
                _ = stops.next() => {}
                Ok(_) = asked.wait_for(Option::is_some) => {}
            }
        };
        until_ready(&mut assembly, progress, arguments.timeout, stop_requested).await
    };
    let verdict = match outcome {
        Ok(Outcome::Ready(status)) => {
            // The cluster keeps serving, whatever happens to its settings.
            if let Some(settings) = settings
                && let Err(failure) = interruptible(settings.apply(None, progress)).await
            {
                progress.warn(format!(
                    "warning: {}\nrun `vaultyard apply` to retry",
                    failure.message()
                ));
            }
            welcome(&assembly, &status, progress, (began, arguments.in_background));
            stay(&mut assembly, arguments, progress, stops).await
        }
        Ok(Outcome::Degraded(failure)) => {
            progress.end();
            progress.say(format!("{failure}; the cluster is serving requests and keeps running"));
            assembly.channels.overdue.send_replace(true);
            stay(&mut assembly, arguments, progress, stops).await
        }
        Ok(Outcome::QuorumLost(reason)) => {
            progress.end();
            progress.warn(format!("{reason}; the servers keep running"));
            assembly.channels.overdue.send_replace(true);
            stay(&mut assembly, arguments, progress, stops).await
        }
        // Inherited servers may hold the only readable copy of the data.
        Err(failure) if is_restart => {
            progress.end();
            progress.warn(format!("{failure}; the servers keep running"));
            assembly.channels.overdue.send_replace(true);
            stay(&mut assembly, arguments, progress, stops).await
        }
        Ok(Outcome::Sealed(why)) => {
            progress.end();
            progress.warn(format!("No server is started: {why}"));
            stay(&mut assembly, arguments, progress, stops).await
        }
        Ok(Outcome::Stop) => Err(Failure::text(Kind::Interrupted, "stopped before it was ready")
            .hint("nothing is lost; run `vaultyard up` to resume")),
        Err(failure) if failure.kind() == Kind::NotInTime => {
            Err(failure.hint("run `vaultyard up` to resume, or `vaultyard logs` for details"))
        }
        Err(failure) => {
            // Total data loss can be detected only while the servers run. An error here must not mask the original one.
            let status = assembly.channels.status.borrow().as_ref().map(api::Status::from);
            let known = assembly.prepared().known();
            if let Some(status) = status
                && recovery::is_lost(&known, &status).await.unwrap_or(false)
            {
                recovery::note_loss(&known).ok();
            }
            Err(failure)
        }
    };
    if *assembly.channels.end.borrow() == Some(End::ExecNewBinary) {
        return tokio::select! {
            failure = exec_new_binary(assembly, progress) => Err(failure),
            _ = stops.next() => Err(summary::at_once()),
        };
    }
    summary::stopping(progress);
    tokio::select! {
        () = stop(assembly, progress) => verdict,
        _ = stops.next() => Err(summary::at_once()),
    }
}

/// Keeps a serving cluster running until a stop is requested.
async fn stay(
    assembly: &mut Assembly,
    arguments: &Up,
    progress: &Progress,
    stops: &mut Stops,
) -> Result<ExitCode, Failure> {
    if arguments.in_background {
        background::fall_silent();
    }
    let statuses = assembly.channels.status.subscribe();
    let mut asked = assembly.channels.end.subscribe();
    tokio::select! {
        () = print_changes(statuses, progress) => {
            Err(Failure::text(Kind::Failed, "the status watcher exited"))
        }
        failure = assembly.live() => Err(failure),
        _ = stops.next() => Ok(ExitCode::SUCCESS),
        Ok(_) = asked.wait_for(Option::is_some) => Ok(ExitCode::SUCCESS),
    }
}

fn welcome(
    assembly: &Assembly,
    status: &Status,
    progress: &Progress,
    (began, in_background): (Instant, bool),
) {
    progress.end();
    let known = assembly.prepared().known();
    // Applying the settings takes time, and `print_changes` starts from the current status.
    let current = assembly.channels.status.borrow().clone();
    let status = current.as_ref().unwrap_or(status);
    progress.say(summary::ready(&known, status, began.elapsed(), in_background));
}

/// Prints timestamped status changes until the status channel closes.
async fn print_changes(mut statuses: watch::Receiver<Option<Status>>, progress: &Progress) {
    let mut before = statuses.borrow_and_update().as_ref().map(api::Status::from);
    while statuses.changed().await.is_ok() {
        let now = statuses.borrow_and_update().as_ref().map(api::Status::from);
        if let (Some(before), Some(now)) = (&before, &now) {
            for change in between(before, now) {
                progress.say(format!("{:.0}  {change}", SystemClock.now()));
            }
        }
        before = now;
    }
}
