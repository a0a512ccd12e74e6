//! The ports on which pods reach the API server and cluster DNS.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::str::FromStr;

/// The non-standard ports of the API server and the DNS resolver. Network policies see the port of a Service's endpoint
/// (<https://kubernetes.io/docs/concepts/services-networking/network-policies/>), which varies by distribution: for
/// example 16443 or 8443 for the API server, and 5353 or 8053 for DNS.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Ports {
    /// The API server's ports.
    pub api_server: BTreeSet<u16>,
    /// The resolver's ports.
    pub dns: BTreeSet<u16>,
    /// The addresses of the API server's Service and endpoints; a network plugin sees one or the other. Set only for a
    /// rehearsal, because they may change during the life of any other cluster.
    pub api_addresses: BTreeSet<SocketAddr>,
}

/// The variable that passes [`Ports::api_server`] to the cluster controller.
const API_SERVER_PORTS: &str = "VAULTYARD_API_SERVER_PORTS";
/// The variable that passes [`Ports::dns`] to the cluster controller.
const DNS_PORTS: &str = "VAULTYARD_DNS_PORTS";
/// The variable that passes [`Ports::api_addresses`] to the cluster controller.
const API_SERVER_ADDRESSES: &str = "VAULTYARD_API_SERVER_ADDRESSES";

/// The standard API server ports. Cloud APIs use the first.
pub(super) const HTTPS: [u16; 2] = [443, 6443];
/// The standard DNS port.
pub(super) const DNS: u16 = 53;

impl Ports {
    /// Reads the cluster controller's variables, skipping invalid ports and addresses.
    pub fn read(variable: impl Fn(&str) -> Option<String>) -> Self {
        let text = |name| variable(name).unwrap_or_default();
        Self {
            api_server: list(&text(API_SERVER_PORTS)),
            dns: list(&text(DNS_PORTS)),
            api_addresses: list(&text(API_SERVER_ADDRESSES)),
        }
    }

    /// Returns the variables and their values. There are none if all ports are standard.
    pub(super) fn variables(&self) -> impl Iterator<Item = (&'static str, String)> {
        let all = [
            (API_SERVER_PORTS, text(&self.api_server)),
            (DNS_PORTS, text(&self.dns)),
            (API_SERVER_ADDRESSES, text(&self.api_addresses)),
        ];
        all.into_iter().filter(|(_, text)| !text.is_empty())
    }

    /// Merges in `other`, and drops the standard ports.
    #[must_use]
    pub fn and(mut self, other: Self) -> Self {
        self.api_server.extend(other.api_server);
        self.api_server.retain(|port| !HTTPS.contains(port));
        self.dns.extend(other.dns);
        self.dns.remove(&DNS);
        self.api_addresses.extend(other.api_addresses);
        self
    }

    /// Returns all ports of the API server and of cloud APIs.
    pub(super) fn https(&self) -> BTreeSet<u16> {
        self.api_server.iter().copied().chain(HTTPS).collect()
    }

    /// Returns all ports of the resolver.
    pub(super) fn names(&self) -> BTreeSet<u16> {
        self.dns.iter().copied().chain([DNS]).collect()
    }
}

fn list<T: FromStr + Ord>(text: &str) -> BTreeSet<T> {
    text.split(',').filter_map(|it| it.parse().ok()).collect()
}

fn text(list: &BTreeSet<impl ToString>) -> String {
    Vec::from_iter(list.iter().map(ToString::to_string)).join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_controller_parses_the_ports_that_it_is_given() {
        let encoded = [
            (API_SERVER_PORTS, "8443,16443"),
            (DNS_PORTS, "5353"),
            (API_SERVER_ADDRESSES, "10.96.0.1:443,[fd00::1]:6443"),
        ]
        .map(|(name, text)| (name, text.to_owned()));
        let ports =
            Ports::read(|name| encoded.iter().find(|it| it.0 == name).map(|it| it.1.clone()));
        assert_eq!(Vec::from_iter(ports.variables()), encoded);
        assert_eq!(Ports::read(|_| Some("16443,8443".to_owned())).api_server, ports.api_server);
        assert_eq!(Ports::default().variables().count(), 0);
        assert_eq!(Ports::read(|_| None), Ports::default());
    }

    #[test]
    fn the_default_ports_need_not_be_specified() {
        let seen = Ports { api_server: [6443, 16443].into(), dns: [53].into(), ..Ports::default() };
        let encoded = Vec::from_iter(Ports::default().and(seen).variables());
        assert_eq!(encoded, [(API_SERVER_PORTS, "16443".to_owned())]);
    }
}
