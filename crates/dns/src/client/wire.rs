//! Converts record sets to and from DNS message records. No I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr};

use hickory_proto::op::Message;
use hickory_proto::rr::rdata::{CNAME, TXT};
use hickory_proto::rr::{Name, RData, Record, RecordType};
use vaultyard_model::port::zone::{RecordKind, RecordName, RecordSet};

/// The maximum length of a string in a TXT record (RFC 1035, section 3.3).
const LONGEST_PART: usize = 255;

/// Converts a name for use in a message. Every valid `RecordName` fits.
pub(crate) fn name(name: &RecordName) -> Result<Name, String> {
    Name::from_ascii(format!("{name}.")).map_err(|error| format!("{name}: {error}"))
}

pub(super) fn kind(kind: RecordKind) -> RecordType {
    match kind {
        RecordKind::A => RecordType::A,
        RecordKind::Aaaa => RecordType::AAAA,
        RecordKind::Cname => RecordType::CNAME,
        RecordKind::Txt => RecordType::TXT,
    }
}

/// Returns the records of a set.
pub(crate) fn records(set: &RecordSet) -> Result<Vec<Record>, String> {
    let owner = name(&set.name)?;
    let record = |value: &String| {
        let data = data(set.kind, value).ok_or_else(|| {
            format!("{} is not a valid value for a record of type {}", quoted(value), set.kind)
        })?;
        Ok(Record::from_rdata(owner.clone(), set.ttl, data))
    };
    set.values.iter().map(record).collect()
}

fn quoted(value: &str) -> String {
    format!("{value:?}")
}

fn data(kind: RecordKind, value: &str) -> Option<RData> {
    Some(match kind {
        RecordKind::A => RData::A(value.parse::<Ipv4Addr>().ok()?.into()),
        RecordKind::Aaaa => RData::AAAA(value.parse::<Ipv6Addr>().ok()?.into()),
        RecordKind::Cname => RData::CNAME(CNAME(name(&RecordName::new(value).ok()?).ok()?)),
        RecordKind::Txt => {
            let parts = value.as_bytes().chunks(LONGEST_PART);
            let parts: Vec<_> = if value.is_empty() { vec![&[][..]] } else { parts.collect() };
            RData::TXT(TXT::try_new(parts.into_iter()).ok()?)
        }
    })
}

/// Returns a record's type and value, if the type is supported.
fn value(data: &RData) -> Option<(RecordKind, String)> {
    Some(match data {
        RData::A(address) => (RecordKind::A, address.0.to_string()),
        RData::AAAA(address) => (RecordKind::Aaaa, address.0.to_string()),
        RData::CNAME(target) => (RecordKind::Cname, plain(&target.0)),
        RData::TXT(text) => {
            (RecordKind::Txt, String::from_utf8_lossy(&text.txt_data.concat()).into_owned())
        }
        _ => return None,
    })
}

/// Returns a name in lower case, without the trailing dot.
pub(super) fn plain(name: &Name) -> String {
    name.to_ascii().trim_end_matches('.').to_ascii_lowercase()
}

/// Returns whether the record has this name.
pub(super) fn is_at(record: &Record, name: &RecordName) -> bool {
    plain(&record.name) == name.as_str()
}

/// Describes the delegation, if the response refers to the name servers of a zone below `origin`.
pub(super) fn delegation(response: &Message, origin: &RecordName) -> Option<String> {
    let mut records = response.authorities.iter().filter(|_| !response.metadata.authoritative);
    records.find_map(|record| {
        let RData::NS(server) = &record.data else { return None };
        let child = RecordName::new(&plain(&record.name)).ok()?;
        (child != *origin && child.is_in(origin))
            .then(|| format!("{child} is delegated to the name server {}", plain(&server.0)))
    })
}

/// Groups records of supported types into sorted sets. Skips names that Vaultyard could not have written.
pub(crate) fn sets<'a>(records: impl IntoIterator<Item = &'a Record>) -> Vec<RecordSet> {
    let mut sets: BTreeMap<(RecordName, RecordKind), (u32, BTreeSet<String>)> = BTreeMap::new();
    for record in records {
        let Some((kind, value)) = value(&record.data) else { continue };
        let Ok(name) = RecordName::new(&plain(&record.name)) else { continue };
        let (ttl, values) = sets.entry((name, kind)).or_insert((record.ttl, BTreeSet::new()));
        *ttl = record.ttl.min(*ttl);
        values.insert(value);
    }
    let set = |((name, kind), (ttl, values))| RecordSet { name, kind, ttl, values };
    sets.into_iter().map(set).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_sets_round_trip() {
        let set = |name: &str, kind, values: &[&str]| RecordSet {
            name: RecordName::new(name).unwrap(),
            kind,
            ttl: 60,
            values: values.iter().map(|it| (*it).to_owned()).collect(),
        };
        let long = "x".repeat(600);
        let all = [
            set("*.example.com", RecordKind::Cname, &["vault.example.com"]),
            set("_acme-challenge.example.com", RecordKind::Txt, &["", "a \"b\" \\ c", &long]),
            set("vault.example.com", RecordKind::A, &["10.0.0.1", "10.0.0.2"]),
            set("vault.example.com", RecordKind::Aaaa, &["2001:db8::1"]),
        ];
        let records: Vec<_> = all.iter().flat_map(|set| super::records(set).unwrap()).collect();
        assert_eq!(sets(&records), all);
        assert!(
            super::records(&set("a.b", RecordKind::A, &["::1"])).unwrap_err().contains("type A")
        );
    }
}
