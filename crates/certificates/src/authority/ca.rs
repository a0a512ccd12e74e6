//! Loads a single CA from its certificate and key, or creates it.

use std::time::Duration;

use jiff::Timestamp;
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256, PublicKeyData};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Random;
use zeroize::Zeroizing;

use super::{AuthorityError, Issued};
use crate::inspect::{self, Certificate, InspectError};
use crate::sign::{self, Signer, Validity};
use crate::store::{Access, Location, PemStore, certificate_name, key_name};
use crate::supplied;
use crate::wanted::{Usage, Wanted};

/// The PEM footer of a certificate.
const END: &str = "-----END CERTIFICATE-----";

/// A CA certificate and its signing key.
pub(super) struct Ca {
    pub(super) certificate: Certificate,
    pub(super) der: CertificateDer<'static>,
    /// This CA's certificate only.
    pub(super) pem: String,
    /// The issuers above a user-provided root, as far as this CA's file has them.
    pub(super) above: Vec<CertificateDer<'static>>,
    /// The certificates that follow a leaf of this CA, in PEM.
    pub(super) chain: String,
    pub(super) issuer: Signer,
}

/// A CA's name in the store, and the parameters for creating it if it is missing.
pub(super) struct Plan<'a> {
    pub(super) name: String,
    /// The name of its root, which may be this CA.
    pub(super) root: String,
    pub(super) common_name: String,
    pub(super) lifetime: Duration,
    pub(super) below: u8,
    pub(super) usage: Option<Usage>,
    pub(super) parent: Option<&'a Ca>,
}

/// The locations of a CA's files.
struct CaFiles {
    certificate: Location,
    key: Location,
    root: Location,
}

