//! Manages a zone through dynamic updates (RFC 2136), on servers such as BIND, Knot or Windows DNS.
//!
//! A change is one atomic message with prerequisites, so concurrent writers cannot interleave.

mod update;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use hickory_proto::op::{Message, ResponseCode};
use hickory_proto::rr::{Name, RData, RecordType};
use tokio::time::Instant;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};
use vaultyard_model::{Address, DnsName, chain};

use super::exchange::{ExchangeError, Peer, question};
use super::tsig::{Key, Signer};
use super::wire;

/// How long a transfer is reused while the serial number is unchanged. PowerDNS can be edited without changing it.
const MAX_AGE: Duration = Duration::from_secs(600);

/// The zone that contains a given name, on a server with dynamic updates.
pub struct Rfc2136 {
    server: Address,
    signer: Option<Signer>,
    below: RecordName,
    cached: Mutex<Option<CachedZone>>,
}

struct CachedZone {
    soa: Soa,
    at: Instant,
    records: Arc<[RecordSet]>,
}

/// The name and serial number of a zone.
#[derive(PartialEq, Eq)]
struct Soa {
    origin: RecordName,
    serial: u32,
}

impl Rfc2136 {
    /// Creates a client for the zone that contains `below`. Requests are signed with `key`.
    pub fn new(server: Address, key: Option<Key>, below: DnsName, clock: Arc<dyn Clock>) -> Self {
        let signer = key.map(|key| Signer { key, clock });
        Self { server, signer, below: RecordName::from_host(&below), cached: Mutex::default() }
    }

    /// Finds the closest zone that contains the name, by querying the name and each of its ancestors.
    async fn soa(&self) -> Result<Soa, ZoneError> {
        let (server, mut referral) = (&self.server, None);
        for origin in self.below.ancestors() {
            let answer = self.ask(&origin, RecordType::SOA).await?;
            // The answer for an alias, such as a wildcard CNAME, may end in the SOA of another name.
            let mut own = answer.answers.iter().filter(|it| wire::is_at(it, &origin));
            let serial = own.find_map(|record| match &record.data {
                RData::SOA(soa) if answer.metadata.authoritative => Some(soa.serial),
                _ => None,
            });
            if let Some(serial) = serial {
                return match referral.and_then(|it| wire::delegation(&it, &origin)) {
                    None => Ok(Soa { origin, serial }),
                    Some(delegation) => Err(ZoneError::Fatal(format!(
                        "{delegation}, and {server} does not host that zone"
                    ))),
                };
            }
            if !answer.metadata.authoritative {
                // A loop of aliases fails too, but not for a query that does not follow them.
                if answer.metadata.response_code == ResponseCode::ServFail
                    && !self.ask(&origin, RecordType::CNAME).await?.metadata.authoritative
                {
                    return Err(ZoneError::Retryable(format!(
                        "{server} cannot answer for {origin} (SERVFAIL); check that it has loaded the zone"
                    )));
                }
                referral = referral.or(Some(answer));
            }
        }
        Err(ZoneError::Fatal(format!("{server} is not authoritative for {}", self.below)))
    }

    fn peer(&self) -> Peer<'_> {
        Peer { server: &self.server, signer: self.signer.as_ref() }
    }

    fn cached(&self) -> MutexGuard<'_, Option<CachedZone>> {
        self.cached.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn ask(&self, name: &RecordName, kind: RecordType) -> Result<Message, ZoneError> {
        Ok(self.peer().ask(&question(&wire_name(name)?, kind)).await?)
    }

    /// Returns the advice for a refused request.
    fn allow(&self, action: &str) -> String {
        match &self.signer {
            Some(Signer { key, .. }) => format!("allow {action} for the key {key}"),
            None => format!(
                "set spec.dns.provider.rfc2136.keyFile, or allow {action} for this machine's address"
            ),
        }
    }

    async fn transfer(&self, origin: &RecordName) -> Result<Arc<[RecordSet]>, ZoneError> {
        let mut question = question(&wire_name(origin)?, RecordType::AXFR);
        question.edns = None;
        let (server, messages) = (&self.server, self.peer().transfer(question).await?);
        let mut codes = messages.iter().map(|it| it.metadata.response_code);
        if let Some(code) = codes.find(|code| *code != ResponseCode::NoError) {
            return Err(if code == ResponseCode::ServFail {
                ZoneError::Retryable(format!(
                    "the transfer of {origin} failed on {server} ({code})"
                ))
            } else {
                let allow = self.allow("AXFR");
                ZoneError::Fatal(format!(
                    "{server} refused to transfer the zone {origin} ({code}); {allow}"
                ))
            });
        }
        let records: Vec<_> = messages.iter().flat_map(|it| &it.answers).collect();
        let whole = records.len() > 1
            && [records.first(), records.last()]
                .iter()
                .all(|it| it.is_some_and(|it| it.record_type() == RecordType::SOA));
        if !whole {
            return Err(ZoneError::Retryable(format!("{server} sent an incomplete zone")));
        }
        Ok(wire::sets(records).into())
    }

    /// Returns whether the answers for a name come from a wildcard. A query cannot show that, but the prerequisite of an
    /// update ignores wildcards (section 1.1.3). In a zone that the key cannot update, the difference has no effect.
    async fn is_wildcard_match(&self, name: &RecordName) -> Result<bool, ZoneError> {
        let probe = update::name_is_in_use(&wire_name(&self.origin().await?)?, wire_name(name)?);
        match self.peer().transact(probe).await {
            Ok(answer) => Ok(answer.metadata.response_code == ResponseCode::NXDomain),
            Err(ExchangeError::Rejected { .. }) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }
}

