//! `vaultyard plan --output json`.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The plan for a cluster on either target.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Plan {
    /// The plan for a local cluster.
    Local(LocalPlan),
    /// The plan for a cluster on Kubernetes.
    Kubernetes(KubernetesPlan),
}

/// The plan for a local cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LocalPlan {
    /// The version change, if any.
    pub version: Option<VersionMove>,
    /// Whether the server configuration changes.
    pub configuration: bool,
    /// The changes to `spec.audit`, one per line. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub audit: Vec<String>,
    /// Whether servers are replaced.
    pub replaces: bool,
    /// The replacement order; null if no server is replaced or none is running.
    pub order: Option<Vec<String>>,
    /// The estimated duration of the rollout, in seconds.
    pub expected_seconds: Option<u64>,
    /// The desired number of servers.
    pub servers: u8,
    /// The current number of servers.
    pub servers_before: u8,
    /// The progress of an earlier change that is not complete.
    pub under_way: Option<String>,
    /// Notes for the user, such as a release that fixes known vulnerabilities.
    pub notes: Vec<String>,
}

/// A change of version.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VersionMove {
    /// The current version.
    pub from: String,
    /// The new version.
    pub to: String,
    /// Whether the old version could become the leader again.
    pub reversible: bool,
}

/// The plan for a cluster on Kubernetes, in the order in which it would be applied.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct KubernetesPlan {
    /// The cluster's name.
    pub cluster: String,
    /// The cluster's namespace.
    pub namespace: String,
    /// The changed objects.
    pub changes: Vec<Change>,
    /// The number of unchanged objects.
    pub unchanged: usize,
    /// The side effects of the changes.
    pub consequences: Vec<Consequence>,
    /// Warnings that do not block the change.
    pub notes: Vec<String>,
    /// The progress of an earlier change that is not complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub under_way: Option<String>,
}

/// The planned change to one object.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Change {
    /// The action to take on the object.
    pub action: Action,
    /// The object's API version.
    pub api_version: String,
    /// The object's kind.
    pub kind: String,
    /// The namespace; `None` for a cluster-scoped object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// The object's name.
    pub name: String,
    /// The fields that would change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<Field>,
    /// The reason for the action, or why it is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// An action on an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    /// The object does not exist yet.
    Create,
    /// Some of its fields change.
    Update,
    /// The document no longer requires it.
    Delete,
    /// The API server refused the dry run.
    Unknown,
}

/// A field that would change. Null means that the field is absent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Field {
    /// The field's path, such as `.spec.replicas`.
    pub path: String,
    /// The current value.
    pub before: Value,
    /// The new value.
    pub after: Value,
}

/// A side effect of the changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consequence {
    /// The affected component, such as `servers`.
    pub of: String,
    /// A description of the effect.
    pub what: String,
}

impl Change {
    /// Sets the reason.
    #[must_use]
    pub fn because(self, reason: impl ToString) -> Self {
        Self { reason: Some(reason.to_string()), ..self }
    }
}

impl KubernetesPlan {
    /// Returns whether the server version changes.
    pub fn changes_version(&self) -> bool {
        self.consequences.iter().any(|consequence| consequence.of == "snapshot")
    }

    /// Counts the changes with this action.
    pub fn count(&self, action: Action) -> usize {
        self.changes.iter().filter(|change| change.action == action).count()
    }
}
