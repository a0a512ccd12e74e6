//! Supervises one server's process: starts it, and restarts it when it exits.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, interval_at};
use tracing::{info, warn};
use vaultyard_model::ServerName;
use vaultyard_model::observed::{Exit, LastEnd, ProcessSeen};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::{Host, HostError, Signal};
use vaultyard_model::port::launcher::{Launcher, Running, SignalKind};
use vaultyard_model::usage::Usage;
use vaultyard_plan::health_issue::ExitText;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::restart;

/// The grace period before SIGKILL. A server sleeps for up to 10 s after stepping down, and a hung one never exits.
const GRACE: Duration = Duration::from_secs(30);
/// The time to the first check of the audit file, which may send SIGHUP, and the interval between later ones.
const FIRST_AUDIT_CHECK: Duration = Duration::from_secs(30);
const AUDIT_CHECK: Duration = Duration::from_secs(5);
/// The interval between checks for free space on a full disk.
const ROOM_CHECK: Duration = Duration::from_secs(1);

/// The age below which a process gets no SIGHUP. The signal would kill it before its handler is installed, and it has
/// just read its files anyway.
const YOUNG: Duration = Duration::from_secs(2);

/// A command to a supervisor. Each is acknowledged when it is done.
enum Command {
    /// Restart the process immediately, for this reason.
    Restart(Signal, String),
    /// Restart it only if it still has this process id.
    RestartProcess(u32, Signal, String),
    /// Stop the process, remove its data and start it again.
    Wipe,
    /// Stop the process, change its files and start it again.
    Edit(Edit),
    /// Send SIGHUP, unless the process is too young for it.
    Reload,
    /// Stop the process and the supervisor.
    Stop(Signal),
}

/// A change to the files of a stopped server.
type Edit = Box<dyn FnOnce() -> io::Result<()> + Send>;

type Reply = oneshot::Sender<Result<(), HostError>>;

/// The handle of a supervised server.
#[derive(Clone)]
pub struct Supervised {
    server: ServerName,
    launcher: Arc<dyn Launcher>,
    commands: mpsc::Sender<(Command, Reply)>,
    process: watch::Receiver<ProcessSeen>,
    last_end: watch::Receiver<Option<LastEnd>>,
}

/// The loop behind a [`Supervised`]; [`run`](Self::run) it on a task.
pub struct Supervisor {
    server: ServerName,
    launcher: Arc<dyn Launcher>,
    clock: Arc<dyn Clock>,
    commands: mpsc::Receiver<(Command, Reply)>,
    process: watch::Sender<ProcessSeen>,
    last_end: watch::Sender<Option<LastEnd>>,
    holds: watch::Receiver<Holds>,
    /// The number of consecutive unexpected exits.
    times: u32,
}

/// Creates a supervisor for one server, and its handle. Nothing is started until the loop runs.
pub fn supervise(
    server: ServerName,
    launcher: Arc<dyn Launcher>,
    clock: Arc<dyn Clock>,
) -> (Supervised, Supervisor) {
    let (commands, received) = mpsc::channel(8);
    let (publish, process) = watch::channel(ProcessSeen::NotStarted);
    let (note, last_end) = watch::channel(None);
    let handle = Supervised {
        server: server.clone(),
        launcher: launcher.clone(),
        commands,
        process,
        last_end,
    };
    let supervisor = Supervisor {
        server,
        launcher,
        clock,
        commands: received,
        process: publish,
        last_end: note,
        holds: watch::channel(Holds::default()).1,
        times: 0,
    };
    (handle, supervisor)
}

/// The reason why a process exited.
enum End {
    /// It exited unexpectedly.
    Died(Exit),
    /// It was stopped for a restart.
    Asked,
    /// It was stopped permanently.
    Stopped,
}

impl Supervisor {
    /// Makes the supervisor kill the process when the cluster is sealed, and start none until it is unsealed.
    #[must_use]
    pub fn with_holds(self, holds: watch::Receiver<Holds>) -> Self {
        Self { holds, ..self }
    }

    /// Keeps the server running until it is stopped or every handle is dropped.
    pub async fn run(mut self) {
        while self.until_unsealed().await {
            let end = match self.launcher.launch(&self.server).await {
                Ok(running) => self.live(running.as_ref()).await,
                Err(error) => {
                    self.times = self.times.saturating_add(1);
                    End::Died(not_launched(&error))
                }
            };
            let go_on = match end {
                End::Died(exit) => self.rest(exit).await,
                End::Asked => true,
                End::Stopped => false,
            };
            if !go_on {
                break;
            }
        }
        self.process.send_replace(ProcessSeen::Stopped);
    }

    /// Waits while the cluster is sealed. Returns `false` if a stop was requested.
    async fn until_unsealed(&mut self) -> bool {
        loop {
            tokio::select! {
                biased;
                () = until_sealed_is(false, self.holds.clone()) => return true,
                received = self.commands.recv() => {
                    if self.obey_without_process(received).await == Some(false) {
                        return false;
                    }
                }
            }
        }
    }

