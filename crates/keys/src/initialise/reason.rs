//! The reasons why an unsealer is blocked, as printed by `why`, `status` and the log.

use jiff::Timestamp;
use vaultyard_model::ServerName;
use vaultyard_model::observed::DAMAGED_STORAGE;

use super::seen::{Absence, Trouble};
use crate::record::Generation;

/// The prefix of the message for a server that refuses its cluster's keys.
pub const KEYS_REFUSED: &str = "the server refuses the stored keys";
/// Part of the message that only a restore can start the cluster.
pub const DATA_LOST: &str = "no server has any data";
/// The prefix of [`Waiting::ToBeReplaced`].
pub const HANGS_JOINING: &str = "it is stuck while joining";

/// Why a server's unsealer is blocked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    /// The unsealer resumes automatically when the condition clears.
    #[error("waiting: {0}")]
    Waiting(#[from] Waiting),
    /// An operator must act. The unsealer keeps polling, so it resumes without being notified.
    #[error("stuck: {0}")]
    Stuck(#[from] Stuck),
}

/// A transient condition.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Waiting {
    /// The server does not respond.
    #[error("the server does not respond ({0})")]
    Server(String),
    /// The server's response is not a known state.
    #[error("the server is not ready ({0})")]
    Odd(String),
    /// Before a server is initialised or wiped, all others must report that they are uninitialised.
    #[error("every other server must respond first; no response from {}", list(.0))]
    Peers(Vec<ServerName>),
    /// There is not enough disk space.
    #[error(
        "the server's disk has {} MiB free; initialisation requires at least {} MiB",
        free >> 20, least >> 20
    )]
    Room {
        /// The free space, in bytes.
        free: u64,
        /// The required space, in bytes.
        least: u64,
    },
    /// Initialisation has failed repeatedly.
    #[error(
        "initialisation has failed {times} times, and the server was wiped each time; the last time \
         it {why}. Retrying at {again:.0}"
    )]
    LostAnswers {
        /// The number of failures since this process started.
        times: u32,
        /// The error of the last request.
        why: String,
        /// When it is tried again.
        again: Timestamp,
    },
    /// A server that joins waits until the cluster has a leader.
    #[error("it joins as soon as another server is the leader")]
    ToJoin,
    /// A server that joins hangs, and cannot be replaced yet.
    #[error(
        "{hangs} ({0}); it is replaced as soon as the other servers have a quorum",
        hangs = HANGS_JOINING
    )]
    ToBeReplaced(String),
    /// The first server hangs again after a restart. It is never wiped automatically.
    #[error(
        "{HANGS_JOINING} even after a restart, which indicates {DAMAGED_STORAGE}; run `vaultyard replace {0}` to rebuild it from the leader"
    )]
    NeedsReplacement(ServerName),
    /// A server that was removed from raft cannot be replaced yet.
    #[error(
        "it was removed from raft and receives no more writes; it restarts without its data as soon as the other servers have a quorum"
    )]
    TakenOut,
    /// A server that reports itself as removed cannot be replaced yet.
    #[error(
        "it considers itself removed from the cluster and accepts no shares; it restarts without its data after 30 seconds, as soon as the other servers have a quorum"
    )]
    Removed,
    /// The keys are not stored yet. Until they are, an auto-unseal server does not join, and a server that was
    /// initialised together with the first is not unsealed.
    #[error("it joins as soon as the keys of the cluster are in the store")]
    Keys,
    /// An auto-unseal server is sealed.
    #[error(
        "auto-unseal unseals it as soon as the service in `spec.seal` responds; a server that was sealed manually is unsealed when its process restarts"
    )]
    Seal,
    /// A server that joins has not heard from the cluster yet.
    #[error("it is joining, but no unsealed server has responded yet")]
    Challenge,
    /// The shares were submitted.
    #[error("all shares were submitted; the server is unsealing")]
    Unsealing,
    /// The next step is withheld during a pause.
    #[error(
        "it has to be restarted or to rejoin without its data, but automation is paused; `vaultyard resume` resumes it"
    )]
    Paused,
    /// A transient failure.
    #[error("{0}")]
    Trouble(String),
}

