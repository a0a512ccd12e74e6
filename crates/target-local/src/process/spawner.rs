//! The thread that spawns servers.
//!
//! The kernel sends the parent-death signal when the spawning *thread* ends, not the process. A
//! runtime's threads come and go; this one lives until the last [`Spawner`] and the last process
//! that came from it are dropped, or is the first of this program, which lives as long as that.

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

/// Spawns processes that do not outlive this program. Clones share the thread.
#[derive(Debug, Clone)]
pub struct Spawner {
    requests: mpsc::Sender<Request>,
    /// A thread that spawns in the place of the other one, and can never open the network again.
    isolated: Option<mpsc::Sender<Request>>,
    environment: Arc<[(OsString, OsString)]>,
    outlived: bool,
}

#[derive(Debug)]
enum Request {
    Spawn { command: Command, runtime: Handle, answer: oneshot::Sender<io::Result<Child>> },
    GiveWay { command: std::process::Command, answer: oneshot::Sender<io::Error> },
    End,
}

impl Spawner {
    /// Starts the thread.
    ///
    /// # Errors
    /// The operating system's, when it gives no thread.
    pub fn start() -> io::Result<Self> {
        let (requests, received) = mpsc::channel();
        thread::Builder::new().name("spawner".to_owned()).spawn(move || serve(&received))?;
        Ok(Self::of(requests))
    }

    /// Does `work` in another thread, and has the calling one spawn for it as long as that takes. Only what the first
    /// thread of a program has spawned outlives that it [gives way](Self::give_way) again and again.
    ///
    /// # Errors
    /// As [`start`](Self::start).
    pub fn here<T: Send>(work: impl FnOnce(Self) -> T + Send) -> io::Result<T> {
        let (requests, received) = mpsc::channel();
        let spawner = Self::of(requests.clone());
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

    fn of(requests: mpsc::Sender<Request>) -> Self {
        Self { requests, isolated: None, environment: Arc::default(), outlived: false }
    }

    /// Every process finds these in its environment, unless it is given others of the same name.
    #[must_use]
    pub fn with_environment(
        self,
        environment: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Self {
        Self { environment: environment.into_iter().collect(), ..self }
    }

    /// Its processes can connect to these ports alone, as far as the kernel can see to that. They end when this program
    /// [gives way](Self::give_way).
    ///
    /// # Errors
    /// As [`start`](Self::start), or when the kernel refuses what it offers.
    pub async fn isolated(self, open: Vec<u16>) -> io::Result<(Self, Closed)> {
        let ((requests, received), (answer, answered)) = (mpsc::channel(), oneshot::channel());
        thread::Builder::new().name("isolated".to_owned()).spawn(move || {
            drop(answer.send(isolate(&open)));
            serve(&received);
        })?;
        let closed = answered.await.map_err(|_| gone())??;
        Ok((Self { isolated: Some(requests), ..self }, closed))
    }

    /// Its processes live on when this program is killed: what a test of the next start needs.
    #[cfg(feature = "fault-injection")]
    #[must_use]
    pub fn for_survivors(self) -> Self {
        Self { outlived: true, ..self }
    }

    /// Spawns a process that is killed when it is dropped, and that the kernel kills when this
    /// program ends, however it does. It has a process group of
    /// its own, so that a terminal's Ctrl-C reaches Vaultyard alone.
    ///
    /// # Errors
    /// The operating system's, when the program cannot be executed.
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

    /// Has `command` take the place of this program in the same process. All that was spawned goes on, and is
    /// [`inherited`](super::inherited): execve(2) ends every thread but the one that calls it, which becomes the first of
    /// the next program, and which the kernel holds for the parent. Returns only why it cannot be.
    pub async fn give_way(&self, command: std::process::Command) -> io::Error {
        let (answer, answered) = oneshot::channel();
        if self.requests.send(Request::GiveWay { command, answer }).is_err() {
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
                // When whoever asked is gone, the process is dropped here, and killed by that.
                drop(answer.send(spawned));
            }
            Request::GiveWay { mut command, answer } => drop(answer.send(command.exec())),
            Request::End => return,
        }
    }
}

/// Ends the loop above when it is dropped, also by a panic.
struct End(mpsc::Sender<Request>);

impl Drop for End {
    fn drop(&mut self) {
        // The only error is that it has ended.
        self.0.send(Request::End).ok();
    }
}

fn gone() -> io::Error {
    io::Error::other("the thread that spawns processes has ended")
}
