//! Starts `up` as a background process, which outlives the caller, and waits until its cluster is ready.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Seek, Write};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Pid, Signal, kill_process};
use vaultyard_api::{Phase, Program, Refusal, Status};
use vaultyard_daemon::control::client::{AskError, Control};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::shell::quoted;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system;

use super::{Local, POLL_INTERVAL, apply, has_cluster, stop};
use crate::holds::refuse_sealed;
use crate::rollout_progress::Crashes;
use crate::wait::until_ready;
use crate::{ApplyRequest, Caller, ClusterAdmin, DELIVERY_VARIABLE, Guarded, Result};

/// The restart timeout: 10 s for requests in flight, 30 s for the last reconciliation, and a margin for readiness.
const RESTART_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) async fn up(local: &Local, request: &ApplyRequest, progress: &Progress) -> Result<()> {
    let ApplyRequest { document, timeout, .. } = request;
    local.guard_start(document)?;
    if !is_running(local).await {
        let started = local.start(document, *timeout, progress).await;
        // An interrupted caller may have left a process that was about to take the state directory.
        if !started.as_ref().is_err_and(|failure| failure.kind() == Kind::BadInput)
            || !is_running(local).await
        {
            // No document is the cause of an unusable state directory.
            let directory = local.directory()?.display().to_string();
            return started.map_err(|it| {
                if it.message().starts_with(&directory) { it.caused_by_change(false) } else { it }
            });
        }
    }
    until_started(&local.control()?, *timeout, progress).await?;
    if local.needs_restart(document) {
        stop::down(local, progress).await?;
        // The cluster ran with its former document, so a rollback is the likeliest end of this outage.
        let blame = |it: Failure| {
            if it.kind() == Kind::Interrupted { it } else { it.caused_by_change(true) }
        };
        return local.start(document, *timeout, progress).await.map_err(blame);
    }
    local.apply(request, progress).await.map(drop)
}

async fn is_running(local: &Local) -> bool {
    let Ok(control) = local.control() else { return false };
    matches!(control.status().await, Ok(_) | Err(AskError::TooEarly(_)))
}

