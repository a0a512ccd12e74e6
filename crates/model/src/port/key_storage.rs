//! The ports for encrypting and storing the unseal keys. They are modelled on cloud services: every call is remote and
//! can fail temporarily or permanently, and objects are created only if absent.

use async_trait::async_trait;

use crate::Secret;

/// An error from key encryption or storage.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyStorageError {
    /// A retry may succeed: no connection, throttling, a 5xx status.
    #[error("{0}")]
    Retryable(String),
    /// A retry will fail until an operator intervenes: permission denied, no such key, corrupt data.
    #[error("{0}")]
    Fatal(String),
}

impl KeyStorageError {
    /// Returns whether a retry may succeed.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Retryable(_))
    }
}

/// A key-encryption key: a KMS key, an HSM, a file.
#[async_trait]
pub trait KeyEncryption: Send + Sync {
    /// Describes the key's location, for `status` and `keys`.
    fn describe(&self) -> KeyStorage;

    /// Encrypts a data key (32 bytes). `context` is authenticated, not encrypted, and must be
    /// given again to [`unwrap_key`](Self::unwrap_key).
    ///
    /// # Errors
    /// [`KeyStorageError`] if the key-encryption key cannot be used.
    async fn wrap_key(&self, key: &Secret, context: &[u8]) -> Result<WrappedKey, KeyStorageError>;

    /// Decrypts the output of [`wrap_key`](Self::wrap_key), even if an older key version produced it.
    ///
    /// # Errors
    /// [`KeyStorageError`]; `Fatal` when the context or the bytes were changed.
    async fn unwrap_key(&self, key: &WrappedKey, context: &[u8])
    -> Result<Secret, KeyStorageError>;
}

/// The storage that holds a key-encryption key in text form.
#[async_trait]
pub trait KeyText: Send + Sync {
    /// Describes the location for users.
    fn location(&self) -> String;

    /// Reads the current text; `None` if there is none.
    ///
    /// # Errors
    /// [`KeyStorageError`] if the storage cannot be read.
    async fn read(&self) -> Result<Option<Secret>, KeyStorageError>;
}

/// A data key encrypted with a key-encryption key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WrappedKey {
    /// The wrapping key and its version: a KMS resource name, or `local/<fingerprint>`.
    pub key_id: String,
    /// The encrypted data key, in a format specific to the encryption.
    pub bytes: Vec<u8>,
}

/// The location and exposure of a key-encryption key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyStorage {
    /// A description without secrets: `file /…/key-encryption.key`.
    pub location: String,
    /// Whether a copy of the disk contains both the encrypted keys and the key that decrypts them.
    pub key_beside_data: bool,
}

/// A store for small objects that are created once and never overwritten.
#[async_trait]
pub trait KeyStore: Send + Sync {
    /// Describes the store without revealing secrets.
    fn describe(&self) -> String;

    /// Creates the object if it does not exist. When this returns `Created`,
    /// the object has reached durable storage.
    ///
    /// # Errors
    /// [`KeyStorageError`]; after `Retryable` the object may or may not be there.
    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError>;

    /// Reads the object; `None` if the store reports that it does not exist.
    ///
    /// # Errors
    /// [`KeyStorageError`]; an unreadable store is an error, never `None`.
    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError>;

    /// Deletes a probe. Nothing else can be deleted through this port.
    ///
    /// # Errors
    /// [`KeyStorageError`] if the probe cannot be deleted.
    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError>;
}

/// The outcome of a create.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Create {
    /// Created with this version: an object store's generation, or 1 in a directory.
    Created(u64),
    /// An object with this name already exists and is unchanged.
    Exists,
}

/// An object in a key store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// The object's content.
    pub bytes: Vec<u8>,
    /// The version that the store assigned to the object.
    pub version: u64,
}

/// The name of an object in a key store.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObjectName {
    /// A probe with a random name, deleted afterwards.
    Probe(String),
    /// The intent of the n-th attempt to initialise, counted from 1.
    Intent(u32),
    /// The encrypted keys from the n-th attempt.
    Keys(u32),
    /// The encrypted keys from the n-th rekey, counted from 1 over all attempts.
    Rekey(u32),
    /// Records that the keys of the n-th rekey were verified as the cluster's.
    Rekeyed(u32),
    /// The n-th record of which cluster instance owns the store. The last one counts.
    Owner(u32),
    /// The n-th encrypted backup of the private CA.
    Ca(u32),
}

impl std::fmt::Display for ObjectName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Probe(id) => write!(f, "probe-{id}"),
            Self::Intent(attempt) => write!(f, "intent-{attempt:04}.json"),
            Self::Keys(attempt) => write!(f, "keys-{attempt:04}.json"),
            Self::Rekey(number) => write!(f, "rekey-{number:04}.json"),
            Self::Rekeyed(number) => write!(f, "rekeyed-{number:04}.json"),
            Self::Ca(number) => write!(f, "ca-{number:04}.json"),
            Self::Owner(number) => write!(f, "owner-{number:04}.json"),
        }
    }
}
