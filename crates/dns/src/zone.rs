//! An index of a zone's records for answering queries, rebuilt on each change. No I/O.

use std::collections::HashMap;
use std::net::IpAddr;

use hickory_proto::rr::rdata::{NS, SOA, SRV};
use hickory_proto::rr::{self, Name, RData, RecordType};

use crate::records::{Data, MOVING_TTL, Records, STEADY_TTL};

/// The SOA refresh interval, in seconds. There are no secondaries to use it.
const REFRESH: i32 = 30;
/// The SOA retry interval, in seconds.
const RETRY: i32 = 5;
/// The SOA expiry, in seconds.
const EXPIRE: i32 = 3_600;

/// A zone under one serial number.
#[derive(Debug)]
pub struct Zone {
    records: Records,
    serial: u32,
    /// The SOA for negative answers.
    denial: [rr::Record; 1],
    nodes: HashMap<Name, Node>,
}

/// The record sets of one name. Empty for an empty non-terminal.
#[derive(Debug, Default)]
struct Node {
    sets: Vec<Set>,
}

/// All records of one name and type.
#[derive(Debug)]
pub(crate) struct Set {
    kind: RecordType,
    /// The answer section.
    pub(crate) answers: Vec<rr::Record>,
    /// The addresses of the target names, which save the client a query.
    pub(crate) additionals: Vec<rr::Record>,
}

