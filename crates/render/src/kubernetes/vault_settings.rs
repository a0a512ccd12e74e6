//! The CRD of `VaultSettings`.
//!
//! The spec is free-form, because most of it consists of the server's own paths and field names. The API server would
//! silently drop a misspelled section from a closed schema, whereas the unsealer reports it in the status.

use serde_json::{Value as Json, json};

use super::labels::{MANAGED_BY, VAULTYARD};
use super::object::Object;

/// Returns the CRD.
pub(super) fn definition() -> Object {
    let column = |name: &str, field: &str, priority: u8| {
        let path = format!(r#".status.conditions[?(@.type=="Ready")].{field}"#);
        let mut column = json!({"name": name, "type": "string", "jsonPath": path});
        if priority > 0 {
            column["priority"] = priority.into();
        }
        column
    };
    Object::from_json(json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {
            "name": "vaultsettings.vaultyard.dev",
            "labels": {MANAGED_BY: VAULTYARD},
            // Deleting the CRD deletes every object, so stop Helm, Argo CD and Flux from pruning it.
            "annotations": {
                "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
                "helm.sh/resource-policy": "keep",
                "kustomize.toolkit.fluxcd.io/prune": "disabled",
            },
        },
        "spec": {
            "group": "vaultyard.dev",
            "scope": "Namespaced",
            "names": {
                "kind": "VaultSettings",
                "listKind": "VaultSettingsList",
                "plural": "vaultsettings",
                "singular": "vaultsettings",
            },
            "versions": [{
                "name": "v1alpha1",
                "served": true,
                "storage": true,
                "subresources": {"status": {}},
                "additionalPrinterColumns": [
                    column("Ready", "status", 0),
                    column("Reason", "reason", 0),
                    {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"},
                    column("Message", "message", 1),
                ],
                "schema": {"openAPIV3Schema": schema()},
            }],
        },
    }))
}

fn schema() -> Json {
    let free = |description: &str| json!({"description": description, "type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let mut status =
        free("The result of applying the spec: `observedGeneration` and `conditions`.");
    // Without a status, kstatus would consider a new object ready.
    status["default"] = json!({"observedGeneration": -1});
    json!({
        "description": "The policies, auth methods and secrets engines of the VaultCluster with the same name and \
            namespace. Write access to this object is administrator access to that cluster.",
        "type": "object",
        // Applying empty settings by mistake would delete every policy and role.
        "required": ["spec"],
        "properties": {"spec": free("The settings, as in a settings file."), "status": status},
    })
}
