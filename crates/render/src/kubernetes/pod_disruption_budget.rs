//! The PodDisruptionBudgets. They use absolute numbers, because a percentage is recomputed from the remaining pods, so
//! draining several nodes could break quorum.

use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use vaultyard_model::Cluster;

use super::deployment;
use super::labels::{Component, Scope, metadata, pods_of};
use super::names::Names;
use super::object::Object;

/// Keeps a quorum of servers available. A single server has no budget, because a drain would wait forever. For the same
/// reason only one of two servers must stay, which occurs during scaling.
pub(super) fn for_servers(cluster: &Cluster, names: &Names) -> Option<Object> {
    let name = names.stateful_set().to_owned();
    let least = match cluster.servers.replicas.count() {
        0 | 1 => return None,
        2 => 1,
        _ => cluster.servers.replicas.quorum(),
    };
    Some(budget(names, Component::Server, name, least.into()))
}

/// Keeps one proxy available, if there are several.
pub(super) fn for_proxies(cluster: &Cluster, names: &Names) -> Option<Object> {
    (deployment::proxies(cluster) > 1).then(|| budget(names, Component::Proxy, names.proxy(), 1))
}

/// Returns a PodDisruptionBudget. It always allows evicting an unready pod, which often needs another node.
fn budget(names: &Names, component: Component, name: String, least: i32) -> Object {
    Object::from_resource(&PodDisruptionBudget {
        metadata: metadata(names, Scope::Application, Some(component), name),
        spec: Some(PodDisruptionBudgetSpec {
            min_available: Some(IntOrString::Int(least)),
            selector: Some(pods_of(names, component)),
            unhealthy_pod_eviction_policy: Some("AlwaysAllow".to_owned()),
            ..Default::default()
        }),
        ..Default::default()
    })
}
