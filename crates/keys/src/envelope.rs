//! Envelope encryption for a cluster's keys: a random data key encrypts the keys, the key-encryption key encrypts the
//! data key, and all other fields are authenticated.
//!
//! An envelope has one canonical encoding. Decryption fails if any byte is changed, or if the envelope belongs to
//! another cluster or attempt.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorageError, WrappedKey};
use vaultyard_model::port::server::KeyKind;
use vaultyard_model::{ClusterName, Secret, Software};
use vaultyard_vault::{Exposed, Hidden};
use zeroize::Zeroizing;

use crate::record::{FORMAT, Generation};
use crate::text::base64_bytes;

/// Authenticated with the header, so that other data encrypted with the same key-encryption key is never mistaken for
/// an envelope.
const PURPOSE: &str = "vaultyard unseal keys";
/// The buffer capacity for the plaintext of 255 shares, so that it is never reallocated and leaves no copy in memory.
const ROOM: usize = 32 * 1024;

/// The metadata that can be read without decrypting the envelope.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Header {
    /// The cluster that the keys unseal.
    pub cluster: String,
    /// The initialisation attempt that produced the keys.
    pub generation: Generation,
    /// When the envelope was created.
    pub created: Timestamp,
    /// The total number of shares.
    pub shares: u8,
    /// The number of shares required.
    pub threshold: u8,
    /// The server software: `openbao` or `vault`.
    pub software: String,
    /// Whether they are recovery keys, which unseal nothing.
    #[serde(default, skip_serializing_if = "is_false")]
    pub recovery: bool,
    /// The rekey that generated these shares. `None` for the initial shares.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rekey: Option<u32>,
    /// The rekey whose shares these are a re-encrypted copy of. 0 for the initial shares.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub same_as: Option<u32>,
}

impl Header {
    /// Creates the header for the keys of one initialisation attempt.
    pub fn new(
        cluster: &ClusterName,
        generation: Generation,
        created: Timestamp,
        split: Split,
        software: Software,
    ) -> Self {
        Self {
            cluster: cluster.to_string(),
            generation,
            created,
            shares: split.shares,
            threshold: split.threshold,
            software: software.to_string(),
            recovery: split.kind == KeyKind::Recovery,
            rekey: None,
            same_as: None,
        }
    }

    /// Returns the header for the shares that a rekey generated.
    pub fn after_rekey(&self, number: u32, split: Split, created: Timestamp) -> Self {
        Self {
            created,
            shares: split.shares,
            threshold: split.threshold,
            recovery: split.kind == KeyKind::Recovery,
            rekey: Some(number),
            same_as: None,
            ..self.clone()
        }
    }

    /// Returns whether the shares are unseal keys or recovery keys.
    pub fn kind(&self) -> KeyKind {
        if self.recovery { KeyKind::Recovery } else { KeyKind::Unseal }
    }
}

fn is_false(value: &bool) -> bool {
    !value
}

/// How the unseal key, or the recovery key, is split.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Split {
    /// The kind of key.
    pub kind: KeyKind,
    /// The number of shares.
    pub shares: u8,
    /// The number of shares required.
    pub threshold: u8,
}

/// The decrypted keys of a cluster. They exist only in memory.
pub struct Keys {
    /// The envelope's authenticated header.
    pub header: Header,
    /// The shares as the server returned them, in base64.
    pub shares: Vec<Secret>,
    /// The initial root token. It is revoked as soon as auth methods are set up.
    pub root_token: Secret,
}

impl Keys {
    /// Returns whether both hold the same header, shares and token.
    pub fn same_as(&self, other: &Self) -> bool {
        self.header == other.header
            && self.same_shares_as(other)
            && self.root_token.same_as(&other.root_token)
    }

