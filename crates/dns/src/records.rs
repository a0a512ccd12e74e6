//! Computes a cluster's DNS records. No I/O.
//!
//! | name | type | what | TTL |
//! |---|---|---|---|
//! | the zone | NS | `ns.` | 30 s |
//! | `ns.` | A | this DNS server | 30 s |
//! | each host in the zone | A | the proxy | 30 s |
//! | `vault-0.` ... | A | that server | 30 s |
//! | `active.` | A | the leader | 1 s |
//! | `standby.` | A | every standby | 1 s |
//! | `_vault._tcp.` | SRV | the proxy, by the host's name and its port | 30 s |
//! | `_vault._tcp.servers.` | SRV | every server, by its name and port | 30 s |
//! | `_vault._tcp.active.` | SRV | the leader, by its name and port | 1 s |
//! | `_vault._tcp.standby.` | SRV | every standby, by its name and port | 1 s |
//!
//! IPv6 addresses get AAAA records. The `active.` and `standby.` names exist even when no server has that role, so
//! clients get an empty answer instead of NXDOMAIN.

use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, SocketAddr};

use hickory_proto::rr::Name;
use vaultyard_model::{DnsName, ServerName};

/// The TTL of records that rarely change, in seconds.
pub const STEADY_TTL: u32 = 30;
/// The TTL of records that change with a leader election, in seconds.
pub const MOVING_TTL: u32 = 1;

/// The cluster state from which records are computed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Facts {
    /// The zone's DNS name.
    pub zone: DnsName,
    /// The host name that clients use. It is in the zone.
    pub host: DnsName,
    /// Further host names of the proxy. Those outside the zone get no record.
    pub additional_hosts: Vec<DnsName>,
    /// The DNS server's address.
    pub dns: IpAddr,
    /// The proxy's listen address.
    pub proxy: SocketAddr,
    /// The servers and their API addresses, by ordinal.
    pub servers: Vec<Server>,
    /// The current leader, if any.
    pub leader: Option<ServerName>,
    /// The unsealed standbys.
    pub standbys: Vec<ServerName>,
}

/// All records of a zone except the SOA, which is added with a serial number on publication.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Records {
    pub(crate) origin: Name,
    /// The name server that is named in the SOA.
    pub(crate) primary: Name,
    /// The mailbox that is named in the SOA.
    pub(crate) mailbox: Name,
    /// The records by name, including names that have none.
    pub(crate) names: BTreeMap<Name, Vec<Record>>,
}

/// One record of a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The TTL, in seconds.
    pub ttl: u32,
    /// The record data.
    pub data: Data,
}

/// The data of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Data {
    /// An A or AAAA record.
    Address(IpAddr),
    /// An NS record.
    NameServer(Name),
    /// SRV, with priority and weight 0, because the targets are unordered.
    Service {
        /// The target port.
        port: u16,
        /// The target host name.
        target: Name,
    },
}

impl fmt::Display for Data {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(IpAddr::V4(address)) => write!(f, "A {address}"),
            Self::Address(IpAddr::V6(address)) => write!(f, "AAAA {address}"),
            Self::NameServer(name) => write!(f, "NS {name}"),
            Self::Service { port, target } => write!(f, "SRV 0 0 {port} {target}"),
        }
    }
}

/// A record name exceeds the DNS length limit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the name {name} is longer than DNS allows; choose a shorter zone")]
pub struct NameTooLong {
    /// The name that is too long.
    pub name: String,
}

