//! Controls a pod's server from the sidecar. Kubelet restarts the server's process whenever it exits.

use std::fs;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use rustix::process::Signal as Kernel;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};
use vaultyard_durable as durable;
use vaultyard_durable::growing::{self, Limit};
use vaultyard_model::Cluster;
use vaultyard_model::ServerName;
use vaultyard_model::observed::{Exit, LastEnd, ProcessSeen};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::{Host, HostError, Signal};
use vaultyard_model::usage::Usage;

use super::paths::Paths;
use super::process::Process;

/// The poll interval while waiting for the server to start.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long a server may take to stop before it is killed. After stepping down it sleeps for up to 10 s, and a hung
/// server never exits.
const GRACE: Duration = Duration::from_secs(30);
/// How long a killed process may take to exit.
const KILLED: Duration = Duration::from_secs(10);
/// How often the audit file is checked.
const AUDIT_CHECK: Duration = Duration::from_secs(5);
/// The description of a data removal in errors.
const REMOVE: &str = "remove the data of";
/// How long after its start a process gets no SIGHUP, which would kill it before it has installed a handler.
const YOUNG: Duration = Duration::from_secs(2);

/// The sidecar's handle to the server's process and data.
#[derive(Clone)]
pub struct PodHost {
    server: ServerName,
    paths: Paths,
    held: watch::Receiver<Option<ServerProcess>>,
    seen: watch::Receiver<ProcessSeen>,
    clock: Arc<dyn Clock>,
    restarted: watch::Sender<Option<LastEnd>>,
}

#[derive(Clone)]
struct ServerProcess {
    process: Arc<Process>,
    since: Instant,
}

/// The process monitor behind a [`PodHost`]. It runs forever.
pub struct Looker {
    marker: String,
    server: ServerName,
    clock: Arc<dyn Clock>,
    held: watch::Sender<Option<ServerProcess>>,
    seen: watch::Sender<ProcessSeen>,
}

/// Creates a host for this pod's server, which it identifies by its `-config` argument.
pub fn watch_server(server: ServerName, paths: Paths, clock: Arc<dyn Clock>) -> (PodHost, Looker) {
    let (hold, held) = watch::channel(None);
    let (publish, seen) = watch::channel(ProcessSeen::NotStarted);
    let marker = marker(&paths);
    let looker =
        Looker { marker, server: server.clone(), clock: clock.clone(), held: hold, seen: publish };
    (PodHost { server, paths, held, seen, clock, restarted: watch::Sender::new(None) }, looker)
}

/// Returns the argument that identifies the server's process.
pub(super) fn marker(paths: &Paths) -> String {
    format!("-config={}", paths.configuration().display())
}

impl Looker {
    /// Repeatedly finds the process and waits for it to exit.
    pub async fn run(self) {
        let mut last_logged = None;
        loop {
            let found = match Process::find(&self.marker) {
                Ok(found) => found,
                Err(error) => {
                    let text = error.to_string();
                    if last_logged.as_ref() != Some(&text) {
                        warn!(server = %self.server, "cannot find the server process: {text}");
                        last_logged = Some(text);
                    }
                    None
                }
            };
            let Some(process) = found else {
                sleep(POLL_INTERVAL).await;
                continue;
            };
            info!(server = %self.server, pid = process.pid(), "server started");
            let process = Arc::new(process);
            let running = ProcessSeen::Running { pid: process.pid(), since: self.clock.now() };
            self.held.send_replace(Some(ServerProcess {
                process: process.clone(),
                since: Instant::now(),
            }));
            self.seen.send_replace(running);
            process.ended().await;
            warn!(server = %self.server, pid = process.pid(), "server exited");
            self.held.send_replace(None);
            self.seen.send_replace(ProcessSeen::NotStarted);
        }
    }
}

impl PodHost {
    /// Subscribes to the state of the process.
    pub fn watch_process(&self) -> watch::Receiver<ProcessSeen> {
        self.seen.clone()
    }

