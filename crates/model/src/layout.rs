//! The addresses and ports of a local cluster.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use crate::cluster::{Cluster, Exposure, Member};
use crate::{Address, ServerName, Zone};

/// The standard API port of the servers and the proxy.
pub const API_PORT: u16 = 8200;
/// The port for raft and request forwarding between servers.
pub const CLUSTER_PORT: u16 = 8201;
/// The API and cluster ports of a rehearsal. Its servers can connect to no other ports, and so to no other cluster.
pub const REHEARSAL_PORTS: [u16; 2] = [18200, 18201];
/// The port of Vaultyard's own metrics, on the proxy's address.
pub const METRICS_PORT: u16 = 8202;
/// The port of the embedded DNS server. It is unprivileged and avoids the multicast DNS port.
pub const DNS_PORT: u16 = 8053;

/// The description of the listener for other machines.
pub const EXPOSED: &str = "spec.ingress.listenAddress";

/// Returns whether local clusters listen on this port at loopback addresses. Nothing can listen on all addresses there.
pub fn is_loopback_port(port: u16) -> bool {
    (API_PORT..API_PORT + 100).contains(&port)
        || port == DNS_PORT
        || REHEARSAL_PORTS.contains(&port)
}

/// The broadcast address of 127.0.0.0/8: nothing can listen on it.
const LOOPBACK_BROADCAST: Ipv4Addr = Ipv4Addr::new(127, 255, 255, 255);

/// Addresses of one cluster on one machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    /// The address that clients connect to.
    pub proxy: SocketAddr,
    /// The addresses for other machines, if the document has any.
    pub exposure: Option<Exposure>,
    /// The embedded DNS server, UDP and TCP.
    pub dns: SocketAddr,
    /// The address of Vaultyard's own `/metrics` endpoint.
    pub metrics: SocketAddr,
    /// The servers, by ordinal.
    pub servers: Vec<ServerPlace>,
}

/// The zone and listen addresses of one local server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerPlace {
    /// The server's name.
    pub name: ServerName,
    /// The server's zone.
    pub zone: Zone,
    /// The API address.
    pub api: SocketAddr,
    /// The address for raft and request forwarding.
    pub cluster: SocketAddr,
}

/// A server's zone and address, on any target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Site {
    /// The server's name.
    pub name: ServerName,
    /// Its zone; `None` while that is not known.
    pub zone: Option<Zone>,
    /// The API address.
    pub address: Address,
}

/// An error from assigning addresses.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LayoutError {
    /// The address is not a loopback address.
    #[error("{0} is not a loopback address; choose one in 127.0.0.0/8")]
    NotLoopback(Ipv4Addr),
    /// The servers' addresses would run past the end of 127.0.0.0/8.
    #[error("{0} is not followed by enough loopback addresses for the servers; choose a lower one")]
    NoRoom(Ipv4Addr),
}

impl Layout {
    /// Assigns addresses starting at `first`, one per server. If `first` is 127.0.0.1, which every platform has, all
    /// servers share it and use different ports.
    ///
    /// # Errors
    /// [`LayoutError`] when `first` is not a loopback address or too few follow it.
    pub fn beginning_at(cluster: &Cluster, first: Ipv4Addr) -> Result<Self, LayoutError> {
        Self::for_servers(cluster, cluster.servers.replicas.count(), first)
    }

    /// Like [`Self::beginning_at`], but for this number of servers instead of the declared one.
    ///
    /// # Errors
    /// [`LayoutError`] if `first` is not a loopback address or too few follow it.
    pub fn for_servers(
        cluster: &Cluster,
        servers: u8,
        first: Ipv4Addr,
    ) -> Result<Self, LayoutError> {
        let members = local_members(cluster, servers);
        let ports = if cluster.is_rehearsal() { REHEARSAL_PORTS } else { [API_PORT, CLUSTER_PORT] };
        let layout = match first {
            Ipv4Addr::LOCALHOST => Self::by_port(members, first),
            _ => Self::by_address(members, first, ports)?,
        };
        Ok(Self { exposure: cluster.ingress.exposure, ..layout })
    }

