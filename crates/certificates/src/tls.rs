//! rustls integration: certificate and key pairs, client and server configuration, and certificates that can be
//! replaced at run time.

mod by_host;
mod roots;
mod unverified;

use std::fmt;
use std::sync::{Arc, PoisonError, RwLock};

use jiff::Timestamp;
use rustls::client::ClientConfig;
use rustls::client::ResolvesClientCert;
use rustls::client::WantsClientCert;
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::server::{ClientHello, ResolvesServerCert, ServerConfig, WebPkiClientVerifier};
use rustls::sign::CertifiedKey;
use rustls::{ConfigBuilder, RootCertStore, SignatureScheme};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};

use crate::inspect::{Certificate, InspectError};
use crate::supplied::Defect;

pub use by_host::ByHost;
pub use roots::{Roots, client_config_with};
pub use unverified::unverified_client_config;

/// An error setting up TLS.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// The certificates cannot be read.
    #[error("the certificate {0}")]
    Certificate(#[from] InspectError),
    /// The key cannot be parsed. Its content is never reported.
    #[error("the key file does not contain a PEM private key")]
    Key,
    /// The certificate and key do not match, or rustls rejects them.
    #[error("cannot use the certificate with this key")]
    Pair(#[source] rustls::Error),
    /// The certificate or its issuer is expired, or not valid yet.
    #[error("cannot serve the certificate: {subject} is valid from {not_before} until {not_after}")]
    NotValid {
        /// The subject of the expired or not yet valid certificate.
        subject: String,
        /// The start of its validity.
        not_before: Timestamp,
        /// The end of its validity.
        not_after: Timestamp,
    },
    /// Clients would refuse the certificate.
    #[error("cannot serve the certificate: a test TLS handshake failed")]
    Refused(#[source] rustls::Error),
    /// The chain does not verify.
    #[error("cannot serve the certificate")]
    Chain(#[source] Defect),
    /// A root cannot be trusted, or TLS cannot be set up.
    #[error("cannot set up TLS")]
    Setup(#[source] rustls::Error),
}

/// A certificate chain with the matching private key. Does not implement `Debug`.
pub struct Pair {
    /// The certificate chain, leaf first.
    pub chain: Vec<CertificateDer<'static>>,
    /// The leaf's key.
    pub key: PrivateKeyDer<'static>,
}

impl Pair {
    /// Reads a chain and a key, and checks that they belong together.
    ///
    /// # Errors
    /// Returns [`TlsError`] if either is invalid or they do not match.
    pub fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, TlsError> {
        let pair = Self {
            chain: certificates(chain)?,
            key: PrivateKeyDer::from_pem_slice(key).map_err(|_| TlsError::Key)?,
        };
        pair.certified()?;
        Ok(pair)
    }

    fn certified(&self) -> Result<CertifiedKey, TlsError> {
        CertifiedKey::from_der(self.chain.clone(), self.key.clone_key(), &provider())
            .map_err(TlsError::Pair)
    }
}

/// Parses all certificates in a PEM text.
///
/// # Errors
/// Fails if the text is not PEM or has no certificate.
pub fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, InspectError> {
    let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    read.ok().filter(|certificates| !certificates.is_empty()).ok_or(InspectError::NotPem)
}

pub(crate) fn provider() -> CryptoProvider {
    aws_lc_rs::default_provider()
}

/// Returns a client configuration that trusts only `roots` (PEM), presents the current certificate of `identity` on
/// request, and offers `protocols` (such as `http/1.1`) through ALPN, in order of preference. It may be empty.
///
/// # Errors
/// [`TlsError`] when a root or the identity cannot be used.
pub fn client_config(
    roots: &[u8],
    identity: Option<Arc<Swappable>>,
    protocols: &[&str],
) -> Result<Arc<ClientConfig>, TlsError> {
    Ok(showing(believing(&certificates(roots)?)?, identity, protocols))
}

fn showing(
    builder: ConfigBuilder<ClientConfig, WantsClientCert>,
    identity: Option<Arc<Swappable>>,
    protocols: &[&str],
) -> Arc<ClientConfig> {
    let mut config = match identity {
        Some(identity) => builder.with_client_cert_resolver(identity),
        None => builder.with_no_client_auth(),
    };
    config.alpn_protocols = protocols.iter().map(|name| name.as_bytes().to_vec()).collect();
    Arc::new(config)
}

fn believing(
    authorities: &[CertificateDer<'static>],
) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, TlsError> {
    let trusted = root_store(authorities).map_err(TlsError::Setup)?;
    let builder = ClientConfig::builder_with_provider(Arc::new(provider()));
    let builder = builder.with_safe_default_protocol_versions().map_err(TlsError::Setup)?;
    Ok(builder.with_root_certificates(trusted))
}

pub(crate) fn root_store(
    authorities: &[CertificateDer<'static>],
) -> Result<RootCertStore, rustls::Error> {
    let mut trusted = RootCertStore::empty();
    for authority in authorities {
        trusted.add(authority.clone())?;
    }
    Ok(trusted)
}

/// Returns a server configuration that presents `identity` and requires a client certificate issued by one of
/// `authorities` (PEM).
///
/// # Errors
/// Returns [`TlsError`] if a CA cannot be used.
pub fn server_config(
    identity: Arc<dyn ResolvesServerCert>,
    authorities: &[u8],
) -> Result<Arc<ServerConfig>, TlsError> {
    let trusted = root_store(&certificates(authorities)?).map_err(TlsError::Setup)?;
    let provider = Arc::new(provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(trusted), provider.clone());
    let verifier = verifier
        .build()
        .map_err(|error| TlsError::Setup(rustls::Error::General(error.to_string())))?;
    let mut config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(TlsError::Setup)?
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(identity);
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Arc::new(config))
}

/// A server or client certificate that can be replaced while in use. Only new connections get the replacement.
pub struct Swappable(RwLock<Arc<CertifiedKey>>);

impl Swappable {
    /// Starts with this certificate.
    ///
    /// # Errors
    /// [`TlsError::Pair`] when rustls cannot use it.
    pub fn new(pair: &Pair) -> Result<Self, TlsError> {
        Ok(Self(RwLock::new(Arc::new(pair.certified()?))))
    }

    /// Serves this certificate from now on.
    ///
    /// # Errors
    /// Returns [`TlsError::Pair`] if rustls cannot use it. The old certificate stays in use.
    pub fn replace(&self, pair: &Pair) -> Result<(), TlsError> {
        let certified = Arc::new(pair.certified()?);
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = certified;
        Ok(())
    }

    /// Returns the fingerprint of the issuing CA, the second certificate in the chain.
    pub fn issuer(&self) -> Option<String> {
        let present = self.present();
        Some(Certificate::from_der(present.cert.get(1)?).ok()?.fingerprint)
    }

    fn present(&self) -> Arc<CertifiedKey> {
        Arc::clone(&self.0.read().unwrap_or_else(PoisonError::into_inner))
    }
}

impl ResolvesServerCert for Swappable {
    fn resolve(&self, _hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.present())
    }
}

impl ResolvesClientCert for Swappable {
    fn resolve(
        &self,
        _root_hint_subjects: &[&[u8]],
        _sigschemes: &[SignatureScheme],
    ) -> Option<Arc<CertifiedKey>> {
        Some(self.present())
    }

    fn has_certs(&self) -> bool {
        true
    }
}

impl fmt::Debug for Swappable {
    /// Omits the certificate and key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Swappable").finish_non_exhaustive()
    }
}
