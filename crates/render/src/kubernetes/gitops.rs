//! Keeps Argo CD, Flux and Helm from pruning what the servers need.

use serde_json::json;
use vaultyard_model::Cluster;

use super::labels::{COMPONENT, INSTANCE, Scope, metadata};
use super::network_policy::NAMESPACE;
use super::{Names, Object, controllers, role};

const FLUX_PRUNE: &str = "kustomize.toolkit.fluxcd.io/prune";
/// The annotations that keep an object.
const KEEP: [(&str, &str); 3] = [
    ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
    ("helm.sh/resource-policy", "keep"),
    (FLUX_PRUNE, "disabled"),
];

fn annotate(object: &mut Object, annotations: &[(&str, &str)]) {
    for (name, value) in annotations {
        object.body["metadata"]["annotations"][name] = (*value).into();
    }
}

/// Keeps everything but the controllers and the `VaultCluster`, so that servers can still restart after a prune.
pub(super) fn protect_installation(names: &Names, objects: &mut [Object]) {
    for object in objects
        .iter_mut()
        .filter(|it| !it.is_shared() && it.kind != "VaultCluster" && it.name != names.dns_sources())
    {
        if controllers::ALL
            .iter()
            .all(|it| object.body["metadata"]["labels"][COMPONENT] != it.component.as_str())
        {
            annotate(object, &KEEP);
        }
    }
}

/// Keeps the controller's objects, which a sync of an earlier `render` may have applied.
pub(super) fn protect_workload(objects: &mut [Object]) {
    for object in objects {
        annotate(object, &KEEP);
        annotate(object, &[("argocd.argoproj.io/compare-options", "IgnoreExtraneous")]);
    }
}

/// Returns the objects that only a synced cluster needs.
pub fn objects(cluster: &Cluster) -> Vec<Object> {
    let names = &Names::for_cluster(cluster);
    prune_policy(names).into_iter().chain(role::for_pruning(cluster, names)).collect()
}

/// Refuses to prune what has no annotation: the volumes, and workloads that the controller has yet to annotate.
fn prune_policy(names: &Names) -> [Object; 2] {
    let name = format!("{}-prune", names.cluster_wide());
    let validations = json!([{
        "expression": format!(
            "oldObject.metadata.?annotations[?'{FLUX_PRUNE}'].hasValue() || request.resource.resource == 'persistentvolumeclaims' || \
             !dyn(oldObject.metadata).?managedFields.orValue([]).exists(it, it.manager in ['argocd-controller', 'kustomize-controller'])"),
        "message": "cannot prune this object: the cluster needs it; sync the output of `vaultyard render --with-workloads` once first",
    }, {
        "expression": "request.resource.resource != 'persistentvolumeclaims' || !request.userInfo.username.matches(':(.*-application-controller|argocd-manager|kustomize-controller)$')",
        "message": "cannot prune this volume: it has a server's data; use `vaultyard destroy --volumes`",
    }]);
    let resources = [
        "statefulsets",
        "deployments",
        "services",
        "configmaps",
        "persistentvolumeclaims",
        "ingresses",
        "gateways",
        "httproutes",
        "tlsroutes",
        "networkpolicies",
    ];
    let policy = json!({
        "matchConstraints": {
            "matchPolicy": "Equivalent",
            "namespaceSelector": {"matchLabels": {NAMESPACE: names.namespace()}},
            "objectSelector": {"matchLabels": {INSTANCE: names.cluster()}},
            "resourceRules": [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["DELETE"], "resources": resources, "scope": "*"}],
        },
        "matchConditions": [{"name": "not-namespace-deletion", "expression": super::deletion_policy::not_namespace_deletion()}],
        "validations": validations,
    });
    [("", policy), ("Binding", json!({"policyName": name, "validationActions": ["Deny"]}))].map(
        |(suffix, spec)| {
            let mut object = Object::from_json(json!({
                "apiVersion": "admissionregistration.k8s.io/v1",
                "kind": format!("ValidatingAdmissionPolicy{suffix}"),
                "metadata": metadata(names, Scope::Everywhere, None, &name),
                "spec": spec,
            }));
            annotate(&mut object, &KEEP);
            // Within a wave, Argo CD prunes first.
            annotate(&mut object, &[("argocd.argoproj.io/sync-wave", "-1")]);
            object
        },
    )
}
