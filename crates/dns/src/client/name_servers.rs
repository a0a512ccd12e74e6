//! Queries all authoritative servers of a zone. A record counts as published only when all of them have it, because
//! resolvers and CAs may query any of them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hickory_proto::op::{Message, ResponseCode};
use hickory_proto::rr::{Name, RData, RecordType};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use vaultyard_model::address::Host;
use vaultyard_model::port::zone::{DnsZone, RecordKind, RecordName, ZoneError};
use vaultyard_model::{Address, DnsName, chain};

use super::exchange::{ExchangeError, Peer, question};
use super::tsig::Signer;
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
    /// The key of the zone's updates, which may select a view of the zone.
    pub signer: Option<Signer>,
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
    /// Queries every name server. If an answer does not satisfy `holds`, the server is queried again with the key,
    /// because this machine may see another view of the zone than the one that the key updates.
    pub async fn ask(
        &self,
        name: &RecordName,
        kind: RecordKind,
        holds: impl Fn(&BTreeSet<String>) -> bool,
    ) -> Vec<Answer> {
        let mut answers = ask_each(self.all().await, None, name, kind).await;
        let holds = |answer: &Answer| answer.values.as_ref().is_ok_and(&holds);
        if let Some(signer) = &self.signer {
            let lacking = answers.iter().filter(|it| !holds(it)).map(|it| it.server.clone());
            let signed = ask_each(lacking.collect(), Some(signer), name, kind).await;
            for signed in signed.into_iter().filter(|it| it.values.is_ok()) {
                let same = answers.iter_mut().filter(|it| it.server == signed.server);
                same.for_each(|answer| answer.values.clone_from(&signed.values));
            }
        }
        answers
    }

    /// Waits until the answer of every name server satisfies `holds`, for at most `time_limit`.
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
            let answers = self.ask(name, kind, &holds).await;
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

    /// Returns the name servers of another zone at the same provider. Of the listed servers, only those that host it count.
    ///
    /// # Errors
    /// Fails if the zone cannot be found.
    pub async fn for_zone(&self, zone: Arc<dyn DnsZone>) -> Result<Self, ZoneError> {
        let origin = zone.origin().await?;
        let mut servers = Self { zone, ..self.clone() };
        if self.zone.origin().await.ok().as_ref() != Some(&origin) {
            servers.listed.clear();
            for server in &self.listed {
                // A server that does not respond may well host the zone, so it is still waited for.
                let answer = self.query(server, &origin, RecordType::SOA).await;
                if answer.is_none_or(|it| it.metadata.authoritative && !it.answers.is_empty()) {
                    servers.listed.push(server.clone());
                }
            }
        }
        Ok(servers.known().await)
    }

    /// Describes the delegation, if the zone's first name server refers queries for this name to another zone.
    pub async fn delegation(&self, name: &RecordName) -> Option<String> {
        let answer = self.query(self.all().await.first()?, name, RecordType::TXT).await?;
        if answer.metadata.authoritative {
            return None;
        }
        wire::delegation(&answer, &self.zone.origin().await.ok()?)
    }

    async fn query(
        &self,
        server: &Address,
        name: &RecordName,
        kind: RecordType,
    ) -> Option<Message> {
        let question = question(&wire::name(name).ok()?, kind);
        match (Peer { server, signer: self.signer.as_ref() }).ask(&question).await {
            // A secondary server need not have the key.
            Err(ExchangeError::Rejected { .. }) => {
                Peer { server, signer: None }.ask(&question).await.ok()
            }
            answer => answer.ok(),
        }
    }

    pub(super) async fn all(&self) -> Vec<Address> {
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
        let answer = self.query(first, &self.zone.origin().await.ok()?, RecordType::NS).await?;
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

/// Queries these servers concurrently, and returns their answers in the same order.
async fn ask_each(
    servers: Vec<Address>,
    signer: Option<&Signer>,
    name: &RecordName,
    kind: RecordKind,
) -> Vec<Answer> {
    let mut asked = JoinSet::new();
    for (place, server) in servers.into_iter().enumerate() {
        let (name, signer) = (name.clone(), signer.cloned());
        asked.spawn(async move {
            let values =
                values_from(Peer { server: &server, signer: signer.as_ref() }, &name, kind).await;
            (place, Answer { server, values })
        });
    }
    let mut answers = asked.join_all().await;
    answers.sort_by_key(|(place, _)| *place);
    answers.into_iter().map(|(_, answer)| answer).collect()
}

/// Queries one authoritative server for a record's values, as any client would.
///
/// # Errors
/// Fails if the server does not return an authoritative answer.
pub async fn values(
    server: &Address,
    name: &RecordName,
    kind: RecordKind,
) -> Result<BTreeSet<String>, String> {
    values_from(Peer { server, signer: None }, name, kind).await
}

async fn values_from(
    peer: Peer<'_>,
    name: &RecordName,
    kind: RecordKind,
) -> Result<BTreeSet<String>, String> {
    let question = question(&wire::name(name)?, wire::kind(kind));
    let answer = peer.ask(&question).await.map_err(|error| chain(&error))?;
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