    /// Returns whether both hold the same shares.
    pub fn same_shares_as(&self, other: &Self) -> bool {
        self.shares.len() == other.shares.len()
            && self.shares.iter().zip(&other.shares).all(|(a, b)| a.same_as(b))
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Document {
    format: u32,
    header: Header,
    key_id: String,
    #[serde(with = "base64_bytes")]
    wrapped_key: Vec<u8>,
    #[serde(with = "base64_bytes")]
    nonce: Vec<u8>,
    #[serde(with = "base64_bytes")]
    ciphertext: Vec<u8>,
}

#[derive(Serialize)]
struct PlainOut<'a> {
    shares: Vec<Exposed<'a>>,
    root_token: Exposed<'a>,
}

#[derive(Deserialize)]
struct PlainIn {
    shares: Vec<Hidden>,
    root_token: Hidden,
}

/// Why keys cannot be encrypted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SealError {
    /// The key-encryption key could not be used.
    #[error("cannot encrypt the data key: {0}")]
    KeyStorage(#[from] KeyStorageError),
    /// The operating system's random number generator failed.
    #[error("cannot generate random bytes: {0}")]
    Random(String),
    /// The cipher rejected the input, which happens only if it exceeds the cipher's limits.
    #[error("cannot encrypt the keys")]
    Refused,
}

/// Why an envelope cannot be decrypted. Messages follow the name of the object.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// Truncated, or not an envelope at all.
    #[error(
        "is not a key envelope, or is truncated (JSON at line {line} column {column}); \
         restore this object from a backup or from an older version of the store"
    )]
    NotAnEnvelope {
        /// The line, from 1.
        line: usize,
        /// The column, from 1.
        column: usize,
    },
    /// A newer version of Vaultyard wrote it.
    #[error(
        "has format {0}, but this version of Vaultyard reads format {FORMAT}; upgrade Vaultyard"
    )]
    Newer(u32),
    /// It was modified after it was written.
    #[error(
        "was changed after it was written; restore this object from a backup or from an older \
         version of the store"
    )]
    Changed,
    /// It belongs to another cluster.
    #[error(
        "holds keys of the cluster {found:?}, not of {expected:?}; the wrong store is configured"
    )]
    OtherCluster {
        /// The cluster in the envelope.
        found: String,
        /// The expected cluster.
        expected: String,
    },
    /// It belongs to another attempt.
    #[error(
        "holds the keys of attempt {found}, not of attempt {expected}; objects in the store were \
         renamed: restore their names"
    )]
    OtherAttempt {
        /// The attempt in the envelope.
        found: u32,
        /// The expected attempt.
        expected: u32,
    },
    /// It belongs to another rekey.
    #[error(
        "holds the keys of another rekey; objects in the store were renamed: restore their names"
    )]
    OtherRekey,
    /// The key-encryption key could not be used.
    #[error("its data key cannot be decrypted: {0}")]
    KeyStorage(#[from] KeyStorageError),
}

impl OpenError {
    /// Returns whether a retry may succeed.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::KeyStorage(error) if error.is_retryable())
    }
}

/// Identifies the expected envelope.
#[derive(Debug, Clone, Copy)]
pub struct Expected<'a> {
    /// The cluster's name.
    pub cluster: &'a ClusterName,
    /// The initialisation attempt.
    pub attempt: u32,
    /// The rekey. `None` for the initial shares.
    pub rekey: Option<u32>,
}

/// Encrypts keys. The envelope differs each time, also for the same keys.
///
/// # Errors
/// [`SealError`] if the data key cannot be generated or encrypted, or the cipher fails.
pub async fn seal(
    keys: &Keys,
    encryption: &dyn KeyEncryption,
    random: &dyn Random,
) -> Result<Vec<u8>, SealError> {
    let mut data_key = Zeroizing::new(vec![0; AES_256_GCM.key_len()]);
    let mut nonce = [0; NONCE_LEN];
    random.fill(&mut data_key).map_err(SealError::Random)?;
    random.fill(&mut nonce).map_err(SealError::Random)?;
    let data_key = Secret::new(std::mem::take(&mut *data_key));

    let context = context(&keys.header)?;
    let WrappedKey { key_id, bytes } = encryption.wrap_key(&data_key, &context).await?;
    let aad = authenticated(&context, &key_id, &bytes);

    let mut text = Zeroizing::new(Vec::with_capacity(ROOM));
    let plain = PlainOut {
        shares: keys.shares.iter().map(Exposed).collect(),
        root_token: Exposed(&keys.root_token),
    };
    serde_json::to_writer(&mut *text, &plain).map_err(|_| SealError::Refused)?;
    let key = cipher(&data_key).ok_or(SealError::Refused)?;
    key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(aad), &mut *text)
        .map_err(|_| SealError::Refused)?;

    let document = Document {
        format: FORMAT,
        header: keys.header.clone(),
        key_id,
        wrapped_key: bytes,
        nonce: nonce.to_vec(),
        ciphertext: text.to_vec(),
    };
    write(&document).ok_or(SealError::Refused)
}

