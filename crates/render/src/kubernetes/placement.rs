//! Applies the document's pod placement and common annotations.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{LocalObjectReference, PodSpec, Toleration};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::Value as Json;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{self, Effect, Placement};

use super::object::Object;

/// Applies the placement and the pull secrets to a pod.
pub(super) fn placed(cluster: &Cluster, placement: &Placement, pod: PodSpec) -> PodSpec {
    let Placement { node_selector, tolerations, priority_class, .. } = placement;
    let mut selector = node_selector.clone();
    selector.extend(pod.node_selector.unwrap_or_default());
    let secret = |name: &cluster::ObjectName| LocalObjectReference { name: name.to_string() };
    let secrets = &cluster.kubernetes.pull_secrets;
    PodSpec {
        node_selector: Some(selector),
        tolerations: (!tolerations.is_empty())
            .then(|| tolerations.iter().map(toleration).collect()),
        priority_class_name: priority_class.as_ref().map(ToString::to_string),
        image_pull_secrets: (!secrets.is_empty()).then(|| secrets.iter().map(secret).collect()),
        ..pod
    }
}

/// Evicts a pod from a lost node after 20 s instead of 300 s, unless the document tolerates that itself.
pub(super) fn leaving_lost_nodes(mut pod: PodSpec) -> PodSpec {
    let tolerations = pod.tolerations.get_or_insert_default();
    for key in ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"]
        .map(|it| Some(it.to_owned()))
    {
        if tolerations.iter().all(|it| it.key != key) {
            tolerations.push(toleration(&cluster::Toleration {
                key,
                value: None,
                effect: Some(Effect::NoExecute),
                seconds: Some(20),
            }));
        }
    }
    pod
}

/// Returns the metadata of a pod template. Vaultyard's labels and annotations take precedence over the placement's.
pub(super) fn pod_metadata(
    placement: &Placement,
    labels: BTreeMap<String, String>,
    annotations: BTreeMap<String, String>,
) -> ObjectMeta {
    let annotations =
        BTreeMap::from_iter(placement.pod_annotations.clone().into_iter().chain(annotations));
    ObjectMeta {
        labels: Some(placement.pod_labels.clone().into_iter().chain(labels).collect()),
        annotations: (!annotations.is_empty()).then_some(annotations),
        ..Default::default()
    }
}

fn toleration(toleration: &cluster::Toleration) -> Toleration {
    let cluster::Toleration { key, value, effect, seconds } = toleration;
    Toleration {
        key: key.clone(),
        operator: Some(if value.is_some() { "Equal" } else { "Exists" }.to_owned()),
        value: value.clone().filter(|value| !value.is_empty()),
        effect: effect.map(Effect::as_str).map(str::to_owned),
        toleration_seconds: seconds.map(i64::from),
    }
}

/// Adds the document's common annotations to objects and their pod templates. For labels, see [`super::labels`].
pub(super) fn annotate(cluster: &Cluster, objects: &mut [Object]) {
    let wanted = &cluster.kubernetes.annotations;
    if wanted.is_empty() {
        return;
    }
    // The VaultCluster belongs to the user.
    let ours = |object: &&mut Object| !object.is_shared() && object.kind != "VaultCluster";
    for object in objects.iter_mut().filter(ours) {
        for metadata in ["/metadata", "/spec/template/metadata"] {
            let Some(metadata) = object.body.pointer_mut(metadata) else { continue };
            let mut all: BTreeMap<_, Json> =
                wanted.iter().map(|(name, value)| (name.clone(), value.clone().into())).collect();
            let given = metadata["annotations"].as_object().cloned().unwrap_or_default();
            all.extend(given);
            metadata["annotations"] = all.into_iter().collect();
        }
    }
}
