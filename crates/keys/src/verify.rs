//! `vaultyard keys verify`: checks that the cluster's keys are stored and intact.

use std::collections::BTreeSet;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use vaultyard_model::ClusterName;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorage, KeyStore, ObjectName};
use zeroize::Zeroizing;

use crate::envelope::{Header, Keys};
use crate::last_unsealed::UnsealLog;
use crate::record::{self, Intent};
use crate::stored::{self, LoadError};

/// The result of a verification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verified {
    /// The envelope's authenticated header.
    pub header: Header,
    /// The location of the keys.
    pub store: String,
    /// The key encryption backend.
    pub key_storage: KeyStorage,
    /// The server that these keys last unsealed, and when. `None` if no unseal is on record.
    pub last_unsealed: Option<(String, Timestamp)>,
    /// The problems found, if any.
    pub faults: Vec<KeyDefect>,
}

/// A problem with keys that could be decrypted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyDefect {
    /// The number of shares differs from the header.
    #[error("found {found} shares, but the header specifies {expected}")]
    Count {
        /// The number of stored shares.
        found: usize,
        /// The number of shares in the header.
        expected: u8,
    },
    /// There are fewer shares than the threshold.
    #[error("found {found} shares, but {threshold} are required")]
    BelowThreshold {
        /// The number of stored shares.
        found: usize,
        /// The number of shares required.
        threshold: u8,
    },
    /// A share is malformed.
    #[error("share {0} is invalid: it must be base64 of at least 16 bytes")]
    NotAShare(usize),
    /// A share whose length differs from that of the first.
    #[error("share {0} differs in length from the first share")]
    Length(usize),
    /// A share is duplicated.
    #[error("share {0} duplicates an earlier share")]
    Repeated(usize),
    /// It is unknown whether these keys or later ones are valid.
    #[error(
        "the store holds later keys of an unfinished rekey; run `vaultyard keys rekey` to complete it"
    )]
    Unsettled,
    /// A server still uses earlier shares.
    #[error(
        "{server} was unsealed with the shares of another rekey at {at}, so its data dates from that rekey; run `vaultyard keys rekey` to generate valid shares"
    )]
    OtherShares {
        /// The server that uses the earlier shares.
        server: String,
        /// When it was unsealed.
        at: Timestamp,
    },
    /// The intent of these keys is not in the store.
    #[error("{0} is not in the store; the keys themselves are not affected")]
    NoIntent(ObjectName),
    /// The intent in the store belongs to another initialisation.
    #[error("the initialisation record {object} does not match the stored keys: {why}")]
    Intent {
        /// The intent object.
        object: ObjectName,
        /// A description of the mismatch.
        why: String,
    },
}

/// The minimum length of a share, in bytes.
const SHORTEST: usize = 16;

/// Decrypts the keys and checks them against the header, the intent and, if given, the unseal log.
///
/// # Errors
/// [`LoadError`] when there are no keys to check.
pub async fn verify(
    cluster: &ClusterName,
    store: &dyn KeyStore,
    encryption: &dyn KeyEncryption,
    log: Option<&UnsealLog>,
) -> Result<Verified, LoadError> {
    let ring = stored::load_all(cluster, store, encryption).await?;
    let unsettled = ring.is_unsettled().then_some(KeyDefect::Unsettled);
    let keys = ring.current();
    let generation = keys.header.generation.clone();
    let object = ObjectName::Intent(generation.attempt);
    let intent = store.read(&object).await.map_err(|error| {
        let store = store.describe();
        LoadError::Store { store, error }
    })?;
    let last = log.and_then(|log| log.last_of(&generation));
    let (last, other): (Option<_>, Option<_>) = match last {
        // A restore or a rewrap stores the same shares under a new number.
        Some((server, last))
            if ring.keys_for_rekey(last.rekey).is_some_and(|it| it.same_shares_as(keys)) =>
        {
            (Some((server, last.at)), None)
        }
        // One server that was down during the rekey unseals with the old shares and then catches up, which is no fault.
        Some((server, last))
            if log.is_some_and(|log| log.all_since(keys.header.created, last.rekey)) =>
        {
            (None, Some(KeyDefect::OtherShares { server, at: last.at }))
        }
        _ => (None, None),
    };
    let mut faults = share_faults(keys);
    faults.extend(unsettled.or(other));
    faults.extend(match intent {
        None => Some(KeyDefect::NoIntent(object)),
        Some(found) => {
            intent_fault(&keys.header, &found.bytes).map(|why| KeyDefect::Intent { object, why })
        }
    });
    Ok(Verified {
        last_unsealed: last,
        header: keys.header.clone(),
        store: store.describe(),
        key_storage: encryption.describe(),
        faults,
    })
}

