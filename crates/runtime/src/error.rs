//! What can go wrong in what both targets do.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use vaultyard_keys::rekey::RekeyError;
use vaultyard_manifest::Findings;
use vaultyard_model::port::server::CallError;
use vaultyard_plan::versions::NoWayBack;
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::verify::VerifyError;

/// What both targets do, and what went wrong there.
#[derive(Debug, thiserror::Error)]
pub enum RuntimeError {
    /// A document cannot be read.
    #[error("cannot read {}: {error}", file.display())]
    Unreadable {
        /// Its file.
        file: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// A file that the document names holds something else than it should.
    #[error("{}: {what}", path.display())]
    UnusableFile {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        what: &'static str,
    },
    /// The certificate authority that the document names cannot stand above the cluster's own.
    #[error("the certificate authority in {} cannot be used: {what}", path.display())]
    UnusableAuthority {
        /// The file with its certificate.
        path: PathBuf,
        /// What is wrong with it.
        what: String,
    },
    /// A document is wrong.
    #[error("{0}")]
    Document(Findings),
    /// A document has bytes that are no text.
    #[error("{0} is not text")]
    NotText(String),
    /// The document was written to since it was read.
    #[error("{} was changed meanwhile", .0.display())]
    ChangedMeanwhile(PathBuf),
    /// A name of a snapshot that is none.
    #[error("{0:?} is no name of a snapshot; they look like 20261129T225620Z")]
    NotASnapshot(String),
    /// Servers in a bucket have no snapshots.
    #[error("all servers keep their data in the bucket {0}, and there are no snapshots of that")]
    DataInBucket(String),
    /// A snapshot from which no cluster could be restored.
    #[error(transparent)]
    NotSound(VerifyError),
    /// The keys that open what is restored from a snapshot are lost.
    #[error("the keys of the snapshot {name}, of the {rekey}, are not there or do not open")]
    SnapshotWithoutKeys {
        /// The snapshot.
        name: Name,
        /// Whose keys: `initialisation`, or `rekey 2`.
        rekey: String,
        /// What is known to be wrong with keys that are there.
        lacks: Option<String>,
    },
    /// A server did not take a snapshot.
    #[error(transparent)]
    NotTaken(CallError),
    /// A server did not have the data of a snapshot in time.
    #[error("the snapshot is not in place within {0:?}")]
    NotInPlace(Duration),
    /// The data of a snapshot is in place, but its shares could not be kept as the newest.
    #[error(transparent)]
    SharesNotKept(RekeyError),
    /// What is imported comes with unseal keys.
    #[error("a snapshot cannot be imported into a cluster with auto-unseal")]
    Sealed,
    /// A temporary server with auto-unseal has sealed itself over the data of a snapshot.
    #[error("the declared seal does not open the snapshot")]
    OtherSeal,
    /// A copy of the cluster would end what belongs to the cluster.
    #[error(
        "there is a secret engine of the kind {0:?}: a copy of it would end credentials that the \
         cluster has renewed since"
    )]
    ReachesOut(String),
    /// A restored server cannot be logged in to.
    #[error("logins cannot be made: {0}")]
    NoLogins(String),
    /// No keys were given that open a server.
    #[error("there are no keys")]
    NoKeys,
    /// A temporary server did not become what it is needed for.
    #[error("the temporary server is not {wanted} within {within:?}: {seen}")]
    ThrowAwayServer {
        /// What it was to be.
        wanted: String,
        /// In which time.
        within: Duration,
        /// What it is.
        seen: String,
    },
    /// No change is on record that could be undone.
    #[error("there is nothing to go back to: no change is on record")]
    NothingToUndo,
    /// The last change of version cannot be undone.
    #[error("{0}")]
    NoWayBack(NoWayBack),
    /// A file declares neither the current version nor that of the snapshot to restore.
    #[error(
        "cannot roll back to {}: it declares version {version}, and the snapshot is from {snapshot}",
        file.display()
    )]
    NotOfSnapshot {
        /// The file.
        file: PathBuf,
        /// The version in it.
        version: vaultyard_model::Version,
        /// The version that took the snapshot.
        snapshot: vaultyard_model::Version,
    },
    /// The keys are kept by the target itself.
    #[error("the document keeps the keys where the cluster is, or what opens them")]
    KeysBesideCluster,
    /// A variable of the environment names no service.
    #[error("{variable} is {text:?}, which is no address of a service")]
    NoAddress {
        /// The variable.
        variable: String,
        /// What it says.
        text: String,
    },
    /// A port cannot be had.
    #[error("cannot listen on {place} for {whom}: {error}")]
    CannotListen {
        /// `port 8201`, or an address.
        place: String,
        /// Who is to come there.
        whom: String,
        /// Why.
        error: io::Error,
    },
    /// The proxy's thread has ended.
    #[error("the proxy ended before it served")]
    ProxyEnded,
    /// This program's own file is not known.
    #[error("this program does not find its own file, to start it once more")]
    NoOwnProgram,
    /// What lies in the place of this program does not run.
    #[error("{} --version: {why}", program.display())]
    ProgramDoesNotRun {
        /// Its file.
        program: PathBuf,
        /// Why.
        why: String,
    },
    /// There is no room for temporary files.
    #[error("cannot make a folder in {}: {error}", place.display())]
    NoTemporaryFolder {
        /// Where they were to be.
        place: PathBuf,
        /// Why.
        error: io::Error,
    },
}
