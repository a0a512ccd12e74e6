//! Verifies issued certificates, and tests a CA before the cluster depends on it.

use jiff::Timestamp;
use rustls_pki_types::CertificateDer;
use vaultyard_model::chain;
use vaultyard_model::port::clock::Random;

use super::ca::Ca;
use super::{AuthorityError, IssueError, Issued};
use crate::inspect::Certificate;
use crate::tls::Pair;
use crate::trial;
use crate::wanted::{Usage, Wanted};

/// Issues every certificate that the cluster needs from these CAs, and discards them. `above` are
/// the issuers of the root, if it has any.
pub(super) fn try_out(
    [root, servers, clients]: &[Ca; 3],
    above: &[CertificateDer<'static>],
    needed: &[Wanted],
    random: &dyn Random,
    now: Timestamp,
) -> Result<(), AuthorityError> {
    for wanted in needed {
        let ca = if wanted.usage == Usage::Server { servers } else { clients };
        issue([root, ca], above, wanted, random, now).map_err(|error| {
            let subject = root.certificate.subject.clone();
            AuthorityError::Unusable { subject, source: Box::new(error) }
        })?;
    }
    Ok(())
}

/// Issues a certificate from `ca`, and verifies it.
pub(super) fn issue(
    [root, ca]: [&Ca; 2],
    above: &[CertificateDer<'static>],
    wanted: &Wanted,
    random: &dyn Random,
    now: Timestamp,
) -> Result<Issued, IssueError> {
    for certificate in [&root.certificate, &ca.certificate] {
        let Certificate { not_before, not_after, .. } = *certificate;
        if now < not_before || now >= not_after {
            let subject = certificate.subject.clone();
            return Err(IssueError::NotValid { subject, not_before, not_after, now });
        }
    }
    let common_name = || wanted.common_name.clone();
    let issued = ca.issue(wanted, random, now);
    let issued = issued.map_err(|what| IssueError::Crypto { common_name: common_name(), what })?;
    let tried = Pair::from_pem(issued.chain.as_bytes(), issued.key.expose())
        .map_err(|error| chain(&error))
        .and_then(|pair| match wanted.usage {
            Usage::Client => trial::as_client(&pair, std::slice::from_ref(&ca.der), now)
                .map_err(|error| error.to_string()),
            Usage::Server => serves(&pair, &root.der, above, wanted, now),
        });
    tried.map_err(|why| IssueError::Handshake { common_name: common_name(), why })?;
    Ok(issued)
}

/// Verifies a server certificate for each of its names, trusting in turn the root and each issuer above it.
fn serves(
    pair: &Pair,
    root: &CertificateDer<'static>,
    above: &[CertificateDer<'static>],
    wanted: &Wanted,
    now: Timestamp,
) -> Result<(), String> {
    let names: Vec<_> = wanted.sans().iter().map(ToString::to_string).collect();
    for anchor in std::iter::once(root).chain(above) {
        for name in &names {
            trial::as_server(pair, std::slice::from_ref(anchor), name, now)
                .map_err(|error| trial::explain(&error, &names))?;
        }
    }
    Ok(())
}
