//! The thread that spawns servers.
//!
//! The kernel sends the parent-death signal when the spawning *thread* exits, not the process, and runtime threads are
//! short-lived. This thread lives until the last [`Spawner`] and the last of its processes are dropped, or it is the
//! main thread.

use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt;
use std::sync::{Arc, mpsc};
use std::thread;

use tokio::process::{Child, Command};
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use super::die_with_parent::die_with_parent;
use super::isolation::{Closed, isolate};

/// Spawns processes that do not outlive this one. Clones share the thread.
#[derive(Debug, Clone)]
pub struct Spawner {
    requests: mpsc::Sender<Request>,
    /// A thread with irreversible network restrictions that spawns instead of the regular one.
    isolated: Option<mpsc::Sender<Request>>,
    environment: Arc<[(OsString, OsString)]>,
    outlived: bool,
}

#[derive(Debug)]
enum Request {
    Spawn { command: Command, runtime: Handle, answer: oneshot::Sender<io::Result<Child>> },
    ExecNewBinary { command: std::process::Command, answer: oneshot::Sender<io::Error> },
    End,
}

impl Spawner {
    /// Starts the spawning thread.
    ///
    /// # Errors
    /// Fails if the thread cannot be created.
    pub fn start() -> io::Result<Self> {
        let (requests, received) = mpsc::channel();
        thread::Builder::new().name("spawner".to_owned()).spawn(move || serve(&received))?;
        Ok(Self::from_sender(requests))
    }

    /// Runs `work` on another thread while the calling thread spawns for it. Only children of the main thread survive
    /// repeated [handovers](Self::exec_new_binary).
    ///
    /// # Errors
    /// Fails under the same conditions as [`start`](Self::start).
    pub fn here<T: Send>(work: impl FnOnce(Self) -> T + Send) -> io::Result<T> {
        let (requests, received) = mpsc::channel();
        let spawner = Self::from_sender(requests.clone());
        thread::scope(|scope| {
            let work = move || {
                let _end = End(requests);
                work(spawner)
            };
            let working =
                thread::Builder::new().name("work".to_owned()).spawn_scoped(scope, work)?;
            serve(&received);
            working.join().or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    fn from_sender(requests: mpsc::Sender<Request>) -> Self {
        Self { requests, isolated: None, environment: Arc::default(), outlived: false }
    }

    /// Sets default environment variables for every spawned process.
    #[must_use]
    pub fn with_environment(
        self,
        environment: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Self {
        Self { environment: environment.into_iter().collect(), ..self }
    }

    /// Restricts spawned processes to connecting to these ports, as far as the kernel supports it. They do not survive
    /// a [handover](Self::exec_new_binary).
    ///
    /// # Errors
    /// As [`start`](Self::start), or if the kernel rejects the restrictions.
    pub async fn isolated(self, open: Vec<u16>) -> io::Result<(Self, Closed)> {
        let ((requests, received), (answer, answered)) = (mpsc::channel(), oneshot::channel());
        thread::Builder::new().name("isolated".to_owned()).spawn(move || {
            drop(answer.send(isolate(&open)));
            serve(&received);
        })?;
        let closed = answered.await.map_err(|_| gone())??;
        Ok((Self { isolated: Some(requests), ..self }, closed))
    }

    /// Lets spawned processes survive when this one is killed, for testing the next start.
    #[cfg(feature = "fault-injection")]
    #[must_use]
    pub fn for_survivors(self) -> Self {
        Self { outlived: true, ..self }
    }

    /// Spawns a process that is killed on drop, and by the kernel when this process exits for any reason. It gets its
    /// own process group, so that Ctrl-C in a terminal reaches only Vaultyard.
    ///
    /// # Errors
    /// Fails if the binary cannot be executed.
    pub async fn spawn(&self, mut command: Command) -> io::Result<Child> {
        command.process_group(0).kill_on_drop(true);
        for (name, value) in self.environment.iter() {
            if command.as_std().get_envs().all(|(given, _)| given != name) {
                command.env(name, value);
            }
        }
        if !self.outlived {
            die_with_parent(&mut command);
        }
        let (answer, answered) = oneshot::channel();
        let request = Request::Spawn { command, runtime: Handle::current(), answer };
        self.isolated.as_ref().unwrap_or(&self.requests).send(request).map_err(|_| gone())?;
        answered.await.map_err(|_| gone())?
    }

    /// Replaces this process with `command`. Spawned processes keep running and are [`inherited`](super::inherited):
    /// execve(2) stops every thread except the caller, which is their parent and becomes the new main thread. Returns
    /// only on error.
    pub async fn exec_new_binary(&self, command: std::process::Command) -> io::Error {
        let (answer, answered) = oneshot::channel();
        if self.requests.send(Request::ExecNewBinary { command, answer }).is_err() {
            return gone();
        }
        answered.await.unwrap_or_else(|_| gone())
    }
}

fn serve(received: &mpsc::Receiver<Request>) {
    while let Ok(request) = received.recv() {
        match request {
            Request::Spawn { mut command, runtime, answer } => {
                let _entered = runtime.enter();
                let spawned = command.spawn();
                // If the caller has stopped waiting, the process is dropped here, which kills it.
                drop(answer.send(spawned));
            }
            Request::ExecNewBinary { mut command, answer } => drop(answer.send(command.exec())),
            Request::End => return,
        }
    }
}

/// Stops the `serve` loop on drop, including during a panic.
struct End(mpsc::Sender<Request>);

impl Drop for End {
    fn drop(&mut self) {
        // This fails only if the loop has already stopped.
        self.0.send(Request::End).ok();
    }
}

fn gone() -> io::Error {
    io::Error::other("the thread that spawns processes has exited")
}
