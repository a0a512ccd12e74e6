//! Starts, signals and waits for one server process.

mod die_with_parent;
pub mod identity;
pub mod inherited;
pub mod isolation;
pub mod leftover;
pub mod spawner;

use std::fs::{File, OpenOptions};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};

use async_trait::async_trait;
use jiff::Timestamp;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use serde::{Deserialize, Serialize};
use tokio::process::{Child, Command};
use tokio::sync::{Mutex, OnceCell};
use vaultyard_durable as durable;
use vaultyard_durable::growing::{self, Limit};
use vaultyard_model::ServerName;
use vaultyard_model::observed::Exit;
use vaultyard_model::port::host::HostError;
use vaultyard_model::port::launcher::{Running, SignalKind};
use vaultyard_render::server_log::{self, LastWords, exit_reason};

use crate::files;
use crate::release::Release;
use crate::state::paths::ServerFolder;
use identity::Identity;
use inherited::Inherited;
use leftover::Leftover;
use spawner::Spawner;

/// The size above which a log is rotated when its server starts.
const LOG: Limit = Limit { bytes: 16 << 20, keep: 3 };
/// The bytes of log that are searched for an exit reason.
const LOG_TAIL: u64 = 64 << 10;

/// The bytes of log that are searched for the last election.
const ELECTION_TAIL: u64 = 4 << 20;

/// Returns when the server last won an election, if the end of its log shows that.
pub fn election_won(folder: &ServerFolder) -> Option<Timestamp> {
    let log = files::tail(&folder.log(), 0, ELECTION_TAIL).ok()?;
    server_log::election_won(&log)
}

/// Returns the last error at the end of the server's log.
pub fn last_error(folder: &ServerFolder) -> Option<String> {
    server_log::last_error(&files::tail(&folder.log(), 0, LOG_TAIL).ok()?)
}

/// A running server. It is killed on drop, and by the kernel when this process exits for any reason.
#[derive(Debug)]
pub struct Process {
    server: ServerName,
    folder: ServerFolder,
    pid: u32,
    since: Timestamp,
    /// A pidfd, so that a signal cannot reach a process that reused the id.
    handle: OwnedFd,
    /// The log offset at which this process started.
    log_from: u64,
    child: ChildProcess,
    exit: OnceCell<Exit>,
}

/// A child of this process.
#[derive(Debug)]
enum ChildProcess {
    /// Started here.
    Own {
        child: Box<Mutex<Child>>,
        /// Keeps the spawning thread alive, and with it the process.
        _spawner: Spawner,
    },
    /// Started by a previous binary in this process.
    Inherited(Inherited),
}

impl ChildProcess {
    /// Waits for the child to exit. Call this only once.
    async fn wait(&self) -> io::Result<ExitStatus> {
        match self {
            Self::Own { child, .. } => child.lock().await.wait().await,
            Self::Inherited(child) => child.wait().await,
        }
    }
}

/// The record in a server's directory while it runs.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Record {
    #[serde(flatten)]
    identity: Identity,
    since: Timestamp,
    log_from: u64,
}