    /// Rotates the audit file forever, so that it does not fill the volume and stop the server from serving.
    pub async fn rotate_audit(self, cluster: watch::Receiver<Cluster>) {
        let mut last_logged = None;
        loop {
            sleep(AUDIT_CHECK).await;
            let file = cluster.borrow().audit.file;
            let limit = Limit { bytes: file.max_bytes, keep: file.retain };
            let failed = self.set_audit_aside(limit).await.err();
            if let Some(error) = failed.as_ref().filter(|_| failed != last_logged) {
                warn!(server = %self.server, "{error}");
            }
            last_logged = failed;
        }
    }

    /// Rotates the audit file if it is too large, and signals the server to reopen it. Returns whether it did.
    async fn set_audit_aside(&self, limit: Limit) -> Result<bool, HostError> {
        // A server that is down or has just started cannot be signalled.
        let held = self.held().filter(|held| held.since.elapsed() >= YOUNG);
        let Some(pid) = held.and(self.process().pid()) else { return Ok(false) };
        let aside = self.with_files("rotate the audit file of", move |paths| {
            Ok(growing::set_aside(&paths.audit(), limit)?
                || growing::is_detached(&paths.audit(), pid))
        });
        if !aside.await? {
            return Ok(false);
        }
        self.reload().await?;
        info!(server = %self.server, "rotated the audit file");
        Ok(true)
    }

    fn held(&self) -> Option<ServerProcess> {
        self.held.borrow().clone()
    }

    /// Stops a process, with SIGKILL if it does not exit in time.
    async fn end(&self, process: &Process, signal: Signal) -> Result<(), HostError> {
        let first = match signal {
            Signal::Terminate => Kernel::TERM,
            Signal::Kill => Kernel::KILL,
        };
        // This fails only if it has already exited.
        process.signal(first).ok();
        if timeout(GRACE, process.ended()).await.is_ok() {
            return Ok(());
        }
        warn!(server = %self.server, "server did not exit within {GRACE:?}; killing it");
        process.signal(Kernel::KILL).ok();
        let gone = timeout(KILLED, process.ended()).await;
        gone.map_err(|_| self.error("kill", "its process is still running after SIGKILL"))
    }

    /// Kills the server and moves its data away. Repeats this, because a process that kubelet started in between would
    /// still use the moved data.
    async fn take_data_away(&self) -> Result<(), HostError> {
        loop {
            self.kill().await?;
            let moved = self.with_files(REMOVE, |paths| {
                durable::remove_folder(&paths.removed())?;
                if paths.data().exists() {
                    fs::rename(paths.data(), paths.removed())?;
                    return Ok(true);
                }
                Ok(false)
            });
            if !moved.await? {
                return Ok(());
            }
            // Wait long enough for the monitor to detect a new process.
            sleep(POLL_INTERVAL * 2).await;
        }
    }

    /// Replaces the server's Raft data with the [recovered](Paths::recovered) data.
    ///
    /// # Errors
    /// Fails if the data cannot be replaced. It is safe to retry while the recovered data exists.
    pub async fn take_recovered(&self) -> Result<(), HostError> {
        loop {
            self.take_data_away().await?;
            let taken = self.with_files("install the recovered data of", |paths| {
                match durable::rename(&paths.recovered(), &paths.data()) {
                    Ok(()) => Ok(true),
                    // A server that started in between has created a new data directory.
                    Err(_) if paths.data().exists() && paths.recovered().exists() => Ok(false),
                    Err(error) => Err(error),
                }
            });
            if taken.await? {
                break;
            }
        }
        // A running server may have started before the data was in place.
        self.kill().await
    }

