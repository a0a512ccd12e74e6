//! Errors of a local cluster.

mod advice;

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use tokio::task::JoinError;
use vaultyard_keys::access::repair::Missing;
use vaultyard_keys::stored::LoadError;
use vaultyard_model::port::server::CallError;
use vaultyard_model::{ServerName, Software, Version};
use vaultyard_plan::versions::{Lost, Refused};
use vaultyard_target_local::binaries::find::Unfit;
use vaultyard_target_local::state::StateError;

/// An error in preparing or running a local cluster.
#[derive(Debug, thiserror::Error)]
pub enum DaemonError {
    /// A stop was requested before anything was started.
    #[error("stopped before anything was started")]
    NotBegun,
    /// A stop was requested while a temporary server was running.
    #[error("interrupted; the temporary server was removed")]
    Interrupted,
    /// The default state directory cannot be determined.
    #[error("cannot locate the state directory: there is no home directory")]
    NoHome,
    /// `up` has never run in this state directory.
    #[error("no cluster has been started in {} yet", .0.display())]
    NeverUp(PathBuf),
    /// Another Vaultyard runs in the state directory.
    #[error(transparent)]
    InUse(StateError),
    /// Required addresses are in use.
    #[error("{taken}")]
    AddressesTaken {
        /// The addresses and their holders, one per line.
        taken: String,
        /// Whether the cluster's addresses are already fixed.
        kept: bool,
    },
    /// The address for other machines is in use, not local, or not permitted.
    #[error(transparent)]
    ListenAddress(vaultyard_target_local::addresses::Unavailable),
    /// The server binary can be fetched but is not installed.
    #[error("{software} {version} is not installed yet")]
    NotFetched {
        /// OpenBao or Vault.
        software: Software,
        /// The required version.
        version: Version,
    },
    /// `spec.servers.binary` is not the declared software and version.
    #[error(transparent)]
    WrongBinary(Unfit),
    /// The server binary is neither installed nor fetchable.
    #[error("{software} {version} is not installed and cannot be fetched{passed_over}")]
    NoProgram {
        /// OpenBao or Vault.
        software: Software,
        /// The required version.
        version: Version,
        /// The binaries that were found but did not match, one per line.
        passed_over: String,
        /// The versions that can be fetched.
        fetched: Vec<&'static str>,
    },
    /// A secret file has a trailing newline.
    #[error("{} ends with a line break, which the servers would treat as part of the secret", .0.display())]
    EndsWithLineBreak(PathBuf),
    /// A running cluster can apply only changes to its servers.
    #[error(
        "a running cluster can change only its servers' number, version, plugins and configuration, and its audit devices"
    )]
    BeyondServers,
    /// Changes that no cluster can apply, one per line.
    #[error("{0}")]
    NotFollowed(String),
    /// The servers' versions are not recorded.
    #[error(
        "cannot verify the version change: {0} was declared, but the version that each server last ran is not recorded"
    )]
    UnknownVersions(Version),
    /// The version change is not supported.
    #[error("cannot set spec.servers.version to {wanted}: {refused}")]
    VersionRefused {
        /// The requested version.
        wanted: Version,
        /// The reason why the change is unsupported.
        refused: Refused,
    },
    /// The new version would skip some of the cluster's mounts.
    #[error("cannot change the server version: {0}")]
    WouldLose(Lost),
    /// The declared version cannot read a snapshot's data.
    #[error(
        "cannot restore a snapshot from {taken} into a cluster that declares {declared}: {refused}"
    )]
    SnapshotOfOtherVersion {
        /// The server version that took the snapshot.
        taken: Version,
        /// The version in the document.
        declared: Version,
        /// The reason why the versions are incompatible.
        refused: Refused,
    },
    /// The server rejects settings in the document.
    #[error("{software} {version} rejects {settings}")]
    SettingsRefused {
        /// OpenBao or Vault.
        software: Software,
        /// The version that rejected the settings.
        version: Version,
        /// The settings and their errors, one per line.
        settings: String,
    },
    /// A file that a seal needs cannot be read.
    #[error("{field}: cannot read {}: {error}", file.display())]
    SealFileUnreadable {
        /// The document field that specifies the file.
        field: String,
        /// The path of the file.
        file: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// A token file contains more than the token.
    #[error("{field}: {} contains more than a token", file.display())]
    NotAToken {
        /// The document field that specifies the file.
        field: String,
        /// The path of the token file.
        file: PathBuf,
    },
    /// The stored keys cannot be loaded with the new document's settings.
    #[error("{0}")]
    KeysDoNotOpen(LoadError),
    /// The new key store is incomplete.
    #[error("{new} is missing {name}, which exists in {before}")]
    KeysNotCopied {
        /// The new store.
        new: String,
        /// The missing object.
        name: String,
        /// The previous store.
        before: String,
    },
    /// There is no leader.
    #[error(transparent)]
    NobodyLeads(CallError),
    /// There is no temporary server.
    #[error("there is no temporary server")]
    NoThrowAwayServer,
    /// A temporary server exited with this status.
    #[error("cannot run a temporary server: it exited ({0})")]
    ThrowAwayServerEnded(String),
    /// There is no client for a server.
    #[error("there is no client for {0}")]
    NoClient(ServerName),
    /// The cluster did not become ready in time.
    #[error("not ready within {within:?}: {reason}")]
    NotReady {
        /// The timeout.
        within: Duration,
        /// The outstanding problem.
        reason: String,
    },
    /// An auth method, role or policy that the administrator's login needs was deleted.
    #[error("cannot log in: {0}")]
    LoginDamaged(Missing),
    /// The cluster's phase is `Failed`.
    #[error("{0}")]
    GaveUp(String),
    /// The new binary cannot be executed.
    #[error("cannot execute the new vaultyard binary: {0}")]
    NotReplaced(io::Error),
    /// A task exited unexpectedly.
    #[error("{0} exited unexpectedly")]
    TaskEnded(String),
    /// A task panicked.
    #[error("{0} failed: {1}")]
    TaskFailed(String, JoinError),
}
