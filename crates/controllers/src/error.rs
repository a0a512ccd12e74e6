//! What can go wrong in a controller.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use vaultyard_model::{ClusterName, ServerName, Version};
use vaultyard_runtime::failure::Failure;
use vaultyard_target_kubernetes::Reference;

/// What a controller was to do, and what went wrong there.
#[derive(Debug, thiserror::Error)]
pub enum ControllerError {
    /// It does not run in a pod of ours.
    #[error("the environment variable {0} is not set")]
    NoVariable(String),
    /// It runs in the pod of somebody else.
    #[error("the pod {pod} is no server of the cluster {cluster}")]
    Stranger {
        /// The pod.
        pod: String,
        /// The cluster.
        cluster: ClusterName,
    },
    /// A file that Kubernetes mounts cannot be read.
    #[error("{}: {error}", file.display())]
    Unreadable {
        /// The file.
        file: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// A server was given no client.
    #[error("there is no client of {0}")]
    NoClient(ServerName),
    /// The document cannot be followed.
    #[error("{0}")]
    DocumentRefused(String),
    /// The certificate authority is lost, and others believe in it.
    #[error(
        "{authority} is gone or empty, and what it made stands in {believed}. Restore it from a \
         backup: everything goes on as long as its certificates last. A new authority would be \
         believed neither by servers and proxies that run nor by the logins that the servers keep; \
         if this one is lost for good, move to a new cluster before they end"
    )]
    AuthorityLost {
        /// The Secret that had it.
        authority: Reference,
        /// Where its root stands.
        believed: Reference,
    },
    /// The document should have been refused.
    #[error("spec.dns names no provider that Vaultyard can write to, or no address to publish")]
    NobodyWritesProofs,
    /// The document names a file that nobody has provided.
    #[error(
        "{secret} has no entry {entry}, which the document names. Add it; it comes to the controller \
         within two minutes"
    )]
    NoProviderFile {
        /// The Secret that should have it.
        secret: Reference,
        /// The name of the file.
        entry: String,
    },
    /// The proxies' root is not there.
    #[error("{0} does not hold the root certificate of the proxies")]
    NoTrust(Reference),
    /// A task has ended that should not.
    #[error("{0} ended")]
    TaskEnded(&'static str),
    /// The same, with the whole program.
    #[error("{0} ended: this is a fault of Vaultyard")]
    Fault(&'static str),
    /// Nobody leads.
    #[error("no server leads")]
    NobodyLeads,
    /// A snapshot lies where the server that leads cannot read it.
    #[error("it lies on the volume of {0}, which does not lead any more")]
    SnapshotElsewhere(String),
    /// A cluster with data gets none of a snapshot this way.
    #[error("the cluster has data already")]
    HasData,
    /// Not all servers are known to be empty.
    #[error("not all servers say within {0:?} that they have no data")]
    NotAllEmpty(Duration),
    /// The shares of a restored snapshot could not be kept as the newest.
    #[error("{0}")]
    SharesNotKept(Failure),
    /// There is no program to restore with.
    #[error("the server here does not run, whose program it takes")]
    NoServerHere,
    /// The program is older than the snapshot.
    #[error("the snapshot is of {snapshot}, and the servers run {here}")]
    OlderProgram {
        /// The snapshot's version.
        snapshot: String,
        /// The program's.
        here: Version,
    },
    /// There is no room to restore a snapshot.
    #[error(
        "the volume has {free} MiB of room, and a temporary server with this snapshot takes up to {needed} MiB"
    )]
    NoRoom {
        /// What is free.
        free: u64,
        /// What is needed.
        needed: u64,
    },
    /// A temporary server has ended by itself.
    #[error("there is no temporary server: {0}")]
    NoThrowAwayServer(String),
    /// A temporary server is still there.
    #[error("the temporary server is not gone within {0:?}")]
    ThrowAwayServerStays(Duration),
}
