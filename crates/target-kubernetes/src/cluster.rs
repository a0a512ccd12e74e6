//! Reads and updates a `VaultCluster`, which holds the document and the status.

use futures_util::Stream;
use serde_json::{Value, json};
use vaultyard_render::kubernetes::Names;

use crate::backoff::Backoff;
use crate::client::Api;
use crate::error::ApiError;
use crate::kind::VAULT_CLUSTER;
use crate::reference::Reference;

/// The number of attempts for a status update.
const ATTEMPTS: u32 = 5;

/// A handle to a `VaultCluster` object.
#[derive(Clone)]
pub struct ClusterObject {
    api: Api,
    object: Reference,
}

impl ClusterObject {
    /// Creates a handle to the `VaultCluster` of the cluster with these names.
    pub fn new(api: Api, names: &Names) -> Self {
        let object = Reference::within(VAULT_CLUSTER, names.namespace(), names.cluster());
        Self { api, object }
    }

    /// Reads the object, or returns `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub async fn read(&self) -> Result<Option<Value>, ApiError> {
        self.api.get(&self.object).await
    }

    /// Watches the object. See [`watch`](crate::watch::watch).
    pub fn watch(&self) -> impl Stream<Item = Result<Option<Value>, ApiError>> + Send + use<> {
        crate::watch::watch(self.api.clone(), self.object.clone())
    }

    /// Sets an annotation; `None` removes it.
    ///
    /// # Errors
    /// Fails if the object does not exist or cannot be patched.
    pub async fn annotate(
        &self,
        manager: &str,
        name: &str,
        value: Option<&str>,
    ) -> Result<Value, ApiError> {
        let patch = json!({"metadata": {"annotations": {name: value}}});
        self.api.merge(&self.object, "", manager, &patch).await
    }

    /// Patches the status. See [`Api::patch_status`].
    ///
    /// # Errors
    /// Fails if the status cannot be patched.
    pub async fn patch_status(&self, manager: &str, status: &Value) -> Result<Value, ApiError> {
        self.api.patch_status(&self.object, manager, status).await
    }
}

impl Api {
    /// Writes these fields of an object's status and leaves the others unchanged. `null` removes a field.
    ///
    /// # Errors
    /// Fails on a permanent API error, or on a transient one that persists after several attempts.
    pub async fn patch_status(
        &self,
        object: &Reference,
        manager: &str,
        status: &Value,
    ) -> Result<Value, ApiError> {
        let patch = json!({"status": status});
        let mut backoff = Backoff::default();
        let mut left = ATTEMPTS;
        loop {
            left -= 1;
            match self.merge(object, "/status", manager, &patch).await {
                Err(error)
                    if left > 0 && (error.is_conflict() || error.again_after().is_some()) =>
                {
                    tokio::time::sleep(backoff.after(Some(&error))).await;
                }
                other => return other,
            }
        }
    }
}