pub(crate) fn share_faults(keys: &Keys) -> Vec<KeyDefect> {
    let (found, header) = (keys.shares.len(), &keys.header);
    let mut faults = Vec::new();
    if found != usize::from(header.shares) {
        faults.push(KeyDefect::Count { found, expected: header.shares });
    }
    if found < usize::from(header.threshold) {
        faults.push(KeyDefect::BelowThreshold { found, threshold: header.threshold });
    }
    let decode = |share: &vaultyard_model::Secret| {
        STANDARD.decode(share.expose()).map(Zeroizing::new).ok().filter(|b| b.len() >= SHORTEST)
    };
    let shares: Vec<_> = keys.shares.iter().map(decode).collect();
    let length = shares.iter().flatten().map(|bytes| bytes.len()).next();
    let mut seen = BTreeSet::new();
    for (number, share) in (1..).zip(&shares) {
        match share {
            None => faults.push(KeyDefect::NotAShare(number)),
            Some(bytes) if Some(bytes.len()) != length => faults.push(KeyDefect::Length(number)),
            Some(bytes) if !seen.insert(bytes.as_slice()) => {
                faults.push(KeyDefect::Repeated(number))
            }
            Some(_) => {}
        }
    }
    faults
}

fn intent_fault(header: &Header, bytes: &[u8]) -> Option<String> {
    match record::read::<Intent>(bytes) {
        Err(wrong) => Some(wrong.to_string()),
        Ok(intent) if intent.generation != header.generation => {
            Some(format!("it belongs to {}", intent.generation))
        }
        Ok(intent) if intent.cluster != header.cluster => {
            Some(format!("it belongs to the cluster {:?}", intent.cluster))
        }
        Ok(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::port::key_storage::KeyStorageError;
    use vaultyard_model::port::server::KeyKind;
    use vaultyard_model::{Secret, Software};
    use vaultyard_testkit::fake_encryption::FakeEncryption;
    use vaultyard_testkit::fake_store::FakeStore;
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;
    use crate::envelope::{Split, seal};
    use crate::record::{Generation, IntentId};

    fn cluster() -> ClusterName {
        ClusterName::new("vault").unwrap()
    }

    fn share(number: u8) -> Secret {
        Secret::from(STANDARD.encode([number; 33]))
    }

    async fn check(change: impl FnOnce(&mut Vec<Secret>)) -> Vec<KeyDefect> {
        let random = SeededRandom::new(1);
        let (store, encryption) = (FakeStore::default(), FakeEncryption::default());
        let now = Timestamp::from_second(1_790_000_000).unwrap();
        let generation = Generation { attempt: 1, intent: IntentId::random(&random).unwrap() };
        let intent = Intent::new(generation.clone(), &cluster(), &cluster().server(0), now);
        store.create(&ObjectName::Intent(1), &record::write(&intent).unwrap()).await.unwrap();
        let split = Split { kind: KeyKind::Unseal, shares: 5, threshold: 3 };
        let header = Header::new(&cluster(), generation, now, split, Software::OpenBao);
        let mut shares: Vec<_> = (1..=5).map(share).collect();
        change(&mut shares);
        let keys = Keys { header, shares, root_token: Secret::from("s.root".to_owned()) };
        let bytes = seal(&keys, &encryption, &random).await.unwrap();
        store.create(&ObjectName::Keys(1), &bytes).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let log = UnsealLog::new(folder.path().join("last-unsealed.json"));
        verify(&cluster(), &store, &encryption, Some(&log)).await.unwrap().faults
    }

    #[tokio::test]
    async fn valid_keys_have_no_defect() {
        assert_eq!(check(|_| {}).await, []);
    }

    #[tokio::test]
    async fn each_defect_of_a_share_is_reported() {
        let missing = check(|shares| drop(shares.pop())).await;
        assert_eq!(missing, [KeyDefect::Count { found: 4, expected: 5 }]);
        assert_eq!(check(|shares| shares[3] = share(1)).await, [KeyDefect::Repeated(4)]);
        let short = check(|shares| shares[1] = Secret::from("AAAA".to_owned())).await;
        assert_eq!(short, [KeyDefect::NotAShare(2)]);
        let other = check(|shares| shares[4] = Secret::from(STANDARD.encode([9; 32]))).await;
        assert_eq!(other, [KeyDefect::Length(5)]);
    }

    #[tokio::test]
    async fn missing_keys_are_reported() {
        let (store, encryption) = (FakeStore::default(), FakeEncryption::default());
        let folder = tempfile::tempdir().unwrap();
        let log = UnsealLog::new(folder.path().join("last-unsealed.json"));
        let none = verify(&cluster(), &store, &encryption, Some(&log)).await;
        assert!(matches!(none, Err(LoadError::NoKeys { .. })));
        store.fail(Some(KeyStorageError::Retryable("no connection".to_owned())));
        let unreadable = verify(&cluster(), &store, &encryption, Some(&log)).await;
        assert!(matches!(unreadable, Err(LoadError::Store { .. })));
    }
}
