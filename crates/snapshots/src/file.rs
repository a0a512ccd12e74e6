//! The snapshot file format: a JSON header line, followed by the archive as an age file
//! (<https://age-encryption.org/v1>) encrypted with a per-snapshot key.
//!
//! The cluster's key-encryption key encrypts that key and authenticates the header, so a snapshot cannot be passed off
//! as one of another cluster, generation or time. With the snapshot's key, `age` can decrypt the archive directly:
//! `tail -n +2 FILE | age --decrypt`.

use std::io::{self, BufRead, Read, Write};

use age::secrecy::SecretString;
use age::stream::StreamWriter;
use age::{Decryptor, Encryptor, scrypt};
use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_keys::record::{self, FORMAT, Generation, RecordError};
use vaultyard_keys::text::base64_bytes;
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorageError, WrappedKey};
use zeroize::Zeroizing;

/// Authenticated with the header, so that other data encrypted with the same key-encryption key is never mistaken for a
/// snapshot's key.
const PURPOSE: &str = "vaultyard snapshot";
/// The maximum header length, in bytes. A key wrapped by a cloud KMS or an HSM takes a few hundred.
pub(crate) const LONGEST_HEADER: usize = 64 * 1024;
/// The minimum scrypt work factor. age accepts a symmetric key only as a passphrase and always stretches it, which 256
/// random bits do not need.
const WORK_FACTOR: u8 = 1;
/// The key length in bytes, which every [`KeyEncryption`] supports.
const KEY: usize = 32;

/// A snapshot's metadata, readable without a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Header {
    /// The cluster that it was taken from.
    pub cluster: String,
    /// When it was started.
    pub taken: Timestamp,
    /// The leader that produced it.
    pub server: String,
    /// The version of that server.
    pub version: String,
    /// The generation of the keys needed to unseal a server restored from it.
    pub generation: Generation,
    /// The rekey of those keys. `None` before the first rekey.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rekey: Option<u32>,
    /// Whether it was taken on schedule. Such snapshots are deleted when there are enough newer ones.
    #[serde(default, skip_serializing_if = "is_false")]
    pub scheduled: bool,
}

fn is_false(value: &bool) -> bool {
    !value
}

/// The JSON header line of a snapshot file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Line {
    format: u32,
    header: Header,
    key_id: String,
    #[serde(with = "base64_bytes")]
    wrapped_key: Vec<u8>,
}

/// Why a snapshot file cannot be used. Messages follow the name of the snapshot.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// It cannot be read.
    #[error("cannot be read: {0}")]
    Read(io::Error),
    /// Its first line is not a snapshot header.
    #[error("is not a Vaultyard snapshot, or is truncated")]
    NotASnapshot,
    /// A newer version of Vaultyard wrote it.
    #[error(transparent)]
    Header(RecordError),
    /// Its key cannot be decrypted.
    #[error("cannot be decrypted: cannot unwrap its data key: {0}")]
    KeyStorage(#[from] KeyStorageError),
    /// It was modified after it was written.
    #[error("was changed after it was written")]
    Changed,
}

/// The key of a new snapshot, both wrapped and in plaintext.
pub struct NewKey {
    line: Line,
    key: Secret,
}

/// Generates the key of a new snapshot.
///
/// # Errors
/// [`KeyStorageError`]; `Retryable` if the random number generator fails.
pub async fn new_key(
    header: Header,
    encryption: &dyn KeyEncryption,
    random: &dyn Random,
) -> Result<NewKey, KeyStorageError> {
    let mut bytes = Zeroizing::new(vec![0; KEY]);
    random.fill(&mut bytes).map_err(KeyStorageError::Retryable)?;
    let key = Secret::new(std::mem::take(&mut *bytes));
    let WrappedKey { key_id, bytes } = encryption.wrap_key(&key, &context(&header)).await?;
    Ok(NewKey { line: Line { format: FORMAT, header, key_id, wrapped_key: bytes }, key })
}

impl NewKey {
    /// Returns the snapshot's header.
    pub fn header(&self) -> &Header {
        &self.line.header
    }

