//! Replaces the key shares. The old shares cannot decrypt data written afterwards.
//!
//! The server returns new shares but keeps using the old ones until the new ones are submitted for verification. So the
//! new shares are first stored like those of an initialisation: created without overwriting, read back, decrypted and
//! compared. The copy read from the store is the one that is submitted.
//!
//! | step | store | valid shares |
//! |---|---|---|
//! | probe | | old |
//! | request | | old |
//! | store-keys | new | old |
//! | prove-keys | new | old |
//! | give-back | new | new |
//! | record | new, verified | new |
//! | mark | new, verified | new, also recorded in the cluster's data |
//!
//! After a crash between `store-keys` and `record`, it is unknown which shares are valid. Unsealers try all stored
//! shares, newest first, and the next rekey determines which ones the server accepts. Nothing is ever deleted, because
//! a snapshot needs the keys that were valid when it was taken.

mod marker;

use std::sync::Arc;

use jiff::Timestamp;
use tracing::info;
use vaultyard_model::access::{OWN_MOUNT, REKEY_PATH};
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{
    Create, KeyEncryption, KeyStorageError, KeyStore, ObjectName,
};
use vaultyard_model::port::server::{CallError, KeyKind};
use vaultyard_model::{ClusterName, Secret};
use vaultyard_vault::{Authorised, NewShares, Rotation, RotationProgress};

pub use self::marker::RekeyMarker;
use crate::envelope::{self, Expected, Header, Keys, OpenError, SealError, Split};
use crate::fault::{FaultHook, points};
use crate::initialise::is_key_mismatch;
use crate::probe;
use crate::record::{self, Released};
use crate::stored::{self, KeyRing, LoadError};

/// The names of its steps, for a test that walks all fault points.
pub const STEPS: [&str; 7] =
    ["probe", "request", "store-keys", "prove-keys", "give-back", "record", "mark"];

/// The external dependencies of a rekey.
pub struct Ports<'a> {
    /// The cluster's name.
    pub cluster: &'a ClusterName,
    /// Whether the shares are unseal keys or recovery keys.
    pub kind: KeyKind,
    /// The leader, with a token that may rekey.
    pub leader: Authorised<'a>,
    /// The key store.
    pub store: &'a dyn KeyStore,
    /// The key encryption backend.
    pub encryption: &'a dyn KeyEncryption,
    /// Randomness for data keys.
    pub random: &'a dyn Random,
    /// The fault injection hook.
    pub faults: Arc<dyn FaultHook>,
}

/// The requested split. Fields that are `None` keep their current value.
#[derive(Debug, Clone, Copy, Default)]
pub struct Wanted {
    /// The number of shares.
    pub shares: Option<u8>,
    /// The number of shares required.
    pub threshold: Option<u8>,
}

/// Why a rekey failed. The old shares remain valid unless the variant states otherwise.
#[derive(Debug, thiserror::Error)]
pub enum RekeyError {
    /// The stored keys cannot be read.
    #[error(transparent)]
    Load(#[from] LoadError),
    /// The store or the encryption backend failed.
    #[error("{0}; the keys are unchanged")]
    KeyStorage(#[from] KeyStorageError),
    /// The threshold is too low to protect the key, or exceeds the number of shares.
    #[error(
        "invalid threshold {threshold} for {shares} shares: it must be between 2 and the number of shares, unless both are 1"
    )]
    Split {
        /// The requested number of shares.
        shares: u8,
        /// The requested threshold.
        threshold: u8,
    },
    /// A request failed.
    #[error("{doing}: the server {error}; the keys are unchanged")]
    Call {
        /// The operation that failed.
        doing: &'static str,
        /// The underlying error.
        error: CallError,
    },
    /// None of the stored keys belong to the server.
    #[error("the server accepts none of the stored keys: {0}")]
    OtherKeys(String),
    /// The new keys cannot be encrypted.
    #[error("{0}; the keys are unchanged")]
    Seal(#[from] SealError),
    /// The new keys cannot be read back from the store.
    #[error("cannot verify {object} in {place}: {why}; the keys are unchanged")]
    Lost {
        /// A description of the key store.
        place: String,
        /// The object that holds the new keys.
        object: ObjectName,
        /// The underlying error.
        why: String,
    },
    /// The new shares were submitted for verification, and the outcome is unknown.
    #[error(
        "confirming the new shares: the server {0}. It is not known whether the new or the old shares are valid; both are stored and tried"
    )]
    Unknown(CallError),
    /// The new shares are valid, but that cannot be recorded everywhere.
    #[error("the new shares are valid and stored, but {what} cannot be written: {why}")]
    Unrecorded {
        /// The record that could not be written.
        what: String,
        /// The underlying error.
        why: String,
    },
}