impl Records {
    /// Computes a cluster's records. A leader or standby that is not in `servers` has no address and is omitted.
    ///
    /// # Errors
    /// Returns [`NameTooLong`] if the zone's name leaves no room for the names in it.
    pub fn new(facts: &Facts) -> Result<Self, NameTooLong> {
        let zone = Namer { zone: facts.zone.as_str() };
        let mut records = Self {
            origin: absolute(facts.zone.as_str())?,
            primary: zone.name("ns")?,
            mailbox: zone.name("hostmaster")?,
            names: BTreeMap::new(),
        };
        let host = absolute(facts.host.as_str())?;
        let (primary, origin) = (records.primary.clone(), records.origin.clone());
        records.add(&origin, STEADY_TTL, Data::NameServer(primary.clone()));
        records.add(&primary, STEADY_TTL, Data::Address(facts.dns));
        records.add(&host, STEADY_TTL, Data::Address(facts.proxy.ip()));
        for name in facts.additional_hosts.iter().filter(|name| name.is_in(&facts.zone)) {
            records.add(&absolute(name.as_str())?, STEADY_TTL, Data::Address(facts.proxy.ip()));
        }
        let proxy = Data::Service { port: facts.proxy.port(), target: host };
        records.add(&zone.name("_vault._tcp")?, STEADY_TTL, proxy);
        for (server, address) in &facts.servers {
            let name = zone.name(server.as_str())?;
            records.add(&name, STEADY_TTL, Data::Address(address.ip()));
        }
        let (leader, standbys) = (facts.found(&facts.leader), facts.found(&facts.standbys));
        records.add_services(&zone, "servers", STEADY_TTL, facts.servers.iter())?;
        records.add_group(&zone, "active", &leader)?;
        records.add_group(&zone, "standby", &standbys)?;
        Ok(records)
    }

    /// Iterates over all records with their names, in DNS order.
    pub fn iter(&self) -> impl Iterator<Item = (&Name, &Record)> {
        self.names.iter().flat_map(|(name, records)| records.iter().map(move |r| (name, r)))
    }

    fn add(&mut self, name: &Name, ttl: u32, data: Data) {
        self.names.entry(name.clone()).or_default().push(Record { ttl, data });
    }

    /// Adds the address and SRV records of a group that changes with elections.
    fn add_group(
        &mut self,
        zone: &Namer<'_>,
        group: &str,
        servers: &[&Server],
    ) -> Result<(), NameTooLong> {
        let name = zone.name(group)?;
        self.names.entry(name.clone()).or_default();
        for (_, address) in servers {
            self.add(&name, MOVING_TTL, Data::Address(address.ip()));
        }
        self.add_services(zone, group, MOVING_TTL, servers.iter().copied())
    }

    fn add_services<'a>(
        &mut self,
        zone: &Namer<'_>,
        group: &str,
        ttl: u32,
        servers: impl Iterator<Item = &'a Server>,
    ) -> Result<(), NameTooLong> {
        let name = zone.name(&format!("_vault._tcp.{group}"))?;
        self.names.entry(name.clone()).or_default();
        for (server, address) in servers {
            let target = zone.name(server.as_str())?;
            self.add(&name, ttl, Data::Service { port: address.port(), target });
        }
        Ok(())
    }
}

/// A server and its API address.
pub type Server = (ServerName, SocketAddr);

impl Facts {
    /// Looks up the addresses of these servers, skipping unknown ones.
    fn found<'a>(&self, servers: impl IntoIterator<Item = &'a ServerName>) -> Vec<&Server> {
        let find = |server| self.servers.iter().find(|(name, _)| name == server);
        servers.into_iter().filter_map(find).collect()
    }
}

/// Builds names in a zone.
struct Namer<'a> {
    zone: &'a str,
}

impl Namer<'_> {
    fn name(&self, below: &str) -> Result<Name, NameTooLong> {
        absolute(&format!("{below}.{}", self.zone))
    }
}

/// Builds a fully qualified name. The parts are already validated, so only the length can be wrong.
fn absolute(text: &str) -> Result<Name, NameTooLong> {
    Name::from_ascii(format!("{text}.")).map_err(|_| NameTooLong { name: text.to_owned() })
}

#[cfg(test)]
pub(crate) mod tests {
    use vaultyard_model::ClusterName;

    use super::*;

    pub(crate) fn server(ordinal: u8) -> ServerName {
        ClusterName::new("vault").unwrap().server(ordinal)
    }

