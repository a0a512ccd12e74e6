//! The network policies, which deny all traffic of the cluster's pods except what is allowed here. Kubelet's probes
//! come from the pod's own node, which no policy blocks.
//!
//! Policies are additive, so further egress for servers (databases, directories) can be allowed in the document or in
//! the user's own policy.

mod api_server;
mod audit;
mod egress;
mod keys;
pub(super) mod providers;
pub(super) mod registries;

use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicy, NetworkPolicyEgressRule, NetworkPolicyIngressRule, NetworkPolicyPeer,
    NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use vaultyard_model::Cluster;

use super::controllers::{self, Controller};
use super::labels::{Component, Scope, metadata, pods_of, pods_of_all};
use super::names::Names;
use super::object::Object;
use super::optional::scrapers;
use super::pod::{API, CLUSTER, FORWARDING, PROBES, UNSEALER};
use super::ports::Ports;
use super::release::Release;

/// The label that Kubernetes sets to each namespace's name.
pub(super) const NAMESPACE: &str = "kubernetes.io/metadata.name";

/// The policies of the application namespace.
pub(super) fn application_policies(cluster: &Cluster, names: &Names, ports: &Ports) -> Vec<Object> {
    vec![
        deny(names, Scope::Application),
        servers(cluster, names, ports),
        proxies(cluster, names, ports),
    ]
}

/// The policies of the operations namespace.
pub(super) fn operations_policies(
    cluster: &Cluster,
    names: &Names,
    release: &Release,
) -> Vec<Object> {
    let controllers = controllers::for_cluster(cluster);
    let controllers = controllers.map(|row| controller(cluster, names, release, row));
    [deny(names, Scope::Operations)].into_iter().chain(controllers).collect()
}

/// Denies all ingress and egress of this cluster's pods. Other pods in the namespace are unaffected.
fn deny(names: &Names, scope: Scope) -> Object {
    Object::from_resource(&NetworkPolicy {
        metadata: metadata(names, scope, None, names.deny()),
        spec: Some(NetworkPolicySpec {
            pod_selector: Some(pods_of_all(names)),
            policy_types: Some(both()),
            ..Default::default()
        }),
    })
}

/// Allows server pods to reach each other, ingress from the proxies and controllers, and egress to the API server and
/// the key store.
fn servers(cluster: &Cluster, names: &Names, ports: &Ports) -> Object {
    let own = peer(names, Component::Server, Scope::Application, Scope::Application);
    let proxy = peer(names, Component::Proxy, Scope::Application, Scope::Application);
    let controller =
        |row: &Controller| peer(names, row.component, Scope::Operations, Scope::Application);
    let controllers = controllers::for_cluster(cluster)
        .filter(|row| row.speaks_to_servers)
        .map(controller)
        .collect();
    let (to_api_server, open) = api_server::server_clients(cluster, ports);
    policy(
        names,
        Policy {
            component: Component::Server,
            scope: Scope::Application,
            name: names.servers(),
            ingress: with_metrics(
                cluster,
                vec![
                    from(vec![own.clone()], &[API, CLUSTER, UNSEALER]),
                    from(vec![proxy], &[API, UNSEALER, FORWARDING.into()]),
                    from(controllers, &[API, UNSEALER, PROBES]),
                ],
            ),
            egress: [to(vec![own], &[API, CLUSTER, UNSEALER]), resolving(ports)]
                .into_iter()
                .chain(to_api_server)
                .chain(keys::server_clients(cluster, &open))
                .chain(registries::plugin_egress(cluster, &open))
                .chain(audit::server_clients(cluster))
                .chain(egress::server_clients(cluster))
                .collect(),
        },
    )
}

/// Allows proxies ingress from anywhere, for clients and load balancers, and egress only to the servers and DNS.
fn proxies(cluster: &Cluster, names: &Names, ports: &Ports) -> Object {
    let own = peer(names, Component::Server, Scope::Application, Scope::Application);
    // A rehearsal's checks are port-forwarded through the API server, which no policy blocks.
    let controller =
        peer(names, Component::CertificatesController, Scope::Operations, Scope::Application);
    let clients = if cluster.is_rehearsal() { vec![controller] } else { Vec::new() };
    policy(
        names,
        Policy {
            component: Component::Proxy,
            scope: Scope::Application,
            name: names.proxy(),
            ingress: with_metrics(cluster, vec![from(clients, &[API])]),
            egress: vec![to(vec![own], &[API, UNSEALER, FORWARDING.into()]), resolving(ports)],
        },
    )
}

