//! Tests a snapshot store with a throwaway object.

use vaultyard_keys::text::hex;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::SnapshotStore;

use crate::pieces::OfText;

/// Creates a random object, reads it, checks that it is listed and cannot be overwritten, and removes it.
///
/// # Errors
/// [`KeyStorageError`]. `Fatal` if the store loses or overwrites the object.
pub async fn store(store: &dyn SnapshotStore, random: &dyn Random) -> Result<(), KeyStorageError> {
    let mut id = [0; 16];
    random.fill(&mut id).map_err(KeyStorageError::Retryable)?;
    let (name, text) = (format!("probe-{}", hex(&id)), hex(&id));
    let lies = |what: &str| {
        KeyStorageError::Fatal(format!("{} {what}; use another store", store.describe()))
    };
    if !store.create(&name, &mut OfText::new(text.clone())).await? {
        return Err(lies("reports that an object with a random name exists"));
    }
    match store.read(&name, 0, text.len()).await? {
        None => return Err(lies("accepts an object but does not return it")),
        Some(bytes) if bytes != text.as_bytes() => {
            return Err(lies("returns different bytes than were written"));
        }
        Some(_) => {}
    }
    if store.create(&name, &mut OfText::new("another")).await? {
        return Err(lies("overwrites objects that must only be created"));
    }
    if store.list().await?.iter().all(|stored| stored.name != name) {
        return Err(lies("does not list an existing object"));
    }
    store.remove(&name).await
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::fake_snapshots::FakeSnapshots;
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;

    #[tokio::test]
    async fn a_working_store_is_left_unchanged_and_a_failing_one_is_reported() {
        let (place, random) = (FakeSnapshots::default(), SeededRandom::new(1));
        assert_eq!(store(&place, &random).await, Ok(()));
        assert_eq!(place.list().await, Ok(Vec::new()));
        let away = KeyStorageError::Retryable("away".to_owned());
        place.fail(Some(away.clone()));
        assert_eq!(store(&place, &random).await, Err(away));
    }

    #[tokio::test]
    async fn a_store_that_already_has_the_probe_object_is_not_used() {
        let (place, random) = (FakeSnapshots::default(), SeededRandom::new(1));
        let mut id = [0; 16];
        assert!(random.fill(&mut id).is_ok());
        place.put(&format!("probe-{}", hex(&id)), b"foreign");
        // The same seed generates the same name.
        let refused = store(&place, &SeededRandom::new(1)).await;
        assert!(matches!(refused, Err(KeyStorageError::Fatal(_))), "{refused:?}");
    }
}
