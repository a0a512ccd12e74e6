//! Reads the keys stored by vault-init: the `sys/init` response and the root token. Each is encrypted with Cloud KMS
//! and stored as base64 in an object at the root of a bucket.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use vaultyard_http::Hidden;
use vaultyard_model::Secret;
use vaultyard_model::port::key_storage::KeyStorageError;

use crate::{GoogleKms, GoogleStorage};

const KEYS: &str = "unseal-keys.json.enc";
const ROOT_TOKEN: &str = "root-token.enc";

/// The source of an import.
pub struct Takeover<'a> {
    /// The bucket. Its prefix is ignored.
    pub storage: &'a GoogleStorage,
    /// The key that vault-init used.
    pub kms: &'a GoogleKms,
}

/// The keys of a cluster that vault-init initialised, in memory only.
pub struct LeftKeys {
    /// The base64-encoded unseal key shares.
    pub shares: Vec<Secret>,
    /// The initial root token. It may have been revoked since.
    pub root_token: Secret,
}

/// An error importing keys from vault-init.
#[derive(Debug, thiserror::Error)]
pub enum TakeoverError {
    /// Cloud Storage or Cloud KMS failed.
    #[error(transparent)]
    KeyStorage(#[from] KeyStorageError),
    /// One of the two objects is missing.
    #[error("the bucket contains {there} but not {missing}; restore the missing object first")]
    Half {
        /// The object that exists.
        there: &'static str,
        /// The missing object.
        missing: &'static str,
    },
    /// An object is not in vault-init's format.
    #[error("{object} is not in vault-init's format: {what}")]
    Other {
        /// The name of the invalid object.
        object: &'static str,
        /// A description of the problem.
        what: &'static str,
    },
    /// The two objects belong to different clusters.
    #[error("{KEYS} and {ROOT_TOKEN} hold different root tokens; check which one is outdated")]
    Different,
}

/// The `sys/init` response. vault-init unseals with the shares in `keys_base64`, unchanged.
#[derive(Deserialize)]
struct Initialised {
    keys_base64: Vec<Hidden>,
    root_token: Hidden,
}

impl Takeover<'_> {
    /// Reads and decrypts the keys. Returns `None` if neither object exists.
    ///
    /// # Errors
    /// Fails if only one object exists, an object is unreadable or invalid, or their root tokens differ.
    pub async fn read(&self) -> Result<Option<LeftKeys>, TakeoverError> {
        let (keys, token) = (self.open(KEYS).await?, self.open(ROOT_TOKEN).await?);
        let (keys, token) = match (keys, token) {
            (None, None) => return Ok(None),
            (Some(keys), Some(token)) => (keys, token),
            (Some(_), None) => {
                return Err(TakeoverError::Half { there: KEYS, missing: ROOT_TOKEN });
            }
            (None, Some(_)) => {
                return Err(TakeoverError::Half { there: ROOT_TOKEN, missing: KEYS });
            }
        };
        let other = |what| TakeoverError::Other { object: KEYS, what };
        let answer: Initialised = serde_json::from_slice(keys.expose())
            .map_err(|_| other("it does not contain a sys/init response"))?;
        let shares: Vec<Secret> = answer.keys_base64.into_iter().map(secret).collect();
        if shares.is_empty() {
            return Err(other("it contains no unseal keys, only auto-unseal recovery keys"));
        }
        let root_token = secret(answer.root_token);
        if !root_token.same_as(&token) {
            return Err(TakeoverError::Different);
        }
        Ok(Some(LeftKeys { shares, root_token }))
    }

    async fn open(&self, object: &'static str) -> Result<Option<Secret>, TakeoverError> {
        let Some(found) = self.storage.read_place(object).await? else { return Ok(None) };
        let encrypted = STANDARD
            .decode(found.bytes.trim_ascii())
            .map_err(|_| TakeoverError::Other { object, what: "it is not base64" })?;
        Ok(Some(self.kms.decrypt(&encrypted, &[]).await?))
    }
}

fn secret(Hidden(mut text): Hidden) -> Secret {
    Secret::from(std::mem::take(&mut *text))
}