/// Decrypts keys.
///
/// # Errors
/// [`OpenError`] if the envelope is damaged, is not the expected one, or its data key cannot be decrypted.
pub async fn open(
    bytes: &[u8],
    expected: Expected<'_>,
    encryption: &dyn KeyEncryption,
) -> Result<Keys, OpenError> {
    let document = read(bytes, expected)?;
    let context = context(&document.header).map_err(|_| OpenError::Changed)?;
    let aad = authenticated(&context, &document.key_id, &document.wrapped_key);
    let wrapped = WrappedKey { key_id: document.key_id, bytes: document.wrapped_key };
    let data_key = encryption.unwrap_key(&wrapped, &context).await?;

    let key = cipher(&data_key).ok_or(OpenError::Changed)?;
    let nonce =
        Nonce::try_assume_unique_for_key(&document.nonce).map_err(|_| OpenError::Changed)?;
    let mut text = Zeroizing::new(document.ciphertext);
    let plain =
        key.open_in_place(nonce, Aad::from(aad), &mut text).map_err(|_| OpenError::Changed)?;
    let plain: PlainIn = serde_json::from_slice(plain).map_err(|_| OpenError::Changed)?;
    Ok(Keys {
        header: document.header,
        shares: plain.shares.into_iter().map(|share| share.0).collect(),
        root_token: plain.root_token.0,
    })
}

fn read(bytes: &[u8], expected: Expected<'_>) -> Result<Document, OpenError> {
    #[derive(Deserialize)]
    struct AnyFormat {
        format: u32,
    }
    let wrong = |wrong: serde_json::Error| OpenError::NotAnEnvelope {
        line: wrong.line(),
        column: wrong.column(),
    };
    let AnyFormat { format } = serde_json::from_slice(bytes).map_err(wrong)?;
    if format != FORMAT {
        return Err(OpenError::Newer(format));
    }
    let document: Document = serde_json::from_slice(bytes).map_err(wrong)?;
    if write(&document).is_none_or(|written| written != bytes) {
        return Err(OpenError::Changed);
    }
    let Header { cluster, generation, rekey, .. } = &document.header;
    if cluster != expected.cluster.as_str() {
        let (found, expected) = (cluster.clone(), expected.cluster.to_string());
        return Err(OpenError::OtherCluster { found, expected });
    }
    if generation.attempt != expected.attempt {
        let (found, expected) = (generation.attempt, expected.attempt);
        return Err(OpenError::OtherAttempt { found, expected });
    }
    if *rekey != expected.rekey {
        return Err(OpenError::OtherRekey);
    }
    Ok(document)
}

fn write(document: &Document) -> Option<Vec<u8>> {
    let mut bytes = serde_json::to_vec_pretty(document).ok()?;
    bytes.push(b'\n');
    Some(bytes)
}

/// Returns the associated data for the key-encryption key: the purpose, the format and the header.
fn context(header: &Header) -> Result<Vec<u8>, SealError> {
    let header = serde_json::to_string(header).map_err(|_| SealError::Refused)?;
    Ok(format!("{PURPOSE} {FORMAT}\n{header}").into_bytes())
}

/// Returns the associated data for the data key: the context, the key ID and the wrapped data key.
fn authenticated(context: &[u8], key_id: &str, wrapped_key: &[u8]) -> Vec<u8> {
    let lengths = [context.len(), key_id.len(), wrapped_key.len()];
    let parts = [context, key_id.as_bytes(), wrapped_key];
    let mut all = Vec::new();
    for (length, part) in lengths.into_iter().zip(parts) {
        all.extend_from_slice(&(length as u64).to_be_bytes());
        all.extend_from_slice(part);
    }
    all
}

pub(crate) fn cipher(key: &Secret) -> Option<LessSafeKey> {
    UnboundKey::new(&AES_256_GCM, key.expose()).ok().map(LessSafeKey::new)
}

#[cfg(test)]
mod tests;
