//! Imports keys that another tool generated, storing them like those of an initialisation.
//!
//! The source is not modified. The store and the encryption backend are probed first, and the written keys are read
//! back and decrypted. Only a server can confirm that the shares unseal it.

use jiff::Timestamp;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{
    Create, KeyEncryption, KeyStorageError, KeyStore, ObjectName,
};
use vaultyard_model::port::server::KeyKind;
use vaultyard_model::{ClusterName, Secret, Software};

use crate::envelope::{self, Expected, Header, Keys, OpenError, SealError, Split};
use crate::record::{self, Generation, Intent, IntentId};
use crate::verify::{self, KeyDefect};
use crate::{probe, stored};

/// The keys to import.
pub struct Left {
    /// The cluster that they belong to.
    pub cluster: ClusterName,
    /// The server software that generated them.
    pub software: Software,
    /// How many shares unseal a server. Only the servers record this.
    pub threshold: u8,
    /// All shares, base64.
    pub shares: Vec<Secret>,
    /// The initial root token. It may have been revoked since.
    pub root_token: Secret,
}

/// Why the import failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TakeOverError {
    /// The shares are invalid.
    #[error("invalid key shares: {0}")]
    Shares(KeyDefect),
    /// There are too many shares.
    #[error("found {0} shares, but a cluster has at most 255")]
    TooMany(usize),
    /// The store already holds records.
    #[error(
        "{store} already holds records of this cluster, and keys can only be imported into an empty \
         store: set another prefix in spec.keys.store, or use the existing keys"
    )]
    NotEmpty {
        /// A description of the key store.
        store: String,
    },
    /// The store or the encryption backend failed.
    #[error(transparent)]
    KeyStorage(#[from] KeyStorageError),
    /// The keys cannot be encrypted.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// The written keys cannot be decrypted.
    #[error("{object} in {store}: {error}")]
    Open {
        /// The object that cannot be decrypted.
        object: ObjectName,
        /// A description of the key store.
        store: String,
        /// The underlying error.
        error: OpenError,
    },
    /// The object read back differs from the one written.
    #[error("{store} does not return {object} as it was written; use another store")]
    Lost {
        /// The object that differs.
        object: ObjectName,
        /// A description of the key store.
        store: String,
    },
    /// The operating system's random number generator failed.
    #[error("cannot generate random bytes: {0}")]
    Random(String),
}

impl Left {
    /// Converts the shares into the keys of a first initialisation attempt.
    ///
    /// # Errors
    /// [`TakeOverError`], including for invalid shares.
    pub fn into_keys(self, random: &dyn Random, now: Timestamp) -> Result<Keys, TakeOverError> {
        let Self { cluster, software, threshold, shares, root_token } = self;
        let count = u8::try_from(shares.len()).map_err(|_| TakeOverError::TooMany(shares.len()))?;
        let intent = IntentId::random(random).map_err(TakeOverError::Random)?;
        let generation = Generation { attempt: 1, intent };
        let split = Split { kind: KeyKind::Unseal, shares: count, threshold };
        let header = Header::new(&cluster, generation, now, split, software);
        let keys = Keys { header, shares, root_token };
        match verify::share_faults(&keys).into_iter().next() {
            Some(fault) => Err(TakeOverError::Shares(fault)),
            None => Ok(keys),
        }
    }
}

/// Writes the keys to an empty store and returns their header.
///
/// # Errors
/// [`TakeOverError`]. The source is unchanged.
pub async fn take_over(
    left: Left,
    store: &dyn KeyStore,
    encryption: &dyn KeyEncryption,
    random: &dyn Random,
    now: Timestamp,
) -> Result<Header, TakeOverError> {
    let cluster = left.cluster.clone();
    keep(&cluster, left.into_keys(random, now)?, store, encryption, random).await
}

