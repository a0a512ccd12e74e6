//! `vaultyard snapshot list` and `verify`, with `--output json`.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// An entry in the list of snapshots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Listed {
    /// The snapshot name.
    pub name: String,
    /// Its size in bytes.
    pub bytes: u64,
    /// The error, if its header cannot be read.
    pub fault: Option<String>,
    /// When it was taken.
    pub taken: Option<String>,
    /// The server that it was taken from.
    pub server: Option<String>,
    /// That server's version.
    pub version: Option<String>,
    /// Whether it was taken on a schedule rather than on request.
    #[serde(default)]
    pub scheduled: bool,
    /// When it was last restored into a temporary server.
    pub proven: Option<String>,
    /// The bucket that stores it; `None` if it is in a directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket: Option<String>,
}

impl Listed {
    /// Returns when it was taken, if that is known.
    pub fn taken_at(&self) -> Option<Timestamp> {
        self.taken.as_ref()?.parse().ok()
    }
}

/// The result of verifying a snapshot.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct VerifiedSnapshot {
    /// The snapshot name.
    pub name: String,
    /// The cluster's name.
    pub cluster: String,
    /// When it was taken.
    pub taken: String,
    /// The server that it was taken from.
    pub server: String,
    /// That server's version.
    pub version: String,
    /// The last Raft index that it contains.
    pub index: u64,
    /// The Raft term of that index.
    pub term: u64,
    /// The initialisation attempt that generated its keys.
    pub attempt: u32,
    /// The unique ID of that attempt.
    pub intent: String,
    /// The number of the rekey that generated the keys, if any.
    pub rekey: Option<u32>,
    /// The result of the restore test, if one was requested.
    pub restored: Option<Restored>,
}

/// The result of a restore test; see [`VerifiedSnapshot`].
#[derive(Serialize, Deserialize)]
pub struct Restored {
    /// The duration of the restore, in seconds.
    pub seconds: f64,
    /// The number of secrets engines.
    pub mounts: usize,
    /// The version of the server that it was restored into.
    pub version: String,
}
