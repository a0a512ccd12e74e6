//! The status of a `VaultSettings` object, with the conditions that kstatus and `kubectl wait` read.

use jiff::Timestamp;
use serde_json::{Value, json};

/// The maximum message size, in bytes. A large document's errors could otherwise exceed the object size limit.
const LONGEST_MESSAGE: usize = 8 << 10;

/// The result of applying an object, with a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Attempt {
    Applied(String),
    /// The spec has errors.
    Invalid(String),
    /// The environment is protected, and these settings are not approved.
    NotApproved(String),
    /// The server rejected an item or did not respond, or a secret is missing.
    Failed(String),
}

/// Returns whether the object's spec was applied to this cluster. The object can outlive a cluster that is destroyed.
pub(super) fn is_applied(object: &Value, cluster_uid: &str) -> bool {
    let status = &object["status"];
    status["observedGeneration"] == object["metadata"]["generation"]
        && status["clusterUid"] == cluster_uid
        && condition(object, "Ready").is_some_and(|ready| ready["status"] == "True")
}

/// Returns the status after an attempt; `None` if the object already has it.
pub(super) fn next(
    object: &Value,
    cluster_uid: &str,
    attempt: &Attempt,
    now: Timestamp,
) -> Option<Value> {
    let (reason, message, progress) = match attempt {
        Attempt::Applied(message) => ("Applied", message, None),
        Attempt::Invalid(why) => ("Invalid", why, Some("Stalled")),
        Attempt::NotApproved(why) => ("NotApproved", why, Some("Stalled")),
        Attempt::Failed(why) => ("Failed", why, Some("Reconciling")),
    };
    // `kubectl get` shows only the first line.
    let message = message.replacen('\n', ": ", 1);
    let generation = &object["metadata"]["generation"];
    let new = |kind: &str, holds: bool| {
        let status = if holds { "True" } else { "False" };
        let before = condition(object, kind).filter(|before| before["status"] == status);
        let since = before.and_then(|before| before["lastTransitionTime"].as_str());
        json!({
            "type": kind,
            "status": status,
            "reason": reason,
            "message": message[..message.floor_char_boundary(LONGEST_MESSAGE)],
            "observedGeneration": generation,
            "lastTransitionTime": since.map_or_else(|| format!("{now:.0}"), str::to_owned),
        })
    };
    let mut conditions = vec![new("Ready", progress.is_none())];
    conditions.extend(progress.map(|kind| new(kind, true)));
    let status = json!({"observedGeneration": generation, "clusterUid": cluster_uid, "conditions": conditions});
    (status != object["status"]).then_some(status)
}

fn condition<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    object["status"]["conditions"].as_array()?.iter().find(|condition| condition["type"] == kind)
}
