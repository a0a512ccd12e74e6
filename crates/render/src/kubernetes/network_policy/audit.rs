//! Egress rules to the collectors of audit entries.

use k8s_openapi::api::networking::v1::NetworkPolicyEgressRule;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{AuditDevice, SocketUrl};

use super::port;

/// Returns the rule for the devices' ports. It has no addresses, because a policy cannot select those of Services or
/// load balancers.
pub(super) fn server_clients(cluster: &Cluster) -> Option<NetworkPolicyEgressRule> {
    let ports = cluster.audit.devices.iter().filter_map(|device| match device {
        AuditDevice::Stdout => None,
        AuditDevice::Http(http) => Some(port("TCP", http.url.origin.address().port.into())),
        AuditDevice::Socket(socket) | AuditDevice::Syslog { socket, .. } => match &socket.address {
            SocketUrl::Tcp(to) | SocketUrl::Tls(to) => Some(port("TCP", to.port.into())),
            SocketUrl::Udp(to) => Some(port("UDP", to.port.into())),
            SocketUrl::Unix(_) => None,
        },
    });
    let ports: Vec<_> = ports.collect();
    // A rule without ports would allow everything.
    (!ports.is_empty()).then_some(NetworkPolicyEgressRule { to: None, ports: Some(ports) })
}
