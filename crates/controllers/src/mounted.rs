//! Certificates that are reloaded from a mounted Secret.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use vaultyard_certificates::supplied::Chain;
use vaultyard_certificates::tls::{ByHost, Swappable};
use vaultyard_certificates::{Certificate, Leaf};
use vaultyard_model::chain;
use vaultyard_model::port::clock::Clock;
use vaultyard_render::kubernetes::pod::PUBLIC_FOLDER;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::SystemClock;
use vaultyard_runtime::{files, identities};

/// A TLS certificate that is reloaded when its file changes.
pub(crate) struct Mounted {
    folder: PathBuf,
    name: String,
    /// The fields of the current certificate.
    pub(crate) certificate: Certificate,
    /// The current certificate.
    pub(crate) shown: Arc<Swappable>,
}

impl Mounted {
    /// Loads the named leaf certificate from a directory.
    pub(crate) fn open(folder: &Path, name: &str) -> Result<Self, Failure> {
        let leaf = Leaf::load_named(folder, name).map_err(failed)?;
        let shown = Arc::new(identities::shown(&leaf)?);
        let (folder, name) = (folder.to_owned(), name.to_owned());
        Ok(Self { folder, name, certificate: leaf.certificate, shown })
    }

    /// Like [`Self::open`], but presents the certificate `stand_in` for as long as `name` is missing.
    pub(crate) fn open_or(folder: &Path, name: &str, stand_in: &str) -> Result<Self, Failure> {
        let mounted = Self::open(folder, name).or_else(|_| Self::open(folder, stand_in))?;
        Ok(Self { name: name.to_owned(), ..mounted })
    }

    /// Reloads the certificate if it has changed.
    pub(crate) fn follow(&mut self) -> Result<(), String> {
        let leaf = Leaf::load_named(&self.folder, &self.name).map_err(|error| chain(&error))?;
        if leaf.certificate.serial != self.certificate.serial {
            let pair = leaf.pair().map_err(|error| chain(&error))?;
            self.shown.replace(&pair).map_err(|error| chain(&error))?;
            self.certificate = leaf.certificate;
        }
        Ok(())
    }
}

/// The publicly trusted certificate, which may be issued after startup.
pub(crate) struct Public {
    /// The served chain, if there is one yet.
    chain: Option<Chain>,
    shown: Arc<ByHost>,
}

impl Public {
    pub(crate) fn new(shown: Arc<ByHost>) -> Self {
        Self { chain: None, shown }
    }

    /// Loads the certificate if it exists and has changed.
    pub(crate) fn follow(&mut self) -> Result<(), String> {
        let [certificate, key] = ["tls.crt", "tls.key"].map(|it| Path::new(PUBLIC_FOLDER).join(it));
        if !certificate.exists() || !key.exists() {
            return Ok(());
        }
        let read = |path: &Path| files::read(path).map_err(|failure| failure.to_string());
        let current = read(&certificate)?.chain().map_err(|error| error.to_string())?;
        if self.chain.as_ref() != Some(&current) {
            let pair = read(&key)?.pair(&current).map_err(|error| error.to_string())?;
            self.shown.show(&pair, SystemClock.now()).map_err(|error| chain(&error))?;
            self.chain = Some(current);
        }
        Ok(())
    }
}