fn wire_name(name: &RecordName) -> Result<Name, ZoneError> {
    wire::name(name).map_err(ZoneError::Fatal)
}

impl From<ExchangeError> for ZoneError {
    fn from(error: ExchangeError) -> Self {
        match error {
            ExchangeError::Rejected { .. } => Self::Fatal(error.to_string()),
            _ => Self::Retryable(chain(&error)),
        }
    }
}

#[async_trait]
impl DnsZone for Rfc2136 {
    async fn origin(&self) -> Result<RecordName, ZoneError> {
        Ok(self.soa().await?.origin)
    }

    fn containing(&self, name: &RecordName) -> Arc<dyn DnsZone> {
        let (server, signer) = (self.server.clone(), self.signer.clone());
        Arc::new(Self { server, signer, below: name.clone(), cached: Mutex::default() })
    }

    fn invalidate(&self) {
        *self.cached() = None;
    }

    async fn records(&self) -> Result<Arc<[RecordSet]>, ZoneError> {
        let soa = self.soa().await?;
        let is_current = |it: &&CachedZone| it.soa == soa && it.at.elapsed() < MAX_AGE;
        if let Some(cached) = self.cached().as_ref().filter(is_current) {
            return Ok(cached.records.clone());
        }
        let records = self.transfer(&soa.origin).await?;
        // The transfer may be newer than the serial number. That only causes one extra transfer.
        *self.cached() = Some(CachedZone { soa, at: Instant::now(), records: records.clone() });
        Ok(records)
    }

    async fn named(&self, name: &RecordName) -> Result<Vec<RecordSet>, ZoneError> {
        let mut sets = Vec::new();
        // A CNAME excludes other records, and the server would follow it for any other type.
        for kind in [RecordKind::Cname, RecordKind::A, RecordKind::Aaaa, RecordKind::Txt] {
            let answer = self.ask(name, wire::kind(kind)).await?;
            let found = wire::sets(&answer.answers).into_iter();
            sets.extend(found.filter(|set| set.name == *name && set.kind == kind));
            match answer.metadata.response_code {
                // A DNAME hides the names below it, so its CNAME applies whatever is stored there.
                _ if answer.answers.iter().any(|it| it.record_type() == RecordType::DNAME) => {
                    return Ok(sets);
                }
                ResponseCode::NoError if kind == RecordKind::Cname && !sets.is_empty() => break,
                ResponseCode::NoError => {}
                ResponseCode::NXDomain => break,
                code => {
                    let what = format!("cannot look up {name} on {} ({code})", self.server);
                    return Err(ZoneError::Retryable(what));
                }
            }
        }
        if !sets.is_empty() && self.is_wildcard_match(name).await? {
            sets.clear();
        }
        Ok(sets)
    }

    async fn change(&self, change: &ZoneChange) -> Result<(), ZoneError> {
        if change.is_empty() {
            return Ok(());
        }
        let (server, origin) = (&self.server, self.origin().await?);
        let message = update::change(&wire_name(&origin)?, change).map_err(ZoneError::Fatal)?;
        let code = self.peer().transact(message).await?.metadata.response_code;
        let refused =
            |why: &str| format!("{server} refused to update the zone {origin} ({code}); {why}");
        Err(match code {
            ResponseCode::NoError => return Ok(()),
            ResponseCode::YXDomain
            | ResponseCode::YXRRSet
            | ResponseCode::NXRRSet
            | ResponseCode::NXDomain => ZoneError::Moved(refused(
                "the records changed after they were read, or one of another type is in the way",
            )),
            ResponseCode::ServFail => ZoneError::Retryable(format!(
                "the update of {origin} failed on {server} ({code}); see that server's log"
            )),
            ResponseCode::NotZone => ZoneError::Fatal(refused("a name is outside the zone")),
            _ => {
                let sets = change.add.iter().chain(&change.remove);
                let sets: BTreeSet<_> = sets.map(|it| format!("{} {}", it.name, it.kind)).collect();
                let updates = format!("updates of {}", Vec::from_iter(sets).join(" and "));
                let allow = self.allow(&updates);
                ZoneError::Fatal(refused(&format!(
                    "{allow}, and check that it is the primary server"
                )))
            }
        })
    }
}
