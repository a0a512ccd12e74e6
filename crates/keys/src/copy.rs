//! Copies a cluster's objects to another key store, for migrating the keys.
//!
//! Objects are copied without decrypting them. The newest is copied first, so an unsealer that switches stores too
//! early finds either the current keys or none.

use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{KeyStorageError, KeyStore, ObjectName};

use crate::{probe, stored};

/// The result of a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Copied {
    /// The number of objects in the source, all of which are in the destination.
    pub objects: usize,
    /// The number of those that the destination already had.
    pub before: usize,
}

/// Copies missing objects and reads them back. Never overwrites or deletes, so the call can be repeated.
///
/// # Errors
/// [`KeyStorageError`] of either store. `Fatal` if the destination has different content under the same name.
pub async fn copy(
    from: &dyn KeyStore,
    to: &dyn KeyStore,
    random: &dyn Random,
) -> Result<Copied, KeyStorageError> {
    // Find every conflict first: a newer object next to another cluster's keys would hide them.
    let (mut copied, mut absent) = (Copied::default(), Vec::new());
    for name in names(from).await? {
        let Some(object) = from.read(&name).await? else { continue };
        copied.objects += 1;
        match holds(to, &name, &object.bytes).await? {
            true => copied.before += 1,
            false => absent.push((name, object)),
        }
    }
    probe::store(to, random).await?;
    for (name, object) in absent {
        to.create(&name, &object.bytes).await?;
        if !holds(to, &name, &object.bytes).await? {
            let place = to.describe();
            return Err(KeyStorageError::Fatal(format!(
                "{place} accepted {name} but does not return it"
            )));
        }
    }
    Ok(copied)
}

/// Returns the first object that the destination lacks, if any.
///
/// # Errors
/// [`KeyStorageError`] under the same conditions as [`copy`].
pub async fn missing(
    from: &dyn KeyStore,
    to: &dyn KeyStore,
) -> Result<Option<ObjectName>, KeyStorageError> {
    for name in names(from).await? {
        if let Some(object) = from.read(&name).await?
            && !holds(to, &name, &object.bytes).await?
        {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// Returns the names of the objects that the store may hold, newest first.
async fn names(store: &dyn KeyStore) -> Result<Vec<ObjectName>, KeyStorageError> {
    let stored = stored::look(store).await?;
    let rekeys = (1..stored.next_rekey()).rev();
    let rekeys = rekeys.flat_map(|number| [ObjectName::Rekey(number), ObjectName::Rekeyed(number)]);
    let attempts = (1..=stored.attempts).rev();
    let attempts =
        attempts.flat_map(|number| [ObjectName::Keys(number), ObjectName::Intent(number)]);
    Ok(rekeys.chain(attempts).collect())
}

/// Returns whether the store has this object with these bytes.
async fn holds(
    store: &dyn KeyStore,
    name: &ObjectName,
    bytes: &[u8],
) -> Result<bool, KeyStorageError> {
    match store.read(name).await? {
        None => Ok(false),
        Some(object) if object.bytes == bytes => Ok(true),
        Some(_) => Err(KeyStorageError::Fatal(format!(
            "{} has a different {name}: it holds the keys of another cluster, or of another initialisation or rekey of this one",
            store.describe()
        ))),
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;
    use crate::store::directory::DirectoryStore;

    #[tokio::test]
    async fn everything_is_copied_once_and_nothing_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let store = |name: &str| DirectoryStore::open(folder.path().join(name)).unwrap();
        let (from, to, random) = (store("from"), store("to"), SeededRandom::new(1));
        let all = [
            ObjectName::Intent(1),
            ObjectName::Intent(2),
            ObjectName::Keys(2),
            ObjectName::Rekey(1),
            ObjectName::Rekey(3),
            ObjectName::Rekeyed(3),
        ];
        for name in &all {
            from.create(name, name.to_string().as_bytes()).await.unwrap();
        }
        assert_eq!(missing(&from, &to).await, Ok(Some(ObjectName::Rekey(3))));
        let copied = copy(&from, &to, &random).await.unwrap();
        assert_eq!(copied, Copied { objects: all.len(), before: 0 });
        assert_eq!(missing(&from, &to).await, Ok(None));
        let again = copy(&from, &to, &random).await.unwrap();
        assert_eq!(again, Copied { objects: all.len(), before: all.len() });

        let other = store("other");
        other.create(&ObjectName::Keys(2), b"another's").await.unwrap();
        let refused = copy(&from, &other, &random).await.unwrap_err().to_string();
        assert!(refused.contains("has a different keys-0002.json"), "{refused}");
    }
}
