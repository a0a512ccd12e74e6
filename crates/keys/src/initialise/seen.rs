//! The observations of a server's unsealer: plain values that contain no secrets.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use vaultyard_model::ServerName;
use vaultyard_model::port::server::KeyKind;

use super::step::Wipe;
use crate::record::Generation;

/// The inputs of a decision. Facts that have not been observed yet are `None`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsealFacts {
    /// The server whose unsealer this is.
    pub server: ServerName,
    /// When the round began.
    pub now: Timestamp,
    /// Whether the keys unseal the server, or are the recovery keys of an auto-unseal server.
    pub kind: KeyKind,
    /// The storage bucket that all servers share, if they do not use raft.
    pub bucket: Option<String>,
    /// The server's state.
    pub own: Own,
    /// The state that this process has built up from its own steps.
    pub memory: Memory,
    /// The records on the server's own volume.
    pub volume: Option<Result<VolumeSeen, Trouble>>,
    /// The contents of the store.
    pub store: Option<Result<StoreSeen, Trouble>>,
    /// The states of the other servers.
    pub peers: Option<BTreeMap<ServerName, PeerSeen>>,
    /// The leader's API address, if another server is the leader.
    pub leader: Option<Option<String>>,
    /// The free space on the server's disk, in bytes.
    pub free: Option<Result<u64, String>>,
    /// This server's raft membership.
    pub membership: Option<Result<Membership, String>>,
}

impl UnsealFacts {
    /// Returns whether `at` is less than `span` ago. A time in the future, as after a clock reset, is not recent.
    pub(super) fn is_recent(&self, at: Timestamp, span: SignedDuration) -> bool {
        (SignedDuration::ZERO..span).contains(&self.now.duration_since(at))
    }
}

/// The state of the unsealer's own server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Own {
    /// The state is unknown.
    Absent(Absence),
    /// Not initialised.
    Uninitialised,
    /// Sealed.
    Sealed {
        /// How many shares it needs; 0 while it has not heard from the cluster that it joins.
        threshold: u8,
    },
    /// It reports being sealed, but the seal status request hangs. Holds the error.
    Hangs(String),
    /// Unsealed.
    Unsealed,
    /// It reports itself as removed from the cluster and accepts no shares.
    Removed,
}

/// Why a server's state is unknown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Absence {
    /// It did not respond. Holds the error.
    Silent(String),
    /// Its response is not a known state, as during startup or a transition.
    Odd(String),
}

/// The state of another server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PeerSeen {
    /// It gave no usable response.
    Silent,
    /// Not initialised.
    Uninitialised,
    /// Initialised, in any state.
    Initialised,
}

/// A failed observation or step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trouble {
    /// Whether the failure may be transient.
    pub passes: bool,
    /// The message, including any remedy.
    pub text: String,
}

/// The records on a server's own volume.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct VolumeSeen {
    /// The generation of the intent.
    pub intent: Option<Generation>,
    /// The generation of the init response, or the error from decrypting it.
    pub answer: Option<Result<Generation, Trouble>>,
    /// The generation whose keys were verified to be in the store.
    pub released: Option<Generation>,
}

impl VolumeSeen {
    /// Returns the generation of the keys that this server needs, according to its volume.
    pub(super) fn generation(&self) -> Option<&Generation> {
        self.released.as_ref().or(self.intent.as_ref())
    }
}

/// The contents of a store.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StoreSeen {
    /// The highest attempt number; 0 if there was no attempt.
    pub attempts: u32,
    /// The attempts that have a readable intent.
    pub intents: Vec<Generation>,
    /// The generation of the keys, or the error from decrypting them.
    pub keys: Option<Result<Generation, Trouble>>,
}

/// The cluster's view of a server that may need to be replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Membership {
    /// Whether a quorum of other voters is unsealed and caught up, and has a leader.
    pub quorum_without: bool,
    /// Whether the stored keys have unsealed one of these voters. For recovery keys, whether the cluster's marker shows
    /// that they generated a root token.
    pub keys_verified_elsewhere: bool,
    /// Whether this server is in the raft configuration.
    pub member: bool,
}

/// The in-memory state of this process. Every decision is still correct if it is lost. It only saves work and tracks
/// which requests were sent.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Memory {
    /// A random key was encrypted and decrypted.
    pub encryption_probed: bool,
    /// The store has accepted, returned and refused to overwrite a random object.
    pub store_probed: bool,
    /// The intent that this process has created in the store.
    pub recorded: Option<Generation>,
    /// The intent that is in both the store and the volume, and whose request has not reached the server yet.
    pub may_request: Option<Generation>,
    /// The init responses lost since this process started.
    pub lost: Option<LostAnswers>,
    /// The intent whose lost response caused the server to be wiped.
    pub wiped: Option<Generation>,
    /// The init response in memory.
    pub answer: Option<InitAnswer>,
    /// The keys from the store, decrypted and in memory.
    pub keys: Option<Generation>,
    /// The generation whose stored keys match the init response or have unsealed this server.
    pub verified_generation: Option<Generation>,
    /// The shares submitted to the server's current process.
    pub given: Option<Given>,
    /// The rekey of the last submitted shares, until the server unseals. A joining server does not report wrong shares;
    /// it hangs or stays sealed.
    pub tried: Option<Option<u32>>,
    /// The server has refused the stored keys.
    pub refused: Option<Refused>,
    /// When the server first reported being uninitialised.
    pub uninitialised_since: Option<Timestamp>,
    /// When this process first loaded the keys.
    pub keys_since: Option<Timestamp>,
    /// When the server was last asked to join.
    pub join_requested_at: Option<Timestamp>,
    /// Whether the server failed to answer the challenge of that join, and needs a new one.
    pub challenge_failed: bool,
    /// The number of consecutive unanswered unseal requests.
    pub unanswered: u32,
    /// When the unresponsive server stopped making progress.
    pub idle_since: Option<Timestamp>,
    /// The fault for which the server was restarted, until it has recovered from it.
    pub restarted_for: Option<Wipe>,
    /// When the unsealed server's membership was last checked, or when it was first seen unsealed.
    pub member_looked: Option<Timestamp>,
    /// When the leader or the server itself first reported that it is not a member.
    pub outside_since: Option<Timestamp>,
}

/// Init requests whose response was lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostAnswers {
    /// The number of lost responses.
    pub times: u32,
    /// When the last of them was sent.
    pub at: Timestamp,
    /// The last error, including the server's message if there was one.
    pub why: String,
}

/// The `sys/init` response in memory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InitAnswer {
    /// Its generation.
    pub generation: Generation,
    /// Whether the write to the volume succeeded, or `None` before it is tried. The store is written either way.
    pub kept: Option<bool>,
    /// Whether the store has acknowledged it.
    pub stored: bool,
}

/// Shares that were submitted and have not unsealed the server yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Given {
    /// Their generation.
    pub keys: Generation,
    /// Their rekey.
    pub rekey: Option<u32>,
    /// When they were submitted.
    pub at: Timestamp,
    /// The ID of the process that received them. A new process needs them again.
    pub process: Option<u32>,
}

/// A rejection of the keys by the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused {
    /// The generation of the keys.
    pub keys: Generation,
    /// When they were last rejected.
    pub at: Timestamp,
    /// The number of consecutive rejections.
    pub times: u32,
    /// The server's error.
    pub why: String,
}
