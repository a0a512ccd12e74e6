//! Finds leftovers of a cluster that has no `VaultCluster`: after a failed `up`, a `destroy` that kept volumes and
//! keys, or a manual deletion.

use std::collections::BTreeSet;

use serde_json::Value;
use vaultyard_controllers::declared;
use vaultyard_manifest::{BUILT_IN, Target, with_namespace};
use vaultyard_model::{ClusterName, Namespace};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::labels::{COMPONENT, INSTANCE, NAME, VAULTYARD};
use vaultyard_runtime::document::{self, Document};
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, SECRET, SERVICE_ACCOUNT, VOLUME_CLAIM};

use crate::kubernetes::connect;

/// The kinds to search. Every cluster with leftovers has at least one object of these kinds.
const LOOKED_FOR: [vaultyard_target_kubernetes::kind::Kind; 4] =
    [SERVICE_ACCOUNT, CONFIG_MAP, SECRET, VOLUME_CLAIM];

/// Lists the clusters that have leftovers, in the given namespace or in all.
pub(super) async fn all(api: &Api, namespace: Option<&str>) -> Result<Vec<Names>, Failure> {
    let beside = namespace.map(|name| format!("{name}-operations"));
    let mut found = BTreeSet::new();
    // Without a namespace, one request covers all namespaces.
    for place in [namespace].into_iter().chain(beside.as_deref().map(Some)) {
        for kind in LOOKED_FOR {
            let labelled = [("labelSelector", INSTANCE)];
            let objects = api.list(kind, place, &labelled).await.map_err(connect::refused)?;
            found.extend(objects.iter().filter_map(whose));
        }
    }
    Ok(found.into_iter().map(|(cluster, namespace)| Names::new(&cluster, &namespace)).collect())
}

/// Returns the last document of the cluster. Falls back to the built-in one, because object names do not depend on the
/// rest of the document.
pub(super) async fn document(api: &Api, names: &Names) -> Result<Document, Failure> {
    match declared::followed(api, names).await.map_err(failed)? {
        Some(document) => Ok(document),
        None => built_in(names),
    }
}

/// Returns the cluster that an object belongs to. Volumes have fewer labels: those of the StatefulSet's template.
fn whose(object: &Value) -> Option<(ClusterName, Namespace)> {
    let metadata = &object["metadata"];
    let labels = &metadata["labels"];
    if labels[NAME] != VAULTYARD && labels[COMPONENT] != "server" {
        return None;
    }
    let namespace = metadata["namespace"].as_str()?;
    let namespace = namespace.strip_suffix("-operations").unwrap_or(namespace);
    Some((ClusterName::new(labels[INSTANCE].as_str()?).ok()?, Namespace::new(namespace).ok()?))
}

fn built_in(names: &Names) -> Result<Document, Failure> {
    let text = BUILT_IN.replace("name: vault", &format!("name: {:?}", names.cluster()));
    let namespace = Namespace::new(names.namespace()).map_err(failed)?;
    let name = "the built-in document";
    let text = with_namespace(name, &text, &namespace, Target::Kubernetes).map_err(bad_input)?;
    document::parse(name, text, Target::Kubernetes)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_is_left_says_whose_it_was() {
        let of = |namespace: &str, labels: Value| {
            let found = whose(&json!({"metadata": {"namespace": namespace, "labels": labels}}));
            found.map(|(cluster, namespace)| format!("{cluster} in {}", namespace.as_str()))
        };
        let ours = json!({NAME: VAULTYARD, INSTANCE: "vault"});
        assert_eq!(of("team", ours.clone()).as_deref(), Some("vault in team"));
        assert_eq!(of("team-operations", ours).as_deref(), Some("vault in team"));
        let volume = json!({COMPONENT: "server", INSTANCE: "vault"});
        assert_eq!(of("team", volume).as_deref(), Some("vault in team"));
        assert_eq!(of("team", json!({NAME: "web", INSTANCE: "web"})), None);
    }

    #[test]
    fn without_its_document_a_cluster_is_still_called_the_same() {
        let (cluster, namespace) = (ClusterName::new("a").unwrap(), Namespace::new("b").unwrap());
        let names = Names::new(&cluster, &namespace);
        let Ok(document) = built_in(&names) else { panic!("the built-in document is refused") };
        assert_eq!(Names::for_cluster(&document.cluster), names);
    }
}