/// Waits for a start that an interrupted caller began. Returns immediately if the cluster has already served requests.
async fn until_started(control: &Control, timeout: Duration, progress: &Progress) -> Result<()> {
    let is_starting = async || match control.status().await {
        Ok(status) => {
            progress.waiting(&status.reason);
            matches!(status.phase, Phase::Pending | Phase::Initialising)
                && status.servers.iter().all(|it| it.last_end.is_none())
        }
        Err(error) => matches!(error, AskError::TooEarly(_)),
    };
    let started = async {
        while is_starting().await {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let late =
        |_| crate::wait::not_ready(timeout, "the cluster is still starting").hint(apply::CONTINUES);
    tokio::time::timeout(timeout, started).await.map_err(late)
}

/// Waits until a newer process than `before` responds and the cluster is ready.
pub(super) async fn until_restarted(
    control: &Control,
    before: &Program,
    progress: &Progress,
) -> Result<Program> {
    let mut now = None;
    let next = async || {
        tokio::time::sleep(POLL_INTERVAL).await;
        // The control socket does not respond during the switch.
        now = control.program().await.ok().filter(|now| now.began != before.began);
        let status = control.status().await.ok().filter(|_| now.is_some());
        // The restart cannot restore quorum, and `recover` needs the lock.
        match status.as_ref().and_then(Status::lost_quorum) {
            Some(lost) => Err(Failure::text(
                Kind::NotInTime,
                format!("Vaultyard has restarted, but is not ready: {}", lost.message),
            )),
            None => Ok(status),
        }
    };
    let hint =
        "run `vaultyard status` to check the cluster, or `vaultyard up` if it is not running";
    until_ready((RESTART_TIMEOUT, hint), progress, next, async |_: &Status| Ok(true)).await?;
    Ok(now.unwrap_or_else(|| before.clone()))
}

impl Local {
    /// Starts the cluster with this document. A new cluster gets free addresses.
    pub async fn start(
        &self,
        document: &Document,
        timeout: Duration,
        progress: &Progress,
    ) -> Result<()> {
        let directory = self.directory()?;
        let mut arguments =
            vec![OsString::from("--target=local"), "--state".into(), directory.clone().into()];
        arguments.extend(["up", "--in-background", "--file=/dev/stdin"].map(OsString::from));
        arguments.push(format!("--timeout={}s", timeout.as_secs()).into());
        arguments.extend((!has_cluster(&directory)).then(|| "--address=auto".into()));
        self.start_with(&arguments, &document.text, progress).await
    }

    /// Runs `vaultyard` with the arguments of an `up --in-background`, and `input` as its standard input.
    ///
    /// The process writes its startup messages to standard error, and a failure as a [`Refusal`] to standard output.
    /// Both are captured in memory, so they can be shown even if no file is writable.
    pub async fn start_with(
        &self,
        arguments: &[OsString],
        input: &str,
        progress: &Progress,
    ) -> Result<()> {
        let program = system::own_program_or_refuse()?;
        let spawn = || {
            let [mut stdin, stdout, stderr] = [in_memory()?, in_memory()?, in_memory()?];
            stdin.write_all(input.as_bytes())?;
            let mut command = Command::new(&program);
            command
                .args(arguments)
                .stdin(stdin)
                .stdout(stdout.try_clone()?)
                .stderr(stderr.try_clone()?);
            command.envs((self.caller == Caller::Delivery).then_some((DELIVERY_VARIABLE, "1")));
            Ok::<_, io::Error>((system::start_in_background(&mut command)?, stdout, stderr))
        };
        let (mut child, stdout, stderr) = spawn().map_err(cannot("start", &program))?;
        let status = self.watch(&mut child, progress).await?;
        let (messages, pid) = (captured(stderr)?, child.id());
        let messages = messages.strip_suffix('\n').unwrap_or(&messages);
        if status.as_ref().is_some_and(Status::is_ready) {
            let state = self.state.as_ref().map(|state| state.display().to_string());
            let state =
                state.filter(|state| system::variable("VAULTYARD_STATE").as_ref() != Some(state));
            let state =
                state.map(|state| format!(" --state {}", quoted(&state))).unwrap_or_default();
            progress.say(format!("{messages}\nRunning in the background as process {pid}; `vaultyard{state} down` stops it."));
            return Ok(());
        }
        if status.is_some() {
            refuse_sealed(&self.holds().await?).map_err(|sealed| {
                sealed.hint(format!(
                    "Vaultyard runs in the background as process {pid}, and starts the servers then"
                ))
            })?;
        }
        if !messages.is_empty() {
            progress.warn(messages);
        }
        if let Some(status) = status {
            let state = if status.lost_quorum().is_some() {
                "running without quorum"
            } else {
                "serving but not ready"
            };
            let what = format!("the cluster is {state}, in the background as process {pid}");
            return Err(Failure::text(Kind::NotInTime, what).hint(
                "run `vaultyard why` to see what is missing, or `vaultyard down` to stop it",
            ));
        }
        Err(match serde_json::from_str::<Refusal>(&captured(stdout)?) {
            Ok(refusal) => refusal.into(),
            Err(_) => Failure::text(
                Kind::Failed,
                "the background process exited before the cluster was ready",
            ),
        })
    }

    /// Returns the status once the process has stopped waiting for `Ready`, or `None` if the process exits. Ctrl-C stops the process.
    async fn watch(&self, child: &mut Child, progress: &Progress) -> Result<Option<Status>> {
        let directory = self.directory()?;
        let control =
            Control::new(&directory, &directory.join("control.sock")).for_process(child.id());
        let (mut stops, began, mut crashes) =
            (Stops::listen()?, Instant::now(), Crashes::default());
        while child.try_wait().map_err(cannot("wait for", "the background process"))?.is_none() {
            if let Ok(status) = control.status().await {
                progress.waiting(&status.reason);
                crashes.check(&status, began.elapsed())?;
                if matches!(status.phase, Phase::Ready | Phase::Degraded) {
                    return Ok(Some(status));
                }
            }
            if tokio::time::timeout(POLL_INTERVAL, stops.next()).await.is_ok() {
                // It may have just exited, which the next poll notices.
                kill_process(Pid::from_child(child), Signal::TERM).ok();
            }
        }
        Ok(None)
    }
}

fn in_memory() -> io::Result<File> {
    Ok(memfd_create("up", MemfdFlags::CLOEXEC)?.into())
}

fn captured(mut file: File) -> Result<String> {
    let read = file.rewind().and_then(|()| io::read_to_string(file));
    read.map_err(cannot("read", "the output of the background process"))
}
