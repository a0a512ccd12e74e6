//! The stored form of a seal or a pause: a file in the state directory, or an annotation of the `VaultCluster`.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_model::status::ConditionType;
use vaultyard_plan::holds::{ALL_SEALED, Hold};

use crate::{Condition, Status};

/// The text that lifts a hold.
pub const LIFTED: &str = "false";

#[derive(Serialize, Deserialize)]
#[serde(remote = "Hold", rename_all = "camelCase")]
struct Fields {
    at: Option<Timestamp>,
    by: Option<String>,
    reason: Option<String>,
    until: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    repeated_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    restoring: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct StoredHold(#[serde(with = "Fields")] Hold);

/// Returns the stored form of a hold.
pub fn encode(hold: &Hold) -> String {
    serde_json::json!(StoredHold(hold.clone())).to_string()
}

/// Parses a stored hold. Any other text except [`LIFTED`] is the reason of a hold, so damage never lifts one.
pub fn decode(text: &str) -> Option<Hold> {
    match (serde_json::from_str(text), text.trim()) {
        (Ok(StoredHold(hold)), _) => Some(hold),
        (Err(_), LIFTED) => None,
        (Err(_), text) => {
            Some(Hold { reason: (!text.is_empty()).then(|| text.to_owned()), ..Hold::default() })
        }
    }
}

impl Status {
    /// Returns the `Sealed` condition if the cluster is sealed.
    pub fn seal(&self) -> Option<&Condition> {
        self.condition(ConditionType::Sealed)
    }

    /// Returns whether every server is known to be sealed.
    pub fn is_fully_sealed(&self) -> bool {
        self.seal().is_some_and(|condition| condition.reason == ALL_SEALED)
    }

    /// Returns the `Paused` condition during a pause.
    pub fn pause(&self) -> Option<&Condition> {
        self.condition(ConditionType::Paused)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_word_false_lifts_a_hold() {
        let (by, until) = (Some("ana".to_owned()), Some(Timestamp::UNIX_EPOCH));
        let hold = Hold { by, until, ..Hold::default() };
        assert_eq!(decode(&encode(&hold)), Some(hold));
        assert_eq!(decode("false\n"), None);
        assert_eq!(decode(""), Some(Hold::default()));
        for text in ["true", "incident 7", r#"{"at":"#] {
            assert_eq!(decode(text).unwrap().reason.as_deref(), Some(text));
        }
    }
}
