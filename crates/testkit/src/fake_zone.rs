//! An in-memory DNS zone.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use vaultyard_model::port::zone::{DnsZone, RecordName, RecordSet, ZoneChange, ZoneError};

use crate::lock::lock;

/// The zone `example.com`, which is always available.
#[derive(Debug, Clone, Default)]
pub struct FakeZone(Arc<Mutex<BTreeSet<RecordSet>>>);

#[async_trait]
impl DnsZone for FakeZone {
    async fn origin(&self) -> Result<RecordName, ZoneError> {
        RecordName::new("example.com").map_err(|error| ZoneError::Fatal(error.to_string()))
    }

    fn containing(&self, _: &RecordName) -> Arc<dyn DnsZone> {
        Arc::new(self.clone())
    }

    async fn records(&self) -> Result<Arc<[RecordSet]>, ZoneError> {
        Ok(lock(&self.0).iter().cloned().collect())
    }

    async fn named(&self, name: &RecordName) -> Result<Vec<RecordSet>, ZoneError> {
        Ok(lock(&self.0).iter().filter(|set| set.name == *name).cloned().collect())
    }

    async fn change(&self, change: &ZoneChange) -> Result<(), ZoneError> {
        let mut sets = lock(&self.0);
        let mut after = sets.clone();
        for set in &change.remove {
            if !after.remove(set) {
                return Err(ZoneError::Moved(format!("{} is not as it was", set.name)));
            }
        }
        for set in &change.add {
            if after.iter().any(|it| (&it.name, it.kind) == (&set.name, set.kind)) {
                return Err(ZoneError::Moved(format!("{} is there", set.name)));
            }
            after.insert(set.clone());
        }
        *sets = after;
        Ok(())
    }
}