fn failed(doing: &'static str) -> impl Fn(CallError) -> RekeyError {
    move |error| RekeyError::Call { doing, error }
}

/// Requests new shares from the leader, stores them, and activates them. Returns their header.
///
/// # Errors
/// [`RekeyError`], which states which shares are valid.
pub async fn rekey(
    ports: &Ports<'_>,
    wanted: Wanted,
    now: Timestamp,
) -> Result<Header, RekeyError> {
    let Ports { cluster, store, encryption, random, .. } = ports;
    ports
        .step("probe", async {
            probe::encryption(*encryption, *random).await?;
            Ok(probe::store(*store, *random).await?)
        })
        .await?;
    let stored = stored::look(*store).await?;
    let number = stored.next_rekey();
    let place = store.describe();
    let ring = stored.open(cluster, &place, *encryption).await?;
    let ring = ring.ok_or_else(|| LoadError::NoKeys { store: place.clone() })?;
    let split = split(ports.kind, &ring, wanted)?;

    let (old, new) = ports.step("request", ports.request(&ring, split)).await?;
    let verification = new.verification;
    let kept = ports.keep(old, new.shares, (number, split), now).await;
    let ReadBackKeys { keys, object } = match kept {
        Ok(kept) => kept,
        Err(error) => {
            // Shares that are not stored must never be activated. The server also discards them if it loses leadership.
            ports.leader.cancel_rotation(split.kind).await.ok();
            return Err(error);
        }
    };
    info!(%object, "stored the new keys; submitting them to the server for verification");
    ports.step("give-back", ports.give_back(&keys, &verification)).await?;
    ports.step("record", ports.record(number, &keys.header, now)).await?;
    ports.step("mark", ports.mark(number, &keys)).await?;
    Ok(keys.header)
}

/// Stores the shares of an earlier rekey as the newest, after data from that time was restored.
///
/// # Errors
/// [`RekeyError`]. The shares remain stored and can still unseal servers.
pub async fn reinstate(
    ports: &Ports<'_>,
    ring: &KeyRing,
    rekey: Option<u32>,
    now: Timestamp,
) -> Result<Header, RekeyError> {
    let stored = stored::look(ports.store).await?;
    let number = stored.next_rekey();
    let place = ports.store.describe();
    let old = ring.keys_for_rekey(rekey).ok_or(LoadError::NoKeys { store: place })?;
    let Header { shares, threshold, .. } = old.header;
    let split = Split { kind: ports.kind, shares, threshold };
    let same = old.shares.iter().map(Secret::duplicate).collect();
    let ReadBackKeys { keys, .. } = ports.keep(old, same, (number, split), now).await?;
    ports.record(number, &keys.header, now).await?;
    ports.mark(number, &keys).await?;
    Ok(keys.header)
}

/// Stores a copy of the current shares, encrypted with the current backend. Returns their header.
///
/// # Errors
/// [`RekeyError`]. The existing copy of the shares is unchanged.
pub async fn rewrap(ports: &Ports<'_>, now: Timestamp) -> Result<Header, RekeyError> {
    probe::encryption(ports.encryption, ports.random).await?;
    let ring = stored::load_all(ports.cluster, ports.store, ports.encryption).await?;
    if ring.is_unsettled() {
        return Err(LoadError::Unsettled { store: ports.store.describe() }.into());
    }
    reinstate(ports, &ring, ring.current().header.rekey, now).await
}

fn split(kind: KeyKind, ring: &KeyRing, wanted: Wanted) -> Result<Split, RekeyError> {
    let Header { shares, threshold, .. } = ring.current().header;
    let (shares, threshold) =
        (wanted.shares.unwrap_or(shares), wanted.threshold.unwrap_or(threshold));
    let protects = threshold >= 2 || (shares, threshold) == (1, 1);
    if protects && threshold <= shares {
        Ok(Split { kind, shares, threshold })
    } else {
        Err(RekeyError::Split { shares, threshold })
    }
}

