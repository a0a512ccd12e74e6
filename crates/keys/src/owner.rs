//! Records which cluster instance owns a store that is outside the cluster.
//!
//! Stores only create objects and never overwrite them, so the owner changes by appending a
//! numbered record. Of two instances that claim a store at the same time, exactly one succeeds.

use std::fmt;

use serde::{Deserialize, Serialize};
use vaultyard_model::port::key_storage::{KeyStorageError, KeyStore, ObjectName};

use crate::record::{self, FORMAT};

/// The maximum number of attempts to append a record before the store is assumed to drop writes.
const TRIES: u32 = 4;

/// One cluster, from its creation until it is destroyed. Clusters can share a name, but not an id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instance {
    /// The unique ID.
    pub id: String,
    /// The name of the cluster.
    pub cluster: String,
    /// The cluster's location as shown to users, such as `the namespace vault`.
    pub location: String,
}

impl fmt::Display for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, cluster, location } = self;
        write!(
            f,
            "the cluster {cluster:?} in {} (instance {})",
            location.escape_debug(),
            id.escape_debug()
        )
    }
}

/// How the owner of a store changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Event {
    /// The instance claimed a store that had no owner.
    Claimed,
    /// A user transferred the store to this instance from another one.
    Adopted,
    /// The instance was destroyed, and the store has no owner.
    Released,
}

#[derive(Serialize, Deserialize)]
struct Record {
    format: u32,
    event: Event,
    instance: Instance,
}

/// The ownership of a store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ownership {
    /// The owner, and how it became the owner.
    pub owner: Option<(Instance, Event)>,
    /// The number of the next record.
    next: u32,
}

impl Ownership {
    /// Returns the owner if it is another instance than `us`.
    pub fn other_than(&self, us: &Instance) -> Option<&Instance> {
        self.owner.as_ref().map(|(owner, _)| owner).filter(|owner| owner.id != us.id)
    }

    /// Returns whether `us` is the owner.
    pub fn is(&self, us: &Instance) -> bool {
        self.owner.as_ref().is_some_and(|(owner, _)| owner.id == us.id)
    }
}

/// Reads the store's current owner.
///
/// # Errors
/// [`KeyStorageError`] of the store; `Fatal` for a record that cannot be parsed.
pub async fn look(store: &dyn KeyStore) -> Result<Ownership, KeyStorageError> {
    let mut found = Ownership { owner: None, next: 1 };
    while let Some(object) = store.read(&ObjectName::Owner(found.next)).await? {
        let Record { event, instance, .. } = record::read(&object.bytes).map_err(|wrong| {
            let name = ObjectName::Owner(found.next);
            KeyStorageError::Fatal(format!("{name} in {} {wrong}", store.describe()))
        })?;
        found.owner = (event != Event::Released).then_some((instance, event));
        found.next += 1;
    }
    Ok(found)
}

/// Records the event if it applies: a claim to a store without an owner, an adoption to any store
/// that is not ours, a release to a store that is ours. Returns who owns the store afterwards.
///
/// # Errors
/// [`KeyStorageError`] of the store. The call can be repeated.
pub async fn record(
    store: &dyn KeyStore,
    us: &Instance,
    event: Event,
) -> Result<Ownership, KeyStorageError> {
    for _ in 0..TRIES {
        let found = look(store).await?;
        let applies = match event {
            Event::Claimed => found.owner.is_none(),
            Event::Adopted => !found.is(us),
            // A copy of a state directory has the id of its original, but not its location.
            Event::Released => found.owner.as_ref().is_some_and(|(owner, _)| owner == us),
        };
        if !applies {
            return Ok(found);
        }
        let bytes = record::write(&Record { format: FORMAT, event, instance: us.clone() });
        let bytes = bytes.map_err(|error| KeyStorageError::Fatal(error.to_string()))?;
        store.create(&ObjectName::Owner(found.next), &bytes).await?;
    }
    let place = store.describe();
    Err(KeyStorageError::Fatal(format!(
        "{place} accepts the record of its owner but does not return it"
    )))
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::fake_store::FakeStore;

    use super::*;

    fn instance(id: &str) -> Instance {
        Instance { id: id.to_owned(), cluster: "vault".to_owned(), location: "here".to_owned() }
    }

    #[tokio::test]
    async fn a_store_changes_its_owner_only_by_release_or_adoption() {
        let (store, a, b) = (FakeStore::default(), instance("a"), instance("b"));
        for (us, event, owner) in [
            (&a, Event::Claimed, Some((&a, Event::Claimed))),
            (&b, Event::Claimed, Some((&a, Event::Claimed))),
            (&b, Event::Released, Some((&a, Event::Claimed))),
            (&a, Event::Adopted, Some((&a, Event::Claimed))),
            (&b, Event::Adopted, Some((&b, Event::Adopted))),
            (&b, Event::Released, None),
            (&a, Event::Claimed, Some((&a, Event::Claimed))),
        ] {
            let found = record(&store, us, event).await.unwrap().owner;
            assert_eq!(
                found,
                owner.map(|(owner, how)| (owner.clone(), how)),
                "{} {event:?}",
                us.id
            );
        }
        assert_eq!(store.names().len(), 4);
    }

    #[tokio::test]
    async fn a_damaged_record_is_not_mistaken_for_an_unowned_store() {
        let store = FakeStore::default();
        record(&store, &instance("a"), Event::Claimed).await.unwrap();
        store.damage(&ObjectName::Owner(1), Vec::clear);
        assert!(record(&store, &instance("b"), Event::Claimed).await.is_err());
    }
}
