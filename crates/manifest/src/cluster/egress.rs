//! Converts `spec.kubernetes.egress` to the model.

use vaultyard_model::cluster;

use crate::document::{Egress, IpBlock, Peer, PeerPort, Protocol, Selector};
use crate::scalar::Misread;

pub(super) fn egress(egress: &Egress) -> Result<cluster::Egress, Misread> {
    Ok(cluster::Egress {
        to: egress.to.iter().map(peer).collect::<Result<_, _>>()?,
        ports: egress.ports.iter().map(port).collect(),
    })
}

fn peer(peer: &Peer) -> Result<cluster::Peer, Misread> {
    let labels = |selector: &Option<Selector>| selector.as_ref().map(|it| it.match_labels.clone());
    Ok(match &peer.ip_block {
        Some(IpBlock { cidr, except }) => cluster::Peer::Network {
            network: cidr.value()?,
            but: except.iter().map(|it| it.value()).collect::<Result<_, _>>()?,
        },
        None => cluster::Peer::Pods {
            namespaces: labels(&peer.namespace_selector),
            pods: labels(&peer.pod_selector),
        },
    })
}

fn port(port: &PeerPort) -> cluster::PeerPort {
    let protocol = match port.protocol {
        Protocol::Tcp => "TCP",
        Protocol::Udp => "UDP",
        Protocol::Sctp => "SCTP",
    };
    cluster::PeerPort { protocol, first: port.port, last: port.end_port }
}
