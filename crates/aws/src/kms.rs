//! Key encryption with AWS KMS.

use async_trait::async_trait;
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::Method;
use http::header::{self, HeaderName, HeaderValue};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use vaultyard_http::{Hidden, Reply};
use vaultyard_model::Secret;
use vaultyard_model::cluster::{AwsKey, AwsRegion, Web};
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorage, KeyStorageError, WrappedKey};
use zeroize::Zeroizing;

use crate::service::{Call, ErrorBody, Service};
use crate::{Account, NoClient};

const NAME: &str = "AWS KMS";
/// The request buffer capacity, in bytes. It fits a data key, so the buffer is never reallocated.
const ROOM: usize = 8 * 1024;
const NEEDS: &str = "the key must be enabled, the ciphertext must be unmodified, and the account needs \
                     kms:Encrypt and kms:Decrypt on the key";

/// An AWS KMS key. AWS logs the encryption context, so only a digest of the associated data is sent.
pub struct AwsKms {
    service: Service,
    key: AwsKey,
    region: AwsRegion,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Request<'a> {
    key_id: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    plaintext: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ciphertext_blob: Option<&'a str>,
    encryption_context: EncryptionContext,
}

#[derive(Serialize)]
struct EncryptionContext {
    #[serde(rename = "vaultyard-context-sha256")]
    digest: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Encrypted {
    key_id: String,
    ciphertext_blob: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Decrypted {
    key_id: String,
    plaintext: Hidden,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Refusal {
    #[serde(rename = "__type")]
    kind: String,
    #[serde(alias = "Message")]
    message: String,
}

impl AwsKms {
    /// Creates a client for the key, at the regional endpoint or at `endpoint`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(
        account: Account,
        region: AwsRegion,
        endpoint: Option<&Web>,
        key: AwsKey,
    ) -> Result<Self, NoClient> {
        let service = Service::new((NAME, "kms"), region.clone(), (endpoint, None), account)?;
        Ok(Self { service, key, region })
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        operation: &str,
        act: &str,
        request: &Request<'_>,
    ) -> Result<T, KeyStorageError> {
        let no_request =
            || KeyStorageError::Fatal(format!("{NAME} cannot {act}: cannot build the request"));
        let mut body = Zeroizing::new(Vec::with_capacity(ROOM));
        serde_json::to_writer(&mut *body, request).map_err(|_| no_request())?;
        let target = HeaderValue::from_str(&format!("TrentService.{operation}"));
        let headers = [
            (HeaderName::from_static("x-amz-target"), target.map_err(|_| no_request())?),
            (header::CONTENT_TYPE, HeaderValue::from_static("application/x-amz-json-1.1")),
        ];
        let call = Call { act, method: Method::POST, path: "/", headers: &headers, body, piece: 0 };
        let answer = self.service.ask(call).await?;
        if answer.status != 200 {
            return Err(self.refused(act, &answer));
        }
        // A parse error can quote the input, which may be a secret, so report only the position.
        serde_json::from_slice(&answer.body).map_err(|wrong| {
            let (line, column) = (wrong.line(), wrong.column());
            self.service
                .odd(act, &format!("the response is malformed at line {line} column {column}"))
        })
    }

    fn refused(&self, act: &str, answer: &Reply) -> KeyStorageError {
        let Refusal { kind, message } = serde_json::from_slice(&answer.body).unwrap_or_default();
        // Some responses qualify the type with its namespace: com.amazonaws.kms#NotFoundException.
        let code = kind.rsplit('#').next().unwrap_or_default().to_owned();
        self.service.refused(act, answer.status, ErrorBody { code, message }, NEEDS)
    }
}

fn encryption_context(context: &[u8]) -> EncryptionContext {
    EncryptionContext { digest: STANDARD.encode(digest(&SHA256, context)) }
}

#[async_trait]
impl KeyEncryption for AwsKms {
    fn describe(&self) -> KeyStorage {
        let location = format!("{NAME} {} in {}", self.key, self.region);
        KeyStorage { location, key_beside_data: false }
    }

    async fn wrap_key(&self, key: &Secret, context: &[u8]) -> Result<WrappedKey, KeyStorageError> {
        let act = format!("encrypt with {}", self.key);
        let plain = Zeroizing::new(STANDARD.encode(key.expose()));
        let request = Request {
            key_id: self.key.as_str(),
            plaintext: Some(&plain),
            ciphertext_blob: None,
            encryption_context: encryption_context(context),
        };
        let encrypted: Encrypted = self.ask("Encrypt", &act, &request).await?;
        let bytes = STANDARD
            .decode(&encrypted.ciphertext_blob)
            .map_err(|_| self.service.odd(&act, "the ciphertext is not base64"))?;
        Ok(WrappedKey { key_id: encrypted.key_id, bytes })
    }

    /// Decrypts with the ARN of the key that encrypted, because an alias may have been changed since.
    async fn unwrap_key(
        &self,
        key: &WrappedKey,
        context: &[u8],
    ) -> Result<Secret, KeyStorageError> {
        let act = format!("decrypt with {}", key.key_id);
        let request = Request {
            key_id: &key.key_id,
            plaintext: None,
            ciphertext_blob: Some(&STANDARD.encode(&key.bytes)),
            encryption_context: encryption_context(context),
        };
        let decrypted: Decrypted = self.ask("Decrypt", &act, &request).await?;
        if decrypted.key_id != key.key_id {
            return Err(self
                .service
                .odd(&act, &format!("it used a different key, {}", decrypted.key_id)));
        }
        STANDARD
            .decode(&*decrypted.plaintext.0)
            .map(Secret::new)
            .map_err(|_| self.service.odd(&act, "the plaintext is not base64"))
    }
}
