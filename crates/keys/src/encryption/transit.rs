//! Key encryption with a key in another cluster's transit secrets engine.

use std::future::Future;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, ServerName};
use rustls_platform_verifier::BuilderVerifierExt;
use tokio::sync::Mutex;
use tokio::time::Instant;
use vaultyard_model::Secret;
use vaultyard_model::address::Host;
use vaultyard_model::cluster::{EnginePath, Transit, TransitLogin};
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorage, KeyStorageError, WrappedKey};
use vaultyard_model::port::server::CallError;
use vaultyard_vault::{Client, Endpoint, Login};

use super::file::{FileError, read};

/// The login timeout. A login writes a token, so it may have to wait for the disk.
const LOGIN: Duration = Duration::from_secs(10);

/// A key in a transit engine. Its type must support associated data.
pub struct TransitEncryption {
    client: Client,
    transit: Transit,
    held: Mutex<Option<TransitToken>>,
}

/// A token from a login.
struct TransitToken {
    token: Arc<Secret>,
    until: Instant,
}

/// Why transit encryption cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum TransitError {
    /// The CA file cannot be read.
    #[error("spec.keys.encryption.transit.caCert: {0}")]
    File(#[from] FileError),
    /// The CA file contains no certificate.
    #[error("spec.keys.encryption.transit.caCert: {} contains no PEM certificate", path.display())]
    NoCertificate {
        /// The path of the file.
        path: PathBuf,
    },
    /// The address is not HTTPS, its host name is invalid, or the system trust store cannot be used.
    #[error("cannot set up TLS to {address}: {why}")]
    Tls {
        /// The address of the other cluster.
        address: String,
        /// The underlying error.
        why: String,
    },
}

impl TransitEncryption {
    /// Creates a client for the other cluster without connecting.
    ///
    /// # Errors
    /// [`TransitError`] if the CA file is unusable or TLS cannot be set up.
    pub fn new(transit: Transit) -> Result<Self, TransitError> {
        let address = transit.address.address();
        let no_tls = |why: String| TransitError::Tls { address: transit.address.to_string(), why };
        if !transit.address.tls() {
            return Err(no_tls("data keys must not be sent over http; use https".to_owned()));
        }
        let tls_name = match &address.host {
            Host::Ip(ip) => ServerName::from(*ip),
            Host::Name(name) => ServerName::try_from(name.as_str().to_owned())
                .map_err(|error| no_tls(error.to_string()))?,
        };
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| no_tls(error.to_string()))?;
        let tls = match &transit.ca_file {
            Some(path) => builder.with_root_certificates(authorities(path)?),
            None => builder.with_platform_verifier().map_err(|error| no_tls(error.to_string()))?,
        };
        let tls = Arc::new(tls.with_no_client_auth());
        let client = Client::new(Endpoint { address: address.clone(), tls_name, tls });
        Ok(Self { client, transit, held: Mutex::default() })
    }

    /// Returns a token, and whether it is cached from an earlier login.
    async fn token(&self) -> Result<(Arc<Secret>, bool), KeyStorageError> {
        let (mount, role, token_file) = match &self.transit.login {
            TransitLogin::TokenFile(file) => return Ok((Arc::new(from_file(file)?), false)),
            TransitLogin::Kubernetes { mount, role, token_file } => (mount, role, token_file),
        };
        let mut held = self.held.lock().await;
        if let Some(held) = held.as_ref().filter(|held| Instant::now() < held.until) {
            return Ok((held.token.clone(), true));
        }
        let jwt = from_file(token_file)?;
        let login =
            self.client.log_in_as_service_account(mount.as_str(), role.as_str(), &jwt, LOGIN);
        let login = login.await.map_err(|error| {
            let act = format!("log in as {role} at auth/{mount}");
            let needs =
                "the role in spec.keys.encryption.transit.auth must accept this service account";
            self.failed(&act, &error, needs)
        })?;
        let Login { token, lease } = login;
        let token = Arc::new(token);
        // Cache for half the TTL, which leaves enough time for calls in progress.
        let until = Instant::now() + lease / 2;
        *held = Some(TransitToken { token: token.clone(), until });
        Ok((token, false))
    }

    /// Runs a call, and retries it with a new token if the cached token is rejected.
    async fn run<T, F>(
        &self,
        act: &str,
        call: impl Fn(Arc<Secret>) -> F,
    ) -> Result<T, KeyStorageError>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        let (token, is_old) = self.token().await?;
        let result = match call(token).await {
            Err(CallError::Refused { status: 403, .. }) if is_old => {
                *self.held.lock().await = None;
                let (token, _) = self.token().await?;
                call(token).await
            }
            result => result,
        };
        let Transit { mount, key, .. } = &self.transit;
        let needs = format!(
            "the ciphertext must be unmodified, and the token needs the update capability on {mount}/encrypt/{key} and \
             {mount}/decrypt/{key}"
        );
        result.map_err(|error| self.failed(act, &error, &needs))
    }

    /// Converts a failed call into an error. `needs` states what the call requires.
    fn failed(&self, act: &str, error: &CallError, needs: &str) -> KeyStorageError {
        let address = &self.transit.address;
        let text = format!("cannot {act}: the transit engine at {address} {error}");
        match error {
            CallError::Unreachable(_) | CallError::NoAnswer(_) => KeyStorageError::Retryable(text),
            // Sealed or without a leader, throttled, not yet replicated.
            CallError::Refused { status: 412 | 429 | 500.., .. } => {
                KeyStorageError::Retryable(text)
            }
            CallError::Refused { .. } | CallError::Malformed(_) => {
                KeyStorageError::Fatal(format!("{text}; {needs}"))
            }
        }
    }

    /// Returns the ID of one version of the key.
    fn key_id(&self, version: &str) -> String {
        format!("{}{version}", self.key_prefix())
    }

    fn key_prefix(&self) -> String {
        let Transit { mount, key, .. } = &self.transit;
        format!("transit/{mount}/{key}/v")
    }
}

