//! A user-provided CA, used instead of a generated root.

use std::collections::BTreeMap;

use jiff::Timestamp;
use rustls_pki_types::CertificateDer;
use vaultyard_model::port::clock::Random;
use vaultyard_model::{ClusterName, Secret};

use super::ca::{first_of, sent};
use super::{Authority, AuthorityError, ROOT, SERVERS, open_all, secret, verify};
use crate::inspect::{self, Certificate};
use crate::store::{Access, Entries, PemStore, certificate_name, key_name};
use crate::supplied::{self, Defect, SuppliedError, SuppliedFile};
use crate::wanted::Wanted;

/// The certificate and key of a user-provided CA.
pub struct Given {
    certificate: CertificateDer<'static>,
    /// Its issuers, from the nearest to the root, as far as its file has them.
    issuers: Vec<CertificateDer<'static>>,
    /// The key, in PEM.
    key: Secret,
    pub(super) fingerprint: String,
}

impl Given {
    /// Validates that this CA can issue the cluster's certificates at `now`. The key selects it among the certificates
    /// of its file.
    ///
    /// # Errors
    /// Returns the defect, and which of the two files has it.
    pub fn new(
        file: &SuppliedFile,
        key: &SuppliedFile,
        now: Timestamp,
    ) -> Result<Self, SuppliedError> {
        let error = |defect| file.error("CA", defect);
        let parse = |der: &CertificateDer<'_>| {
            Certificate::from_der(der).map_err(|invalid| error(Defect::Invalid(invalid)))
        };
        let rejected = |der: &CertificateDer<'_>, why: &str| match parse(der) {
            Ok(it) => error(Defect::Rejected(format!("{} {why}", it.subject))),
            Err(invalid) => invalid,
        };
        let all = supplied::certificates(&file.content).map_err(error)?;
        let is_ca = |der: &&CertificateDer<'_>| parse(der).is_ok_and(|it| it.is_ca);
        let first = all.iter().find(is_ca).ok_or_else(|| rejected(&all[0], inspect::NOT_A_CA))?;
        let (key, der) = key.key_of(&all, &parse(first)?)?;
        let issuers = supplied::issuers(der, &all);
        for (below, ca) in std::iter::once(der).chain(&issuers).enumerate() {
            if let Some(why) = inspect::unfit_as_issuer(ca, below) {
                return Err(rejected(ca, &why));
            }
            let Certificate { not_before, not_after, .. } = parse(ca)?;
            if now < not_before || now >= not_after {
                let why = format!("is valid only from {not_before} until {not_after}");
                return Err(rejected(ca, &why));
            }
        }
        if inspect::is_self_issued(der) && !inspect::signed_by(der, der).unwrap_or_default() {
            let why = "has a signature that cannot be verified; use a root with an RSA, P-256, P-384 or Ed25519 key";
            return Err(rejected(der, why));
        }
        let (key, fingerprint) = (supplied::encode_key(&key).into(), parse(der)?.fingerprint);
        Ok(Self { certificate: der.clone(), issuers, key, fingerprint })
    }

    /// Verifies that this CA can issue working certificates for all that is `needed`. Stores nothing.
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
        verify::try_out(&all, &self.issuers, needed, random, now)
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
        let pem = supplied::encode(std::iter::once(&self.certificate).chain(&self.issuers));
        store.write(&key_name(name), self.key.expose(), Access::Private)?;
        Ok(store.write(&certificate_name(name), pem.as_bytes(), Access::Public)?)
    }
}

/// Updates the issuers that are sent above the CA in use, if `file` has that CA and any of them. This completes a chain
/// that was added later, or that an earlier version dropped, without a rotation and without the key's file.
///
/// # Errors
/// Returns [`AuthorityError`] if the store cannot be updated.
pub fn update_issuers(store: &mut dyn PemStore, file: &SuppliedFile) -> Result<(), AuthorityError> {
    let name = certificate_name(SERVERS);
    let (Some(roots), Some(servers)) = (store.read(&certificate_name(ROOT))?, store.read(&name)?)
    else {
        return Ok(());
    };
    let [roots, all] =
        [&roots, &file.content].map(|it| supplied::certificates(it).unwrap_or_default());
    let Some(root) = roots.first().filter(|root| all.contains(root)) else { return Ok(()) };
    let issuers = sent(&supplied::issuers(root, &all));
    let pem = format!("{}{issuers}", first_of(&String::from_utf8_lossy(&servers)));
    if !issuers.is_empty() && pem.as_bytes() != servers.as_slice() {
        store.write(&name, pem.as_bytes(), Access::Public)?;
    }
    Ok(())
}
