//! Checks whether a cluster's pods have been updated to what was applied.

use serde_json::Value;
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::controllers;
use vaultyard_render::kubernetes::labels::{COMPONENT, Component, INSTANCE};
use vaultyard_render::kubernetes::server_pod::SERVER;
use vaultyard_target_kubernetes::kind::{Kind, POD, STATEFUL_SET};
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

/// Describes a Deployment that is not fully rolled out, if any. The controller writes the proxies' Deployment, so it
/// counts as pending until it has this image.
pub async fn pending(
    api: &Api,
    cluster: &Cluster,
    image: &str,
) -> Result<Option<String>, ApiError> {
    let names = &Names::for_cluster(cluster);
    let operations = names.operations();
    let controllers = controllers::for_cluster(cluster).map(|row| (operations, row.objects(names)));
    for (namespace, name) in controllers.chain([(names.namespace(), names.proxy())]) {
        let Some(kind) = Kind::find("apps/v1", "Deployment") else { continue };
        let reference = Reference::within(kind, namespace, &name);
        let now = match api.get(&reference).await {
            // Skip Deployments that the user may not read.
            Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => continue,
            now => now?,
        };
        if let Some(why) = behind(now.as_ref(), image) {
            return Ok(Some(format!("{reference} {why}")));
        }
    }
    Ok(None)
}

/// Returns why the Deployment's pods do not all run this image yet.
fn behind(deployment: Option<&Value>, image: &str) -> Option<String> {
    let Some(deployment) = deployment else { return Some("does not exist yet".to_owned()) };
    let (spec, status) = (&deployment["spec"], &deployment["status"]);
    let containers = spec["template"]["spec"]["containers"].as_array();
    if !containers.is_some_and(|all| all.iter().any(|container| container["image"] == image)) {
        return Some("has a different image".to_owned());
    }
    let count = |value: &Value| value.as_u64().unwrap_or_default();
    let wanted = count(&spec["replicas"]);
    let updated = &status["updatedReplicas"];
    let seen = count(&status["observedGeneration"]) >= count(&deployment["metadata"]["generation"]);
    // Old pods are removed only once new ones are available. An unschedulable pod does not block the rollout.
    if seen && count(updated) == wanted && count(&status["replicas"]) == wanted {
        return None;
    }
    let updated = if seen { count(updated) } else { 0 };
    Some(format!("has {updated} of {wanted} pods up to date"))
}

/// Returns why the server pods do not all match a StatefulSet with this image yet, or `None` if they do.
pub async fn pending_servers(
    api: &Api,
    names: &Names,
    image: &str,
) -> Result<Option<String>, ApiError> {
    let reference = Reference::within(STATEFUL_SET, names.namespace(), names.stateful_set());
    let looked = async {
        let pods = pods_of(api, names, names.namespace(), Component::Server);
        Ok((api.get(&reference).await?, pods.await?))
    };
    match looked.await {
        Ok((set, pods)) => {
            Ok(lacking(set.as_ref(), &pods, image).map(|why| format!("{reference} {why}")))
        }
        // Skip the check if the user may not read these objects.
        Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

fn lacking(set: Option<&Value>, pods: &[Value], image: &str) -> Option<String> {
    let Some(set) = set else { return Some("does not exist yet".to_owned()) };
    if server_image(&set["spec"]["template"]) != Some(image) {
        return Some("has a different image".to_owned());
    }
    if set["status"]["observedGeneration"] != set["metadata"]["generation"] {
        return Some("has not been observed by its controller yet".to_owned());
    }
    let revision = &set["status"]["updateRevision"];
    let old = |pod: &&Value| &pod["metadata"]["labels"][REVISION] != revision;
    let old: Vec<_> = pods.iter().filter(old).map(name).collect();
    (!old.is_empty()).then(|| format!("has yet to replace {}", old.join(", ")))
}

/// The pod label in which the StatefulSet controller records the revision.
pub(super) const REVISION: &str = "controller-revision-hash";

/// The status reason for a missing pod. The cause is only in events, which the cluster controller may not read because
/// access would cover the whole namespace.
pub const NOT_CREATED: &str = "its pod has not been created";

/// Returns the server image of a pod or pod template.
pub fn server_image(pod: &Value) -> Option<&str> {
    let mut containers = pod["spec"]["containers"].as_array()?.iter();
    containers.find(|container| container["name"] == SERVER)?["image"].as_str()
}

/// Lists the pods of one component.
pub async fn pods_of(
    api: &Api,
    names: &Names,
    namespace: &str,
    component: Component,
) -> Result<Vec<Value>, ApiError> {
    let selector = format!("{INSTANCE}={},{COMPONENT}={}", names.cluster(), component.as_str());
    api.list(POD, Some(namespace), &[("labelSelector", &selector)]).await
}

/// Returns an object's name.
pub fn name(object: &Value) -> String {
    object["metadata"]["name"].as_str().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn deployment(image: &str, observed: u64, updated: u64, all: u64) -> Value {
        json!({
            "metadata": {"generation": 2},
            "spec": {"replicas": 2, "template": {"spec": {"containers": [{"image": image}]}}},
            "status": {"observedGeneration": observed, "updatedReplicas": updated,
                       "replicas": all, "availableReplicas": 1},
        })
    }

    #[track_caller]
    fn check(deployment: Option<Value>, expected: Option<&str>) {
        assert_eq!(behind(deployment.as_ref(), "new").as_deref(), expected);
    }

    #[test]
    fn a_deployment_is_rolled_out_when_it_has_only_new_pods() {
        check(Some(deployment("new", 2, 2, 2)), None);
        check(None, Some("does not exist yet"));
        check(Some(deployment("old", 2, 2, 2)), Some("has a different image"));
        let none = "has 0 of 2 pods up to date";
        check(Some(deployment("new", 1, 2, 2)), Some(none));
        check(Some(deployment("new", 2, 1, 3)), Some("has 1 of 2 pods up to date"));
        check(Some(deployment("new", 2, 2, 3)), Some("has 2 of 2 pods up to date"));
    }

    #[test]
    fn servers_are_rolled_out_when_all_pods_have_the_observed_revision() {
        let pod = |name: &str, revision: &str| {
            let labels = json!({REVISION: revision});
            json!({"metadata": {"name": name, "labels": labels}})
        };
        let container = json!({"name": SERVER, "image": "new"});
        let mut set = json!({
            "metadata": {"generation": 2},
            "spec": {"template": {"spec": {"containers": [container]}}},
            "status": {"observedGeneration": 2, "updateRevision": "b"},
        });
        let (old, new) = (pod("vault-0", "a"), pod("vault-1", "b"));
        let lacking = |set: &Value, pods: &[Value]| lacking(Some(set), pods, "new");
        assert_eq!(lacking(&set, std::slice::from_ref(&new)), None);
        let why = Some("has yet to replace vault-0".to_owned());
        assert_eq!(lacking(&set, &[old, new.clone()]), why);
        set["status"]["observedGeneration"] = json!(1);
        let why = Some("has not been observed by its controller yet".to_owned());
        assert_eq!(lacking(&set, &[new]), why);
        set["spec"]["template"]["spec"]["containers"][0]["image"] = json!("old");
        assert_eq!(lacking(&set, &[]), Some("has a different image".to_owned()));
    }
}
