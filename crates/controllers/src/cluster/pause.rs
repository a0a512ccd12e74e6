//! Decides which objects the cluster controller still applies during a pause.

use jiff::Timestamp;
use serde_json::Value;
use vaultyard_api::object::annotation::STOPPED;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::holds::Holds;
use vaultyard_render::kubernetes::Object;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Reference;

use crate::leader_election::Context;

/// Waits until the pause that was in effect at `since` has expired.
pub(super) async fn expiry(holds: &Holds, since: Timestamp) {
    match holds.pause_at(since).and_then(|pause| pause.until) {
        Some(until) => {
            let left = until.duration_since(SystemClock.now());
            tokio::time::sleep(left.try_into().unwrap_or_default()).await;
        }
        None => std::future::pending().await,
    }
}

/// Marks the workloads of a stopped cluster, to distinguish them from those that an operator has scaled to zero.
pub(super) fn mark_stopped(mut objects: Vec<Object>) -> Vec<Object> {
    for object in objects.iter_mut().filter(|object| makes_pods(object)) {
        object.body["metadata"]["annotations"][STOPPED] = "true".into();
    }
    objects
}

/// Returns the document's ConfigMap, which stores the controller's own state, and the workloads that `down` stops or
/// `up` starts.
pub(super) async fn still_applied(
    context: &Context,
    objects: Vec<Object>,
) -> Result<Vec<Object>, Failure> {
    let mut applied = Vec::new();
    for object in objects {
        let is_due = if makes_pods(&object) {
            let reference = Reference::try_from(&object).map_err(failed)?;
            let live = context.api.get(&reference).await.map_err(failed)?.unwrap_or_default();
            is_marked(&live) != is_marked(&object.body)
        } else {
            object.kind == "ConfigMap" && object.name == context.names.document()
        };
        applied.extend(is_due.then_some(object));
    }
    Ok(applied)
}

fn makes_pods(object: &Object) -> bool {
    matches!(object.kind.as_str(), "StatefulSet" | "Deployment")
}

fn is_marked(object: &Value) -> bool {
    object["metadata"]["annotations"][STOPPED] == "true"
}
