//! Records events about one object for `kubectl describe`. It rotates through a few fixed event names, so that a Role
//! can list them and they never accumulate. Kubernetes deletes each an hour after its last write.

use std::sync::atomic::{AtomicUsize, Ordering};

use jiff::Timestamp;
use serde_json::{Value, json};
use tracing::warn;

use crate::client::Api;
use crate::error::ApiError;
use crate::kind::EVENT;
use crate::object::Apply;
use crate::reference::Reference;

/// The maximum message length in characters, as enforced by the newer events API.
const LONGEST: usize = 1024;

/// The type of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Severity {
    /// An expected event.
    Normal,
    /// An event that needs attention.
    Warning,
}

/// Writes events about one object.
pub struct Recorder {
    api: Api,
    manager: &'static str,
    about: Value,
    namespace: String,
    names: Vec<String>,
    next: AtomicUsize,
}

impl Recorder {
    /// Creates a recorder that rotates through `names`. `manager` is the events' field manager and source.
    pub fn new(api: Api, manager: &'static str, object: &Value, names: Vec<String>) -> Self {
        let metadata = &object["metadata"];
        let namespace = metadata["namespace"].as_str().unwrap_or_default().to_owned();
        let about = json!({
            "apiVersion": object["apiVersion"],
            "kind": object["kind"],
            "namespace": metadata["namespace"],
            "name": metadata["name"],
            "uid": metadata["uid"],
        });
        Self { api, manager, about, namespace, names, next: AtomicUsize::new(0) }
    }

    /// Records an event. A failure is only logged, because the status has the same information.
    ///
    /// Requires the `create` and `patch` permissions on the named events.
    pub async fn publish(&self, severity: Severity, reason: &str, message: &str, now: Timestamp) {
        let published = self.try_publish(severity, reason, message, now).await;
        published.unwrap_or_else(|error| warn!("{error}"));
    }

    /// Records an event.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub async fn try_publish(
        &self,
        severity: Severity,
        reason: &str,
        message: &str,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        let turn = self.next.fetch_add(1, Ordering::Relaxed);
        let Some(name) = turn.checked_rem(self.names.len()).and_then(|at| self.names.get(at))
        else {
            return Ok(());
        };
        let event = Reference::within(EVENT, &self.namespace, name);
        let body = self.body(name, severity, reason, message, now);
        let apply = Apply { manager: self.manager, force: true, dry_run: false };
        self.api.apply_patch(&event, &apply, &body).await.map(drop)
    }

    fn body(
        &self,
        name: &str,
        severity: Severity,
        reason: &str,
        message: &str,
        now: Timestamp,
    ) -> Value {
        let kind = match severity {
            Severity::Normal => "Normal",
            Severity::Warning => "Warning",
        };
        let now = format!("{now:.0}");
        json!({
            "apiVersion": EVENT.api_version,
            "kind": EVENT.kind,
            "metadata": {"name": name, "namespace": self.namespace},
            "involvedObject": self.about,
            "type": kind,
            "reason": reason,
            "message": message.chars().take(LONGEST).collect::<String>(),
            "source": {"component": self.manager},
            "firstTimestamp": now,
            "lastTimestamp": now,
            "count": 1,
        })
    }
}
