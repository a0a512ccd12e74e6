//! The port that starts server processes for a supervisor.
//!
//! A [`Host`](super::host::Host) represents one server for its whole life; a launcher only starts that host's
//! successive processes. It never restarts one automatically.

use async_trait::async_trait;
use jiff::Timestamp;

use super::host::HostError;
use crate::ServerName;
use crate::observed::Exit;
use crate::usage::Usage;

/// Starts the servers of one cluster and manages their directories.
#[async_trait]
pub trait Launcher: Send + Sync {
    /// Starts the server's process. Its directory, configuration and certificates must be in place. Returns once the
    /// process exists, which does not mean that it responds.
    ///
    /// # Errors
    /// [`HostError`] when nothing was started: a file is missing, the audit file cannot be
    /// written, the data belongs to another server, or the binary cannot be executed.
    async fn launch(&self, server: &ServerName) -> Result<Box<dyn Running>, HostError>;

    /// Removes the server's raft data and nothing else: the records of its
    /// [`Volume`](super::volume::Volume) stay. The process must have exited.
    ///
    /// # Errors
    /// [`HostError`]. The data may be partly removed, and the call can be retried.
    async fn remove_data(&self, server: &ServerName) -> Result<(), HostError>;

    /// Returns the free space on the server's data disk, in bytes.
    ///
    /// # Errors
    /// [`HostError`] with the file system's error.
    fn free_bytes(&self, server: &ServerName) -> Result<u64, HostError>;

    /// Returns when the server last logged an election win, if ever.
    fn election_won(&self, server: &ServerName) -> Option<Timestamp>;

    /// Returns the last error in the server's log.
    fn last_error(&self, server: &ServerName) -> Option<String>;

    /// Returns the cumulative resource usage of the process with this ID.
    fn usage(&self, pid: u32) -> Option<Usage>;

    /// Rotates the server's audit file if it exceeds the size limit, and makes the server open a new one. Returns
    /// whether it was rotated.
    ///
    /// # Errors
    /// [`HostError`]. The server then continues to write to its current file.
    async fn rotate_audit(
        &self,
        server: &ServerName,
        running: &dyn Running,
    ) -> Result<bool, HostError>;
}

/// A started process. Dropping it kills the process, so that nothing runs unsupervised.
#[async_trait]
pub trait Running: Send + Sync {
    /// Returns the process ID.
    fn pid(&self) -> u32;

    /// Returns the start time.
    fn since(&self) -> Timestamp;

    /// Waits until the process exits. It can be awaited repeatedly or concurrently, always with the same result.
    async fn wait(&self) -> Exit;

    /// Sends a signal. Nothing is sent after the process has exited, so a reused process ID is never signalled.
    ///
    /// # Errors
    /// [`HostError`] if the process has exited or the kernel refuses.
    fn signal(&self, signal: SignalKind) -> Result<(), HostError>;
}

/// The signals that Vaultyard sends to a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignalKind {
    /// SIGTERM: hand over leadership and exit.
    Terminate,
    /// SIGKILL: exit immediately.
    Kill,
    /// SIGHUP: reload certificates and reopen the audit file.
    Hangup,
}