fn authorities(path: &Path) -> Result<RootCertStore, TransitError> {
    let mut pem = read(path)?;
    // PEM is ASCII, so this removes byte order marks and converts UTF-16.
    pem.retain(|byte| byte.is_ascii() && *byte != 0);
    let none = || TransitError::NoCertificate { path: path.to_path_buf() };
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(&pem) {
        roots.add(certificate.map_err(|_| none())?).map_err(|_| none())?;
    }
    if roots.is_empty() { Err(none()) } else { Ok(roots) }
}

/// Reads a token from a file, trimming whitespace such as a trailing newline.
fn from_file(path: &Path) -> Result<Secret, KeyStorageError> {
    let bytes = read(path).map_err(|error| {
        let text = format!("cannot read the token for the transit engine: {error}");
        if error.passes() { KeyStorageError::Retryable(text) } else { KeyStorageError::Fatal(text) }
    })?;
    Ok(Secret::new(bytes.trim_ascii().to_vec()))
}

/// Splits `vault:v1:BASE64` into the key version and the bytes.
fn split(cipher: &str) -> Option<(&str, Vec<u8>)> {
    let (version, text) = cipher.strip_prefix("vault:v")?.split_once(':')?;
    Some((version, STANDARD.decode(text).ok()?))
}

#[async_trait]
impl KeyEncryption for TransitEncryption {
    fn describe(&self) -> KeyStorage {
        let Transit { address, mount, key, .. } = &self.transit;
        let location = format!("transit key {mount}/{key} at {address}");
        KeyStorage { location, key_beside_data: false }
    }

    async fn wrap_key(&self, key: &Secret, context: &[u8]) -> Result<WrappedKey, KeyStorageError> {
        let (mount, name) = (path(&self.transit.mount), path(&self.transit.key));
        let act = format!("encrypt with {name}");
        let encrypted = self.run(&act, |token| async move {
            self.client.with_token(&token).transit_encrypt(mount, name, key, context).await
        });
        let cipher = encrypted.await?;
        let odd = || CallError::Malformed("the ciphertext is not vault:v1:BASE64".to_owned());
        let needs = "check spec.keys.encryption.transit.address";
        let (version, bytes) = split(&cipher).ok_or_else(|| self.failed(&act, &odd(), needs))?;
        Ok(WrappedKey { key_id: self.key_id(version), bytes })
    }

    async fn unwrap_key(
        &self,
        key: &WrappedKey,
        context: &[u8],
    ) -> Result<Secret, KeyStorageError> {
        let (mount, name) = (path(&self.transit.mount), path(&self.transit.key));
        let version = key.key_id.strip_prefix(&self.key_prefix());
        let version = version.filter(|text| text.chars().all(|c| c.is_ascii_digit()));
        let Some(version) = version else {
            return Err(KeyStorageError::Fatal(format!(
                "it was encrypted with {}, but spec.keys.encryption.transit specifies {mount}/{name}; \
                 restore the previous setting",
                key.key_id
            )));
        };
        let cipher = format!("vault:v{version}:{}", STANDARD.encode(&key.bytes));
        let cipher = cipher.as_str();
        let act = format!("decrypt with {name}");
        let decrypted = self.run(&act, |token| async move {
            self.client.with_token(&token).transit_decrypt(mount, name, cipher, context).await
        });
        decrypted.await
    }
}

fn path(path: &EnginePath) -> &str {
    path.as_str()
}
