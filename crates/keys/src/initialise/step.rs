//! The unsealer's steps. Each step's name is also its fault point.

use vaultyard_model::ServerName;

use crate::record::Generation;

/// A repeatable step. The process may die before or after it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Encrypt and decrypt a random key.
    ProbeEncryption,
    /// Create, read back, fail to replace and discard a random object.
    ProbeStore,
    /// Create the intent of this attempt in the store.
    RecordIntentInStore {
        /// The attempt number.
        attempt: u32,
    },
    /// Write the same intent on the server's own volume.
    RecordIntentOnVolume(Generation),
    /// Ask the server to initialise itself.
    Request(Generation),
    /// Write the encrypted init response to the server's own volume.
    KeepAnswerOnVolume,
    /// Create the keys in the store.
    StoreKeys,
    /// Read the keys back from the store, decrypt and compare them.
    VerifyKeys(Generation),
    /// Write the record after which the server may hold data and is never wiped.
    Release(Generation),
    /// Submit the shares.
    Unseal,
    /// Remove the init response from the volume, once the stored copy is verified.
    ForgetAnswer,
    /// Restart the server, which may fix the fault for which its data would be removed.
    Restart(Wipe),
    /// Remove the data of this server.
    Wipe(Wipe),
    /// Remove the intent from the volume of a wiped server.
    DiscardIntent(Generation),
    /// Kill this server's process and remove it from the raft configuration. A process that hangs while joining would
    /// otherwise keep adding itself.
    RemovePeer(ServerName),
    /// Ask this server to join the leader.
    Join {
        /// The URL of the leader's API.
        leader: String,
    },
}

/// Why a wipe is allowed (invariant 1). Except for a lost init response, a restart must have failed to help.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Wipe {
    /// The initialising server lost its init response, so it holds no data. Its volume has the intent and no release,
    /// the store holds the same intent, and no other server is initialised.
    LostAnswer(Generation),
    /// A follower's data is encrypted with other keys. A quorum of caught-up voters is active without it, the stored
    /// keys have unsealed one of them, and it is not a member.
    ForeignData,
    /// A follower was killed while joining and can neither join nor unseal. The cluster must meet the conditions of
    /// `ForeignData`.
    HalfJoined,
    /// A follower is unsealed, but the leader has reported for some time that it is not a member. The cluster must meet
    /// the conditions of `ForeignData`.
    TakenOut,
}

impl Step {
    /// The names of all steps, for a test that walks all fault points.
    pub const ALL_NAMES: [&str; 16] = [
        "probe-encryption",
        "probe-store",
        "record-intent-in-store",
        "record-intent-on-volume",
        "request",
        "keep-answer-on-volume",
        "store-keys",
        "prove-keys",
        "release",
        "unseal",
        "forget-answer",
        "wipe",
        "discard-intent",
        "remove-peer",
        "join",
        "restart",
    ];

    /// Returns the step's name.
    pub fn name(&self) -> &'static str {
        match self {
            Self::ProbeEncryption => "probe-encryption",
            Self::ProbeStore => "probe-store",
            Self::RecordIntentInStore { .. } => "record-intent-in-store",
            Self::RecordIntentOnVolume(_) => "record-intent-on-volume",
            Self::Request(_) => "request",
            Self::KeepAnswerOnVolume => "keep-answer-on-volume",
            Self::StoreKeys => "store-keys",
            Self::VerifyKeys(_) => "prove-keys",
            Self::Release(_) => "release",
            Self::Unseal => "unseal",
            Self::ForgetAnswer => "forget-answer",
            Self::Restart(_) => "restart",
            Self::Wipe(_) => "wipe",
            Self::DiscardIntent(_) => "discard-intent",
            Self::RemovePeer(_) => "remove-peer",
            Self::Join { .. } => "join",
        }
    }
}