    /// Supervises one process from its start to its exit.
    async fn live(&mut self, running: &dyn Running) -> End {
        let (pid, since) = (running.pid(), running.since());
        info!(server = %self.server, pid, "server started");
        self.process.send_replace(ProcessSeen::Running { pid, since });
        let started = Instant::now();
        let mut audit_check = interval_at(started + FIRST_AUDIT_CHECK, AUDIT_CHECK);
        loop {
            tokio::select! {
                exit = running.wait() => {
                    let lived = self.clock.now().duration_since(since);
                    let lived = Duration::try_from(lived).unwrap_or(Duration::ZERO);
                    self.times = restart::times_in_a_row(self.times, lived);
                    return End::Died(exit);
                }
                received = self.commands.recv() => {
                    if let Some(end) = self.obey(received, running, started).await {
                        return end;
                    }
                }
                () = until_sealed_is(true, self.holds.clone()) => {
                    warn!(server = %self.server, pid, "killing the server: the cluster is sealed");
                    self.end(running, Signal::Kill).await;
                    return End::Asked;
                }
                _ = audit_check.tick() => self.rotate_audit(running).await,
            }
        }
    }

    /// Executes a command on a running server. Returns the reason if the process exited as a result.
    async fn obey(
        &mut self,
        received: Option<(Command, Reply)>,
        running: &dyn Running,
        started: Instant,
    ) -> Option<End> {
        let Some((command, answer)) = received else {
            end(running, Signal::Terminate).await;
            return Some(End::Stopped);
        };
        let (result, end) = match command {
            Command::Reload if started.elapsed() < YOUNG => {
                (Err(self.error("reload", "its process has only just been started")), None)
            }
            Command::Reload => (running.signal(SignalKind::Hangup), None),
            Command::RestartProcess(pid, ..) if pid != running.pid() => (Ok(()), None),
            Command::Restart(signal, why) | Command::RestartProcess(_, signal, why) => {
                self.end(running, signal).await;
                self.note_end(Exit { reason: Some(why), ..running.wait().await });
                (Ok(()), Some(End::Asked))
            }
            Command::Wipe => {
                self.end(running, Signal::Kill).await;
                (self.launcher.remove_data(&self.server).await, Some(End::Asked))
            }
            Command::Edit(edit) => {
                self.end(running, Signal::Kill).await;
                (self.edit(edit).await, Some(End::Asked))
            }
            Command::Stop(signal) => {
                end(running, signal).await;
                (Ok(()), Some(End::Stopped))
            }
        };
        // The caller may have stopped waiting.
        answer.send(result).ok();
        end
    }

    /// Stops a process for a restart, and clears its state so that none of it is attributed to the next.
    async fn end(&self, running: &dyn Running, signal: Signal) {
        end(running, signal).await;
        self.process.send_replace(ProcessSeen::NotStarted);
    }

    /// Waits out the restart delay. Returns `false` if a stop was requested.
    async fn rest(&mut self, exit: Exit) -> bool {
        let wait = restart::delay(&exit, self.times);
        let room = exit.no_space.then(|| self.room()).flatten();
        let at = self.clock.now();
        let again = at.checked_add(wait).unwrap_or(at);
        warn!(server = %self.server, times = self.times, again_in = ?wait, "server exited: {}",
            ExitText(&exit));
        self.note_end(exit.clone());
        self.process.send_replace(ProcessSeen::Ended { exit, at, again, times: self.times });
        let waited = tokio::time::sleep(wait);
        tokio::pin!(waited);
        let mut room_check = interval_at(Instant::now() + ROOM_CHECK, ROOM_CHECK);
        loop {
            tokio::select! {
                () = &mut waited => return true,
                _ = room_check.tick(), if room.is_some() => {
                    if restart::has_room_again(room, self.room()) {
                        return true;
                    }
                }
                received = self.commands.recv() => {
                    if let Some(go_on) = self.obey_without_process(received).await {
                        return go_on;
                    }
                }
            }
        }
    }

    async fn edit(&mut self, edit: Edit) -> Result<(), HostError> {
        // An earlier exit, such as one for damaged storage, says nothing about the changed data.
        self.last_end.send_replace(None);
        self.times = 0;
        let edited = tokio::task::spawn_blocking(edit).await.map_err(io::Error::other).flatten();
        edited.map_err(|error| self.error("change the data of", &error.to_string()))
    }

    /// Executes a command while no process runs. Returns whether to start one, if the command decides that.
    async fn obey_without_process(&mut self, received: Option<(Command, Reply)>) -> Option<bool> {
        let Some((command, answer)) = received else { return Some(false) };
        let (result, go_on) = match command {
            Command::Reload => (Err(self.error("reload", "its process has exited")), None),
            Command::Restart(..) => (Ok(()), Some(true)),
            Command::RestartProcess(..) => (Ok(()), None),
            Command::Wipe => (self.launcher.remove_data(&self.server).await, Some(true)),
            Command::Edit(edit) => (self.edit(edit).await, Some(true)),
            Command::Stop(_) => (Ok(()), Some(false)),
        };
        answer.send(result).ok();
        go_on
    }

