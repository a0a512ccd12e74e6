//! Errors shared by both targets.

pub mod advice;

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use vaultyard_keys::rekey::RekeyError;
use vaultyard_manifest::Findings;
use vaultyard_model::port::server::CallError;
use vaultyard_plan::versions::NoRollback;
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::verify::VerifyError;

/// An error in code that both targets share.
#[derive(Debug, thiserror::Error)]
pub enum RuntimeError {
    /// A document cannot be read.
    #[error("cannot read {}: {error}", file.display())]
    Unreadable {
        /// The path of the document.
        file: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// A file that the document refers to has invalid content.
    #[error("{}: {what}", path.display())]
    UnusableFile {
        /// The path of the invalid file.
        path: PathBuf,
        /// The validation error.
        what: &'static str,
    },
    /// A document is invalid.
    #[error("{0}")]
    Document(Findings),
    /// A document is not valid text.
    #[error("cannot read {0}: it is not valid UTF-8 or UTF-16 text")]
    NotText(String),
    /// The document file changed after it was read.
    #[error("cannot update {}: it changed after it was read", .0.display())]
    ChangedMeanwhile(PathBuf),
    /// A snapshot name is malformed.
    #[error("invalid snapshot name {0:?}: expected a name like 20261129T225620Z")]
    NotASnapshot(String),
    /// Bucket storage does not support snapshots.
    #[error("the servers store their data in the bucket {0}, which does not support snapshots")]
    DataInBucket(String),
    /// A snapshot cannot be restored.
    #[error(transparent)]
    NotIntact(VerifyError),
    /// The keys that unseal a snapshot's data are lost.
    #[error("the keys for snapshot {name} ({rekey}) are missing or cannot be decrypted")]
    SnapshotWithoutKeys {
        /// The snapshot name.
        name: Name,
        /// The origin of the keys: `initialisation` or, for example, `rekey 2`.
        rekey: String,
        /// The known problem with the stored keys, if any.
        lacks: Option<String>,
    },
    /// A server rejected a snapshot.
    #[error(transparent)]
    NotTaken(CallError),
    /// A server did not finish restoring a snapshot in time.
    #[error("the snapshot was not restored within {0:?}")]
    NotInPlace(Duration),
    /// A snapshot was restored, but its shares could not be stored as the current ones.
    #[error(transparent)]
    SharesNotKept(RekeyError),
    /// An imported snapshot comes with unseal keys, which auto-unseal cannot use.
    #[error("cannot import a snapshot into a cluster with auto-unseal")]
    Sealed,
    /// A temporary server with auto-unseal sealed itself after the restore.
    #[error("cannot decrypt the snapshot with the declared seal")]
    OtherSeal,
    /// Auth methods cannot be set up on a restored server.
    #[error("cannot set up auth methods: {0}")]
    NoLogins(String),
    /// No keys were given to unseal a server.
    #[error("cannot unseal the server: there are no keys")]
    NoKeys,
    /// A temporary server did not reach the required state.
    #[error("the temporary server did not become {wanted} within {within:?}: {seen}")]
    ThrowAwayServer {
        /// The required state.
        wanted: String,
        /// The timeout.
        within: Duration,
        /// The last observed state.
        seen: String,
    },
    /// There is no recorded change to undo.
    #[error("cannot roll back: no change is recorded")]
    NothingToUndo,
    /// The last version change cannot be undone.
    #[error("{0}")]
    NoRollback(NoRollback),
    /// A file declares neither the current version nor that of the snapshot to restore.
    #[error(
        "cannot roll back to {}: it declares version {version}, and the snapshot is from {snapshot}",
        file.display()
    )]
    NotOfSnapshot {
        /// The path of the document.
        file: PathBuf,
        /// The version that the document declares.
        version: vaultyard_model::Version,
        /// The version that took the snapshot.
        snapshot: vaultyard_model::Version,
    },
    /// The key store or key-encryption key is inside the cluster, so it cannot be opened from outside.
    #[error("the document stores the keys or their key-encryption key inside the cluster")]
    KeysBesideCluster,
    /// An environment variable is not a service address.
    #[error("{variable} is {text:?}, which is not a valid service address")]
    NoAddress {
        /// The variable name.
        variable: String,
        /// The invalid value.
        text: String,
    },
    /// A port cannot be bound.
    #[error("cannot listen on {place} for {whom}: {error}")]
    CannotListen {
        /// `port 8201`, or an address.
        place: String,
        /// The listener's purpose.
        whom: String,
        /// The cause.
        error: io::Error,
    },
    /// The proxy's thread exited.
    #[error("the proxy exited during startup")]
    ProxyEnded,
    /// The path of this executable is unknown.
    #[error("cannot find the path of the vaultyard executable")]
    NoOwnProgram,
    /// The binary now at this executable's path does not run.
    #[error("cannot run {} --version: {why}", program.display())]
    ProgramDoesNotRun {
        /// The path of the binary.
        program: PathBuf,
        /// The cause.
        why: String,
    },
    /// A temporary directory cannot be created.
    #[error("cannot create a directory in {}: {error}", place.display())]
    NoTemporaryFolder {
        /// The parent directory.
        place: PathBuf,
        /// The cause.
        error: io::Error,
    },
}
