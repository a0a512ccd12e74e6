//! Optional client certificates: the proxy requests one from every client and requires none.
//!
//! The server's auth method knows the CAs and decides whether to trust a certificate (OpenBao treats its own clients
//! the same way). The proxy only verifies that the client holds the private key.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderValue, StatusCode};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::{
    WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature_with_raw_key,
};
use rustls::pki_types::{CertificateDer, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, ProtocolVersion,
    ServerConnection, SignatureScheme,
};
use x509_parser::prelude::{FromDer, X509Certificate};

/// Accepts any certificate whose private key the client holds, or no certificate.
#[derive(Debug)]
pub(crate) struct AnyOwner(WebPkiSupportedAlgorithms);

impl AnyOwner {
    /// Creates a verifier for the signature algorithms of `provider`.
    pub(crate) fn new(provider: &rustls::crypto::CryptoProvider) -> Arc<Self> {
        Arc::new(Self(provider.signature_verification_algorithms))
    }
}

impl ClientCertVerifier for AnyOwner {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if !is_read(certificate) {
            // Key possession is unverified in this case, so `header` forwards nothing.
            return Ok(HandshakeSignatureValid::assertion());
        }
        verify_tls12_signature(message, certificate, signed, &self.0)
    }

    /// Verifies with the public key alone, because many guides generate X.509 v1 client certificates.
    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let (_, read) = X509Certificate::from_der(certificate)
            .map_err(|_| Error::InvalidCertificate(CertificateError::BadEncoding))?;
        let key = SubjectPublicKeyInfoDer::from(read.subject_pki.raw);
        verify_tls13_signature_with_raw_key(message, &key, signed, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}

/// Returns whether key possession can be verified for this certificate under TLS 1.2.
fn is_read(certificate: &CertificateDer<'_>) -> bool {
    ParsedCertificate::try_from(certificate).is_ok()
}

/// Returns the `Client-Cert` value (RFC 9440, section 2.2) for a client with verified key possession.
pub(crate) fn header(tls: &ServerConnection) -> Option<HeaderValue> {
    let certificate = tls.peer_certificates()?.first()?;
    let is_verified =
        tls.protocol_version() == Some(ProtocolVersion::TLSv1_3) || is_read(certificate);
    let value = is_verified.then(|| format!(":{}:", STANDARD.encode(certificate)))?;
    HeaderValue::try_from(value).ok()
}

/// Returns whether an auth method reads the client's certificate for this path: at a login or a token renewal.
pub(crate) fn is_used_at(path: &str) -> bool {
    path.contains("/auth/") && (path.ends_with("/login") || path.contains("/auth/token/renew"))
}

/// The error for a certificate login when the proxy cannot forward the certificate to the servers.
pub(crate) const NOT_HANDED_ON: &str = "no client certificate found: the servers do not accept one from the proxy. Log in \
    at a server directly, or use another auth method";

/// Returns whether the server reports a missing client certificate (`path_login.go` of the `cert` auth method).
pub(crate) fn is_missed(status: StatusCode, body: &[u8]) -> bool {
    const TEXTS: [&[u8]; 3] = [
        b"no client certificate found",
        b"invalid certificate or no client certificate supplied",
        b"client certificate must be supplied",
    ];
    status.is_client_error()
        && TEXTS.iter().any(|text| body.windows(text.len()).any(|part| part == *text))
}