impl Plan<'_> {
    /// Loads the CA, creating any missing parts.
    pub(super) fn open(
        &self,
        store: &mut dyn PemStore,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<Ca, AuthorityError> {
        let (certificate, key) = (certificate_name(&self.name), key_name(&self.name));
        let place = CaFiles {
            certificate: store.location(&certificate),
            key: store.location(&key),
            root: store.location(&certificate_name(&self.root)),
        };
        let found = store.read(&certificate)?;
        let key = match (store.read(&key)?, &found) {
            (Some(pem), _) => read_key(&place.key, &pem)?,
            (None, Some(_)) => {
                let CaFiles { key, certificate, .. } = place;
                return Err(AuthorityError::KeyMissing { key, certificate });
            }
            (None, None) => make_key(store, &key)?,
        };
        let pem = match found {
            Some(pem) => String::from_utf8(pem.to_vec())
                .map_err(|_| damaged(&place.certificate, InspectError::NotPem))?,
            None => {
                let pem = self.make_certificate(&key, random, now)?;
                store.write(&certificate, pem.as_bytes(), Access::Public)?;
                pem
            }
        };
        place.load(pem, key, self.parent)
    }

    fn make_certificate(
        &self,
        key: &KeyPair,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<String, AuthorityError> {
        let end = self.parent.map_or(Timestamp::MAX, |parent| parent.certificate.not_after);
        let validity = Validity::new(now, self.lifetime, end);
        let serial = sign::serial(random).map_err(AuthorityError::Crypto)?;
        let params = sign::authority(&self.common_name, self.below, self.usage, validity, serial);
        let pem = match self.parent {
            // The root's file is rewritten to hold only what is trusted, so the server CA's stores the issuers.
            Some(parent) if self.usage == Some(Usage::Server) => {
                parent.issuer.sign(&params, key).map(|pem| pem + &sent(&parent.above))
            }
            Some(parent) => parent.issuer.sign(&params, key),
            None => params.self_signed(key).map(|certificate| certificate.pem()),
        };
        pem.map_err(crypto)
    }
}

/// Returns the issuers that a server sends, in PEM. Clients must already have the root.
pub(super) fn sent(issuers: &[CertificateDer<'static>]) -> String {
    supplied::encode(issuers.iter().filter(|der| !inspect::is_self_issued(der)))
}

fn make_key(store: &mut dyn PemStore, name: &str) -> Result<KeyPair, AuthorityError> {
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(crypto)?;
    let pem = Zeroizing::new(key.serialize_pem());
    store.write(name, pem.as_bytes(), Access::Private)?;
    Ok(key)
}

/// Parses the private key that was read from `place`.
pub(super) fn read_key(place: &Location, pem: &[u8]) -> Result<KeyPair, AuthorityError> {
    let text = std::str::from_utf8(pem).ok();
    // Omit the library's error, which could reveal key material.
    text.and_then(|text| KeyPair::from_pem(text).ok())
        .ok_or_else(|| damaged(place, "does not contain a valid private key"))
}

impl CaFiles {
    /// Checks that the certificate, key and parent match. Validity periods are checked at signing time.
    fn load(self, pem: String, key: KeyPair, parent: Option<&Ca>) -> Result<Ca, AuthorityError> {
        let damaged_certificate = |what: InspectError| damaged(&self.certificate, what);
        let der = CertificateDer::from_pem_slice(pem.as_bytes())
            .map_err(|_| damaged_certificate(InspectError::NotPem))?;
        let certificate = Certificate::from_der(&der).map_err(damaged_certificate)?;
        if !certificate.is_ca {
            return Err(damaged(&self.certificate, "is not a CA certificate"));
        }
        let public_key = inspect::public_key(&der).map_err(damaged_certificate)?;
        if public_key != key.subject_public_key_info() {
            let Self { key, certificate, .. } = self;
            return Err(AuthorityError::KeyMismatch { key, certificate });
        }
        let root = parent.map_or(&der, |parent| &parent.der);
        // The top CA may be a user-provided intermediate whose root is not available.
        let is_given = der == *root && certificate.issuer != certificate.subject;
        if !is_given && !inspect::signed_by(&der, root).map_err(damaged_certificate)? {
            let Self { certificate: file, root, .. } = self;
            return Err(AuthorityError::ForeignIssuer { file, root });
        }
        let issuer = Signer::new(&der, key).map_err(damaged_certificate)?;
        let all = supplied::certificates(pem.as_bytes()).unwrap_or_default();
        let above = supplied::issuers(root, &all);
        // Other trusted roots, or issuers, follow this certificate in the file.
        let pem = first_of(&pem).to_owned();
        // A client that trusts only an issuer of a user-provided root needs that root in the chain.
        let between = if der == *root { &[] } else { std::slice::from_ref(root) };
        let chain = format!("{pem}{}{}", sent(between), sent(&above));
        Ok(Ca { certificate, der, pem, above, chain, issuer })
    }
}

/// Returns the first certificate in a PEM text.
pub(super) fn first_of(pem: &str) -> &str {
    pem.find(END).map_or(pem, |at| {
        let end = at + END.len();
        &pem[..end + pem[end..].find(|it: char| !it.is_whitespace()).unwrap_or(pem.len() - end)]
    })
}

fn damaged(file: &Location, what: impl ToString) -> AuthorityError {
    AuthorityError::Damaged { file: file.clone(), what: what.to_string() }
}

fn crypto(error: rcgen::Error) -> AuthorityError {
    AuthorityError::Crypto(error.to_string())
}

impl Ca {
    /// Returns whether the path length constraints of this root and its issuers allow a CA below it.
    pub(super) fn allows_intermediate(&self) -> bool {
        let mut path = std::iter::once(&self.der).chain(&self.above).zip(1..);
        path.all(|(der, below)| inspect::allows_below(der, below))
    }

    /// Stores this CA and its issuers under another name as well.
    pub(super) fn copy_to(
        &self,
        store: &mut dyn PemStore,
        name: &str,
    ) -> Result<(), AuthorityError> {
        let key = Zeroizing::new(self.issuer.key().serialize_pem());
        store.write(&key_name(name), key.as_bytes(), Access::Private)?;
        Ok(store.write(&certificate_name(name), self.chain.as_bytes(), Access::Public)?)
    }

    /// Issues a leaf with a new key. The caller checks the CA's validity period.
    pub(super) fn issue(
        &self,
        wanted: &Wanted,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<Issued, String> {
        let validity = Validity::new(now, wanted.lifetime, self.certificate.not_after);
        let serial = sign::serial(random)?;
        self.sign(wanted, validity, serial).map_err(|error| error.to_string())
    }

    fn sign(
        &self,
        wanted: &Wanted,
        validity: Validity,
        serial: rcgen::SerialNumber,
    ) -> Result<Issued, rcgen::Error> {
        let params = sign::leaf(wanted, validity, serial)?;
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let chain = self.issuer.sign(&params, &key)? + &self.chain;
        Ok(Issued { chain, key: Secret::from(key.serialize_pem()) })
    }
}