/// New keys as read back from the store.
struct ReadBackKeys {
    keys: Keys,
    object: ObjectName,
}

impl Ports<'_> {
    async fn step<T>(
        &self,
        name: &str,
        work: impl Future<Output = Result<T, RekeyError>>,
    ) -> Result<T, RekeyError> {
        let [before, after] = points("rekey", name);
        self.faults.reached(&before);
        let done = work.await?;
        self.faults.reached(&after);
        Ok(done)
    }

    /// Requests new shares, trying each stored set. Returns the set that the server accepted and the new shares.
    async fn request<'k>(
        &self,
        ring: &'k KeyRing,
        split: Split,
    ) -> Result<(&'k Keys, NewShares), RekeyError> {
        let mut refused = None;
        for keys in ring.newest_first() {
            // Cancel a rekey that was abandoned or started with other keys.
            let cancelled = self.leader.cancel_rotation(split.kind).await;
            cancelled.map_err(failed("cancelling the previous rekey"))?;
            let Split { kind, shares, threshold } = split;
            let begun = self.leader.begin_rotation(kind, shares, threshold).await;
            let rotation = begun.map_err(failed("starting the rekey"))?;
            match self.give_old(keys, &rotation).await {
                Ok(Some(new)) => return Ok((keys, new)),
                Ok(None) => {}
                // Vault returns 500 for wrong keys.
                Err(CallError::Refused { status: 400 | 500, errors })
                    if is_key_mismatch(&errors) =>
                {
                    refused = refused.or(Some(errors.join("; ")));
                }
                Err(error) => {
                    return Err(RekeyError::Call { doing: "submitting the old shares", error });
                }
            }
        }
        self.leader.cancel_rotation(split.kind).await.ok();
        Err(RekeyError::OtherKeys(refused.unwrap_or_else(|| "it needs more shares".to_owned())))
    }

    /// Submits the old shares and returns the new ones, or `None` if there are too few old shares.
    async fn give_old(
        &self,
        keys: &Keys,
        rotation: &Rotation,
    ) -> Result<Option<NewShares>, CallError> {
        for share in keys.shares.iter().take(usize::from(rotation.required)) {
            let progress = self.leader.continue_rotation(self.kind, rotation, share).await?;
            if let RotationProgress::Complete(new) = progress {
                return Ok(Some(new));
            }
        }
        Ok(None)
    }

    async fn keep(
        &self,
        old: &Keys,
        shares: Vec<Secret>,
        (number, split): (u32, Split),
        now: Timestamp,
    ) -> Result<ReadBackKeys, RekeyError> {
        let mut keys = Keys {
            header: old.header.after_rekey(number, split, now),
            shares,
            root_token: old.root_token.duplicate(),
        };
        if keys.same_shares_as(old) {
            keys.header.same_as = Some(old.header.rekey.unwrap_or(0));
        }
        let object = ObjectName::Rekey(number);
        let envelope = envelope::seal(&keys, self.encryption, self.random).await?;
        let create = async {
            match self.store.create(&object, &envelope).await? {
                Create::Created(_) => Ok(()),
                Create::Exists => Err(self.lost(&object, "another process created it first")),
            }
        };
        self.step("store-keys", create).await?;
        let keys = self.step("prove-keys", self.verify_stored(&keys, &object)).await?;
        Ok(ReadBackKeys { keys, object })
    }

    /// Reads the keys back from the store and compares them.
    async fn verify_stored(&self, keys: &Keys, object: &ObjectName) -> Result<Keys, RekeyError> {
        let read = self.store.read(object).await?;
        let read = read.ok_or_else(|| self.lost(object, "it does not exist"))?;
        let Header { generation, rekey, .. } = &keys.header;
        let (cluster, attempt) = (self.cluster, generation.attempt);
        let expected = Expected { cluster, attempt, rekey: *rekey };
        let opened = envelope::open(&read.bytes, expected, self.encryption).await;
        let opened = opened.map_err(|error: OpenError| self.lost(object, &error.to_string()))?;
        if opened.same_as(keys) {
            Ok(opened)
        } else {
            Err(self.lost(object, "it does not match the new keys"))
        }
    }

    fn lost(&self, object: &ObjectName, why: &str) -> RekeyError {
        let (place, object) = (self.store.describe(), object.clone());
        RekeyError::Lost { place, object, why: why.to_owned() }
    }

    /// Submits the new shares for verification. Once the last one is sent, the old shares may be invalid.
    async fn give_back(&self, keys: &Keys, verification: &str) -> Result<(), RekeyError> {
        let kind = keys.header.kind();
        for share in keys.shares.iter().take(usize::from(keys.header.threshold)) {
            match self.leader.verify_rotation(kind, verification, share).await {
                Ok(true) => return Ok(()),
                Ok(false) => {}
                Err(error) if changes_nothing(&error) => {
                    return Err(failed("confirming the new shares")(error));
                }
                Err(error) => return Err(RekeyError::Unknown(error)),
            }
        }
        let what = "verification is incomplete after all shares were submitted".to_owned();
        Err(failed("confirming the new shares")(CallError::Malformed(what)))
    }

    async fn record(&self, number: u32, header: &Header, now: Timestamp) -> Result<(), RekeyError> {
        let object = ObjectName::Rekeyed(number);
        let unrecorded = |why: String| RekeyError::Unrecorded { what: object.to_string(), why };
        let bytes = record::write(&Released::new(header.generation.clone(), now));
        let bytes = bytes.map_err(|error| unrecorded(error.to_string()))?;
        let created = self.store.create(&object, &bytes).await;
        created.map(drop).map_err(|error| unrecorded(error.to_string()))
    }

    /// Records the rekey in the cluster, so that an unsealer can detect a store that was rolled back.
    async fn mark(&self, number: u32, keys: &Keys) -> Result<(), RekeyError> {
        let RekeyMarker(fields) = RekeyMarker::new(number, keys);
        let marked = self.leader.write_kv(OWN_MOUNT, REKEY_PATH, &fields).await;
        marked.map_err(|error| RekeyError::Unrecorded {
            what: format!("{OWN_MOUNT}/{REKEY_PATH} in the cluster"),
            why: format!("the server {error}"),
        })
    }
}

