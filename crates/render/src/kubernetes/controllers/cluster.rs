//! The controller that reconciles the cluster's objects, rolls out its servers and writes its status.

use k8s_openapi::api::core::v1::EnvVar;
use k8s_openapi::api::rbac::v1::PolicyRule;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Platform;

use super::Controller;
use crate::kubernetes::labels::{Component, Scope};
use crate::kubernetes::names::Names;
use crate::kubernetes::optional::named;
use crate::kubernetes::pod;
use crate::kubernetes::release::{OPENSHIFT, Release};
use crate::kubernetes::role::{FOLLOW, KEEP, WRITE, rule, tokens_of};

/// The cluster controller.
pub static CLUSTER: Controller = Controller {
    name: "cluster",
    component: Component::ClusterController,
    rights,
    wanted: |_| true,
    speaks_to_servers: true,
    egress: |_, _| Vec::new(),
    equip: |_, _, _| {},
    variables,
    alert: [
        "VaultyardNoClusterController",
        "Servers and proxies keep running, but drift is not corrected, changes to the document are not applied, and \
         the status is not updated.",
    ],
};

fn rights(cluster: &Cluster, names: &Names, scope: Scope) -> Vec<PolicyRule> {
    if scope == Scope::Application {
        return on_the_application(cluster, names);
    }
    let others = super::for_cluster(cluster).filter(|row| row.name != CLUSTER.name);
    let mut rules = vec![
        // To check that the other controllers are running.
        rule("coordination.k8s.io", "leases", others.map(|row| row.objects(names)), FOLLOW),
        tokens_of(names.node_reader()),
    ];
    rules.extend(optional(cluster, names, scope));
    rules
}

fn on_the_application(cluster: &Cluster, names: &Names) -> Vec<PolicyRule> {
    let own = || names.cluster().to_owned();
    let mut rules = vec![
        rule("vaultyard.dev", "vaultclusters", [own()], FOLLOW),
        rule("vaultyard.dev", "vaultclusters/status", [own()], ["patch"]),
        rule("", "configmaps", [names.document()], KEEP),
        rule("", "services", [names.service().to_owned(), names.servers()], KEEP),
        rule("apps", "statefulsets", [names.stateful_set().to_owned()], KEEP),
        // To expand volumes, it resizes the claims and recreates the StatefulSet. Claims also identify a server's
        // volume.
        rule("", "persistentvolumeclaims", names.every_claim(), ["get", "list", "watch", "patch"]),
        rule("apps", "statefulsets", [names.stateful_set().to_owned()], ["delete"]),
        rule("apps", "deployments", [names.proxy()], KEEP),
        rule(
            "policy",
            "poddisruptionbudgets",
            [names.stateful_set().to_owned(), names.proxy()],
            KEEP,
        ),
        rule(
            "networking.k8s.io",
            "networkpolicies",
            [names.deny(), names.servers(), names.proxy()],
            KEEP,
        ),
        rule("", "pods", names.every_server(), FOLLOW),
        rule("", "pods/eviction", names.every_server(), ["create"]),
        // To see where the proxies are. The names of EndpointSlices are generated.
        PolicyRule {
            resource_names: None,
            ..rule("discovery.k8s.io", "endpointslices", [], FOLLOW)
        },
        rule("", "events", names.events(), WRITE),
    ];
    rules.extend(optional(cluster, names, Scope::Application));
    rules
}

/// Returns the rules for exactly the optional objects that the document requests in this namespace.
fn optional(cluster: &Cluster, names: &Names, scope: Scope) -> Vec<PolicyRule> {
    let all = named(crate::kubernetes::optional::objects(cluster, names), names, scope).into_iter();
    all.map(|((group, resource), objects)| rule(group, resource, objects, KEEP)).collect()
}

/// Passes the images, ports and platform, which it needs to write the workloads.
fn variables(release: &Release) -> Vec<EnvVar> {
    let images = [
        pod::variable("VAULTYARD_IMAGE", &release.vaultyard),
        pod::variable("VAULTYARD_SERVER_IMAGE", &release.server),
    ];
    let ports = release.ports.variables().map(|(name, ports)| pod::variable(name, ports));
    let platform =
        (release.platform == Platform::OpenShift).then(|| pod::variable(OPENSHIFT.0, OPENSHIFT.1));
    images.into_iter().chain(ports).chain(platform).collect()
}
