use std::sync::Arc;

use jiff::Timestamp;
use vaultyard_model::port::server::KeyKind;
use vaultyard_model::{Secret, Software};
use vaultyard_testkit::fake_encryption::FakeEncryption;
use vaultyard_testkit::fake_store::FakeStore;
use vaultyard_testkit::fixed::SeededRandom;

use super::*;
use crate::encryption::former::WithFormer;
use crate::envelope::{Split, seal};
use crate::record::{IntentId, Released};

struct KeyStoreFixture {
    cluster: ClusterName,
    store: FakeStore,
    encryption: FakeEncryption,
    random: SeededRandom,
}

impl KeyStoreFixture {
    /// Creates a store with the keys of a first attempt.
    async fn initialised() -> Self {
        let place = Self {
            cluster: ClusterName::new("vault").unwrap(),
            store: FakeStore::default(),
            encryption: FakeEncryption::default(),
            random: SeededRandom::new(1),
        };
        place.keep(&ObjectName::Keys(1), 1, None).await;
        place
    }

    async fn keep(&self, object: &ObjectName, attempt: u32, rekey: Option<u32>) {
        let generation =
            Generation { attempt, intent: IntentId::random(&SeededRandom::new(1)).unwrap() };
        let split = Split { kind: KeyKind::Unseal, shares: 3, threshold: 2 };
        let now = Timestamp::from_second(1_790_000_000).unwrap();
        let first = Header::new(&self.cluster, generation, now, split, Software::OpenBao);
        let header = rekey.map_or(first.clone(), |number| first.after_rekey(number, split, now));
        let shares = vec![Secret::from(format!("share of {rekey:?}"))];
        let keys = Keys { header, shares, root_token: Secret::from("s.root".to_owned()) };
        let bytes = seal(&keys, &self.encryption, &self.random).await.unwrap();
        self.store.create(object, &bytes).await.unwrap();
    }

    /// Stores a copy of the current shares, encrypted with a new backend.
    async fn store_again(&mut self, number: u32) {
        let ring = self.ring().await;
        let Keys { header, shares, root_token } = ring.into_current();
        let split = Split { kind: KeyKind::Unseal, shares: 3, threshold: 2 };
        let same_as = Some(header.rekey.unwrap_or(0));
        let header = Header { same_as, ..header.after_rekey(number, split, header.created) };
        let keys = Keys { header, shares, root_token };
        self.encryption = FakeEncryption::called("new");
        let bytes = seal(&keys, &self.encryption, &self.random).await.unwrap();
        self.store.create(&ObjectName::Rekey(number), &bytes).await.unwrap();
    }

    async fn rekey(&self, number: u32) {
        self.keep(&ObjectName::Rekey(number), 1, Some(number)).await;
    }

    async fn mark_verified(&self, number: u32) {
        let generation = self.ring().await.current().header.generation.clone();
        let released = Released::new(generation, Timestamp::UNIX_EPOCH);
        let bytes = record::write(&released).unwrap();
        self.store.create(&ObjectName::Rekeyed(number), &bytes).await.unwrap();
    }

    async fn ring(&self) -> KeyRing {
        load_all(&self.cluster, &self.store, &self.encryption).await.ok().unwrap()
    }
}

fn rekeys(ring: &KeyRing) -> Vec<Option<u32>> {
    ring.newest_first().iter().map(|keys| keys.header.rekey).collect()
}

#[tokio::test]
async fn rekeyed_keys_become_current_once_verified_and_all_generations_are_retained() {
    let place = KeyStoreFixture::initialised().await;
    assert_eq!(rekeys(&place.ring().await), [None]);
    place.rekey(1).await;
    let ring = place.ring().await;
    assert_eq!((ring.current().header.rekey, ring.is_unsettled()), (None, true));
    assert_eq!(rekeys(&ring), [Some(1), None]);
    let settled = load_settled(&place.cluster, &place.store, &place.encryption).await;
    assert!(matches!(settled, Err(LoadError::Unsettled { .. })));
    place.mark_verified(1).await;
    let ring = place.ring().await;
    assert_eq!((ring.current().header.rekey, ring.is_unsettled()), (Some(1), false));
    assert_eq!(rekeys(&ring), [Some(1), None]);
}

