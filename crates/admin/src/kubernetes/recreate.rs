//! Recreates the `VaultCluster` objects that were deleted with their CRD. Their servers keep running, and each object
//! is restored from the document that was last in effect.

use serde_json::{Value, json};
use vaultyard_controllers::declared::STOPPED;
use vaultyard_manifest::{API_VERSION, KIND};
use vaultyard_model::{ClusterName, Namespace};
use vaultyard_render::kubernetes::labels::{INSTANCE, MANAGED_BY, VAULTYARD};
use vaultyard_render::kubernetes::pod::DOCUMENT_FILE;
use vaultyard_render::kubernetes::{Names, Object};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::apply::{Options, Owner};
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, STATEFUL_SET, VAULT_CLUSTER};
use vaultyard_target_kubernetes::{Api, Reference};

use crate::kubernetes::install::MANAGER;

/// Recreates every cluster whose document still exists, except the one in `own`.
pub(crate) async fn others(api: &Api, own: &[Object], progress: &Progress) -> Result<(), Failure> {
    let ours = format!("{MANAGED_BY}={VAULTYARD}");
    let maps = match api.list(CONFIG_MAP, None, &[("labelSelector", &ours)]).await {
        Ok(maps) => maps,
        Err(error) => {
            // A user who may not read other namespaces has not created clusters there.
            progress.say(format!(
                "cannot search other namespaces for clusters: {error}; if there are any, \
                 run `vaultyard up` with each one's document to recreate its VaultCluster"
            ));
            return Ok(());
        }
    };
    for (names, mut document) in maps.iter().filter_map(left) {
        let is_own = |object: &Object| {
            object.kind == KIND
                && object.name == names.cluster()
                && object.namespace.as_deref() == Some(names.namespace())
        };
        let cluster = Reference::within(VAULT_CLUSTER, names.namespace(), names.cluster());
        if own.iter().any(is_own) || api.get(&cluster).await.map_err(failed)?.is_some() {
            continue;
        }
        let servers = Reference::within(STATEFUL_SET, names.namespace(), names.stateful_set());
        let servers = api.get(&servers).await.map_err(failed)?;
        if servers.is_some_and(|set| set["spec"]["replicas"] == 0) {
            document["metadata"]["annotations"] = json!({STOPPED: "true"});
        }
        let options =
            Options { manager: MANAGER, force: false, dry_run: false, owner: Owner::Anybody };
        match api.apply(&cluster, &document, options).await {
            Ok(_) => progress.done(format!("recreated {cluster} from its last document")),
            // Its namespace may be terminating. That must not fail this `up`.
            Err(error) => progress.say(format!("cannot recreate {cluster}: {error}")),
        }
    }
    Ok(())
}

/// Returns the cluster and document stored in a ConfigMap, if any.
fn left(map: &Value) -> Option<(Names, Value)> {
    let metadata = &map["metadata"];
    let cluster = ClusterName::new(metadata["labels"][INSTANCE].as_str()?).ok()?;
    let namespace = Namespace::new(metadata["namespace"].as_str()?).ok()?;
    let names = Names::new(&cluster, &namespace);
    if metadata["name"] != names.document() {
        return None;
    }
    let text = map["data"][DOCUMENT_FILE].as_str()?;
    let mut document: Value = serde_saphyr::from_str(text).ok()?;
    if document["apiVersion"] != API_VERSION || document["kind"] != KIND {
        return None;
    }
    document["metadata"]["namespace"] = names.namespace().into();
    Some((names, document))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_document_of_a_cluster_declares_one() {
        let map = |name: &str, text: &str| {
            let found = left(&json!({
                "metadata": {"name": name, "namespace": "team", "labels": {INSTANCE: "vault"}},
                "data": {DOCUMENT_FILE: text},
            }));
            found.map(|(names, document)| {
                (names.cluster().to_owned(), document["metadata"]["namespace"].clone())
            })
        };
        let text =
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n";
        assert_eq!(map("vault-document", text), Some(("vault".to_owned(), json!("team"))));
        assert_eq!(map("vault-trust", text), None);
        assert_eq!(map("vault-document", "kind: ConfigMap"), None);
        assert_eq!(map("vault-document", "["), None);
    }
}
