//! Puts certificates into the order that TLS requires (RFC 5246, section 7.4.2), and checks that clients accept them.

use std::sync::Arc;

use jiff::Timestamp;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::{CertificateError, Error};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use vaultyard_model::DnsName;

use super::{Defect, certificates, encode};
use crate::inspect::{self, Certificate, San};
use crate::tls::{provider, root_store};
use crate::trial;

/// The limit for the certificates of a chain's file, because ordering them takes quadratic time.
const MOST: usize = 64;

/// A server certificate, followed by the issuers that its file contains.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Chain {
    /// The server certificate.
    pub leaf: Certificate,
    /// The leaf, then its issuers. Never empty.
    pub(super) der: Vec<CertificateDer<'static>>,
}

impl Chain {
    /// Reads the certificates of a file, in any order.
    ///
    /// # Errors
    /// Fails if the file has no readable certificate.
    pub fn parse(bytes: &[u8]) -> Result<Self, Defect> {
        let all = certificates(bytes)?;
        if all.len() > MOST {
            return Err(Defect::TooMany(MOST));
        }
        let parsed: Result<Vec<_>, _> = all.iter().map(|it| Certificate::from_der(it)).collect();
        let parsed = parsed.map_err(Defect::Invalid)?;
        // A self-signed server certificate is often marked as a CA, so having names counts too.
        let (der, leaf) = all
            .iter()
            .zip(&parsed)
            .min_by_key(|(_, it)| (it.sans.is_empty(), it.is_ca))
            .ok_or(Defect::Missing("CERTIFICATE"))?;
        let mut chain = vec![der.clone()];
        chain.extend(issuers(der, &all));
        // Cross-signed variants stay, for clients with other roots. If no certificate is the issuer, all stay, so that
        // verification reports the wrong chain.
        let is_wrong = chain.len() == 1 && !inspect::is_self_issued(der);
        for other in &all {
            let is_related = chain.iter().any(|below| inspect::issued_by(below, other));
            if !chain.contains(other) && (is_related || is_wrong) {
                chain.push(other.clone());
            }
        }
        Ok(Self { leaf: leaf.clone(), der: chain })
    }

    /// Returns the chain as plain PEM.
    pub fn pem(&self) -> String {
        encode(&self.der)
    }

    /// Returns whether the leaf's issuer is absent, so that clients must already have it.
    pub fn lacks_issuer(&self) -> bool {
        self.der.len() == 1 && !inspect::is_self_issued(&self.der[0])
    }

    /// Checks the leaf's names, purpose and validity period.
    ///
    /// # Errors
    /// Returns the reason why clients of `host` would reject it at `now`.
    pub fn verify_leaf(&self, host: &DnsName, now: Timestamp) -> Result<(), Defect> {
        let Certificate { sans, usages, not_before, not_after, .. } = &self.leaf;
        if sans.is_empty() {
            return Err(Defect::NoNames(host.to_string()));
        }
        if !self.leaf.covers(host) {
            let names: Vec<_> = sans.iter().map(ToString::to_string).collect();
            return Err(Defect::OtherNames { names: names.join(", "), host: host.to_string() });
        }
        if !usages.is_empty() && !usages.iter().any(|usage| usage == "serverAuth") {
            return Err(Defect::NotForServers(usages.join(", ")));
        }
        if *not_after <= now {
            return Err(Defect::Expired(*not_after));
        }
        if now < *not_before { Err(Defect::NotYetValid(*not_before)) } else { Ok(()) }
    }

    /// Checks the leaf, and verifies it against its issuer if the chain has one. Which CAs to trust is for clients to
    /// decide.
    ///
    /// # Errors
    /// Returns the reason why clients of `host` would reject it at `now`.
    pub fn verify(&self, host: &DnsName, now: Timestamp) -> Result<(), Defect> {
        self.verify_leaf(host, now)?;
        verify_issuer(&self.der, host, now)
    }
}

impl Certificate {
    /// Returns whether one of the certificate's names matches `host`.
    pub fn covers(&self, host: &DnsName) -> bool {
        self.sans.iter().any(|san| covers(san, host))
    }
}

/// Returns whether the name is `host`, or a wildcard for its first label (RFC 9525, section 6.3).
fn covers(san: &San, host: &DnsName) -> bool {
    let San::Dns(name) = san else { return false };
    match (name.strip_prefix("*."), host.as_str().split_once('.')) {
        (Some(parent), Some((_, own))) => parent.eq_ignore_ascii_case(own),
        _ => name.eq_ignore_ascii_case(host.as_str()),
    }
}

/// Returns the issuers of `der` among `all`, from the nearest to the root. Of several, the last to expire is chosen.
pub(crate) fn issuers(
    der: &CertificateDer<'static>,
    all: &[CertificateDer<'static>],
) -> Vec<CertificateDer<'static>> {
    let mut path = vec![der.clone()];
    while let Some(top) = path.last().filter(|top| !inspect::is_self_issued(top)) {
        let candidates = all.iter().filter(|it| !path.contains(it) && inspect::issued_by(top, it));
        let expiry = |der: &&CertificateDer<'_>| Some(Certificate::from_der(der).ok()?.not_after);
        let Some(issuer) = candidates.max_by_key(expiry) else { break };
        path.push(issuer.clone());
    }
    path.split_off(1)
}

/// Verifies the first certificate of an ordered chain against the others, if there are any.
fn verify_issuer(
    chain: &[CertificateDer<'static>],
    host: &DnsName,
    now: Timestamp,
) -> Result<(), Defect> {
    let [der, issuers @ ..] = chain else { return Ok(()) };
    let leaf = Certificate::from_der(der).map_err(Defect::Invalid)?;
    // OpenSSL and Go accept a server certificate that is marked as a CA, but rustls cannot verify one.
    if issuers.is_empty() || leaf.is_ca {
        return Ok(());
    }
    let verify = || {
        let roots = Arc::new(root_store(issuers)?);
        let verifier = WebPkiServerVerifier::builder_with_provider(roots, Arc::new(provider()));
        let verifier = verifier.build().map_err(|error| Error::General(error.to_string()))?;
        let name = ServerName::try_from(host.as_str()).map_err(|_| Error::UnsupportedNameType)?;
        let now = UnixTime::since_unix_epoch(now.as_duration().unsigned_abs());
        verifier.verify_server_cert(der, &[], &name, &[], now)
    };
    verify().map(drop).map_err(|error| match error {
        Error::InvalidCertificate(
            CertificateError::UnknownIssuer | CertificateError::BadSignature,
        ) => Defect::IssuerMissing(leaf.issuer),
        error => Defect::Rejected(trial::explain(&error, &[host.to_string()])),
    })
}