#[tokio::test]
async fn an_abandoned_rekey_is_superseded_by_the_next() {
    let place = KeyStoreFixture::initialised().await;
    place.rekey(1).await;
    place.rekey(2).await;
    place.mark_verified(2).await;
    let ring = place.ring().await;
    assert_eq!((ring.current().header.rekey, ring.is_unsettled()), (Some(2), false));
    assert_eq!(rekeys(&ring), [Some(2), Some(1), None]);
    assert!(ring.keys_for_rekey(None).is_some() && ring.keys_for_rekey(Some(3)).is_none());
}

#[tokio::test]
async fn only_the_current_keys_must_decrypt() {
    let place = KeyStoreFixture::initialised().await;
    place.store.create(&ObjectName::Rekey(1), b"{\"format\": 1}").await.unwrap();
    let ring = place.ring().await;
    assert_eq!(rekeys(&ring), [None]);
    assert!(ring.is_unsettled() && ring.lacks().is_some_and(|why| why.contains("rekey-0001")));
    place.mark_verified(1).await;
    let broken = load_all(&place.cluster, &place.store, &place.encryption).await;
    let expected = ObjectName::Rekey(1);
    assert!(matches!(broken, Err(LoadError::Open { object, .. }) if object == expected));
}

#[tokio::test]
async fn a_transient_decryption_failure_is_retried() {
    let place = KeyStoreFixture::initialised().await;
    place.rekey(1).await;
    place.mark_verified(1).await;
    place.encryption.fail(Some(KeyStorageError::Retryable("throttled".to_owned())));
    let late = load_all(&place.cluster, &place.store, &place.encryption).await;
    assert!(late.is_err_and(|error| error.is_retryable()));
}

#[tokio::test]
async fn lost_verified_keys_are_not_treated_as_never_created() {
    let place = KeyStoreFixture::initialised().await;
    place.mark_verified(1).await;
    let lost = load_all(&place.cluster, &place.store, &place.encryption).await;
    let Err(LoadError::Store { error, .. }) = lost else { panic!("they are gone") };
    assert!(!error.is_retryable() && error.to_string().contains("backup"), "{error}");
}

#[tokio::test]
async fn a_rekey_of_an_abandoned_attempt_does_not_apply_to_the_next_attempt() {
    let place = KeyStoreFixture::initialised().await;
    place.rekey(1).await;
    place.mark_verified(1).await;
    place.keep(&ObjectName::Keys(2), 2, None).await;
    let ring = place.ring().await;
    assert_eq!((rekeys(&ring), ring.is_unsettled()), (vec![None], false));
    assert_eq!(ring.current().header.generation.attempt, 2);
}

#[tokio::test]
async fn shares_that_are_stored_again_leave_no_rekey_pending() {
    let mut place = KeyStoreFixture::initialised().await;
    place.rekey(1).await;
    place.mark_verified(1).await;
    place.store_again(2).await;
    let former = Arc::new(FakeEncryption::default());
    let current = Arc::new(FakeEncryption::called("new"));
    let both = WithFormer { current, former };
    let ring = load_all(&place.cluster, &place.store, &both).await.ok().unwrap();
    assert_eq!((ring.current().header.rekey, ring.is_unsettled()), (Some(1), false));
    assert_eq!(rekeys(&ring), [Some(2), Some(1), None]);
    // Without the former backend, the copy takes the place of the original.
    let ring = place.ring().await;
    assert_eq!((rekeys(&ring), ring.is_unsettled()), (vec![Some(2)], false));
    let lacks = ring.lacks().unwrap();
    assert!(lacks.contains("keys-0001"), "those of the rekey are there all the same: {lacks}");
    place.encryption.fail(Some(KeyStorageError::Retryable("throttled".to_owned())));
    let late = load_all(&place.cluster, &place.store, &place.encryption).await;
    assert!(late.is_err_and(|error| error.is_retryable()));
}

#[tokio::test]
async fn reloading_detects_a_rekey() {
    let place = KeyStoreFixture::initialised().await;
    let known = place.ring().await.current().header.clone();
    let again = || load_again(&place.cluster, &known, &place.store, &place.encryption);
    assert_eq!(again().await.ok().unwrap().header, known);
    // An abandoned rekey, then a completed one.
    place.rekey(1).await;
    place.rekey(2).await;
    place.mark_verified(2).await;
    assert_eq!(again().await.ok().unwrap().header.rekey, Some(2));
}
