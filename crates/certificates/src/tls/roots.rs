//! Trusted roots that can be replaced at run time, so that a proxy keeps its connections during a CA rotation.

use std::fmt;
use std::sync::{Arc, PoisonError, RwLock};

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};

use super::{Swappable, TlsError, certificates, provider, root_store, showing};

/// A replaceable set of trusted roots, consulted at each handshake.
pub struct Roots(RwLock<Arc<WebPkiServerVerifier>>);

impl Roots {
    /// Starts with these roots (PEM).
    ///
    /// # Errors
    /// [`TlsError`] when one of them cannot be used.
    pub fn new(pem: &[u8]) -> Result<Self, TlsError> {
        Ok(Self(RwLock::new(verifier(pem)?)))
    }

    /// Replaces the trusted roots.
    ///
    /// # Errors
    /// Returns [`TlsError`]. The previous roots stay trusted.
    pub fn replace(&self, pem: &[u8]) -> Result<(), TlsError> {
        let new = verifier(pem)?;
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = new;
        Ok(())
    }

    fn present(&self) -> Arc<WebPkiServerVerifier> {
        Arc::clone(&self.0.read().unwrap_or_else(PoisonError::into_inner))
    }
}

fn verifier(pem: &[u8]) -> Result<Arc<WebPkiServerVerifier>, TlsError> {
    let trusted = Arc::new(root_store(&certificates(pem)?).map_err(TlsError::Setup)?);
    let builder = WebPkiServerVerifier::builder_with_provider(trusted, Arc::new(provider()));
    builder.build().map_err(|error| TlsError::Setup(Error::General(error.to_string())))
}

/// Like [`client_config`](super::client_config), but with replaceable roots.
///
/// # Errors
/// [`TlsError`] when TLS cannot be set up.
pub fn client_config_with(
    roots: Arc<Roots>,
    identity: Option<Arc<Swappable>>,
    protocols: &[&str],
) -> Result<Arc<ClientConfig>, TlsError> {
    let builder = ClientConfig::builder_with_provider(Arc::new(provider()));
    let builder = builder.with_safe_default_protocol_versions().map_err(TlsError::Setup)?;
    // All verification is delegated to the current rustls verifier.
    let builder = builder.dangerous().with_custom_certificate_verifier(roots);
    Ok(showing(builder, identity, protocols))
}

impl ServerCertVerifier for Roots {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.present().verify_server_cert(leaf, intermediates, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.present().verify_tls12_signature(message, leaf, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.present().verify_tls13_signature(message, leaf, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.present().supported_verify_schemes()
    }
}

impl fmt::Debug for Roots {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Roots").finish_non_exhaustive()
    }
}
