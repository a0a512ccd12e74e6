//! Publishes ACME DNS-01 challenge responses as TXT records (RFC 8555, section 8.4).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use vaultyard_model::DnsName;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};

use super::name_servers::NameServers;

/// The label that precedes the host name.
const LABEL: &str = "_acme-challenge";
/// The TTL of a challenge record, in seconds. It is needed only once.
const TTL: u32 = 60;
/// The timeout for a record to propagate to all name servers.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The number of attempts when another client writes the same record concurrently.
const TRIES: u32 = 5;
/// The maximum length of a CNAME chain.
const MOST_LINKS: usize = 8;

/// A DNS-01 challenge solver for every zone that a provider's credentials reach.
pub struct DnsChallenges {
    /// The zone of the cluster's host name.
    pub zone: Arc<dyn DnsZone>,
    /// Its authoritative name servers.
    pub servers: NameServers,
    /// How much longer the anycast instances that the CA reaches may need than those that answer here.
    pub lag: Duration,
}

/// The record at which the ACME server looks for a host name's challenge responses.
struct ChallengeRecord {
    host: DnsName,
    name: RecordName,
    /// The name servers of the zone that contains the record.
    servers: NameServers,
}

impl DnsChallenges {
    /// Finds a host name's record. It may be delegated to another zone, by CNAME or NS records.
    async fn locate(&self, host: &DnsName) -> Result<ChallengeRecord, ChallengeError> {
        let invalid =
            |error| ChallengeError::Fatal(format!("invalid challenge name for {host}: {error}"));
        let mut name = RecordName::new(&format!("{LABEL}.{host}")).map_err(invalid)?;
        for _ in 0..MOST_LINKS {
            let failed = |error| cannot(host, &name, error);
            let servers =
                self.servers.for_zone(self.zone.containing(&name)).await.map_err(failed)?;
            let sets = servers.zone.named(&name).await.map_err(failed)?;
            let link = sets.into_iter().find(|set| set.kind == RecordKind::Cname);
            let Some(target) = link.and_then(|link| link.values.into_iter().next()) else {
                return Ok(ChallengeRecord { host: host.clone(), name, servers });
            };
            name = RecordName::new(&target).map_err(invalid)?;
        }
        Err(ChallengeError::Fatal(format!(
            "the CNAME chain from {LABEL}.{host} loops at {name}, or has {MOST_LINKS} or more links"
        )))
    }
}

impl ChallengeRecord {
    /// Adds these values, unless the ACME server would not find them in this zone.
    async fn add(&self, texts: &BTreeSet<String>) -> Result<(), ChallengeError> {
        if let Some(delegation) = self.servers.delegation(&self.name).await {
            let why = format!("{delegation}, and the DNS provider does not host that zone");
            return Err(cannot(&self.host, &self.name, ZoneError::Fatal(why)));
        }
        self.edit(|values| values.extend(texts.iter().cloned())).await
    }

    /// Waits until every name server returns these values.
    async fn propagated(&self, texts: &BTreeSet<String>) -> Result<(), ChallengeError> {
        let holds = |values: &BTreeSet<String>| texts.is_subset(values);
        let agreed = self.servers.agree(&self.name, RecordKind::Txt, TIMEOUT, holds).await;
        agreed.map_err(|lacking| {
            let why = lacking.values.err();
            let why = why.as_deref().unwrap_or("does not have the record yet");
            ChallengeError::Retryable(format!("{}: {}: {why}", self.name, lacking.server))
        })
    }

    /// Edits the TXT values, preserving those of other clients.
    async fn edit(&self, change: impl Fn(&mut BTreeSet<String>)) -> Result<(), ChallengeError> {
        let (zone, name) = (&self.servers.zone, &self.name);
        let cannot = |error| cannot(&self.host, name, error);
        let mut tries = 0;
        loop {
            let sets = zone.named(name).await.map_err(cannot)?;
            let before = sets.into_iter().find(|set| set.kind == RecordKind::Txt);
            let mut values = before.as_ref().map(|set| set.values.clone()).unwrap_or_default();
            change(&mut values);
            if before.as_ref().map_or(values.is_empty(), |before| before.values == values) {
                return Ok(());
            }
            let after = RecordSet { name: name.clone(), kind: RecordKind::Txt, ttl: TTL, values };
            let add = if after.values.is_empty() { Vec::new() } else { vec![after] };
            let change = ZoneChange { remove: before.into_iter().collect(), add };
            tries += 1;
            match zone.change(&change).await {
                Err(ZoneError::Moved(_)) if tries < TRIES => {}
                done => return done.map_err(cannot),
            }
        }
    }
}

/// Adds to an error the record that it concerns, and the alias that led there.
fn cannot(host: &DnsName, name: &RecordName, error: ZoneError) -> ChallengeError {
    let start = format!("{LABEL}.{host}");
    let alias = if start == name.as_str() {
        String::new()
    } else {
        format!(" (the CNAME target of {start})")
    };
    let what = format!("cannot write the challenge record {name}{alias}: {error}");
    match error {
        ZoneError::Fatal(_) => ChallengeError::Fatal(what),
        ZoneError::Retryable(_) | ZoneError::Moved(_) => ChallengeError::Retryable(what),
    }
}

/// Groups the challenge responses by host name. A wildcard and its base domain share one record.
fn by_host(proofs: &[Proof]) -> BTreeMap<&DnsName, BTreeSet<String>> {
    let mut hosts: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for proof in proofs {
        hosts.entry(&proof.host).or_default().insert(proof.digest.clone());
    }
    hosts
}

#[async_trait]
impl Challenges for DnsChallenges {
    async fn present(&self, proofs: &[Proof]) -> Result<(), ChallengeError> {
        let mut written = Vec::new();
        for (host, texts) in by_host(proofs) {
            let record = self.locate(host).await?;
            record.add(&texts).await?;
            written.push((record, texts));
        }
        for (record, texts) in &written {
            record.propagated(texts).await?;
        }
        tokio::time::sleep(self.lag).await;
        Ok(())
    }

    async fn withdraw(&self, proofs: &[Proof]) -> Result<(), ChallengeError> {
        let mut outcome = Ok(());
        // A zone that fails must not leave responses behind in the others.
        for (host, texts) in by_host(proofs) {
            outcome = outcome.and(match self.locate(host).await {
                Ok(record) => record.edit(|values| values.retain(|it| !texts.contains(it))).await,
                Err(error) => Err(error),
            });
        }
        outcome
    }
}
