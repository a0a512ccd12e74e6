//! Queries all authoritative servers of a zone. A record counts as published only when all of them have it, because
//! resolvers and CAs may query any of them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hickory_proto::op::ResponseCode;
use hickory_proto::rr::{Name, RData, RecordType};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use vaultyard_model::address::Host;
use vaultyard_model::port::zone::{DnsZone, RecordKind, RecordName};
use vaultyard_model::{Address, DnsName, chain};

use super::exchange::Peer;
use super::rfc2136::question;
use super::wire;

/// The initial poll interval, which doubles after each poll.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// The authoritative name servers of one zone.
#[derive(Clone)]
pub struct NameServers {
    /// The zone that the servers are authoritative for.
    pub zone: Arc<dyn DnsZone>,
    /// One known name server, used to discover the others.
    pub first: Option<Address>,
    /// All name servers. If empty, they come from the provider or the zone's NS records.
    pub listed: Vec<Address>,
    /// A name in the zone.
    pub below: DnsName,
}

/// One name server's answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The name server's address.
    pub server: Address,
    /// The record values, sorted, or the error.
    pub values: Result<BTreeSet<String>, String>,
}

impl NameServers {
    /// Queries every name server.
    pub async fn ask(&self, name: &RecordName, kind: RecordKind) -> Vec<Answer> {
        let mut asked = JoinSet::new();
        for (place, server) in self.all().await.into_iter().enumerate() {
            let name = name.clone();
            asked.spawn(async move {
                let values = values(&server, &name, kind).await;
                (place, Answer { server, values })
            });
        }
        let mut answers = asked.join_all().await;
        answers.sort_by_key(|(place, _)| *place);
        answers.into_iter().map(|(_, answer)| answer).collect()
    }

    /// Waits until the answer of every name server satisfies `holds`, for at most `patience`.
    ///
    /// # Errors
    /// On timeout, returns the first answer that does not.
    pub async fn agree(
        &self,
        name: &RecordName,
        kind: RecordKind,
        time_limit: Duration,
        holds: impl Fn(&BTreeSet<String>) -> bool,
    ) -> Result<(), Answer> {
        let (deadline, mut pause) = (Instant::now() + time_limit, FIRST_PAUSE);
        loop {
            let answers = self.ask(name, kind).await;
            let lacks = |answer: &Answer| !answer.values.as_ref().is_ok_and(&holds);
            let Some(lacking) = answers.into_iter().find(lacks) else { return Ok(()) };
            if Instant::now() + pause > deadline {
                return Err(lacking);
            }
            sleep(pause).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    /// Returns a copy with the list of name servers cached.
    pub async fn known(&self) -> Self {
        Self { listed: self.all().await, ..self.clone() }
    }

    async fn all(&self) -> Vec<Address> {
        if !self.listed.is_empty() {
            return self.listed.clone();
        }
        if let Ok(Some(known)) = self.zone.name_servers().await {
            return known;
        }
        let Some(first) = &self.first else { return Vec::new() };
        let found = self.named_by_the_zone(first).await.unwrap_or_default();
        // If the zone lists none, use the known server.
        if found.is_empty() { vec![first.clone()] } else { found }
    }

    /// Returns the servers in the zone's NS records, using glue addresses where present.
    async fn named_by_the_zone(&self, first: &Address) -> Option<Vec<Address>> {
        let peer = Peer { server: first, key: None };
        let mut name = Name::from_ascii(format!("{}.", self.below)).ok()?;
        let answer = loop {
            let answer = peer.ask(&question(&name, RecordType::NS)).await.ok()?;
            if answer.answers.iter().any(|it| it.record_type() == RecordType::NS) {
                break answer;
            }
            if name.num_labels() < 2 {
                return None;
            }
            name = name.base_name();
        };
        let targets = answer.answers.iter().filter_map(|record| match &record.data {
            RData::NS(target) => Some(&target.0),
            _ => None,
        });
        let address = |target: &Name| {
            let beside = answer.additionals.iter().filter(|record| record.name == *target);
            let beside = beside.filter_map(|record| record.data.ip_addr()).next();
            let host = match beside {
                Some(address) => Host::Ip(address),
                None => Host::Name(DnsName::new(&wire::plain(target)).ok()?),
            };
            Some(Address { host, port: 53 })
        };
        Some(targets.filter_map(address).collect())
    }
}

/// Queries one authoritative server for a record's values.
///
/// # Errors
/// Fails if the server does not return an authoritative answer.
pub async fn values(
    server: &Address,
    name: &RecordName,
    kind: RecordKind,
) -> Result<BTreeSet<String>, String> {
    let question = question(&wire::name(name)?, wire::kind(kind));
    let answer = Peer { server, key: None }.ask(&question).await.map_err(|error| chain(&error))?;
    match answer.metadata.response_code {
        ResponseCode::NoError | ResponseCode::NXDomain if answer.metadata.authoritative => {}
        ResponseCode::NoError | ResponseCode::NXDomain => {
            return Err("it is not authoritative for the zone".to_owned());
        }
        code => return Err(code.to_string()),
    }
    let sets = wire::sets(&answer.answers);
    let found = sets.into_iter().find(|set| set.kind == kind && set.name == *name);
    Ok(found.map(|set| set.values).unwrap_or_default())
}