/// Allows a controller egress to the API server and to what its work requires, and ingress only for metrics.
fn controller(cluster: &Cluster, names: &Names, release: &Release, row: &Controller) -> Object {
    let out = |component| peer(names, component, Scope::Application, Scope::Operations);
    let mut egress = Vec::new();
    if row.speaks_to_servers {
        egress.push(to(vec![out(Component::Server)], &[API, UNSEALER, PROBES]));
        egress.push(to(vec![out(Component::Proxy)], &[API]));
    }
    egress.extend([resolving(&release.ports_of(cluster)), https(&release.ports_of(cluster))]);
    egress.extend((row.egress)(cluster, release));
    policy(
        names,
        Policy {
            component: row.component,
            scope: Scope::Operations,
            name: row.objects(names),
            ingress: with_metrics(cluster, Vec::new()),
            egress,
        },
    )
}

struct Policy {
    component: Component,
    scope: Scope,
    name: String,
    ingress: Vec<NetworkPolicyIngressRule>,
    egress: Vec<NetworkPolicyEgressRule>,
}

fn policy(names: &Names, policy: Policy) -> Object {
    let Policy { component, scope, name, ingress, egress } = policy;
    Object::from_resource(&NetworkPolicy {
        metadata: metadata(names, scope, Some(component), name),
        spec: Some(NetworkPolicySpec {
            pod_selector: Some(pods_of(names, component)),
            policy_types: Some(both()),
            ingress: (!ingress.is_empty()).then_some(ingress),
            egress: Some(egress),
        }),
    })
}

/// Adds an ingress rule for the metrics scrapers, if there are any.
fn with_metrics(
    cluster: &Cluster,
    mut rules: Vec<NetworkPolicyIngressRule>,
) -> Vec<NetworkPolicyIngressRule> {
    let scrapers = scrapers(cluster);
    if !scrapers.is_empty() {
        rules.push(from(scrapers, &[PROBES]));
    }
    rules
}

fn both() -> Vec<String> {
    vec!["Ingress".to_owned(), "Egress".to_owned()]
}

/// Returns the peer for a component's pods in the namespace `there`, for a policy in `here`.
fn peer(names: &Names, component: Component, there: Scope, here: Scope) -> NetworkPolicyPeer {
    let namespace = if there == Scope::Operations { names.operations() } else { names.namespace() };
    let named = LabelSelector {
        match_labels: Some([(NAMESPACE.to_owned(), namespace.to_owned())].into_iter().collect()),
        ..Default::default()
    };
    NetworkPolicyPeer {
        namespace_selector: (there != here).then_some(named),
        pod_selector: Some(pods_of(names, component)),
        ip_block: None,
    }
}

/// Returns an ingress rule for these peers, or for all sources if there are none.
fn from(peers: Vec<NetworkPolicyPeer>, ports: &[i32]) -> NetworkPolicyIngressRule {
    NetworkPolicyIngressRule {
        from: (!peers.is_empty()).then_some(peers),
        ports: Some(ports.iter().map(|number| port("TCP", *number)).collect()),
    }
}

fn to(peers: Vec<NetworkPolicyPeer>, ports: &[i32]) -> NetworkPolicyEgressRule {
    NetworkPolicyEgressRule {
        to: Some(peers),
        ports: Some(ports.iter().map(|number| port("TCP", *number)).collect()),
    }
}

fn to_block(block: &str, ports: &[i32]) -> NetworkPolicyEgressRule {
    let peer = NetworkPolicyPeer {
        ip_block: Some(IPBlock { cidr: block.to_owned(), except: None }),
        ..Default::default()
    };
    to(vec![peer], ports)
}

/// Allows DNS to any address, because the resolver may be a pod, on the node, or a cloud service.
fn resolving(ports: &Ports) -> NetworkPolicyEgressRule {
    let both = |number: u16| ["UDP", "TCP"].map(|protocol| port(protocol, number.into()));
    let ports = ports.names().into_iter().flat_map(both);
    NetworkPolicyEgressRule { to: None, ports: Some(ports.collect()) }
}

/// Allows HTTPS to any address, because those of the API server and cloud APIs are not known.
fn https(ports: &Ports) -> NetworkPolicyEgressRule {
    let ports = ports.https().into_iter().map(|number| port("TCP", number.into()));
    NetworkPolicyEgressRule { to: None, ports: Some(ports.collect()) }
}

fn port(protocol: &str, number: i32) -> NetworkPolicyPort {
    NetworkPolicyPort {
        protocol: Some(protocol.to_owned()),
        port: Some(IntOrString::Int(number)),
        end_port: None,
    }
}
