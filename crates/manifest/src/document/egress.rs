//! Document types for `spec.kubernetes.egress`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::Network;

use crate::scalar::FormattedString;

/// An egress rule, as in a NetworkPolicy.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Egress {
    /// The allowed destinations.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "all"))]
    pub(crate) to: Vec<Peer>,
    /// The destination ports. For a Service, use the target port of its pods.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "all"))]
    pub(crate) ports: Vec<PeerPort>,
}

/// A destination: an IP block or a set of pods.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Peer {
    /// A range of IP addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) ip_block: Option<IpBlock>,
    /// The namespaces of the pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the servers' namespace"))]
    pub(crate) namespace_selector: Option<Selector>,
    /// The pods in those namespaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "all"))]
    pub(crate) pod_selector: Option<Selector>,
}

/// A CIDR range with optional exceptions.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct IpBlock {
    /// The CIDR range.
    #[schemars(extend("x-vaultyard-stand-in" = "10.0.0.0/8"))]
    pub(crate) cidr: FormattedString<Network>,
    /// Ranges within `cidr` to exclude.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) except: Vec<FormattedString<Network>>,
}

/// A label selector.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Selector {
    /// The labels to match. An empty selector matches everything.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) match_labels: BTreeMap<String, String>,
}

/// A port or port range.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct PeerPort {
    /// The transport protocol.
    #[serde(default)]
    pub(crate) protocol: Protocol,
    /// The port, or the first port of a range.
    #[schemars(range(min = 1, max = 65_535), extend("x-vaultyard-stand-in" = 5432))]
    pub(crate) port: u16,
    /// The last port of the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65_535))]
    pub(crate) end_port: Option<u16>,
}

/// A transport protocol.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
pub(crate) enum Protocol {
    /// Transmission Control Protocol.
    #[default]
    #[serde(rename = "TCP")]
    Tcp,
    /// User Datagram Protocol.
    #[serde(rename = "UDP")]
    Udp,
    /// Stream Control Transmission Protocol.
    #[serde(rename = "SCTP")]
    Sctp,
}
