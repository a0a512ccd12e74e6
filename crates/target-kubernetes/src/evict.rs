//! Evicts pods, as a node drain does.

use http::Method;
use serde_json::json;

use crate::client::Api;
use crate::error::ApiError;
use crate::object::call;
use crate::reference::Reference;

impl Api {
    /// Evicts the pod with this `metadata.uid`, respecting its grace period and any PodDisruptionBudget. Returns once
    /// the API server has accepted the eviction.
    ///
    /// # Errors
    /// [`ApiError`]: [`Reason::Budget`](crate::Reason::Budget) if a budget blocks it, or a conflict if another pod has
    /// taken its name.
    pub async fn evict(&self, pod: &Reference, uid: &str) -> Result<(), ApiError> {
        let eviction = json!({
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod.name(), "namespace": pod.namespace()},
            "deleteOptions": {"preconditions": {"uid": uid}},
        });
        let body = Some(("application/json", &eviction));
        self.call(call("evict", pod, Method::POST, "/eviction", body)).await.map(drop)
    }
}
