//! Manages a zone through dynamic updates (RFC 2136), on servers such as BIND, Knot or Windows DNS.
//!
//! A change is one atomic message with prerequisites, so concurrent writers cannot interleave.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use hickory_proto::op::{Edns, Message, OpCode, Query, ResponseCode};
use hickory_proto::rr::{DNSClass, Name, Record, RecordType, TSigner};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};
use vaultyard_model::{Address, DnsName, chain};

use super::exchange::{ExchangeError, Peer, serial};
use super::wire;

/// The advertised UDP payload size. It avoids fragmentation on common networks.
const MAX_DATAGRAM: u16 = 1_232;

/// The zone that contains a given name, on a server with dynamic updates.
pub struct Rfc2136 {
    server: Address,
    key: Option<TSigner>,
    below: DnsName,
    clock: Arc<dyn Clock>,
    /// The cached zone and its serial number.
    known: Mutex<Option<(u32, Arc<[RecordSet]>)>>,
}

impl Rfc2136 {
    /// Creates a client for the zone that contains `below`. Requests are signed with `key`.
    pub fn new(
        server: Address,
        key: Option<TSigner>,
        below: DnsName,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { server, key, below, clock, known: Mutex::default() }
    }

    /// Returns the zone's name and serial number.
    ///
    /// # Errors
    /// Returns [`ZoneError`], which is `Fatal` if the server is not authoritative for the name.
    pub async fn origin(&self) -> Result<(Name, u32), ZoneError> {
        let mut name = Name::from_ascii(format!("{}.", self.below))
            .map_err(|error| ZoneError::Fatal(error.to_string()))?;
        loop {
            let answer = self.peer().ask(&question(&name, RecordType::SOA)).await.map_err(lost)?;
            if let Some(serial) = serial(&answer).filter(|_| answer.metadata.authoritative) {
                return Ok((name, serial));
            }
            let code = answer.metadata.response_code;
            let goes_on = matches!(
                code,
                ResponseCode::NoError | ResponseCode::NXDomain | ResponseCode::Refused
            );
            if !goes_on || name.num_labels() < 2 {
                let what =
                    format!("{} is not authoritative for {} ({code})", self.server, self.below);
                return Err(if code == ResponseCode::ServFail {
                    ZoneError::Retryable(what)
                } else {
                    ZoneError::Fatal(what)
                });
            }
            name = name.base_name();
        }
    }

    fn peer(&self) -> Peer<'_> {
        Peer { server: &self.server, key: self.key.as_ref() }
    }

    async fn transfer(&self, origin: &Name) -> Result<Arc<[RecordSet]>, ZoneError> {
        let mut question = question(origin, RecordType::AXFR);
        question.edns = None;
        let messages = self.peer().transfer(question, self.clock.now()).await.map_err(lost)?;
        let refused = messages.iter().map(|it| it.metadata.response_code);
        if let Some(code) = refused.into_iter().find(|code| *code != ResponseCode::NoError) {
            let zone = wire::plain(origin);
            return Err(ZoneError::Fatal(format!(
                "{} refused to transfer the zone {zone} ({code}); allow AXFR for this key or address",
                self.server
            )));
        }
        let records: Vec<_> = messages.iter().flat_map(|it| &it.answers).collect();
        let whole = records.len() > 1
            && [records.first(), records.last()]
                .iter()
                .all(|it| it.is_some_and(|it| it.record_type() == RecordType::SOA));
        if !whole {
            return Err(ZoneError::Retryable(format!("{} sent an incomplete zone", self.server)));
        }
        Ok(wire::sets(records).into())
    }
}

/// Builds a non-recursive query.
pub(super) fn question(name: &Name, kind: RecordType) -> Message {
    let mut query = Query::new();
    query.set_name(name.clone()).set_query_type(kind).set_query_class(DNSClass::IN);
    let mut message = Message::query();
    message.metadata.recursion_desired = false;
    message.add_query(query);
    let mut edns = Edns::new();
    edns.set_max_payload(MAX_DATAGRAM);
    message.edns = Some(edns);
    message
}

fn lost(error: ExchangeError) -> ZoneError {
    ZoneError::Retryable(chain(&error))
}

#[async_trait]
impl DnsZone for Rfc2136 {
    async fn records(&self) -> Result<Arc<[RecordSet]>, ZoneError> {
        let (origin, serial) = self.origin().await?;
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some((_, records)) = known.filter(|(at, _)| *at == serial) {
            return Ok(records);
        }
        let records = self.transfer(&origin).await?;
        // The transfer may be newer than `serial`. That only causes one extra transfer.
        let known = Some((serial, records.clone()));
        *self.known.lock().unwrap_or_else(PoisonError::into_inner) = known;
        Ok(records)
    }

    async fn named(&self, name: &RecordName) -> Result<Vec<RecordSet>, ZoneError> {
        let owner = wire::name(name).map_err(ZoneError::Fatal)?;
        let mut sets = Vec::new();
        for kind in RecordKind::ALL {
            let question = question(&owner, wire::kind(kind));
            let answer = self.peer().ask(&question).await.map_err(lost)?;
            match answer.metadata.response_code {
                ResponseCode::NoError => {}
                ResponseCode::NXDomain => return Ok(Vec::new()),
                code => {
                    let what = format!("cannot look up {name} on {} ({code})", self.server);
                    return Err(ZoneError::Retryable(what));
                }
            }
            // A CNAME is returned for every query type, and its target's records have another name.
            let found = wire::sets(&answer.answers).into_iter();
            sets.extend(found.filter(|set| set.name == *name && set.kind == kind));
        }
        Ok(sets)
    }

    async fn change(&self, change: &ZoneChange) -> Result<(), ZoneError> {
        if change.is_empty() {
            return Ok(());
        }
        let (origin, _) = self.origin().await?;
        let message = update(&origin, change).map_err(ZoneError::Fatal)?;
        let answer = self.peer().transact(message, self.clock.now()).await.map_err(lost)?;
        let code = answer.metadata.response_code;
        let server = &self.server;
        Err(match code {
            ResponseCode::NoError => return Ok(()),
            ResponseCode::YXDomain
            | ResponseCode::YXRRSet
            | ResponseCode::NXRRSet
            | ResponseCode::NXDomain => ZoneError::Moved(format!(
                "{server} rejected the update ({code}): another client changed the records"
            )),
            ResponseCode::ServFail => {
                ZoneError::Retryable(format!("the update failed on {server} ({code})"))
            }
            _ => ZoneError::Fatal(format!(
                "{server} refused the update ({code}); allow updates for this key, and check both clocks"
            )),
        })
    }
}

/// Builds the UPDATE message for a change.
fn update(origin: &Name, change: &ZoneChange) -> Result<Message, String> {
    let mut message = question(origin, RecordType::SOA);
    message.metadata.op_code = OpCode::Update;
    message.edns = None;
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
