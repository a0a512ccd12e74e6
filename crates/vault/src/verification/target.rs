//! The address that clients use for a cluster, and the CAs that they trust.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use rustls::client::WebPkiServerVerifier;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::time_provider::TimeProvider;
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, ServerName as TlsName, UnixTime};
use vaultyard_model::Address;

/// A cluster's client endpoint: the proxy on one machine, or the front end of the cluster on Kubernetes.
#[derive(Debug, Clone)]
pub struct Target {
    /// The address to connect to.
    pub(super) address: Address,
    /// The name that the certificate must be valid for.
    pub(super) name: TlsName<'static>,
    roots: Arc<RootCertStore>,
    /// The trusted CAs as PEM, for commands.
    pub(super) pem: Vec<u8>,
}

/// Why the trusted CAs cannot be loaded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    /// There is no certificate, or one of them cannot be read.
    #[error("the CA bundle for the cluster's clients is empty or not valid PEM")]
    NoPem,
    /// A certificate cannot be used as a trust anchor.
    #[error("cannot use a CA in the bundle for the cluster's clients: {0}")]
    Unusable(String),
}

impl Target {
    /// Creates a target at `address` whose certificate must be valid for `name` and chain to one of `roots` (PEM).
    ///
    /// # Errors
    /// [`TargetError`] when the roots cannot be used.
    pub fn new(
        address: Address,
        name: TlsName<'static>,
        roots: &[u8],
    ) -> Result<Self, TargetError> {
        let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(roots).collect();
        let read = read.ok().filter(|read| !read.is_empty()).ok_or(TargetError::NoPem)?;
        let pem = roots.to_vec();
        let mut roots = RootCertStore::empty();
        for root in read {
            roots.add(root).map_err(|wrong| TargetError::Unusable(wrong.to_string()))?;
        }
        Ok(Self { address, name, roots: Arc::new(roots), pem })
    }

    /// Returns a TLS configuration that validates the server's certificate at `now` and presents `identity`, if any.
    pub(super) fn tls(
        &self,
        identity: Option<CertifiedKey>,
        now: Timestamp,
    ) -> Result<Arc<ClientConfig>, rustls::Error> {
        let time = Arc::new(At(unix(now)));
        let builder = ClientConfig::builder_with_details(Arc::new(default_provider()), time)
            .with_safe_default_protocol_versions()?
            .with_root_certificates(self.roots.clone());
        let config = match identity {
            Some(identity) => {
                builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(identity)))
            }
            None => builder.with_no_client_auth(),
        };
        Ok(Arc::new(config))
    }

    /// Returns a verifier with the same CAs, for validating at any time.
    pub(super) fn verifier(&self) -> Result<Arc<WebPkiServerVerifier>, rustls::Error> {
        let provider = Arc::new(default_provider());
        let builder = WebPkiServerVerifier::builder_with_provider(self.roots.clone(), provider);
        builder.build().map_err(|wrong| rustls::Error::General(wrong.to_string()))
    }
}

/// Converts a time for rustls, clamping it to 1970 or later.
pub(super) fn unix(time: Timestamp) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_secs(time.as_second().try_into().unwrap_or(0)))
}

#[derive(Debug)]
struct At(UnixTime);

impl TimeProvider for At {
    fn current_time(&self) -> Option<UnixTime> {
        Some(self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_needs_an_authority() {
        let new = |roots: &[u8]| {
            let address = std::net::SocketAddr::from(([127, 0, 0, 1], 8200));
            let name = TlsName::from(address.ip());
            Target::new(address.into(), name, roots).map(drop)
        };
        assert_eq!(new(b""), Err(TargetError::NoPem));
        let block = b"-----BEGIN CERTIFICATE-----\naGVsbG8=\n-----END CERTIFICATE-----\n";
        assert!(matches!(new(block), Err(TargetError::Unusable(_))));
    }
}
