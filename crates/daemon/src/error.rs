//! What can go wrong with a cluster on one machine.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use tokio::task::JoinError;
use vaultyard_keys::access::repair::Missing;
use vaultyard_keys::stored::LoadError;
use vaultyard_model::port::server::CallError;
use vaultyard_model::{ServerName, Software, Version};
use vaultyard_plan::versions::{Lost, Refused};
use vaultyard_runtime::failure::Failure;
use vaultyard_target_local::state::StateError;

/// What was to be done on one machine, and what went wrong there.
#[derive(Debug, thiserror::Error)]
pub enum DaemonError {
    /// Somebody asked to stop before anything was started.
    #[error("stopped before anything was started")]
    NotBegun,
    /// Somebody asked to stop while a temporary server ran.
    #[error("interrupted; nothing is left of it")]
    Interrupted,
    /// Nobody knows where to keep the cluster's state.
    #[error("there is no home directory to keep the cluster's state in")]
    NoHome,
    /// There was no `up` in this state directory.
    #[error("no cluster was brought up in {} yet", .0.display())]
    NeverUp(PathBuf),
    /// Another Vaultyard runs in the state directory.
    #[error(transparent)]
    InUse(StateError),
    /// Addresses that somebody else has, a line each.
    #[error("{taken}")]
    AddressesTaken {
        /// Which, and who has them.
        taken: String,
        /// Whether the cluster stays where it is.
        kept: bool,
    },
    /// The document should have been refused.
    #[error("no provider of spec.dns writes the proofs for the certificate")]
    NobodyWritesProofs,
    /// The server's program can be had, but is not here.
    #[error("{software} {version} is not here yet")]
    NotFetched {
        /// OpenBao or Vault.
        software: Software,
        /// Of which version.
        version: Version,
    },
    /// The server's program cannot be had.
    #[error("{software} {version} is not here and cannot be fetched{passed_over}")]
    NoProgram {
        /// OpenBao or Vault.
        software: Software,
        /// Of which version.
        version: Version,
        /// The programs that were found and are none of it, a line each.
        passed_over: String,
        /// The versions that can be fetched.
        fetched: Vec<&'static str>,
    },
    /// The server takes every byte of the file.
    #[error("{} ends with a line break, which the servers would take for a part of the secret", .0.display())]
    EndsWithLineBreak(PathBuf),
    /// A running cluster follows only what concerns its servers.
    #[error(
        "the document changes more than number, version, plugins and configuration of the servers"
    )]
    BeyondServers,
    /// Changes that no cluster can follow, a line each.
    #[error("{0}")]
    NotFollowed(String),
    /// The versions of the servers are not on record.
    #[error(
        "it is not recorded which version each server was last started with, only that it was {0}"
    )]
    UnknownVersions(Version),
    /// The servers cannot come to another version.
    #[error("spec.servers.version cannot be {wanted}: {refused}")]
    VersionRefused {
        /// The version.
        wanted: Version,
        /// Why.
        refused: Refused,
    },
    /// Another version would lose what the cluster holds.
    #[error("the version of the servers cannot change: {0}")]
    WouldLose(Lost),
    /// A snapshot is of a version that the declared one may not follow.
    #[error("the snapshot is of {taken}, and the cluster is declared as {declared}: {refused}")]
    SnapshotOfOtherVersion {
        /// Its version.
        taken: Version,
        /// That of the document.
        declared: Version,
        /// Why one may not follow the other.
        refused: Refused,
    },
    /// The server refuses settings of the document.
    #[error("{software} {version} refuses {settings}")]
    SettingsRefused {
        /// OpenBao or Vault.
        software: Software,
        /// Of which version.
        version: Version,
        /// Which, and why, a line each.
        settings: String,
    },
    /// A file that a seal needs cannot be read.
    #[error("{field}: {} cannot be read: {error}", file.display())]
    SealFileUnreadable {
        /// The field that names it.
        field: String,
        /// The file.
        file: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// The file of a token holds more than the token.
    #[error("{field}: {} contains more than a token", file.display())]
    NotAToken {
        /// The field that names it.
        field: String,
        /// The file.
        file: PathBuf,
    },
    /// The keys are there, but cannot be opened as the new document says.
    #[error("{0}")]
    KeysDoNotOpen(LoadError),
    /// The new store of the keys lacks some.
    #[error("{new} does not hold {name}, which {before} has")]
    KeysNotCopied {
        /// The new store.
        new: String,
        /// What it lacks.
        name: String,
        /// The store of before.
        before: String,
    },
    /// Nobody leads.
    #[error(transparent)]
    NobodyLeads(CallError),
    /// The running cluster could not be asked for its secret engines.
    #[error("{0}")]
    SecretEnginesUnknown(Failure),
    /// There is no temporary server.
    #[error("there is no temporary server")]
    NoThrowAwayServer,
    /// A temporary server has exited, in this way.
    #[error("cannot run a temporary server: it exited ({0})")]
    ThrowAwayServerEnded(String),
    /// A server was given no client.
    #[error("there is no client of {0}")]
    NoClient(ServerName),
    /// The cluster did not become ready in time.
    #[error("not ready within {within:?}: {reason}")]
    NotReady {
        /// How long was waited.
        within: Duration,
        /// What it still lacks.
        reason: String,
    },
    /// Something that the administrator's login needs was deleted.
    #[error("cannot log in: {0}")]
    LoginDamaged(Missing),
    /// The cluster has given up.
    #[error("{0}")]
    GaveUp(String),
    /// The program that was to take over cannot be started.
    #[error("cannot start the program that replaced this one: {0}")]
    NotReplaced(io::Error),
    /// A task has ended that should not.
    #[error("{0} ended")]
    TaskEnded(String),
    /// The same, in a panic.
    #[error("{0} ended: {1}")]
    TaskFailed(String, JoinError),
}
