//! Renders a cluster as Kubernetes objects, with one module per kind. Pure and infallible.
//!
//! Each object has one writer. `up` writes the [`installation`]: RBAC, the controllers and the `VaultCluster`. The
//! cluster controller then reconciles the [`workload`]. Certificates and keys are Secrets that their own components
//! write, and are not rendered here.

mod admission_policy;
mod affinity;
pub mod config_map;
pub mod controllers;
pub mod deletion_policy;
pub mod deployment;
mod extras;
pub mod gitops;
pub mod labels;
pub mod names;
mod namespace;
mod network_policy;
mod object;
pub mod optional;
mod placement;
pub mod pod;
mod pod_disruption_budget;
mod ports;
pub mod probe_pod;
pub mod pull_secrets;
mod release;
mod role;
pub mod server_configuration;
pub mod server_pod;
mod service;
mod service_account;
pub mod stateful_set;
#[cfg(test)]
mod tests;
mod user_roles;
mod vault_cluster;
mod vault_settings;

use serde_json::Value as Json;
use vaultyard_model::Cluster;

pub use affinity::zone_each;
pub use names::Names;
pub use object::{Object, yaml};
pub use ports::Ports;
pub use release::Release;

/// Scales the servers and proxies of a workload to zero, and leaves the other objects unchanged.
pub fn at_rest(mut workload: Vec<Object>) -> Vec<Object> {
    for object in &mut workload {
        if matches!(object.kind.as_str(), "StatefulSet" | "Deployment") {
            object.body["spec"]["replicas"] = 0.into();
        }
    }
    workload
}

/// Returns the objects that all clusters share: the CRDs of `VaultCluster` (`definition`) and `VaultSettings`, and the
/// users' ClusterRoles for them.
pub fn shared(definition: &Json) -> Vec<Object> {
    let definitions = [Object::from_json(definition.clone()), vault_settings::definition()];
    definitions.into_iter().chain(user_roles::roles()).collect()
}

/// Returns the objects that `up` installs, in apply order. `definition` is the CRD, and `document` is the user's
/// `VaultCluster`, which is applied last.
pub fn installation(
    cluster: &Cluster,
    release: &Release,
    definition: &Json,
    document: &Json,
) -> Vec<Object> {
    let names = Names::for_cluster(cluster);
    let mut all: Vec<Object> = namespace::namespaces(cluster, &names).into();
    all.extend(shared(definition));
    all.extend(admission_policy::admission_policy(cluster, &names, release));
    all.extend(deletion_policy::deletion_policy(&names));
    all.extend(service_account::service_accounts(cluster, &names));
    all.extend(role::roles(cluster, &names));
    all.extend(network_policy::operations_policies(cluster, &names, release));
    all.extend(deployment::controllers(cluster, &names, release));
    all.push(vault_cluster::vault_cluster(&names, document));
    placement::annotate(cluster, &mut all);
    gitops::protect_installation(&names, &mut all);
    all
}

/// Returns the objects that the cluster controller reconciles, in apply order. `document` is the YAML or JSON text for
/// the ConfigMap.
pub fn workload(cluster: &Cluster, release: &Release, document: &str) -> Vec<Object> {
    let servers = cluster.servers.replicas.count();
    workload_of(cluster, servers, servers, release, document)
}

/// Like [`workload`], but during scaling: `servers` is the current number of servers, and `run` is the number of pods,
/// which is one higher while a server is joining.
pub fn workload_of(
    cluster: &Cluster,
    servers: u8,
    run: u8,
    release: &Release,
    document: &str,
) -> Vec<Object> {
    // While two servers share a zone, or are about to, none may require a zone of its own.
    let largest = &cluster.with_replicas(run.max(cluster.servers.replicas.count()));
    let cluster = &cluster.with_replicas(servers);
    let names = Names::for_cluster(cluster);
    let mut all = vec![config_map::document(&names, document)];
    all.extend(network_policy::application_policies(cluster, &names, &release.ports_of(cluster)));
    all.push(service::servers(&names));
    all.push(service::proxy(cluster, &names));
    all.extend(pod_disruption_budget::for_servers(cluster, &names));
    all.extend(pod_disruption_budget::for_proxies(cluster, &names));
    all.push(stateful_set::stateful_set(largest, run, &names, release));
    all.push(deployment::proxy(cluster, &names, release));
    all.extend(optional::objects(cluster, &names));
    placement::annotate(cluster, &mut all);
    gitops::protect_workload(&mut all);
    all
}