    /// Kills the server and runs `edit`. Kubelet restarts the server.
    ///
    /// # Errors
    /// Fails if the server cannot be killed or `edit` fails.
    pub async fn edit(
        &self,
        edit: impl FnOnce() -> io::Result<()> + Send + 'static,
    ) -> Result<(), HostError> {
        self.kill().await?;
        self.with_files("change the data of", |_| edit()).await?;
        // A process that kubelet started in between uses the old files. Wait until the monitor has detected it.
        sleep(POLL_INTERVAL * 2).await;
        self.kill().await
    }

    async fn kill(&self) -> Result<(), HostError> {
        match self.held() {
            Some(held) => self.end(&held.process, Signal::Kill).await,
            None => Ok(()),
        }
    }

    async fn with_files<T: Send + 'static>(
        &self,
        what: &'static str,
        work: impl FnOnce(&Paths) -> io::Result<T> + Send + 'static,
    ) -> Result<T, HostError> {
        let paths = self.paths.clone();
        let done = tokio::task::spawn_blocking(move || work(&paths)).await;
        let done = done.map_err(|error| self.error(what, &error.to_string()))?;
        done.map_err(|error| self.error(what, &error.to_string()))
    }

    fn error(&self, what: &str, why: &str) -> HostError {
        HostError { what: format!("{what} {}", self.server), why: why.to_owned() }
    }
}

#[async_trait]
impl Host for PodHost {
    fn process(&self) -> ProcessSeen {
        self.seen.borrow().clone()
    }

    /// Returns the last restart by the unsealer, with its reason. Only kubelet knows the exit code.
    fn last_end(&self) -> Option<LastEnd> {
        self.restarted.borrow().clone()
    }

    /// Returns `None`. Each unsealer can read only its own server's log, so they would disagree on the winner.
    fn election_won(&self) -> Option<Timestamp> {
        None
    }

    fn last_error(&self) -> Option<String> {
        super::log::last_error(&self.paths.log())
    }

    fn usage(&self) -> Option<Usage> {
        let pid = self.process().pid()?;
        let log = fs::metadata(self.paths.data().join("raft/raft.db"));
        let written = log.and_then(|log| log.modified()).ok();
        Usage::from_proc(|file| fs::read_to_string(format!("/proc/{pid}/{file}")).ok(), written)
    }

    async fn restart(&self, signal: Signal, why: &str) -> Result<(), HostError> {
        match self.held() {
            Some(held) => self.restart_process(held.process.pid(), signal, why).await,
            None => Ok(()),
        }
    }

    async fn restart_process(&self, pid: u32, signal: Signal, why: &str) -> Result<(), HostError> {
        let Some(held) = self.held().filter(|held| held.process.pid() == pid) else {
            return Ok(());
        };
        warn!(server = %self.server, pid, ?signal, "restarting the server: {why}");
        self.end(&held.process, signal).await?;
        let exit = Exit { code: None, signal: None, reason: Some(why.to_owned()), no_space: false };
        self.restarted.send_replace(Some(LastEnd { exit, at: self.clock.now() }));
        Ok(())
    }

    async fn wipe(&self, why: &str) -> Result<(), HostError> {
        warn!(server = %self.server, "removing the server's data: {why}");
        self.take_data_away().await?;
        self.with_files(REMOVE, |paths| {
            durable::remove_folder(&paths.removed())?;
            durable::make_private_folder(&paths.data())
        })
        .await
    }

    async fn reload(&self) -> Result<(), HostError> {
        let held = self.held().ok_or_else(|| self.error("reload", "its process has exited"))?;
        if held.since.elapsed() < YOUNG {
            return Err(self.error("reload", "its process has only just started"));
        }
        let sent = held.process.signal(Kernel::HUP);
        sent.map_err(|error| self.error("reload", &error.to_string()))
    }

    fn free_bytes(&self) -> Result<u64, HostError> {
        let volume = self.paths.volume();
        let disk = rustix::fs::statvfs(&volume)
            .map_err(|error| self.error("get the free space of", &error.to_string()))?;
        Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
    }
}
