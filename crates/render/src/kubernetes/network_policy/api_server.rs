//! Egress rules from the server pods to the API server.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use k8s_openapi::api::networking::v1::NetworkPolicyEgressRule;
use vaultyard_model::Cluster;

use super::{https, to_block};
use crate::kubernetes::ports::Ports;

/// Returns the rules, and the ports that they open to all addresses. A rehearsal holds another cluster's data, so it
/// gets no such port if the API server's addresses are known.
pub(super) fn server_clients(
    cluster: &Cluster,
    ports: &Ports,
) -> (Vec<NetworkPolicyEgressRule>, BTreeSet<u16>) {
    if !cluster.is_rehearsal() || ports.api_addresses.is_empty() {
        return (vec![https(ports)], ports.https());
    }
    let to_address = |it: &SocketAddr| {
        let bits = if it.is_ipv4() { 32 } else { 128 };
        to_block(&format!("{}/{bits}", it.ip()), &[it.port().into()])
    };
    (ports.api_addresses.iter().map(to_address).collect(), BTreeSet::new())
}
