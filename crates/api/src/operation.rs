//! One-off operations that the unsealers run for a user. An operation is requested in an annotation of the
//! `VaultCluster`, and reported in its status.

mod results;

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultyard_plan::operation as table;

pub use self::results::{NewShares, Rewrapped, TakenSnapshot};
use crate::Repair;
use crate::object::VaultCluster;

/// The annotation that holds the request.
pub const ASKED: &str = "vaultyard.dev/operation";

/// The age after which a request is ignored, because no client is waiting for it. An old request may come from an
/// object that was restored from a backup.
pub const WAITED_FOR: SignedDuration = SignedDuration::from_mins(10);

/// A kind of operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub enum Work {
    /// Take a snapshot from the leader.
    TakeSnapshot,
    /// Decrypt a snapshot and verify its checksums.
    VerifySnapshot {
        /// The snapshot's name.
        name: String,
    },
    /// Restore a snapshot into a temporary server.
    ProveSnapshot {
        /// The snapshot's name.
        name: String,
    },
    /// Replace all data with a snapshot.
    RestoreSnapshot {
        /// The snapshot's name.
        name: String,
    },
    /// Restore another cluster's snapshot into an empty cluster. Its keys must be in the key store.
    ImportSnapshot {
        /// The snapshot's name.
        name: String,
    },
    /// Delete a snapshot.
    DeleteSnapshot {
        /// The snapshot's name.
        name: String,
    },
    /// Generate new key shares.
    Rekey {
        /// The number of shares; `None` keeps the current number.
        shares: Option<u8>,
        /// The key threshold; `None` keeps the current one.
        threshold: Option<u8>,
    },
    /// Re-encrypt the shares with the document's encryption.
    Rewrap,
    /// Perform a step of `recover` or `compact` on one server.
    Repair(Repair),
}

impl Work {
    /// Returns the operation whose preconditions apply.
    pub fn operation(&self) -> table::Operation {
        match self {
            Self::TakeSnapshot => table::Operation::TakeSnapshot,
            Self::VerifySnapshot { .. } | Self::ProveSnapshot { .. } => {
                table::Operation::VerifySnapshot
            }
            Self::RestoreSnapshot { .. } => table::Operation::RestoreSnapshot,
            Self::ImportSnapshot { .. } => table::Operation::ImportSnapshot,
            Self::DeleteSnapshot { .. } => table::Operation::DeleteSnapshot,
            Self::Rekey { .. } => table::Operation::Rekey,
            Self::Rewrap => table::Operation::Rewrap,
            Self::Repair(repair) => repair.step.operation(),
        }
    }

    /// Returns the snapshot that the operation uses.
    pub fn snapshot(&self) -> Option<&str> {
        match self {
            Self::VerifySnapshot { name }
            | Self::ProveSnapshot { name }
            | Self::RestoreSnapshot { name }
            | Self::ImportSnapshot { name }
            | Self::DeleteSnapshot { name } => Some(name),
            Self::TakeSnapshot | Self::Rekey { .. } | Self::Rewrap | Self::Repair(_) => None,
        }
    }
}

/// A request for an operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operation {
    /// The time of the request, which also identifies it.
    pub asked: Timestamp,
    /// The requested operation.
    #[serde(flatten)]
    pub work: Work,
}

/// The progress of an operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Progress {
    /// The time of the request, which identifies it.
    pub asked: Timestamp,
    /// The operation's current phase.
    pub phase: Phase,
    /// The server whose unsealer runs it.
    pub server: String,
    /// The error message, if the operation failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The operation's output, as JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<Value>,
}

/// The phase of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Phase {
    /// An unsealer is running it.
    Running,
    /// It did not start, or did not complete.
    Failed,
    /// It completed successfully.
    Succeeded,
}

impl Progress {
    /// Returns whether this should replace the progress in the status.
    pub fn is_news_after(&self, written: Option<&Self>) -> bool {
        let Some(written) = written else { return true };
        let over = self.phase != Phase::Running && written.phase == Phase::Running;
        // The recorded server keeps the operation until another one reports it as failed.
        let by_whom = self.server == written.server || self.phase == Phase::Failed;
        self.asked > written.asked || self.asked == written.asked && over && by_whom
    }

    /// Returns whether the operation may still be running.
    pub fn is_under_way(&self, now: Timestamp) -> bool {
        self.phase == Phase::Running && now.duration_since(self.asked) <= WAITED_FOR
    }
}

/// Returns the request in a `VaultCluster`. A request that cannot be parsed is ignored.
pub fn asked(object: &Value) -> Option<Operation> {
    serde_json::from_str(VaultCluster::new(object).annotations.operation?).ok()
}

/// Returns the progress of the last operation, from the status.
pub fn written(object: &Value) -> Option<Progress> {
    VaultCluster::new(object).status().operation.into_option()
}

/// Returns the status patch for `progress`. It clears the fields of the previous operation.
pub fn status(progress: &Progress) -> Value {
    let Progress { asked, phase, server, message, result } = progress;
    json!({"operation": {
        "asked": asked, "phase": phase, "server": server, "message": message, "result": result,
    }})
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn progress(second: i64, phase: Phase, server: &str) -> Progress {
        let server = server.to_owned();
        Progress { asked: at(second), phase, server, message: None, result: None }
    }

    #[test]
    fn only_forward_progress_is_written() {
        let running = progress(5, Phase::Running, "vault-1");
        let done = progress(5, Phase::Succeeded, "vault-1");
        assert!(running.is_news_after(None));
        assert!(done.is_news_after(Some(&running)));
        assert!(!running.is_news_after(Some(&running)));
        assert!(!running.is_news_after(Some(&done)));
        assert!(!progress(5, Phase::Failed, "vault-2").is_news_after(Some(&done)));
        // If two unsealers start it, the one that was recorded first runs it.
        let other = progress(5, Phase::Running, "vault-2");
        assert!(!other.is_news_after(Some(&running)));
        assert!(!progress(5, Phase::Succeeded, "vault-2").is_news_after(Some(&running)));
        assert!(progress(5, Phase::Failed, "vault-2").is_news_after(Some(&running)));
        assert!(progress(6, Phase::Running, "vault-2").is_news_after(Some(&done)));
        assert!(!progress(4, Phase::Succeeded, "vault-2").is_news_after(Some(&running)));
    }

    #[test]
    fn a_requested_operation_is_read_from_its_annotation() {
        let work = Work::Rekey { shares: Some(7), threshold: None };
        let operation = Operation { asked: at(5), work };
        let text = serde_json::to_string(&operation).unwrap();
        let object = json!({"metadata": {"annotations": {ASKED: text}}});
        assert_eq!(asked(&object), Some(operation));
        assert_eq!(asked(&json!({"metadata": {"annotations": {ASKED: "now"}}})), None);
    }
}
