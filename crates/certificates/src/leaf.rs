//! Maintains a leaf certificate, stored as `NAME.crt` (the leaf, then its CA) and `NAME.key` (PKCS #8). A leaf with its
//! own directory uses `tls.crt` and `tls.key`.

use std::path::{Path, PathBuf};

use jiff::Timestamp;
use vaultyard_model::port::clock::Random;

use crate::authority::{Authority, IssueError};
use crate::inspect::Certificate;
use crate::renew::{self, Issuer, Reason};
use crate::store::{FileError, Folder, Location, PemStore, certificate_name, key_name};
use crate::tls::{Pair, TlsError};
use crate::wanted::Wanted;

/// The name of a leaf that has its own directory.
const ALONE: &str = "tls";

/// A leaf certificate stored in a directory with its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leaf {
    /// The parsed certificate.
    pub certificate: Certificate,
    folder: Folder,
    name: String,
}

/// The result of [`Leaf::ensure`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ensured {
    /// The existing leaf is up to date.
    Unchanged,
    /// A new leaf was issued, and its server must reload it.
    Issued(Reason),
}

/// An error loading or issuing a leaf. The store is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum LeafError {
    /// A file could not be read or written.
    #[error("cannot access the certificate's files")]
    File(#[from] FileError),
    /// The CA could not issue it.
    #[error("cannot issue the certificate")]
    Issue(#[from] IssueError),
    /// The certificate or its key is missing.
    #[error("{certificate} or its key is missing")]
    None {
        /// The expected location of the certificate.
        certificate: Location,
    },
    /// The certificate and key are invalid or do not match.
    #[error("cannot use {certificate} and its key")]
    Damaged {
        /// The certificate's location.
        certificate: Location,
        /// The reason the pair cannot be used.
        source: TlsError,
    },
}

impl Leaf {
    /// Ensures that the directory holds the desired leaf, valid at `now` and not due for renewal. A missing or damaged
    /// leaf is reissued, because nothing depends on its key.
    ///
    /// # Errors
    /// Returns [`LeafError`], leaving the files unchanged.
    pub fn ensure(
        folder: &Path,
        wanted: &Wanted,
        authority: &Authority,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<(Self, Ensured), LeafError> {
        let (mut folder, name) = (Folder::new(folder), ALONE.to_owned());
        let (certificate, ensured) = keep(&mut folder, &name, wanted, authority, random, now)?;
        Ok((Self { certificate, folder, name }, ensured))
    }

    /// Loads a leaf that has its own directory, regardless of its usage.
    ///
    /// # Errors
    /// Returns [`LeafError`] if the leaf or its key is missing or unusable.
    pub fn load(folder: &Path) -> Result<Self, LeafError> {
        Self::load_named(folder, ALONE)
    }

    /// Loads the named leaf from a shared directory, regardless of its usage.
    ///
    /// # Errors
    /// Returns [`LeafError`] if the leaf or its key is missing or unusable.
    pub fn load_named(folder: &Path, name: &str) -> Result<Self, LeafError> {
        let folder = Folder::new(folder);
        let (certificate, _) = read(&folder, name)?;
        Ok(Self { certificate, folder, name: name.to_owned() })
    }

    /// Returns the path of the certificate.
    pub fn certificate_file(&self) -> PathBuf {
        self.folder.file(&certificate_name(&self.name))
    }

    /// Returns the path of the private key.
    pub fn key_file(&self) -> PathBuf {
        self.folder.file(&key_name(&self.name))
    }

    /// Returns when the leaf is due for renewal.
    pub fn renewal(&self) -> Timestamp {
        renew::renewal(self.certificate.not_before, self.certificate.not_after)
    }

    /// Reads the chain and key for rustls.
    ///
    /// # Errors
    /// Returns [`LeafError`] if the files are missing or do not match.
    pub fn pair(&self) -> Result<Pair, LeafError> {
        read(&self.folder, &self.name).map(|(_, pair)| pair)
    }
}

/// Ensures that the store holds the desired leaf under `name`, valid at `now` and not due for renewal.
pub(crate) fn keep(
    store: &mut dyn PemStore,
    name: &str,
    wanted: &Wanted,
    authority: &Authority,
    random: &dyn Random,
    now: Timestamp,
) -> Result<(Certificate, Ensured), LeafError> {
    store.prepare()?;
    let reason = match read(store, name) {
        Ok((leaf, pair)) => {
            let same = authority.issued(&pair.chain, wanted.usage);
            let issuer = Issuer { same, not_after: authority.not_after(wanted.usage) };
            match renew::reason(&leaf, wanted, issuer, now) {
                None => return Ok((leaf, Ensured::Unchanged)),
                Some(reason) => reason,
            }
        }
        Err(LeafError::None { .. }) => Reason::Missing,
        Err(LeafError::Damaged { .. }) => Reason::Damaged,
        Err(error) => return Err(error),
    };
    let issued = authority.issue(wanted, random, now)?;
    let (certificate, key) = (certificate_name(name), key_name(name));
    store.write_pair((&key, issued.key.expose()), (&certificate, issued.chain.as_bytes()))?;
    let (leaf, _) = read(store, name)?;
    Ok((leaf, Ensured::Issued(reason)))
}

fn read(store: &dyn PemStore, name: &str) -> Result<(Certificate, Pair), LeafError> {
    let name_of_certificate = certificate_name(name);
    let found = (store.read(&name_of_certificate)?, store.read(&key_name(name))?);
    let certificate = store.location(&name_of_certificate);
    let (Some(chain), Some(key)) = found else {
        return Err(LeafError::None { certificate });
    };
    let read = || {
        let pair = Pair::from_pem(&chain, &key)?;
        Ok((Certificate::from_pem(&chain)?, pair))
    };
    read().map_err(|source| LeafError::Damaged { certificate, source })
}
