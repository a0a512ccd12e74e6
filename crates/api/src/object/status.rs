//! The `status` of a `VaultCluster`. `crates/manifest/src/schema/status.rs` describes each field in the CRD.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultyard_model::status::Phase;

use super::Field;
use crate::operation::Progress;
use crate::{Condition, Controller, Listed, Record, Server};

/// The whole status, or a merge patch for it. Several reconcilers write the status, and each sets only its own fields.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ClusterStatus {
    /// The cluster's name.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub name: Field<String>,
    /// Always `kubernetes`.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub target: Field<String>,
    /// The name of the phase; see [`Self::phase`].
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub phase: Field<String>,
    /// The reason for the phase.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub reason: Field<String>,
    /// The address for clients.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub address: Field<String>,
    /// The servers, by ordinal.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub servers: Field<Vec<Server>>,
    /// The control loops.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub controllers: Field<Vec<Controller>>,
    /// The conditions.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub conditions: Field<Vec<Field<TimedCondition>>>,
    /// The generation that the status describes.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub observed_generation: Field<u64>,
    /// The frozen rollout, recorded so that it stays frozen when the controller fails over.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub frozen: Field<Frozen>,
    /// The current number of servers.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub standing: Field<u8>,
    /// The name of the joining server, whose pod is being created.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub coming: Field<String>,
    /// The server that is being removed.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub leaving: Field<Leaving>,
    /// The current or most recent version change.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub version_change: Field<VersionChangeStatus>,
    /// The pending request for a snapshot before a version change.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub snapshot_asked: Field<String>,
    /// The last operation. Write it with [`crate::operation::status`], which clears the previous one's fields.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub operation: Field<Progress>,
    /// The newest snapshots, oldest first.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub snapshots: Field<Vec<Listed>>,
    /// The records at a DNS provider. Absent until the zone has been read once.
    #[serde(skip_serializing_if = "Field::is_absent")]
    pub names: Field<Vec<Record>>,
}

impl ClusterStatus {
    /// Returns the phase, or `None` if it is missing or unknown to this version.
    pub fn phase(&self) -> Option<Phase> {
        Phase::parse(self.phase.get()?)
    }

    /// Returns the merge patch that writes the fields that are not absent.
    pub fn to_patch(&self) -> Value {
        json!(self)
    }
}

/// A condition with the time of its last change.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TimedCondition {
    /// The condition's type, status, reason and message.
    #[serde(flatten)]
    pub condition: Condition,
    /// When its `status` last changed.
    #[serde(default, skip_serializing_if = "Field::is_absent")]
    pub last_transition_time: Field<String>,
}

/// A frozen rollout.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Frozen {
    /// Why it is frozen.
    pub why: String,
    /// The value of the resume annotation when it froze. Any other value resumes it.
    #[serde(default, skip_serializing_if = "Field::is_absent")]
    pub resumed: Field<String>,
}

/// A server that is being removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Leaving {
    /// The server's name.
    pub server: String,
    /// The spec generation that requested the removal.
    pub generation: u64,
}

/// The stored form of [`vaultyard_model::port::rollout::VersionChange`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct VersionChangeStatus {
    /// The previous versions.
    pub from: Vec<String>,
    /// The target version.
    pub towards: String,
    /// The snapshot from before the change.
    #[serde(default, skip_serializing_if = "Field::is_absent")]
    pub snapshot: Field<String>,
    /// `true` if the snapshot was skipped. A merge patch drops null fields, so this needs an explicit marker.
    #[serde(default, skip_serializing_if = "Field::is_absent")]
    pub without_snapshot: Field<bool>,
    /// When the snapshot was taken or skipped.
    pub taken: Timestamp,
    /// Whether a server of the new version may have been the leader.
    pub led: bool,
}