/// Why a server was not started.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Its log cannot be written.
    #[error("cannot write the log {}", path.display())]
    Log {
        /// The log.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The binary cannot be executed.
    #[error("cannot execute {}", program.display())]
    Execute {
        /// The path of the binary.
        program: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The process cannot be watched. If it was just started, it has been killed.
    #[error("cannot watch process {pid}")]
    Watch {
        /// Its process id.
        pid: u32,
        /// The underlying I/O error.
        source: io::Error,
    },
}

/// The arguments of a server, which runs in its own directory.
const ARGUMENTS: [&str; 2] = ["server", "-config=server.json"];

impl Process {
    /// Starts the binary of `release` in the server's directory, with output to its log. Its environment holds only
    /// the release's and the spawner's variables, because a server prints their names.
    ///
    /// # Errors
    /// [`StartError`]; no process is left running.
    pub async fn start(
        spawner: &Spawner,
        release: &Release,
        server: &ServerName,
        folder: &ServerFolder,
        now: Timestamp,
    ) -> Result<Self, StartError> {
        let log_error = |source| StartError::Log { path: folder.log(), source };
        let (log, log_from) = open_log(&folder.log()).map_err(log_error)?;
        let for_errors = log.try_clone().map_err(log_error)?;
        let mut command = Command::new(&release.program);
        command
            .args(ARGUMENTS)
            .current_dir(folder.path())
            .env_clear()
            .envs(&release.environment)
            .stdin(Stdio::null())
            .stdout(log)
            .stderr(for_errors);
        let child = spawner
            .spawn(command)
            .await
            .map_err(|source| StartError::Execute { program: release.program.clone(), source })?;
        let pid = child.id().unwrap_or_default();
        let handle = watch(pid).map_err(|source| StartError::Watch { pid, source })?;
        record(pid, now, log_from, folder);
        Ok(Self {
            server: server.clone(),
            folder: folder.clone(),
            pid,
            since: now,
            handle,
            log_from,
            child: ChildProcess::Own {
                child: Box::new(Mutex::new(child)),
                _spawner: spawner.clone(),
            },
            exit: OnceCell::new(),
        })
    }

    /// Adopts a server that a previous binary in this process started.
    ///
    /// # Errors
    /// [`StartError::Watch`]; the server then keeps running unsupervised.
    pub fn inherit(
        server: &ServerName,
        folder: &ServerFolder,
        leftover: &Leftover,
        now: Timestamp,
    ) -> Result<Self, StartError> {
        let pid = leftover.identity.pid;
        // The record is missing if the disk was full when the server started.
        let record = durable::read(&folder.process())
            .ok()
            .flatten()
            .and_then(|it| serde_json::from_slice(&it).ok());
        let (since, log_from) = record.map_or((now, 0), |it: Record| (it.since, it.log_from));
        let held = || Ok((watch(pid)?, Inherited::from_pid(pid)?));
        let (handle, child) = held().map_err(|source| StartError::Watch { pid, source })?;
        Ok(Self {
            server: server.clone(),
            folder: folder.clone(),
            pid,
            since,
            handle,
            log_from,
            child: ChildProcess::Inherited(child),
            exit: OnceCell::new(),
        })
    }

    async fn wait_and_explain(&self) -> Exit {
        let status = self.child.wait().await;
        if let Err(error) = leftover::end_plugins(&self.folder).await {
            tracing::warn!(%error, "a plugin of {} may still run", self.server);
        }
        // A leftover record is harmless: it is recognised as stale.
        let _ = durable::remove(&self.folder.process());
        match status {
            Ok(status) => explain(status, &self.exit_reason()),
            Err(error) => Exit {
                code: None,
                signal: None,
                reason: Some(format!("cannot get its exit status: {error}")),
                no_space: false,
            },
        }
    }

    fn exit_reason(&self) -> LastWords {
        files::tail(&self.folder.log(), self.log_from, LOG_TAIL)
            .map(|log| exit_reason(&log))
            .unwrap_or_default()
    }
}

/// Takes the exit reason from the log only if the server failed without a signal. A killed server's log does not
/// explain its exit.
fn explain(status: ExitStatus, words: &LastWords) -> Exit {
    let failed = !status.success();
    Exit {
        code: status.code(),
        signal: status.signal(),
        reason: words.reason.clone().filter(|_| failed && status.signal().is_none()),
        no_space: failed && words.no_space,
    }
}

/// Opens the log for appending, rotating it if it is large. Returns the file and its length.
fn open_log(path: &Path) -> io::Result<(File, u64)> {
    growing::set_aside(path, LOG)?;
    let log = OpenOptions::new().append(true).create(true).mode(durable::PRIVATE).open(path)?;
    let length = log.metadata()?.len();
    Ok((log, length))
}

/// Opens a pidfd for a child that has not been reaped.
fn watch(pid: u32) -> io::Result<OwnedFd> {
    let raw = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::NotFound)?;
    Ok(pidfd_open(raw, PidfdFlags::empty())?)
}

/// Records the process's identity. Errors such as a full disk do not prevent the start: the record matters only for a
/// handover, or if the kernel fails to kill the server with this process.
fn record(pid: u32, since: Timestamp, log_from: u64, folder: &ServerFolder) {
    // A process that has already exited needs no record.
    let Ok(identity) = Identity::for_pid(pid) else { return };
    let written = serde_json::to_vec(&Record { identity, since, log_from })
        .map_err(io::Error::from)
        .and_then(|record| durable::replace(&folder.process(), &record, durable::PRIVATE));
    if let Err(error) = written {
        tracing::warn!(%error, path = %folder.process().display(), "cannot write the process record");
    }
}

#[async_trait]
impl Running for Process {
    fn pid(&self) -> u32 {
        self.pid
    }

    fn since(&self) -> Timestamp {
        self.since
    }

    async fn wait(&self) -> Exit {
        self.exit.get_or_init(|| self.wait_and_explain()).await.clone()
    }

    fn signal(&self, signal: SignalKind) -> Result<(), HostError> {
        let (name, number) = match signal {
            SignalKind::Terminate => ("SIGTERM", Signal::TERM),
            SignalKind::Kill => ("SIGKILL", Signal::KILL),
            SignalKind::Hangup => ("SIGHUP", Signal::HUP),
        };
        pidfd_send_signal(&self.handle, number).map_err(|error| HostError {
            what: format!("send {name} to {} (process {})", self.server, self.pid),
            why: match error {
                rustix::io::Errno::SRCH => "it has exited".to_owned(),
                other => other.to_string(),
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words() -> LastWords {
        LastWords { reason: Some("panic: no space left on device".to_owned()), no_space: true }
    }

    #[test]
    fn a_clean_exit_has_no_reason() {
        let exit = explain(ExitStatus::from_raw(0), &words());
        assert_eq!(exit, Exit { code: Some(0), signal: None, reason: None, no_space: false });
    }

    #[test]
    fn a_failed_server_reports_the_reason() {
        let exit = explain(ExitStatus::from_raw(2 << 8), &words());
        assert_eq!((exit.code, exit.no_space), (Some(2), true));
        assert_eq!(exit.reason, words().reason);
    }

    #[test]
    fn a_server_that_was_killed_is_not_explained_by_its_log() {
        let exit = explain(ExitStatus::from_raw(9), &words());
        assert_eq!((exit.code, exit.signal, exit.reason), (None, Some(9), None));
        assert!(exit.no_space);
    }
}