/// Returns whether a failed verification request certainly changed nothing. The status alone is not enough: a server
/// that fails midway also returns 400.
fn changes_nothing(error: &CallError) -> bool {
    let known = ["no rotation", "no rekey", "nonce", "incorrect key shares"];
    match error {
        CallError::Unreachable(_) => true,
        CallError::Refused { status: 400, errors } => {
            errors.iter().any(|error| known.iter().any(|known| error.contains(known)))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{Generation, IntentId};

    fn ring() -> KeyRing {
        let random = vaultyard_testkit::fixed::SeededRandom::new(1);
        let generation = Generation { attempt: 1, intent: IntentId::random(&random).unwrap() };
        let cluster = ClusterName::new("vault").unwrap();
        let split = Split { kind: KeyKind::Unseal, shares: 5, threshold: 3 };
        let software = vaultyard_model::Software::OpenBao;
        let header = Header::new(&cluster, generation, Timestamp::UNIX_EPOCH, split, software);
        let root_token = Secret::from("s.root".to_owned());
        KeyRing::from_keys(Keys { header, shares: Vec::new(), root_token })
    }

    #[test]
    fn unspecified_settings_are_preserved_and_unsafe_thresholds_are_refused() {
        let wanted = |shares, threshold| {
            let split = split(KeyKind::Unseal, &ring(), Wanted { shares, threshold });
            split.ok().map(|split| (split.shares, split.threshold))
        };
        assert_eq!(wanted(None, None), Some((5, 3)));
        assert_eq!(wanted(Some(7), None), Some((7, 3)));
        assert_eq!(wanted(None, Some(5)), Some((5, 5)));
        assert_eq!(wanted(Some(1), Some(1)), Some((1, 1)));
        for (shares, threshold) in
            [(Some(2), None), (None, Some(1)), (None, Some(6)), (Some(1), Some(0))]
        {
            assert_eq!(wanted(shares, threshold), None, "{shares:?} {threshold:?}");
        }
    }
}
