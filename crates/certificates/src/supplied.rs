//! Reads the certificates and keys that users supply, in the forms that CAs and their tools produce. No I/O.

mod chain;
mod defect;
mod pem;

use rcgen::{KeyPair, PublicKeyData};
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use zeroize::Zeroizing;

pub use self::chain::Chain;
pub(crate) use self::chain::issuers;
pub use self::defect::{Defect, SuppliedError};
pub use self::pem::certificates;
pub(crate) use self::pem::{block, encode, encode_key};
use crate::inspect::{self, Certificate};
use crate::tls::Pair;

/// The size limit of a file in bytes, which is also that of a Kubernetes Secret.
pub const LARGEST_FILE: usize = 1 << 20;

/// The content of a file or of an entry of a Secret. Does not implement `Debug`, because it may hold a key.
pub struct SuppliedFile {
    /// The path or the entry, for messages.
    pub name: String,
    /// The bytes.
    pub content: Zeroizing<Vec<u8>>,
}

impl SuppliedFile {
    /// Reads a server certificate and its issuers.
    ///
    /// # Errors
    /// Fails if the file has no readable certificate.
    pub fn chain(&self) -> Result<Chain, SuppliedError> {
        Chain::parse(&self.content).map_err(|defect| self.error("certificate", defect))
    }

    /// Reads trusted CAs, and returns them as plain PEM.
    ///
    /// # Errors
    /// Fails if the file has no readable certificate.
    pub fn bundle(&self) -> Result<String, SuppliedError> {
        let all = certificates(&self.content);
        all.map(|all| encode(&all)).map_err(|defect| self.error("certificates", defect))
    }

    /// Reads the key of this chain.
    ///
    /// # Errors
    /// Fails if the file has no usable key, or the key belongs to another certificate.
    pub fn pair(&self, chain: &Chain) -> Result<Pair, SuppliedError> {
        let (key, _) = self.key_of(std::slice::from_ref(&chain.der[0]), &chain.leaf)?;
        Ok(Pair { chain: chain.der.clone(), key })
    }

    /// Reads a private key.
    pub(crate) fn key(&self) -> Result<(PrivateKeyDer<'static>, KeyPair), SuppliedError> {
        let read = pem::key(&self.content).and_then(|der| {
            // Omit the library's error, which could reveal key material.
            let pair = KeyPair::try_from(&der).map_err(|_| Defect::UnsupportedKey)?;
            Ok((der, pair))
        });
        read.map_err(|defect| self.error("key", defect))
    }

    /// Reads a private key, and finds its certificate among `all`. A mismatch is reported against `expected`.
    pub(crate) fn key_of<'a>(
        &self,
        all: &'a [CertificateDer<'static>],
        expected: &Certificate,
    ) -> Result<(PrivateKeyDer<'static>, &'a CertificateDer<'static>), SuppliedError> {
        let (key, pair) = self.key()?;
        let public = pair.subject_public_key_info();
        let own = all.iter().find(|der| inspect::public_key(der).is_ok_and(|it| it == public));
        let mismatch = || self.error("key", Defect::KeyMismatch(expected.subject.clone()));
        Ok((key, own.ok_or_else(mismatch)?))
    }

    /// Returns an error that names this file. `role` is what the file should contain, such as `key`.
    pub fn error(&self, role: &'static str, defect: Defect) -> SuppliedError {
        SuppliedError { role, file: self.name.clone(), defect }
    }
}
