//! The results of operations, as an unsealer reports them.

use serde::{Deserialize, Serialize};

/// The result of taking a snapshot.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TakenSnapshot {
    /// The snapshot's name.
    pub name: String,
    /// The last raft index that it contains.
    pub index: u64,
    /// The directory, volume or bucket that stores it.
    #[serde(rename = "place")]
    pub location: String,
}

/// The result of a rekey.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NewShares {
    /// The number of shares.
    pub shares: u8,
    /// The key threshold.
    pub threshold: u8,
    /// Whether they are recovery keys.
    pub recovery: bool,
}

/// The result of a rewrap.
#[derive(Debug, Serialize, Deserialize)]
pub struct Rewrapped {
    /// The new key encryption.
    #[serde(rename = "by")]
    pub encryption: String,
}
