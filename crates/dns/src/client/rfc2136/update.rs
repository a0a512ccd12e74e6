//! Builds UPDATE messages (RFC 2136, section 2). No I/O.

use std::collections::BTreeSet;

use hickory_proto::op::{Message, OpCode};
use hickory_proto::rr::{DNSClass, Name, Record, RecordType};
use vaultyard_model::port::zone::{RecordKind, RecordSet, ZoneChange};

use crate::client::exchange::question;
use crate::client::wire;

fn empty(origin: &Name) -> Message {
    let mut message = question(origin, RecordType::SOA);
    message.metadata.op_code = OpCode::Update;
    message.edns = None;
    message
}

/// Builds an update that changes nothing, and fails with NXDOMAIN unless the name has records (section 2.4.4).
pub(super) fn name_is_in_use(origin: &Name, name: Name) -> Message {
    let mut record = Record::update0(name, 0, RecordType::ANY);
    record.dns_class = DNSClass::ANY;
    let mut message = empty(origin);
    message.answers.push(record);
    message
}

/// Builds the UPDATE message for a change.
pub(super) fn change(origin: &Name, change: &ZoneChange) -> Result<Message, String> {
    let mut message = empty(origin);
    let none = |owner: Name, kind| {
        let mut record = Record::update0(owner, 0, kind);
        record.dns_class = DNSClass::NONE;
        record
    };
    let key = |set: &RecordSet| (set.name.clone(), set.kind);
    let going: BTreeSet<_> = change.remove.iter().map(key).collect();
    for set in &change.remove {
        // Prerequisite: the set has exactly these records (section 2.4.2).
        for mut record in wire::records(set)? {
            record.ttl = 0;
            message.answers.push(record);
        }
    }
    for set in &change.add {
        let owner = wire::name(&set.name)?;
        if !going.contains(&key(set)) {
            message.answers.push(none(owner.clone(), wire::kind(set.kind)));
        }
        // Servers silently ignore additions that conflict with a CNAME (section 3.4.2.2).
        let name_goes = change.remove.iter().any(|other| other.name == set.name);
        if set.kind == RecordKind::Cname && !name_goes {
            message.answers.push(none(owner, RecordType::ANY));
        } else if set.kind != RecordKind::Cname
            && !going.contains(&(set.name.clone(), RecordKind::Cname))
        {
            message.answers.push(none(owner, RecordType::CNAME));
        }
    }
    for set in &change.remove {
        let mut record = Record::update0(wire::name(&set.name)?, 0, wire::kind(set.kind));
        record.dns_class = DNSClass::ANY;
        message.authorities.push(record);
    }
    for set in &change.add {
        message.authorities.extend(wire::records(set)?);
    }
    Ok(message)
}