    pub(crate) fn facts() -> Facts {
        let at = |last: u8| SocketAddr::from(([127, 0, 0, last], 8200));
        Facts {
            zone: DnsName::new("vault.test").unwrap(),
            host: DnsName::new("vault.vault.test").unwrap(),
            additional_hosts: Vec::new(),
            dns: "127.0.0.10".parse().unwrap(),
            proxy: at(10),
            servers: vec![(server(0), at(11)), (server(1), at(12)), (server(2), at(13))],
            leader: Some(server(1)),
            standbys: vec![server(0), server(2)],
        }
    }

    fn shown(facts: &Facts) -> String {
        let records = Records::new(facts).unwrap();
        let line =
            |(name, record): (&Name, &Record)| format!("{name} {} {}\n", record.ttl, record.data);
        records.iter().map(line).collect()
    }

    #[test]
    fn a_cluster_has_these_records() {
        let expected = "\
vault.test. 30 NS ns.vault.test.
_vault._tcp.vault.test. 30 SRV 0 0 8200 vault.vault.test.
active.vault.test. 1 A 127.0.0.12
_vault._tcp.active.vault.test. 1 SRV 0 0 8200 vault-1.vault.test.
ns.vault.test. 30 A 127.0.0.10
_vault._tcp.servers.vault.test. 30 SRV 0 0 8200 vault-0.vault.test.
_vault._tcp.servers.vault.test. 30 SRV 0 0 8200 vault-1.vault.test.
_vault._tcp.servers.vault.test. 30 SRV 0 0 8200 vault-2.vault.test.
standby.vault.test. 1 A 127.0.0.11
standby.vault.test. 1 A 127.0.0.13
_vault._tcp.standby.vault.test. 1 SRV 0 0 8200 vault-0.vault.test.
_vault._tcp.standby.vault.test. 1 SRV 0 0 8200 vault-2.vault.test.
vault.vault.test. 30 A 127.0.0.10
vault-0.vault.test. 30 A 127.0.0.11
vault-1.vault.test. 30 A 127.0.0.12
vault-2.vault.test. 30 A 127.0.0.13
";
        assert_eq!(shown(&facts()), expected);
    }

    #[test]
    fn leader_names_exist_but_are_empty_without_a_leader() {
        let facts = Facts { leader: None, standbys: Vec::new(), ..facts() };
        let records = Records::new(&facts).unwrap();
        for name in ["active.vault.test.", "_vault._tcp.standby.vault.test."] {
            let name = Name::from_ascii(name).unwrap();
            assert_eq!(records.names.get(&name), Some(&Vec::new()), "{name}");
        }
    }

    #[test]
    fn an_additional_host_has_a_record_if_it_is_in_the_zone() {
        let names = ["secrets.vault.test", "example.org"].map(|it| DnsName::new(it).unwrap());
        let shown = shown(&Facts { additional_hosts: names.into(), ..facts() });
        assert!(shown.contains("secrets.vault.test. 30 A 127.0.0.10\n"), "{shown}");
        assert!(!shown.contains("example.org"), "{shown}");
    }

    #[test]
    fn an_unknown_leader_has_no_address() {
        let facts = Facts { leader: Some(server(7)), ..facts() };
        assert!(!shown(&facts).contains("active.vault.test. 1 A"));
    }

    #[test]
    fn an_ipv6_server_has_an_aaaa_record() {
        let mut facts = facts();
        facts.servers = vec![(server(0), "[::1]:8200".parse().unwrap())];
        assert!(shown(&facts).contains("vault-0.vault.test. 30 AAAA ::1\n"));
    }

    #[test]
    fn a_zone_name_that_is_too_long_is_an_error() {
        let label = "a".repeat(61);
        let zone = DnsName::new(&[label.as_str(); 4].join(".")).unwrap();
        let facts = Facts { host: zone.clone(), zone, ..facts() };
        let error = Records::new(&facts).unwrap_err();
        assert!(error.to_string().contains("choose a shorter zone"), "{error}");
    }
}