    /// Writes the header and returns a writer that encrypts the archive. The caller must finish the writer, or the age
    /// file is truncated.
    ///
    /// # Errors
    /// I/O errors from `to`.
    pub fn begin<W: Write>(&self, mut to: W) -> io::Result<StreamWriter<W>> {
        let mut line = serde_json::to_vec(&self.line)?;
        line.push(b'\n');
        to.write_all(&line)?;
        let mut recipient = scrypt::Recipient::new(passphrase(&self.key));
        recipient.set_work_factor(WORK_FACTOR);
        let recipients = std::iter::once(&recipient as &dyn age::Recipient);
        Encryptor::with_recipients(recipients).map_err(io::Error::other)?.wrap_output(to)
    }
}

/// A snapshot whose header has been read.
pub struct Opened<R> {
    line: Line,
    body: R,
}

/// Reads the header.
///
/// # Errors
/// [`FileError`] if the file cannot be read, is not a snapshot, or has a newer format.
pub fn open<R: BufRead>(mut file: R) -> Result<Opened<R>, FileError> {
    let mut text = Vec::new();
    (&mut file)
        .take(LONGEST_HEADER as u64)
        .read_until(b'\n', &mut text)
        .map_err(FileError::Read)?;
    let text = text.strip_suffix(b"\n").ok_or(FileError::NotASnapshot)?;
    let line: Line = record::read(text).map_err(|error| match error {
        RecordError::Damaged { .. } => FileError::NotASnapshot,
        newer @ RecordError::Newer(_) => FileError::Header(newer),
    })?;
    // Require the canonical encoding, so that the authenticated header is exactly the stored one.
    if serde_json::to_vec(&line).is_ok_and(|written| written == text) {
        Ok(Opened { line, body: file })
    } else {
        Err(FileError::Changed)
    }
}

impl<R: Read> Opened<R> {
    /// Returns the header. It is not authenticated until the key is decrypted.
    pub fn header(&self) -> &Header {
        &self.line.header
    }

    /// Decrypts the key, which authenticates the header.
    ///
    /// # Errors
    /// [`FileError::KeyStorage`] if the key cannot be decrypted.
    pub async fn unlock(self, encryption: &dyn KeyEncryption) -> Result<Unlocked<R>, FileError> {
        let Line { header, key_id, wrapped_key, .. } = self.line;
        let wrapped = WrappedKey { key_id, bytes: wrapped_key };
        let key = encryption.unwrap_key(&wrapped, &context(&header)).await?;
        Ok(Unlocked { key, body: self.body })
    }
}

/// A snapshot whose key has been decrypted.
pub struct Unlocked<R> {
    key: Secret,
    body: R,
}

impl<R: Read> Unlocked<R> {
    /// Returns a reader of the decrypted archive. Reading fails if the file was modified.
    ///
    /// # Errors
    /// [`FileError::Changed`] if the file was modified.
    pub fn archive(self) -> Result<impl Read, FileError> {
        let mut identity = scrypt::Identity::new(passphrase(&self.key));
        identity.set_max_work_factor(WORK_FACTOR);
        let decryptor = Decryptor::new(self.body).map_err(|_| FileError::Changed)?;
        let identities = std::iter::once(&identity as &dyn age::Identity);
        decryptor.decrypt(identities).map_err(|_| FileError::Changed)
    }
}

fn passphrase(key: &Secret) -> SecretString {
    STANDARD_NO_PAD.encode(key.expose()).into()
}

/// Returns the associated data for the key-encryption key. No field can contain a newline.
fn context(header: &Header) -> Vec<u8> {
    let Header { cluster, taken, server, version, generation, rekey, scheduled } = header;
    let parts = [PURPOSE, cluster, &taken.to_string(), server, version, &generation.to_string()];
    let rekey = rekey.map(|number| format!("\nrekey {number}")).unwrap_or_default();
    let scheduled = if *scheduled { "\nscheduled" } else { "" };
    (parts.join("\n") + &rekey + scheduled).into_bytes()
}

#[cfg(test)]
mod tests;
