//! The port for a server's process and disk.

use async_trait::async_trait;
use jiff::Timestamp;

use crate::observed::{LastEnd, ProcessSeen};
use crate::usage::Usage;

/// The process and the data of one server. On one machine the supervisor's handle, on Kubernetes
/// the sidecar that shares the pod's processes and volume.
#[async_trait]
pub trait Host: Send + Sync {
    /// Returns the state of the process.
    fn process(&self) -> ProcessSeen;

    /// Returns the last unplanned termination: the process exited on its own or was stopped because it was unhealthy.
    /// Also `None` if the host does not report terminations.
    fn last_end(&self) -> Option<LastEnd>;

    /// Returns when the server last logged an election win; `None` if it has not, or if the log is unreadable.
    fn election_won(&self) -> Option<Timestamp>;

    /// Returns the last error in the server's log.
    fn last_error(&self) -> Option<String>;

    /// Returns the cumulative resource usage of the running process.
    fn usage(&self) -> Option<Usage>;

    /// Stops the process with this signal and waits for it to exit. It is restarted immediately.
    ///
    /// # Errors
    /// [`HostError`] if the process could not be stopped.
    async fn restart(&self, signal: Signal, why: &str) -> Result<(), HostError>;

    /// Like [`Self::restart`], but only for this process ID. If it has already exited, its replacement is left alone.
    ///
    /// # Errors
    /// [`HostError`] if the process could not be stopped.
    async fn restart_process(&self, pid: u32, signal: Signal, why: &str) -> Result<(), HostError>;

    /// Stops the server, removes its data (never the records of its volume, see
    /// [`Volume`](super::volume::Volume)) and starts it again. The caller has made sure that this
    /// is allowed.
    ///
    /// # Errors
    /// [`HostError`]. The data may be partly removed, and the call can be retried.
    async fn wipe(&self, why: &str) -> Result<(), HostError>;

    /// Sends SIGHUP, which reloads certificates and some settings and reopens the audit file.
    ///
    /// # Errors
    /// A [`HostError`] when there is no process.
    async fn reload(&self) -> Result<(), HostError>;

    /// Returns the free space on the data disk, in bytes.
    ///
    /// # Errors
    /// A [`HostError`] with the file system's error.
    fn free_bytes(&self) -> Result<u64, HostError>;
}

/// The signal that stops a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signal {
    /// SIGTERM: an active server hands leadership over. In-flight requests are cut.
    Terminate,
    /// SIGKILL: for an unresponsive server.
    Kill,
}

/// A failed host operation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{what}: {why}")]
pub struct HostError {
    /// The attempted operation.
    pub what: String,
    /// Why it failed.
    pub why: String,
}
