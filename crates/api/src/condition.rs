//! The conditions in `vaultyard status --output json`.

use serde::{Deserialize, Serialize};
use vaultyard_model::status::{self, ConditionType, Remedy};

/// A Kubernetes-style condition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Condition {
    /// The condition type, which this version may not know.
    #[serde(rename = "type")]
    pub kind: String,
    /// `True` or `False`.
    pub status: String,
    /// A machine-readable reason.
    pub reason: String,
    /// A human-readable message.
    pub message: String,
    /// What an operator can do, if that is one known action.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<SuggestedRemedy>,
}

/// The serialised form of a [`Remedy`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SuggestedRemedy {
    /// The machine-readable name.
    pub action: String,
    /// The instruction.
    pub text: String,
    /// The command, without the options that select the cluster.
    pub command: String,
}

impl Condition {
    /// Returns the type, unless only another version knows it.
    pub fn known_type(&self) -> Option<ConditionType> {
        ConditionType::parse(&self.kind)
    }

    /// Returns whether the status is unhealthy, and the reason of the phase does not have the message already.
    pub fn needs_attention(&self) -> bool {
        match self.known_type() {
            Some(
                ConditionType::Ready
                | ConditionType::Sealed
                | ConditionType::Reconciling
                | ConditionType::Stalled,
            ) => false,
            kind => (self.status == "True") != kind.is_none_or(ConditionType::healthy_status),
        }
    }
}

impl From<&Remedy> for SuggestedRemedy {
    fn from(remedy: &Remedy) -> Self {
        Self {
            action: remedy.action().to_owned(),
            text: remedy.text().to_owned(),
            command: remedy.command(),
        }
    }
}

impl From<&status::Condition> for Condition {
    fn from(condition: &status::Condition) -> Self {
        Self {
            kind: condition.kind.name().to_owned(),
            status: if condition.holds { "True" } else { "False" }.to_owned(),
            reason: condition.reason.to_owned(),
            message: condition.message.clone(),
            remedy: condition.remedy.as_ref().map(Into::into),
        }
    }
}
