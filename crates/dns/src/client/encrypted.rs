//! Encrypts ownership records on write. Reads return them unchanged, because deletion needs the exact stored value.

use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_model::Address;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};

use crate::registry::{Claim, EncryptError, TextKey};

/// A zone wrapper that encrypts the ownership records it writes.
pub struct Encrypted {
    /// The wrapped zone.
    pub zone: Arc<dyn DnsZone>,
    /// The encryption key.
    pub key: TextKey,
    /// The source of a fresh nonce for each value.
    pub random: Arc<dyn Random>,
}

impl Encrypted {
    fn written(&self, text: &str) -> Result<String, ZoneError> {
        if Claim::parse(text).is_none() {
            return Ok(text.to_owned());
        }
        self.key.encrypt(text, &*self.random).map_err(|error| match error {
            EncryptError::TooLong(_) => ZoneError::Fatal(error.to_string()),
            EncryptError::Random(_) => ZoneError::Retryable(error.to_string()),
        })
    }
}

#[async_trait]
impl DnsZone for Encrypted {
    async fn origin(&self) -> Result<RecordName, ZoneError> {
        self.zone.origin().await
    }

    fn containing(&self, name: &RecordName) -> Arc<dyn DnsZone> {
        let (key, random) = (self.key.clone(), self.random.clone());
        Arc::new(Self { zone: self.zone.containing(name), key, random })
    }

    fn invalidate(&self) {
        self.zone.invalidate();
    }

    async fn name_servers(&self) -> Result<Option<Vec<Address>>, ZoneError> {
        self.zone.name_servers().await
    }

    async fn records(&self) -> Result<Arc<[RecordSet]>, ZoneError> {
        self.zone.records().await
    }

    async fn named(&self, name: &RecordName) -> Result<Vec<RecordSet>, ZoneError> {
        self.zone.named(name).await
    }

    async fn change(&self, change: &ZoneChange) -> Result<(), ZoneError> {
        let mut change = change.clone();
        for set in change.add.iter_mut().filter(|set| set.kind == RecordKind::Txt) {
            set.values = set.values.iter().map(|it| self.written(it)).collect::<Result<_, _>>()?;
        }
        self.zone.change(&change).await
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use vaultyard_model::cluster::DnsPolicy;
    use vaultyard_testkit::fake_zone::FakeZone;
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;
    use crate::plan::{Plan, Rules, Wanted, plan};
    use crate::registry::Naming;

    /// Reconciles `vault.x` to this address, or deletes it if the address is empty. Returns the applied plan.
    async fn kept(zone: &Arc<FakeZone>, address: &str, key: Option<&TextKey>) -> Plan {
        let mut wanted = vec![Wanted {
            name: RecordName::new("vault.x").unwrap(),
            kind: RecordKind::A,
            ttl: None,
            values: BTreeSet::from([address.to_owned()]),
            resource: "service/v/v".to_owned(),
        }];
        wanted.retain(|_| !address.is_empty());
        let naming = Naming::default().encrypted(key.cloned());
        let policy = DnsPolicy::Sync;
        let rules = Rules { owner: "us", instance: None, policy, naming: &naming, approved: None };
        let planned = plan(&zone.records().await.unwrap(), &wanted, &rules);
        let random = Arc::new(SeededRandom::new(1));
        let encrypted = key.map(|key| Encrypted { zone: zone.clone(), key: key.clone(), random });
        let zone = encrypted.as_ref().map_or(&**zone as &dyn DnsZone, |zone| zone);
        for step in &planned.steps {
            zone.change(&step.change).await.unwrap();
        }
        planned
    }

    async fn text(zone: &FakeZone) -> String {
        let sets = zone.named(&RecordName::new("a-vault.x").unwrap()).await.unwrap();
        sets[0].values.first().unwrap().clone()
    }

    #[tokio::test]
    async fn encrypted_records_are_managed_only_with_their_key() {
        let (zone, keys) = (Arc::default(), [1, 2].map(|it| TextKey::parse(&[it; 32]).unwrap()));
        kept(&zone, "10.0.0.1", Some(&keys[0])).await;
        let first = text(&zone).await;
        assert!(!first.contains("heritage"), "{first}");
        assert_eq!(kept(&zone, "10.0.0.1", Some(&keys[0])).await, Plan::default());
        for (key, why) in [(None, "is not set"), (Some(&keys[1]), "cannot be decrypted")] {
            let held = kept(&zone, "10.0.0.2", key).await;
            assert!(held.steps.is_empty() && held.withheld[0].why.contains(why), "{held:?}");
        }
        // Changing only the address leaves the ownership record alone.
        assert_eq!(kept(&zone, "10.0.0.2", Some(&keys[0])).await.steps.len(), 1);
        assert_eq!(text(&zone).await, first);
        kept(&zone, "", Some(&keys[0])).await;
        assert!(zone.records().await.unwrap().is_empty());
    }

    #[tokio::test]
    async fn a_plaintext_ownership_record_is_encrypted_when_its_record_changes() {
        let (zone, key) = (Arc::default(), TextKey::parse(&[1; 32]).unwrap());
        kept(&zone, "10.0.0.1", None).await;
        assert_eq!(kept(&zone, "10.0.0.1", Some(&key)).await, Plan::default());
        assert!(text(&zone).await.contains("heritage"));
        kept(&zone, "10.0.0.2", Some(&key)).await;
        assert!(!text(&zone).await.contains("heritage"));
    }
}
