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
use crate::sign::{self, Validity};
use crate::store::{Access, Location, PemStore, certificate_name, key_name};
use crate::wanted::{Usage, Wanted};

/// The PEM footer of a certificate.
const END: &str = "-----END CERTIFICATE-----";

/// A CA certificate and its signing key.
pub(super) struct Ca {
    pub(super) certificate: Certificate,
    pub(super) der: CertificateDer<'static>,
    /// This CA's certificate only.
    pub(super) pem: String,
    pub(super) issuer: rcgen::Issuer<'static, KeyPair>,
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
        let signed = match self.parent {
            Some(parent) => params.signed_by(key, &parent.issuer),
            None => params.self_signed(key),
        };
        Ok(signed.map_err(crypto)?.pem())
    }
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
        let is_root = certificate.issuer == certificate.subject;
        let signer = parent.map_or(&der, |parent| &parent.der);
        // The top CA may be a user-provided intermediate whose root is not available.
        let is_given = parent.is_none() && !is_root;
        if !is_given && !inspect::signed_by(&der, signer).map_err(damaged_certificate)? {
            let Self { certificate: file, root, .. } = self;
            return Err(AuthorityError::ForeignIssuer { file, root });
        }
        let issuer = rcgen::Issuer::from_ca_cert_der(&der, key)
            .map_err(|error| damaged(&self.certificate, error))?;
        // Other trusted roots follow this one in the file.
        let pem = first_of(&pem).to_owned();
        Ok(Ca { certificate, der, pem, issuer })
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
    /// Issues a leaf with a new key, appending `above` to its chain. The caller checks the CA's validity period.
    pub(super) fn issue(
        &self,
        wanted: &Wanted,
        above: &str,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<Issued, String> {
        let validity = Validity::new(now, wanted.lifetime, self.certificate.not_after);
        let serial = sign::serial(random)?;
        self.sign((wanted, above), validity, serial).map_err(|error| error.to_string())
    }

    fn sign(
        &self,
        (wanted, above): (&Wanted, &str),
        validity: Validity,
        serial: rcgen::SerialNumber,
    ) -> Result<Issued, rcgen::Error> {
        let params = sign::leaf(wanted, validity, serial)?;
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let leaf = params.signed_by(&key, &self.issuer)?;
        let chain = format!("{}{}{above}", leaf.pem(), self.pem);
        Ok(Issued { chain, key: Secret::from(key.serialize_pem()) })
    }
}
