//! Requests and responses of a local cluster's control socket.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use vaultyard_plan::repair::RepairStep;

/// The endpoint that applies a new document.
pub const CHANGE: &str = "/v1/change";
/// The query for that endpoint that skips the snapshot before a version change.
pub const WITHOUT_SNAPSHOT: &str = "without-snapshot";

/// The servers affected by a new document, each with its kind of change: `version` or `configuration` (the server is
/// replaced), `added` or `removed`.
pub type ChangedServers = BTreeMap<String, String>;

/// The reason why a document is refused.
#[derive(Debug, Serialize, Deserialize)]
pub struct Refusal {
    /// The exit code for the command that sent the document.
    pub code: u8,
    /// The error message.
    pub message: String,
    /// A hint for the user.
    pub hint: Option<String>,
}

/// The endpoint that describes the running binary. A POST switches to the binary that is now at its path.
pub const PROGRAM: &str = "/v1/program";

/// The endpoint that performs a step of a CA rotation. The process then re-executes itself, so that all its components
/// trust the right CAs.
pub const AUTHORITY: &str = "/v1/authority";

/// The endpoint that requests a new ACME certificate. The body is the time of the request (RFC 3339).
pub const RENEWAL: &str = "/v1/renewal";

/// The endpoint that performs a [`Repair`].
pub const REPAIR: &str = "/v1/repair";

/// A request for one step of `recover`, `replace` or `compact`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repair {
    /// The server to act on.
    pub server: String,
    /// The step to perform.
    #[serde(with = "Step")]
    pub step: RepairStep,
}

/// The serialised form of [`RepairStep`].
#[derive(Serialize, Deserialize)]
#[serde(remote = "RepairStep", rename_all = "kebab-case")]
enum Step {
    Copy,
    Fence,
    Promote,
    TrimLog,
    Wipe,
    HandOver,
    DeleteCopies,
}

/// The Vaultyard instance that runs a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Program {
    /// The Vaultyard version.
    pub version: String,
    /// The start time. It distinguishes instances even when they share a process ID.
    pub began: String,
    /// The path of its binary. Earlier versions do not report it.
    #[serde(default)]
    pub path: Option<PathBuf>,
}

/// The endpoint that reports held requests. The query is the time window in milliseconds.
pub const WAITS: &str = "/v1/waits";

/// Statistics about the requests that a proxy held.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Waits {
    /// The number of held requests since the proxy started.
    pub held: u64,
    /// The longest time a request was held during the window, in seconds.
    pub longest_seconds: f64,
}

/// A DNS record.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// The record's DNS name.
    pub name: String,
    /// The TTL in seconds.
    pub ttl: u32,
    /// The record type.
    #[serde(rename = "type")]
    pub kind: String,
    /// The record's value.
    pub value: String,
    /// The record's state at a DNS provider; `None` if Vaultyard serves it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub published: Option<Published>,
}

/// The state of a record in an external zone.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Published {
    /// The owner, according to the ownership record.
    pub owner: Option<String>,
    /// The answer of each name server.
    pub servers: Vec<Answered>,
    /// Why the record is not in the desired state.
    pub error: Option<String>,
}

/// The answer of one name server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Answered {
    /// The name server that was queried.
    pub server: String,
    /// The record values that it returned.
    pub values: Vec<String>,
    /// The error, if the query failed.
    pub error: Option<String>,
}
