//! Key encryption with an RSA key in Key Vault or Managed HSM
//! (<https://learn.microsoft.com/en-us/rest/api/keyvault/keys/wrap-key/wrap-key>).
//!
//! Key Vault's RSA-OAEP takes no associated data. The SHA-256 digest of the context is therefore wrapped together with
//! the data key, and compared after unwrapping, as with age. OAEP is not malleable, so the digest cannot be replaced
//! without knowing the data key.

use async_trait::async_trait;
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use http::Method;
use serde::{Deserialize, Serialize};
use vaultyard_http::{CAPACITY, Hidden, json};
use vaultyard_model::Secret;
use vaultyard_model::cluster::{AzurePart, Encryption, Web};
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorage, KeyStorageError, WrappedKey};
use zeroize::Zeroizing;

use crate::service::{Api, Call, Service};
use crate::{Account, NoClient};

const NEEDS: &str = "the key must be an enabled RSA key that permits wrapKey and unwrapKey, the ciphertext must be \
                     unmodified, and the identity needs the role Key Vault Crypto Service Encryption User on the key \
                     (in Managed HSM, Managed HSM Crypto Service Encryption User)";

/// A key in Azure Key Vault. Its current version wraps, and the version that wrapped unwraps.
pub struct AzureKeyVault {
    service: Service,
    key: AzurePart,
    location: String,
}

#[derive(Serialize)]
struct KeyOperation<'a> {
    alg: &'a str,
    value: &'a str,
}

#[derive(Deserialize)]
struct KeyOperationResult {
    kid: String,
    value: Hidden,
}

impl AzureKeyVault {
    /// Creates a client for the key in the vault at this URL.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(account: Account, vault: &Web, key: AzurePart) -> Result<Self, NoClient> {
        let location =
            Encryption::AzureKeyVault { vault: vault.clone(), key: key.clone() }.to_string();
        Ok(Self { service: Service::new(Api::KeyVault, vault.clone(), account)?, key, location })
    }

    /// Runs an operation on `value`, and returns the ID of the key version and the result.
    async fn ask(
        &self,
        act: &str,
        operation: &str,
        value: &[u8],
    ) -> Result<(String, Secret), KeyStorageError> {
        let odd = |why: &str| self.service.odd(act, why);
        let value = Zeroizing::new(URL_SAFE_NO_PAD.encode(value));
        let mut body = Zeroizing::new(Vec::with_capacity(CAPACITY));
        serde_json::to_writer(&mut *body, &KeyOperation { alg: "RSA-OAEP-256", value: &value })
            .map_err(|_| odd("cannot build the request"))?;
        let call = Call {
            act,
            method: Method::POST,
            path: &format!("/keys/{}/{operation}?api-version=7.4", self.key),
            headers: &[("content-type", "application/json")],
            body: Bytes::from_owner(body),
            large: 0,
        };
        let response = self.service.ask(call).await?;
        if response.status != 200 {
            return Err(self.service.refused(act, &response, NEEDS));
        }
        let KeyOperationResult { kid, value } = json(&response.body).map_err(|why| odd(&why))?;
        let value = URL_SAFE_NO_PAD.decode(value.0.trim_end_matches('='));
        Ok((kid, Secret::new(value.map_err(|_| odd("the result is not base64url"))?)))
    }

    /// Returns the version in a key ID (`https://HOST/keys/NAME/VERSION`), if the ID names this key. The host is
    /// ignored: stored data must not direct a token, and a backup restored to another vault keeps its versions.
    fn version<'a>(&self, key_id: &'a str) -> Option<&'a str> {
        let (name, version) =
            key_id.split_once("://")?.1.split_once("/keys/")?.1.split_once('/')?;
        let is_valid =
            name.eq_ignore_ascii_case(self.key.as_str()) && AzurePart::new(version).is_some();
        is_valid.then_some(version)
    }
}

#[async_trait]
impl KeyEncryption for AzureKeyVault {
    fn describe(&self) -> KeyStorage {
        KeyStorage { location: self.location.clone(), key_beside_data: false }
    }

    async fn wrap_key(&self, key: &Secret, context: &[u8]) -> Result<WrappedKey, KeyStorageError> {
        let act = format!("encrypt with the key {}", self.key);
        let plain = Zeroizing::new([key.expose(), digest(&SHA256, context).as_ref()].concat());
        let (key_id, wrapped) = self.ask(&act, "wrapkey", &plain).await?;
        if self.version(&key_id).is_none() {
            return Err(self.service.odd(&act, &format!("it used a different key, {key_id}")));
        }
        Ok(WrappedKey { key_id, bytes: wrapped.expose().to_vec() })
    }

    async fn unwrap_key(
        &self,
        key: &WrappedKey,
        context: &[u8],
    ) -> Result<Secret, KeyStorageError> {
        let act = format!("decrypt with {}", key.key_id);
        let fatal = |why: &str| KeyStorageError::Fatal(self.service.cannot(&act, why));
        let version = self.version(&key.key_id).ok_or_else(|| {
            fatal(&format!(
                "it is not a version of the key {}; declare the key that encrypted",
                self.key
            ))
        })?;
        let (_, plain) = self.ask(&act, &format!("{version}/unwrapkey"), &key.bytes).await?;
        let data_key = plain.expose().strip_suffix(digest(&SHA256, context).as_ref());
        let data_key = data_key.ok_or_else(|| {
            fatal("the data key belongs to another object; restore the unmodified object")
        })?;
        Ok(Secret::new(data_key.to_vec()))
    }
}
