//! The two clusters and their nodes.

use super::FABRIC_ADDRESS;

/// The settings in which the two clusters differ. They share the fabric, the registry and the binaries.
pub(crate) struct Cluster {
    /// The name of its context in the kubeconfig of both clusters.
    pub name: &'static str,
    pub nodes: &'static [Node],
    /// The fabric address of its API server and DNS server.
    pub address: &'static str,
    pub api_port: u16,
    /// The client port of etcd. The peer port is the next one.
    pub etcd_port: u16,
    /// The pod CIDR, which contains those of its nodes.
    pub pods: &'static str,
    /// The first two octets of the Service CIDR.
    service_prefix: &'static str,
    pub volumes_per_node: usize,
}

/// The cluster that all tests use. It has enough volumes for a whole test run.
pub(super) const FIRST: Cluster = Cluster {
    name: "first",
    nodes: &NODES,
    address: FABRIC_ADDRESS,
    api_port: 6443,
    etcd_port: 2379,
    pods: "10.244.0.0/16",
    service_prefix: "10.96",
    volumes_per_node: 80,
};

/// The cluster that a test starts when it needs another API server.
pub(super) const SECOND: Cluster = Cluster {
    name: "second",
    nodes: &[Node { name: "node-z", zone: "local-z", pods: "10.245.1.0/24", ordinal: 4 }],
    address: "10.99.0.2",
    api_port: 6444,
    etcd_port: 2381,
    pods: "10.245.0.0/16",
    service_prefix: "10.97",
    volumes_per_node: 16,
};

impl Cluster {
    /// Returns the Service CIDR.
    pub(crate) fn services(&self) -> String {
        format!("{}.0.0/16", self.service_prefix)
    }

    /// Returns the address of the Service `kubernetes`.
    pub(crate) fn api_service(&self) -> String {
        format!("{}.0.1", self.service_prefix)
    }

    /// Returns the address of the Service `kube-dns`.
    pub(crate) fn dns_service(&self) -> String {
        format!("{}.0.10", self.service_prefix)
    }
}

/// A simulated machine, with its own namespaces and cgroup.
#[derive(Debug, PartialEq)]
pub(crate) struct Node {
    pub name: &'static str,
    pub zone: &'static str,
    /// The pod CIDR.
    pub pods: &'static str,
    ordinal: u8,
}

/// The nodes of the first cluster, one per zone.
pub(crate) const NODES: [Node; 3] = [
    Node { name: "node-a", zone: "local-a", pods: "10.244.1.0/24", ordinal: 1 },
    Node { name: "node-b", zone: "local-b", pods: "10.244.2.0/24", ordinal: 2 },
    Node { name: "node-c", zone: "local-c", pods: "10.244.3.0/24", ordinal: 3 },
];

impl Node {
    /// Looks up a node by name.
    pub(crate) fn named(name: &str) -> Result<&'static Self, String> {
        let named = NODES.iter().find(|node| node.name == name);
        named
            .ok_or_else(|| format!("there is no node {name:?}: they are node-a, node-b and node-c"))
    }

    /// Its network namespace; its cgroup has the same name.
    pub(crate) fn namespace(&self) -> String {
        format!("vaultyard-{}", self.name)
    }

    /// Returns the name of its veth peer in the fabric.
    pub(crate) fn port(&self) -> String {
        format!("port{}", self.ordinal)
    }

    pub(crate) fn address(&self) -> String {
        format!("10.99.0.1{}", self.ordinal)
    }

    /// Returns the MAC address of its port. A bridge takes the lowest address of its ports, so these ascend: adding or
    /// removing the second cluster's port must not invalidate the ARP caches of the other nodes.
    pub(crate) fn port_mac(&self) -> String {
        format!("fe:ff:ff:ff:ff:{:02x}", self.ordinal)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_is_none_is_refused_by_name() {
        assert_eq!(Node::named("node-b").unwrap().address(), "10.99.0.12");
        let refused = Node::named("node-d").unwrap_err();
        assert_eq!(refused, "there is no node \"node-d\": they are node-a, node-b and node-c");
    }
}
