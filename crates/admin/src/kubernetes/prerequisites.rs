//! Cluster-scoped objects require a cluster administrator. Once one has applied them (`render --definition` and
//! `render --prerequisites kubernetes`), permissions in the cluster's namespaces are enough for everything else.

use serde_json::json;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::names::DEFINITION;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::access_review::Act;
use vaultyard_target_kubernetes::apply::{Options, Owner};
use vaultyard_target_kubernetes::kind::{STATEFUL_SET, VAULT_CLUSTER};
use vaultyard_target_kubernetes::{Api, Reference};

/// Returns whether an administrator has applied them. The user may not read them, so this tests their effects.
pub(crate) async fn by_an_administrator(api: &Api, names: &Names) -> Result<bool, Failure> {
    let definition =
        Reference::find("apiextensions.k8s.io/v1", "CustomResourceDefinition", None, DEFINITION);
    let kind = definition.map_err(failed)?.kind();
    if api.may(&Act::on("patch", kind, None, Some(DEFINITION))).await.map_err(failed)? {
        return Ok(false);
    }
    let cluster = Reference::within(VAULT_CLUSTER, names.namespace(), names.cluster());
    Ok(api.get(&cluster).await.is_ok() && is_guarded(api, names).await)
}

/// Returns whether the admission policy refuses a foreign StatefulSet in a dry run.
async fn is_guarded(api: &Api, names: &Names) -> bool {
    let (name, namespace) = (names.stateful_set(), names.namespace());
    let set = Reference::within(STATEFUL_SET, namespace, name);
    let mut strange = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"template": {"spec": {"containers": [{"name": "trial", "image": "trial"}]}}},
    });
    // These fields are immutable, and the API server would reject a change before evaluating any policy.
    if matches!(api.get(&set).await, Ok(None)) {
        let (spec, labels) = (&mut strange["spec"], json!({"trial": "of-the-policy"}));
        spec["serviceName"] = "trial".into();
        spec["selector"] = json!({"matchLabels": labels});
        spec["template"]["metadata"] = json!({"labels": labels});
    }
    let options =
        Options { manager: "vaultyard-trial", force: true, dry_run: true, owner: Owner::Anybody };
    let refused = api.apply(&set, &strange, options).await.err();
    refused.is_some_and(|error| error.to_string().contains(&names.cluster_wide()))
}
