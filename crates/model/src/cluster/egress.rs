//! Additional egress rules for the servers on Kubernetes.

use std::collections::BTreeMap;

use super::Network;

/// An egress rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Egress {
    /// The destinations; empty means all.
    pub to: Vec<Peer>,
    /// The destination ports; empty means all.
    pub ports: Vec<PeerPort>,
}

/// An egress destination.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Peer {
    /// A CIDR range with exceptions.
    Network {
        /// The allowed CIDR range.
        network: Network,
        /// The excluded ranges.
        but: Vec<Network>,
    },
    /// Pods with these labels.
    Pods {
        /// The namespace selector; `None` for the servers' namespace.
        namespaces: Option<BTreeMap<String, String>>,
        /// The pod selector; `None` for all pods.
        pods: Option<BTreeMap<String, String>>,
    },
}

/// A destination port or port range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerPort {
    /// The protocol, as Kubernetes spells it.
    pub protocol: &'static str,
    /// The port, or the first port of a range.
    pub first: u16,
    /// The last port of the range.
    pub last: Option<u16>,
}
