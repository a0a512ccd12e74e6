//! Verifies registries against the system's CAs and the user's.
//!
//! `openssl req -x509` marks a self-signed certificate as a CA. Docker accepts it as a server certificate if it is
//! trusted itself (Go's crypto/x509, `Certificate.Verify`), but rustls never does.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use rustls_platform_verifier::Verifier;
use vaultyard_model::chain;

/// Returns TLS settings that trust the certificates in `pem` in addition to the system's.
pub(super) fn config(pem: &[u8]) -> Result<ClientConfig, String> {
    let given: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let given = given.map_err(|error| chain(&error))?;
    if given.is_empty() {
        return Err("no certificate found".to_owned());
    }
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let usual = Verifier::new_with_extra_roots(given.clone(), provider.clone());
    let trust = Trust { usual: usual.map_err(|error| chain(&error))?, given };
    let builder =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder = builder.map_err(|error| chain(&error))?.dangerous();
    Ok(builder.with_custom_certificate_verifier(Arc::new(trust)).with_no_client_auth())
}

#[derive(Debug)]
struct Trust {
    usual: Verifier,
    given: Vec<CertificateDer<'static>>,
}

impl ServerCertVerifier for Trust {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.usual.verify_server_cert(leaf, intermediates, name, ocsp, now) {
            // The validity period is checked first, and has errors of its own.
            Err(Error::InvalidCertificate(CertificateError::Other(_)))
                if self.given.iter().any(|it| it == leaf) =>
            {
                verify_server_name(&ParsedCertificate::try_from(leaf)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            verified => verified,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls12_signature(message, leaf, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls13_signature(message, leaf, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::time::Duration;

    use super::*;

    fn self_signed() -> CertificateDer<'static> {
        let words = "req -x509 -newkey ed25519 -nodes -keyout /dev/null -days 2 -subj /CN=registry \
                     -addext subjectAltName=DNS:registry.test -addext basicConstraints=critical,CA:TRUE";
        let made =
            Command::new("openssl").args(words.split(' ')).output().expect("install openssl");
        CertificateDer::from_pem_slice(&made.stdout).unwrap()
    }

    #[test]
    fn a_self_signed_ca_is_accepted_only_if_it_is_trusted_valid_and_for_the_host() {
        let (own, provider) = (self_signed(), rustls::crypto::aws_lc_rs::default_provider());
        let usual = Verifier::new_with_extra_roots([own.clone()], Arc::new(provider)).unwrap();
        let trust = Trust { usual, given: vec![own.clone()] };
        let accepts = |leaf: &CertificateDer<'_>, host: &str, days: u64| {
            let now = Duration::from_secs(UnixTime::now().as_secs() + days * 86_400);
            let (name, now) =
                (ServerName::try_from(host).unwrap(), UnixTime::since_unix_epoch(now));
            trust.verify_server_cert(leaf, &[], &name, &[], now).is_ok()
        };
        assert!(accepts(&own, "registry.test", 1));
        assert!(!accepts(&own, "other.test", 1));
        assert!(!accepts(&own, "registry.test", 3));
        assert!(!accepts(&self_signed(), "registry.test", 1));
    }
}