/// A condition that requires an operator.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Stuck {
    /// A permanent failure.
    #[error("{0}")]
    Trouble(String),
    /// The store has lost the keys of a cluster that is in use.
    #[error(
        "the keys from initialisation {0} are missing from the key store: the store was lost or rolled \
         back, or a different store is configured. No data was deleted. Restore the store from a backup \
         or from older versions of its objects"
    )]
    StoreLost(Generation),
    /// The store has lost the intent of an initialisation.
    #[error(
        "the intent of {0} is on the server's volume, but is missing from the store: the store was lost \
         or rolled back, or another one is configured. Nothing is wiped. Restore the store, or correct \
         spec.keys.store"
    )]
    IntentLost(Generation),
    /// The server needs keys that the store does not have.
    #[error(
        "the server is initialised, and the store holds no keys: the store was lost or rolled back, \
         or the server belongs to another cluster. Nothing is wiped. Restore the store, or correct \
         spec.keys.store"
    )]
    KeysMissing,
    /// The keys in the store cannot be decrypted.
    #[error("the stored keys cannot be decrypted: {0}")]
    KeysUnreadable(String),
    /// The init response on the volume cannot be decrypted, and there is no other copy of the keys.
    #[error(
        "cannot decrypt the init response on the server's volume (answer.json), and the store does \
         not have the keys yet: {0}"
    )]
    AnswerUnreadable(String),
    /// The servers share a bucket and were initialised, but the response was lost.
    #[error(
        "the servers were initialised in the bucket {0}, but the init response that contains the keys was \
         lost. The bucket contains no user data yet. Delete all its objects, then run `vaultyard down` and \
         `vaultyard up` to clear the servers' cached initialisation state"
    )]
    AnswerLost(String),
    /// The volume and the store record different initialisations.
    #[error(
        "the server's volume records {volume}, but the store records {store}: one of them belongs to \
         another cluster or was rolled back. Restore the matching one"
    )]
    OtherGeneration {
        /// The generation on the volume.
        volume: Generation,
        /// The generation of the stored keys.
        store: Generation,
    },
    /// Another server is initialised, and there are no keys.
    #[error(
        "cannot initialise the server: the store holds no keys, but {} {} already initialised, so this \
         would create a second cluster. Restore the key store, or correct spec.keys.store",
        list(.0), if .0.len() == 1 { "is" } else { "are" }
    )]
    PeerInitialised(Vec<ServerName>),
    /// The server was initialised outside Vaultyard.
    #[error(
        "the server is initialised, but neither its volume nor the store has a record of that. It was \
         initialised manually, or both the volume and the store were lost. Nothing is wiped"
    )]
    NotOurs,
    /// The server was unsealed outside Vaultyard before its keys were stored.
    #[error(
        "the server was unsealed externally although its keys are not in the store. Nothing is wiped. To \
         keep its data, take a snapshot and import it into a new cluster with `vaultyard snapshot import`"
    )]
    UnsealedByOther,
    /// There are keys, and no server has data.
    #[error(
        "the store holds the keys of {0}, and {DATA_LOST}. Restore the servers' data, or a \
         snapshot with `vaultyard snapshot restore NAME`. If this is a new cluster, the keys belong to another \
         one: set spec.keys.store to a location that no other cluster uses"
    )]
    DataLost(Generation),
    /// The first server reports itself as removed. It is never wiped automatically.
    #[error(
        "{0} considers itself removed from the cluster and accepts no shares. Run `vaultyard replace {0}` \
         to restart it without its data"
    )]
    Removed(ServerName),
    /// The server refuses the keys.
    #[error(
        "{} ({why}): its data belongs to another cluster or generation, as after a forced snapshot restore, \
         or the store is from before a rekey. \
         It is replaced automatically once the other servers have a quorum under these keys; otherwise restore the \
         matching store, or the matching data with `vaultyard snapshot restore`",
        KEYS_REFUSED
    )]
    KeysRefused {
        /// The server's error.
        why: String,
    },
}

impl From<&Trouble> for Reason {
    fn from(trouble: &Trouble) -> Self {
        let text = trouble.text.clone();
        if trouble.passes { Waiting::Trouble(text).into() } else { Stuck::Trouble(text).into() }
    }
}

impl From<&Absence> for Reason {
    fn from(absence: &Absence) -> Self {
        match absence {
            Absence::Silent(why) => Waiting::Server(why.clone()).into(),
            Absence::Odd(what) => Waiting::Odd(what.clone()).into(),
        }
    }
}

fn list(servers: &[ServerName]) -> String {
    servers.iter().map(ServerName::as_str).collect::<Vec<_>>().join(", ")
}