/// Like [`take_over`], for keys that are already converted.
///
/// # Errors
/// [`TakeOverError`] if the store is not empty, or the keys cannot be encrypted, written or read back.
pub async fn keep(
    cluster: &ClusterName,
    keys: Keys,
    store: &dyn KeyStore,
    encryption: &dyn KeyEncryption,
    random: &dyn Random,
) -> Result<Header, TakeOverError> {
    if stored::look(store).await?.attempts > 0 {
        return Err(TakeOverError::NotEmpty { store: store.describe() });
    }
    probe::encryption(encryption, random).await?;
    probe::store(store, random).await?;

    let sealed = envelope::seal(&keys, encryption, random).await?;
    let Header { generation, created, .. } = &keys.header;
    let intent = Intent::new(generation.clone(), cluster, &cluster.server(0), *created);
    let intent = record::write(&intent).map_err(|_| SealError::Refused)?;
    // The keys are written last, so an interrupted import leaves no keys.
    put(store, ObjectName::Intent(1), &intent).await?;
    let existing = put(store, ObjectName::Keys(1), &sealed).await?;
    let failed = |error| {
        let (object, store) = (ObjectName::Keys(1), store.describe());
        TakeOverError::Open { object, store, error }
    };
    let expected = Expected { cluster, attempt: 1, rekey: None };
    let opened = envelope::open(&existing, expected, encryption).await.map_err(failed)?;
    if opened.same_as(&keys) { Ok(keys.header) } else { Err(failed(OpenError::Changed)) }
}

/// Creates an object and reads it back.
async fn put(
    store: &dyn KeyStore,
    object: ObjectName,
    bytes: &[u8],
) -> Result<Vec<u8>, TakeOverError> {
    let place = || store.describe();
    if store.create(&object, bytes).await? == Create::Exists {
        return Err(TakeOverError::NotEmpty { store: place() });
    }
    match store.read(&object).await? {
        Some(existing) if existing.bytes == bytes => Ok(existing.bytes),
        _ => Err(TakeOverError::Lost { store: place(), object }),
    }
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use vaultyard_testkit::fake_encryption::FakeEncryption;
    use vaultyard_testkit::fake_store::{FakeStore, Lie};
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;

    fn left(threshold: u8) -> Left {
        Left {
            cluster: ClusterName::new("vault").unwrap(),
            software: Software::OpenBao,
            threshold,
            shares: (1..=5).map(|n| Secret::from(STANDARD.encode([n; 33]))).collect(),
            root_token: Secret::from("s.root".to_owned()),
        }
    }

    async fn taken(left: Left, store: &FakeStore) -> Result<Header, TakeOverError> {
        let now = Timestamp::from_second(1_790_000_000).unwrap();
        let encryption = FakeEncryption::default();
        take_over(left, store, &encryption, &SeededRandom::new(1), now).await
    }

    #[tokio::test]
    async fn adopted_keys_behave_like_generated_keys() {
        let store = FakeStore::default();
        let header = taken(left(3), &store).await.unwrap();
        assert_eq!((header.shares, header.threshold), (5, 3));
        assert_eq!(store.names(), [ObjectName::Intent(1), ObjectName::Keys(1)]);
        let folder = tempfile::tempdir().unwrap();
        let log = crate::last_unsealed::UnsealLog::new(folder.path().join("log"));
        let cluster = ClusterName::new("vault").unwrap();
        let verified =
            verify::verify(&cluster, &store, &FakeEncryption::default(), Some(&log)).await;
        assert_eq!(verified.unwrap().faults, []);
    }

    #[tokio::test]
    async fn nothing_is_written_to_a_store_that_already_has_records() {
        let store = FakeStore::default();
        store.create(&ObjectName::Intent(1), b"foreign").await.unwrap();
        let refused = taken(left(3), &store).await;
        assert!(matches!(refused, Err(TakeOverError::NotEmpty { .. })), "{refused:?}");
        assert_eq!(store.names(), [ObjectName::Intent(1)]);
    }

    #[tokio::test]
    async fn invalid_shares_are_not_written() {
        let store = FakeStore::default();
        let below = taken(left(6), &store).await;
        let fault = KeyDefect::BelowThreshold { found: 5, threshold: 6 };
        assert_eq!(below, Err(TakeOverError::Shares(fault)));
        let mut twice = left(3);
        twice.shares[4] = Secret::from(STANDARD.encode([1; 33]));
        let twice = taken(twice, &store).await;
        assert_eq!(twice, Err(TakeOverError::Shares(KeyDefect::Repeated(5))));
        store.lie(Some(Lie::Overwrites));
        let lies = taken(left(3), &store).await;
        assert!(matches!(lies, Err(TakeOverError::KeyStorage(_))), "{lies:?}");
        assert!(!store.names().contains(&ObjectName::Keys(1)));
    }
}
