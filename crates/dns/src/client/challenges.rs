//! Publishes ACME DNS-01 challenge responses as TXT records (RFC 8555, section 8.4).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};

use super::name_servers::NameServers;

/// The TTL of a challenge record, in seconds. It is needed only once.
const TTL: u32 = 60;
/// The timeout for a record to propagate to all name servers.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The number of attempts when another client writes the same record concurrently.
const TRIES: u32 = 5;
/// The maximum length of a CNAME chain.
const MOST_LINKS: usize = 8;

/// A DNS-01 challenge solver for one zone.
pub struct DnsChallenges {
    /// The zone that holds the challenge records.
    pub zone: Arc<dyn DnsZone>,
    /// Its authoritative name servers.
    pub servers: NameServers,
}

impl DnsChallenges {
    /// Groups the challenge responses by record name. A wildcard and its base domain share one record.
    async fn places(
        &self,
        proofs: &[Proof],
    ) -> Result<BTreeMap<RecordName, BTreeSet<String>>, ChallengeError> {
        let mut places: BTreeMap<RecordName, BTreeSet<String>> = BTreeMap::new();
        for proof in proofs {
            let name = RecordName::new(&format!("_acme-challenge.{}", proof.host));
            let name =
                name.map_err(|error| ChallengeError::Fatal(format!("{}: {error}", proof.host)))?;
            places.entry(self.followed(name).await?).or_default().insert(proof.digest.clone());
        }
        Ok(places)
    }

    /// Follows CNAMEs, because the challenge record may be delegated.
    async fn followed(&self, mut name: RecordName) -> Result<RecordName, ChallengeError> {
        for _ in 0..MOST_LINKS {
            let sets = self.zone.named(&name).await.map_err(cannot)?;
            let link = sets.into_iter().find(|set| set.kind == RecordKind::Cname);
            let target = link.and_then(|link| link.values.into_iter().next());
            let Some(target) = target else { return Ok(name) };
            name = RecordName::new(&target).map_err(|error| {
                ChallengeError::Fatal(format!("{name} is a CNAME for {target:?}, which {error}"))
            })?;
        }
        Err(ChallengeError::Fatal(format!("the CNAME chain at {name} is too long or loops")))
    }

    /// Edits the TXT values of one name, preserving those of other clients.
    async fn edit(
        &self,
        name: &RecordName,
        change: impl Fn(&mut BTreeSet<String>),
    ) -> Result<(), ChallengeError> {
        let mut tries = 0;
        loop {
            let sets = self.zone.named(name).await.map_err(cannot)?;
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
            match self.zone.change(&change).await {
                Err(ZoneError::Moved(_)) if tries < TRIES => {}
                done => return done.map_err(cannot),
            }
        }
    }
}

fn cannot(error: ZoneError) -> ChallengeError {
    match error {
        ZoneError::Fatal(why) => ChallengeError::Fatal(why),
        ZoneError::Retryable(why) | ZoneError::Moved(why) => ChallengeError::Retryable(why),
    }
}

#[async_trait]
impl Challenges for DnsChallenges {
    async fn present(&self, proofs: &[Proof]) -> Result<(), ChallengeError> {
        let places = self.places(proofs).await?;
        for (name, texts) in &places {
            self.edit(name, |values| values.extend(texts.iter().cloned())).await?;
        }
        for (name, texts) in &places {
            let agreed = self
                .servers
                .agree(name, RecordKind::Txt, TIMEOUT, |values| texts.is_subset(values))
                .await;
            agreed.map_err(|lacking| {
                let says = match lacking.values {
                    Ok(_) => "does not have the record yet".to_owned(),
                    Err(why) => why,
                };
                ChallengeError::Retryable(format!("{name}: {}: {says}", lacking.server))
            })?;
        }
        Ok(())
    }

    async fn withdraw(&self, proofs: &[Proof]) -> Result<(), ChallengeError> {
        for (name, texts) in self.places(proofs).await? {
            self.edit(&name, |values| values.retain(|value| !texts.contains(value))).await?;
        }
        Ok(())
    }
}