    /// Returns the free space on the server's disk, in bytes.
    fn room(&self) -> Option<u64> {
        self.launcher.free_bytes(&self.server).ok()
    }

    /// Records an exit, which `status` and `why` report after the restart.
    fn note_end(&self, exit: Exit) {
        self.last_end.send_replace(Some(LastEnd { exit, at: self.clock.now() }));
    }

    async fn rotate_audit(&self, running: &dyn Running) {
        if let Err(error) = self.launcher.rotate_audit(&self.server, running).await {
            warn!(server = %self.server, "{error}");
        }
    }

    fn error(&self, what: &str, why: &str) -> HostError {
        HostError { what: format!("{what} {}", self.server), why: why.to_owned() }
    }
}

/// Waits until the cluster is sealed, or until it is not.
async fn until_sealed_is(sealed: bool, mut holds: watch::Receiver<Holds>) {
    if holds.wait_for(|holds| holds.seal.is_some() == sealed).await.is_err() {
        std::future::pending().await
    }
}

/// Signals a process, and sends SIGKILL if it does not exit in time.
async fn end(running: &dyn Running, signal: Signal) {
    let kind = match signal {
        Signal::Terminate => SignalKind::Terminate,
        Signal::Kill => SignalKind::Kill,
    };
    // This fails only if it has already exited.
    running.signal(kind).ok();
    if tokio::time::timeout(GRACE, running.wait()).await.is_err() {
        warn!(pid = running.pid(), "server did not exit within {GRACE:?}; killing it");
        running.signal(SignalKind::Kill).ok();
        running.wait().await;
    }
}

fn not_launched(error: &HostError) -> Exit {
    Exit { code: None, signal: None, reason: Some(error.to_string()), no_space: false }
}

impl Supervised {
    /// Returns the server's name.
    pub fn server(&self) -> &ServerName {
        &self.server
    }

    /// Subscribes to the state of its process.
    pub fn watch_process(&self) -> watch::Receiver<ProcessSeen> {
        self.process.clone()
    }

    /// Stops the process permanently with this signal, and waits for it to exit.
    ///
    /// # Errors
    /// [`HostError`] if the supervisor has exited.
    pub async fn stop(&self, signal: Signal) -> Result<(), HostError> {
        self.send_command(Command::Stop(signal), "stop").await
    }

    /// Kills the process, runs `edit`, and starts the server again.
    ///
    /// # Errors
    /// [`HostError`] if `edit` fails or the supervisor has exited.
    pub async fn edit(
        &self,
        edit: impl FnOnce() -> io::Result<()> + Send + 'static,
    ) -> Result<(), HostError> {
        self.send_command(Command::Edit(Box::new(edit)), "change the data of").await
    }

    async fn send_command(&self, command: Command, what: &str) -> Result<(), HostError> {
        let gone = || HostError {
            what: format!("{what} {}", self.server),
            why: "its supervisor has exited".to_owned(),
        };
        let (answer, done) = oneshot::channel();
        self.commands.send((command, answer)).await.map_err(|_| gone())?;
        done.await.map_err(|_| gone())?
    }
}

#[async_trait]
impl Host for Supervised {
    fn process(&self) -> ProcessSeen {
        self.process.borrow().clone()
    }

    fn last_end(&self) -> Option<LastEnd> {
        self.last_end.borrow().clone()
    }

    fn election_won(&self) -> Option<Timestamp> {
        self.launcher.election_won(&self.server)
    }

    fn last_error(&self) -> Option<String> {
        self.launcher.last_error(&self.server)
    }

    fn usage(&self) -> Option<Usage> {
        self.launcher.usage(self.process().pid()?)
    }

    async fn restart_process(&self, pid: u32, signal: Signal, why: &str) -> Result<(), HostError> {
        warn!(server = %self.server, pid, ?signal, "restarting the server: {why}");
        self.send_command(Command::RestartProcess(pid, signal, why.to_owned()), "restart").await
    }

    async fn restart(&self, signal: Signal, why: &str) -> Result<(), HostError> {
        warn!(server = %self.server, ?signal, "restarting the server: {why}");
        self.send_command(Command::Restart(signal, why.to_owned()), "restart").await
    }

    async fn wipe(&self, why: &str) -> Result<(), HostError> {
        warn!(server = %self.server, "removing the server's data: {why}");
        self.send_command(Command::Wipe, "wipe").await
    }

    async fn reload(&self) -> Result<(), HostError> {
        self.send_command(Command::Reload, "reload").await
    }

    fn free_bytes(&self) -> Result<u64, HostError> {
        self.launcher.free_bytes(&self.server)
    }
}
