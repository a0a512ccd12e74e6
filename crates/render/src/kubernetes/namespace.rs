//! The application and operations namespaces.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Namespace;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::ServiceType;

use super::labels::{Scope, metadata};
use super::names::Names;
use super::object::Object;

/// Returns the application and operations namespaces.
pub(super) fn namespaces(cluster: &Cluster, names: &Names) -> [Object; 2] {
    let mut application = namespace(names, names.namespace());
    // Without the gate, a rollout can remove every registered proxy before the load balancer uses a new one.
    let has_nlb = cluster.ingress.service.kind == ServiceType::LoadBalancer;
    if has_nlb || cluster.ingress.front.as_ref().is_some_and(|it| it.way.is_of_aws()) {
        application.body["metadata"]["labels"]["elbv2.k8s.aws/pod-readiness-gate-inject"] =
            "enabled".into();
    }
    [application, namespace(names, names.operations())]
}

/// A namespace that enforces the `restricted` Pod Security level.
fn namespace(names: &Names, name: &str) -> Object {
    let mut metadata = metadata(names, Scope::Everywhere, None, name);
    let level =
        |mode: &str| (format!("pod-security.kubernetes.io/{mode}"), "restricted".to_owned());
    let levels = BTreeMap::from(["enforce", "audit", "warn"].map(level));
    metadata.labels.get_or_insert_default().extend(levels);
    Object::from_resource(&Namespace { metadata, ..Default::default() })
}