/// The result of a lookup.
#[derive(Debug)]
pub(crate) enum LookupResult<'a> {
    /// The matching record set.
    Set(&'a Set),
    /// The name has no records of this type. The SOA sets the negative caching TTL.
    NoData(&'a [rr::Record]),
    /// Neither the name nor any name below it exists (RFC 8020).
    NoName(&'a [rr::Record]),
    /// The name is outside this zone.
    NotOurs,
}

/// Returns the next serial number, wrapping around as in RFC 1982.
pub fn next_serial(serial: u32) -> u32 {
    serial.wrapping_add(1)
}

impl Zone {
    /// Builds a zone from these records.
    pub fn new(records: Records, serial: u32) -> Self {
        let mut nodes = nodes(&records);
        let (primary, mailbox) = (records.primary.clone(), records.mailbox.clone());
        // The minimum is the negative caching TTL (RFC 2308). Keep it as short as that of the names that change with
        // an election.
        let soa = SOA::new(primary, mailbox, serial, REFRESH, RETRY, EXPIRE, MOVING_TTL);
        let record =
            |ttl| rr::Record::from_rdata(records.origin.clone(), ttl, RData::SOA(soa.clone()));
        let answers = vec![record(STEADY_TTL)];
        let apex = nodes.entry(records.origin.clone()).or_default();
        apex.sets.insert(0, Set { kind: RecordType::SOA, answers, additionals: Vec::new() });
        let denial = [record(STEADY_TTL.min(MOVING_TTL))];
        Self { records, serial, denial, nodes }
    }

    /// Returns the next version of the zone, or `None` if the records are unchanged.
    pub fn changed(&self, records: Records) -> Option<Self> {
        (records != self.records).then(|| Self::new(records, next_serial(self.serial)))
    }

    /// Returns the records.
    pub fn records(&self) -> &Records {
        &self.records
    }

    /// Returns the SOA serial number.
    pub fn serial(&self) -> u32 {
        self.serial
    }

    /// Looks up a name and type. An ANY query gets one set (RFC 8482, section 4.1), which shows that the name exists
    /// without enabling amplification attacks.
    pub(crate) fn find(&self, name: &Name, kind: RecordType) -> LookupResult<'_> {
        if !self.records.origin.zone_of(name) {
            return LookupResult::NotOurs;
        }
        let Some(node) = self.nodes.get(name) else {
            return LookupResult::NoName(&self.denial);
        };
        let wanted = |set: &&Set| kind == RecordType::ANY || set.kind == kind;
        node.sets.iter().find(wanted).map_or(LookupResult::NoData(&self.denial), LookupResult::Set)
    }
}

fn nodes(records: &Records) -> HashMap<Name, Node> {
    let mut nodes: HashMap<Name, Node> = HashMap::new();
    for name in records.names.keys() {
        nodes.insert(name.clone(), Node { sets: sets(name, records) });
    }
    // A name exists when one below it does.
    for name in records.names.keys() {
        let mut above = name.base_name();
        while records.origin.zone_of(&above) {
            nodes.entry(above.clone()).or_default();
            above = above.base_name();
        }
    }
    nodes
}

fn sets(name: &Name, records: &Records) -> Vec<Set> {
    let mut sets: Vec<Set> = Vec::new();
    for record in records.names.get(name).into_iter().flatten() {
        let data = rdata(&record.data);
        let kind = data.record_type();
        let answer = rr::Record::from_rdata(name.clone(), record.ttl, data);
        let additionals = addresses_of_target(&record.data, records);
        match sets.iter_mut().find(|set| set.kind == kind) {
            Some(set) => {
                set.answers.push(answer);
                set.additionals.extend(additionals);
            }
            None => sets.push(Set { kind, answers: vec![answer], additionals }),
        }
    }
    sets.iter_mut().for_each(Set::share_ttl);
    sets
}

impl Set {
    /// Gives all records of the set the shortest TTL, because they must share one (RFC 2181, section 5.2).
    fn share_ttl(&mut self) {
        let shortest = self.answers.iter().map(|record| record.ttl).min().unwrap_or_default();
        self.answers.iter_mut().for_each(|record| record.ttl = shortest);
    }
}

fn addresses_of_target(data: &Data, records: &Records) -> Vec<rr::Record> {
    let (Data::NameServer(target) | Data::Service { target, .. }) = data else {
        return Vec::new();
    };
    let all = records.names.get(target).into_iter().flatten();
    let addresses = all.filter(|record| matches!(record.data, Data::Address(_)));
    let whole = |record: &crate::records::Record| {
        rr::Record::from_rdata(target.clone(), record.ttl, rdata(&record.data))
    };
    addresses.map(whole).collect()
}

fn rdata(data: &Data) -> RData {
    match data {
        Data::Address(IpAddr::V4(address)) => RData::A((*address).into()),
        Data::Address(IpAddr::V6(address)) => RData::AAAA((*address).into()),
        Data::NameServer(name) => RData::NS(NS(name.clone())),
        Data::Service { port, target } => RData::SRV(SRV::new(0, 0, *port, target.clone())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Facts;
    use crate::records::tests::facts;

    fn zone() -> Zone {
        Zone::new(Records::new(&facts()).unwrap(), 7)
    }

    /// `set`, `no data`, `no name` or `not ours`.
    fn found(zone: &Zone, name: &str, kind: RecordType) -> &'static str {
        match zone.find(&Name::from_ascii(name).unwrap(), kind) {
            LookupResult::Set(_) => "set",
            LookupResult::NoData(_) => "no data",
            LookupResult::NoName(_) => "no name",
            LookupResult::NotOurs => "not ours",
        }
    }

    #[test]
    fn each_name_has_exactly_one_classification() {
        let zone = zone();
        for (name, kind, expected) in [
            ("vault.test.", RecordType::SOA, "set"),
            ("vault.test.", RecordType::NS, "set"),
            ("VAULT.Test.", RecordType::NS, "set"),
            ("vault.test.", RecordType::A, "no data"),
            ("vault-0.vault.test.", RecordType::A, "set"),
            ("vault-0.vault.test.", RecordType::AAAA, "no data"),
            ("vault-0.vault.test.", RecordType::ANY, "set"),
            ("_vault._tcp.vault.test.", RecordType::SRV, "set"),
            ("_tcp.vault.test.", RecordType::SRV, "no data"),
            ("_tcp.vault.test.", RecordType::ANY, "no data"),
            ("servers.vault.test.", RecordType::A, "no data"),
            ("vault-9.vault.test.", RecordType::A, "no name"),
            ("x.vault-0.vault.test.", RecordType::A, "no name"),
            ("*.vault.test.", RecordType::A, "no name"),
            ("test.", RecordType::NS, "not ours"),
            (".", RecordType::NS, "not ours"),
            ("myvault.test.", RecordType::A, "not ours"),
            ("vault.test.example.", RecordType::A, "not ours"),
        ] {
            assert_eq!(found(&zone, name, kind), expected, "{name} {kind}");
        }
    }

    #[test]
    fn the_serial_changes_only_when_the_records_change() {
        let zone = zone();
        assert!(zone.changed(Records::new(&facts()).unwrap()).is_none());
        let other = Facts { leader: None, ..facts() };
        let changed = zone.changed(Records::new(&other).unwrap()).unwrap();
        assert_eq!(changed.serial(), 8);
    }

    #[test]
    fn the_serial_wraps_around() {
        // RFC 1982, section 3.2: `later` is greater when it is less than half the circle ahead.
        let greater = |later: u32, earlier: u32| later.wrapping_sub(earlier) < 1 << 31;
        for serial in [0, 1, u32::MAX / 2, u32::MAX - 1, u32::MAX] {
            assert_ne!(next_serial(serial), serial);
            assert!(greater(next_serial(serial), serial), "{serial}");
        }
    }

    #[test]
    fn a_record_set_uses_its_shortest_ttl() {
        // A host named `active` gets both the proxy's address and the leader's.
        let host = vaultyard_model::DnsName::new("active.vault.test").unwrap();
        let zone = Zone::new(Records::new(&Facts { host, ..facts() }).unwrap(), 1);
        let name = Name::from_ascii("active.vault.test.").unwrap();
        let LookupResult::Set(set) = zone.find(&name, RecordType::A) else { panic!("no set") };
        assert_eq!(set.answers.iter().map(|record| record.ttl).collect::<Vec<_>>(), [1, 1]);
    }
}
