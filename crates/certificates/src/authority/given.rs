//! A user-provided CA, used instead of a generated root.

use std::collections::BTreeMap;

use jiff::Timestamp;
use rcgen::{KeyPair, PublicKeyData};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use vaultyard_model::port::clock::Random;
use vaultyard_model::{ClusterName, Secret};

use super::{Authority, AuthorityError, ROOT, open_all, secret, verify};
use crate::inspect::{self, Certificate};
use crate::store::{Access, Entries, PemStore, certificate_name, key_name};
use crate::tls;
use crate::wanted::Wanted;

/// The certificate and key of a user-provided CA, in PEM.
pub struct Given {
    certificate: Vec<u8>,
    key: Secret,
    pub(super) fingerprint: String,
}

impl Given {
    /// Validates that this certificate and key can sign the cluster's intermediate CAs at `now`.
    ///
    /// # Errors
    /// Returns a description of the problem.
    pub fn new(certificate: Vec<u8>, key: Secret, now: Timestamp) -> Result<Self, String> {
        let der = CertificateDer::from_pem_slice(&certificate)
            .map_err(|_| "the certificate is not PEM".to_owned())?;
        let said =
            Certificate::from_der(&der).map_err(|error| format!("the certificate {error}"))?;
        let key = key.expose_text().and_then(from_private_key).map(|text| Secret::new(text.into()));
        let pair = key.as_ref().and_then(|key| KeyPair::from_pem(key.expose_text()?).ok());
        let (key, pair) = key.zip(pair).ok_or(
            "the key file does not contain a valid private key; it must be unencrypted PEM, and an RSA key \
             needs at least 2048 bits",
        )?;
        let public = inspect::public_key(&der).map_err(|error| error.to_string())?;
        let subject = &said.subject;
        if public != pair.subject_public_key_info() {
            return Err(format!("the key does not match {subject}"));
        }
        if let Some(why) = inspect::unfit_as_root(&der) {
            return Err(format!("{subject} {why}"));
        }
        if said.issuer == said.subject && !inspect::signed_by(&der, &der).unwrap_or_default() {
            return Err(format!(
                "cannot verify the signature of {subject}; use a root with an RSA, P-256, P-384 or Ed25519 key"
            ));
        }
        if now < said.not_before || now >= said.not_after {
            return Err(format!(
                "{subject} is not currently valid (not after {}, not before {})",
                said.not_after, said.not_before
            ));
        }
        Ok(Self { certificate, key, fingerprint: said.fingerprint })
    }

    /// Verifies that a CA below this one can issue working certificates for all that is `needed`.
    /// Stores nothing.
    ///
    /// # Errors
    /// [`AuthorityError::Unusable`] names the first certificate that would not work.
    pub fn try_out(
        &self,
        cluster: &ClusterName,
        needed: &[Wanted],
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<(), AuthorityError> {
        let mut scratch = Entries::new("given certificate authority", BTreeMap::new());
        self.place(&mut scratch, ROOT)?;
        let all = open_all(&mut scratch, cluster, ("", ""), random, now)?;
        let chain = tls::certificates(&self.certificate).unwrap_or_default();
        verify::try_out(&all, chain.get(1..).unwrap_or_default(), needed, random, now)
    }

    /// Stores this CA as the root, unless a root exists.
    ///
    /// # Errors
    /// Returns [`AuthorityError`] if it cannot be written.
    pub fn provide(&self, store: &mut dyn PemStore) -> Result<(), AuthorityError> {
        store.prepare()?;
        if Authority::has_root(store)? {
            return Ok(());
        }
        self.place(store, ROOT)?;
        secret::keep_apart(store, &key_name(ROOT))
    }

    pub(super) fn place(&self, store: &mut dyn PemStore, name: &str) -> Result<(), AuthorityError> {
        store.write(&key_name(name), self.key.expose(), Access::Private)?;
        Ok(store.write(&certificate_name(name), &self.certificate, Access::Public)?)
    }
}

/// Skips any text before the key, such as the `EC PARAMETERS` that `openssl ecparam -genkey` writes.
fn from_private_key(pem: &str) -> Option<&str> {
    let label = pem.find("PRIVATE KEY-----")?;
    pem.get(pem.get(..label)?.rfind("-----BEGIN ")?..)
}