    /// Puts the proxy and the DNS server on `first`, and the servers on the following addresses, all with the same
    /// ports. With the default, 127.0.0.10, server 0 is 127.0.0.11.
    ///
    /// # Errors
    /// [`LayoutError`] when `first` is not a loopback address or too few follow it.
    fn by_address(
        members: Vec<Member>,
        first: Ipv4Addr,
        [api, cluster]: [u16; 2],
    ) -> Result<Self, LayoutError> {
        if !first.is_loopback() {
            return Err(LayoutError::NotLoopback(first));
        }
        let place = |member: Member| {
            let behind = u32::from(member.name.ordinal()) + 1;
            let address = Ipv4Addr::from_bits(first.to_bits() + behind);
            if !address.is_loopback() || address == LOOPBACK_BROADCAST {
                return Err(LayoutError::NoRoom(first));
            }
            let ip = IpAddr::V4(address);
            Ok(ServerPlace {
                name: member.name,
                zone: member.zone,
                api: SocketAddr::new(ip, api),
                cluster: SocketAddr::new(ip, cluster),
            })
        };
        let ip = IpAddr::V4(first);
        Ok(Self {
            proxy: SocketAddr::new(ip, API_PORT),
            exposure: None,
            dns: SocketAddr::new(ip, DNS_PORT),
            metrics: SocketAddr::new(ip, METRICS_PORT),
            servers: members.into_iter().map(place).collect::<Result<_, _>>()?,
        })
    }

    /// Puts all listeners on one address, for platforms whose loopback has only one: the proxy on 8200, server 0 on
    /// 8210 and 8211, server 1 on 8220 and 8221, and so on.
    fn by_port(members: Vec<Member>, address: Ipv4Addr) -> Self {
        let ip = IpAddr::V4(address);
        let place = |member: Member| {
            let api = API_PORT + 10 * (u16::from(member.name.ordinal()) + 1);
            ServerPlace {
                name: member.name,
                zone: member.zone,
                api: SocketAddr::new(ip, api),
                cluster: SocketAddr::new(ip, api + 1),
            }
        };
        Self {
            proxy: SocketAddr::new(ip, API_PORT),
            exposure: None,
            dns: SocketAddr::new(ip, DNS_PORT),
            metrics: SocketAddr::new(ip, METRICS_PORT),
            servers: members.into_iter().map(place).collect(),
        }
    }

    /// Returns the URL that clients use.
    pub fn url(&self) -> String {
        format!("https://{}", self.proxy)
    }

    /// Returns the address at which the proxy listens in addition to [`Self::proxy`].
    pub fn exposed(&self) -> Option<SocketAddr> {
        self.exposure.map(|it| it.listen).filter(|listen| *listen != self.proxy)
    }

    /// Returns the address that is published for the proxy.
    pub fn advertised(&self) -> IpAddr {
        self.exposure.map_or(self.proxy.ip(), |it| it.advertised)
    }

    /// Returns the servers' client-facing addresses.
    pub fn sites(&self) -> Vec<Site> {
        let site = |place: &ServerPlace| Site {
            name: place.name.clone(),
            zone: Some(place.zone.clone()),
            address: place.api.into(),
        };
        self.servers.iter().map(site).collect()
    }

    /// Returns the addresses of the named server.
    pub fn place(&self, name: &ServerName) -> Option<&ServerPlace> {
        self.servers.iter().find(|place| place.name == *name)
    }

    /// Returns every listening address, each with a description.
    pub fn listeners(&self) -> Vec<(SocketAddr, String)> {
        let mut all = vec![
            (self.proxy, "the proxy".to_owned()),
            (self.dns, "the DNS server".to_owned()),
            (self.metrics, "the metrics".to_owned()),
        ];
        all.extend(self.exposed().map(|it| (it, EXPOSED.to_owned())));
        for place in &self.servers {
            all.push((place.api, format!("the API of {}", place.name)));
            all.push((place.cluster, format!("the cluster port of {}", place.name)));
        }
        all
    }
}

/// Returns the members on one machine, in the document's zones or else in one simulated zone each: a, b, c ...
fn local_members(cluster: &Cluster, servers: u8) -> Vec<Member> {
    if cluster.servers.zones.is_empty() {
        let letters = ('a'..='i').filter_map(|letter| Zone::new(&letter.to_string()).ok());
        return cluster.members(servers, &letters.collect::<Vec<_>>());
    }
    cluster.members(servers, &cluster.servers.zones)
}
