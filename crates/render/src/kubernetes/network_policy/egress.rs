//! The egress rules that the document declares for the servers.

use std::collections::BTreeMap;

use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicyEgressRule, NetworkPolicyPeer, NetworkPolicyPort,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Egress, Peer, PeerPort};

use super::port;

pub(super) fn server_clients(cluster: &Cluster) -> impl Iterator<Item = NetworkPolicyEgressRule> {
    cluster.kubernetes.egress.iter().map(|Egress { to, ports }| NetworkPolicyEgressRule {
        to: (!to.is_empty()).then(|| to.iter().map(peer).collect()),
        ports: (!ports.is_empty()).then(|| ports.iter().map(ports_of).collect()),
    })
}

fn peer(peer: &Peer) -> NetworkPolicyPeer {
    let chosen = |labels: &Option<BTreeMap<String, String>>| {
        let labels = labels.clone()?;
        Some(LabelSelector {
            match_labels: (!labels.is_empty()).then_some(labels),
            ..Default::default()
        })
    };
    match peer {
        Peer::Network { network, but } => {
            let but: Vec<_> = but.iter().map(ToString::to_string).collect();
            let except = (!but.is_empty()).then_some(but);
            let ip_block = Some(IPBlock { cidr: network.to_string(), except });
            NetworkPolicyPeer { ip_block, ..Default::default() }
        }
        Peer::Pods { namespaces, pods } => NetworkPolicyPeer {
            namespace_selector: chosen(namespaces),
            pod_selector: chosen(pods),
            ip_block: None,
        },
    }
}

fn ports_of(PeerPort { protocol, first, last }: &PeerPort) -> NetworkPolicyPort {
    NetworkPolicyPort { end_port: last.map(i32::from), ..port(protocol, i32::from(*first)) }
}
