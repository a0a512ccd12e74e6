//! Sends a document to the running `up`, which replaces the servers one at a time, and follows the rollout.

use std::time::{Duration, Instant};

use vaultyard_daemon::control::client::NotChanged;
use vaultyard_daemon::plugins;
use vaultyard_daemon::program::{self, Program};
use vaultyard_manifest::Target;
use vaultyard_model::cluster::{ConfigurationChange, Servers};
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::{edit, waits};

use super::plan::{not_running, propose, refuse_removed, refuse_unreadable};
use super::{Local, poll};
use crate::rollout_progress::RolloutProgress;
use crate::wait::until_ready;
use crate::{Applied, ApplyRequest, Guarded, Result, ServerChange};

pub(super) const CONTINUES: &str = "the rollout continues; `vaultyard status` shows its progress";

/// Runs the rollout, preceded by a separate one if the servers need their plugins before the version changes.
pub(super) async fn apply(
    local: &Local,
    request: &ApplyRequest,
    progress: &Progress,
) -> Result<Applied> {
    local.permit(Operation::Apply).await?;
    let (mut known, control, cluster) =
        (local.known()?, local.control()?, &request.document.cluster);
    let reloads = propose(&known, cluster).map_err(|it| it.caused_by_change(true))?.configuration
        == ConfigurationChange::Reload;
    control.status().await.map_err(not_running)?;
    refuse_removed(&known, cluster).await?;

    let (Servers { software, version, .. }, binaries) =
        (&cluster.servers, known.state.paths().binaries());
    let program = match program::look(cluster, &binaries).await? {
        Program::Here(program) => program,
        Program::Fetch => program::fetch(*software, version, &binaries, progress).await?,
    };
    refuse_unreadable(&known, cluster, &program).await?;
    plugins::fetch(cluster, &binaries, progress).await?;

    if let Some(first) =
        edit::plugins_first(&known.document.cluster, &request.document, Target::Local)?
    {
        progress
            .say(format!("Installing the plugins first, on {}:", first.cluster.servers.version));
        let mut first = ApplyRequest::new(first, request.images.clone(), request.timeout);
        first.snapshot = request.snapshot;
        roll_out(local, &first, reloads, progress).await?;
        known.document = first.document;
        refuse_removed(&known, cluster).await?;
        progress.say(format!("The plugins are running. Upgrading to {version}:"));
    }
    roll_out(local, request, reloads, progress).await
}

async fn roll_out(
    local: &Local,
    request: &ApplyRequest,
    reloads: bool,
    progress: &Progress,
) -> Result<Applied> {
    let control = &local.control()?;
    // Once the status shows the rollout, the operations that could help it must be able to run.
    let mut lock = Some(crate::guard::lock(local, Operation::Apply, local.caller).await?);
    let (began, status) = (Instant::now(), control.status().await.map_err(failed)?);
    request.edit_file()?;
    // An older Vaultyard does not report this.
    let held = control.waits(Duration::ZERO).await.ok().map(|waits| waits.held);
    let changed = match control.change(&request.document.text, request.snapshot).await {
        Ok(changed) => changed,
        Err(NotChanged::Refused(failure)) => {
            request.edit.as_ref().map_or(Ok(()), |edit| edit.undo())?;
            return Err(failure);
        }
        Err(NotChanged::Unknown(error)) => {
            return Err(failed(error).hint(
                "the document may or may not have been accepted; check with `vaultyard plan`, or run the \
                 command again",
            ));
        }
    };
    if changed.is_empty() {
        let servers = if reloads { ServerChange::Reload } else { ServerChange::None };
        let (timeline, took) = (Default::default(), began.elapsed());
        return Ok(Applied { status, servers, timeline, held_requests: None, took });
    }
    let servers: Vec<_> = changed.into_keys().collect();
    progress.done(format!("the document is accepted; it changes {}", servers.join(", ")));

    let mut rollout = RolloutProgress::new(progress, Some(status));
    let is_over = async |status: &vaultyard_api::Status| {
        lock.take_if(|_| status.under_way().is_some());
        rollout.note(status.clone())
    };
    let status =
        until_ready((request.timeout, CONTINUES), progress, async || poll(control).await, is_over)
            .await?;
    let took = began.elapsed();
    let held_requests =
        held.zip(control.waits(took).await.ok()).and_then(|proxy| waits::said([proxy]));
    Ok(Applied {
        status,
        servers: ServerChange::Rollout,
        timeline: rollout.timeline(),
        held_requests,
        took,
    })
}
