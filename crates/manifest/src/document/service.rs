//! Document types for `spec.ingress.service`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::Network;

use crate::scalar::FormattedString;

/// The Service of the proxies on Kubernetes, with the ports 443 and 8200.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-rules" = RULES))]
pub(crate) struct Service {
    /// The type of the Service. Without an Ingress or Gateway, `spec.dns.host` is published with the address of the
    /// load balancer, or for a `NodePort` with those of the servers' nodes.
    #[serde(rename = "type")]
    pub(crate) kind: ServiceType,
    /// Annotations for the Service, such as those that select an internal load balancer or enable its PROXY protocol.
    /// They override Vaultyard's annotations with the same key. `external-dns.kubernetes.io/target` sets the addresses
    /// to publish.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) annotations: BTreeMap<String, String>,
    /// The port on every node that leads to the port 443. Not for the type `ClusterIP`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65_535), extend("x-vaultyard-default" = "chosen by Kubernetes"))]
    pub(crate) node_port: Option<u16>,
    /// Whether a node forwards external traffic to other nodes. Not for the type `ClusterIP`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "Cluster"))]
    pub(crate) external_traffic_policy: Option<TrafficPolicy>,
    /// The implementation of the load balancer, such as `service.k8s.aws/nlb`. Only for the type `LoadBalancer`, and
    /// immutable while the Service has that type.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the default of the Kubernetes cluster"))]
    pub(crate) load_balancer_class: Option<String>,
    /// The networks that may connect to the load balancer. Only for the type `LoadBalancer`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("uniqueItems" = true, "x-vaultyard-default" = "all networks"))]
    pub(crate) load_balancer_source_ranges: Vec<FormattedString<Network>>,
}

/// CEL rules for the API server; see `rules/ingress.rs`.
const RULES: [[&str; 2]; 4] = [
    [
        "!has(self.nodePort) || has(self.type) && self.type != 'ClusterIP'",
        "nodePort requires the type NodePort or LoadBalancer",
    ],
    [
        "!has(self.externalTrafficPolicy) || has(self.type) && self.type != 'ClusterIP'",
        "externalTrafficPolicy requires the type NodePort or LoadBalancer",
    ],
    [
        "!has(self.loadBalancerClass) || has(self.type) && self.type == 'LoadBalancer'",
        "loadBalancerClass requires the type LoadBalancer",
    ],
    [
        "!has(self.loadBalancerSourceRanges) || size(self.loadBalancerSourceRanges) == 0 || \
         has(self.type) && self.type == 'LoadBalancer'",
        "loadBalancerSourceRanges requires the type LoadBalancer",
    ],
];

/// The type of a Service.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
pub(crate) enum ServiceType {
    /// An address within Kubernetes.
    #[default]
    #[serde(rename = "ClusterIP")]
    ClusterIp,
    /// Also a port on every node.
    NodePort,
    /// Also a load balancer that passes TLS through to the proxies.
    LoadBalancer,
}

/// Where a node sends external traffic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
pub(crate) enum TrafficPolicy {
    /// To any proxy. The client's address is usually replaced with the node's.
    Cluster,
    /// Only to its own proxies. The client's address is preserved.
    Local,
}

/// Returns the remedy for a field that Kubernetes has deprecated.
pub(crate) fn unsupported(path: &str, field: &str) -> Option<&'static str> {
    (path == "spec.ingress.service" && field == "loadBalancerIP")
        .then_some("set the address in annotations, with the key that your load balancer documents")
}
