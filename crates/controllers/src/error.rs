//! Controller errors.

mod advice;

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use vaultyard_model::{ClusterName, ServerName, Version};
use vaultyard_runtime::failure::Failure;
use vaultyard_target_kubernetes::Reference;

/// An error in a controller.
#[derive(Debug, thiserror::Error)]
pub enum ControllerError {
    /// The process is not running in a Vaultyard pod.
    #[error("the environment variable {0} is not set")]
    NoVariable(String),
    /// The process is running in a pod that is not a server of the cluster.
    #[error("the pod {pod} is not a server of the cluster {cluster}")]
    Stranger {
        /// The pod name.
        pod: String,
        /// The cluster name.
        cluster: ClusterName,
    },
    /// A file that Kubernetes mounts cannot be read.
    #[error("cannot read {}: {error}", file.display())]
    Unreadable {
        /// The path of the mounted file.
        file: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// A server has no client.
    #[error("no client is configured for {0}")]
    NoClient(ServerName),
    /// The document was rejected.
    #[error("{0}")]
    DocumentRefused(String),
    /// The CA is lost but still trusted.
    #[error(
        "{authority} is missing or empty, but {believed} still trusts its CA. The cluster keeps working \
         until its certificates expire; run `vaultyard certificates restore-ca`, or restore the Secret from a backup"
    )]
    AuthorityLost {
        /// The Secret that held the CA.
        authority: Reference,
        /// The object that holds its root certificate.
        believed: Reference,
    },
    /// The document refers to a file that was not provided.
    #[error(
        "{secret} has no entry {entry}, which the document refers to. Add it; the controller \
         receives it within two minutes"
    )]
    NoProviderFile {
        /// The Secret that lacks the entry.
        secret: Reference,
        /// The name of the missing entry.
        entry: String,
    },
    /// The proxies' root certificate is missing.
    #[error("{0} does not hold the root certificate of the proxies")]
    NoTrust(Reference),
    /// A task stopped unexpectedly.
    #[error("{0} stopped unexpectedly")]
    TaskEnded(&'static str),
    /// A task that must run for the life of the process stopped.
    #[error("{0} stopped unexpectedly: this is a bug in Vaultyard")]
    Fault(&'static str),
    /// The cluster has no leader.
    #[error("the cluster has no leader")]
    NobodyLeads,
    /// A snapshot is stored where the leader cannot read it.
    #[error("the snapshot is on the volume of {0}, which is no longer the leader")]
    SnapshotElsewhere(String),
    /// A snapshot cannot be imported into a cluster that has data.
    #[error("cannot import the snapshot: the cluster already has data")]
    HasData,
    /// Not all servers are known to be empty.
    #[error("not all servers reported within {0:?} that they have no data")]
    NotAllEmpty(Duration),
    /// The key shares of a restored snapshot could not be stored as the current ones.
    #[error("{0}")]
    SharesNotKept(Failure),
    /// No server binary is available for a restore.
    #[error(
        "cannot start a temporary server: this pod's server, whose binary it uses, is not running"
    )]
    NoServerHere,
    /// The server binary is older than the snapshot.
    #[error("the snapshot was written by version {snapshot}, but the servers run {here}")]
    OlderProgram {
        /// The snapshot's version.
        snapshot: String,
        /// The server's version.
        here: Version,
    },
    /// The volume has too little free space to restore a snapshot.
    #[error(
        "the volume has {free} MiB free, but a temporary server needs up to {needed} MiB to restore this snapshot"
    )]
    NoRoom {
        /// The free space in MiB.
        free: u64,
        /// The required space in MiB.
        needed: u64,
    },
    /// A temporary server failed to start or exited.
    #[error("the temporary server is not running: {0}")]
    NoThrowAwayServer(String),
    /// Another process uses the pod's only temporary server.
    #[error(
        "cannot start a temporary server: a restore test or `vaultyard snapshot open` is using this pod's"
    )]
    ThrowAwayServerInUse,
    /// A temporary server was not cleaned up in time.
    #[error("the temporary server was not removed within {0:?}")]
    ThrowAwayServerStays(Duration),
}
