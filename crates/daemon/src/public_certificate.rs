//! Stores and serves the public certificate of a local cluster.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_certificates::acme::Memory;
use vaultyard_certificates::authority::Issued;
use vaultyard_certificates::supplied::Chain;
use vaultyard_certificates::tls::{ByHost, Pair};
use vaultyard_certificates::{Authority, Certificate, Folder, PemStore};
use vaultyard_durable::PRIVATE;
use vaultyard_model::port::clock::{Clock, Random};
use vaultyard_model::{DnsName, Secret, chain};
use vaultyard_runtime::files;
use vaultyard_runtime::reconcilers::existing_certificate::Existing;
use vaultyard_runtime::reconcilers::public_certificate::{PublicStore, is_shown};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::Paths;
use zeroize::Zeroizing;

use crate::certificates::blocking;

/// The purpose string that the encrypted record is bound to.
const PURPOSE: &str = "ACME account";

/// Returns the directory of the public certificate.
pub fn folder(paths: &Paths) -> PathBuf {
    paths.pki().join("leaves/public")
}

/// The files of an ACME certificate and its account.
pub(crate) struct LocalStore {
    pub(crate) folder: PathBuf,
    /// The record of the ACME account, encrypted.
    pub(crate) record: PathBuf,
    pub(crate) authority: Arc<Authority>,
    pub(crate) random: Arc<dyn Random>,
    /// The proxy's certificate resolver.
    pub(crate) served: Arc<ByHost>,
    /// The proxy's address and host name.
    pub(crate) address: SocketAddr,
    pub(crate) host: DnsName,
}

#[async_trait]
impl Memory for LocalStore {
    async fn load(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        let path = self.record.clone();
        let Some(bytes) = blocking(move || vaultyard_durable::read(&path)).await? else {
            return Ok(None);
        };
        let plain = self.authority.reveal(PURPOSE, &bytes);
        plain.map(Some).map_err(|why| format!("{}: {why}", self.record.display()))
    }

    async fn save(&self, record: &[u8]) -> Result<(), String> {
        let bytes = self.authority.conceal(PURPOSE, record, &*self.random)?;
        let path = self.record.clone();
        blocking(move || vaultyard_durable::replace(&path, &bytes, PRIVATE)).await
    }
}

#[async_trait]
impl PublicStore for LocalStore {
    async fn certificate(&self) -> Result<Option<Issued>, String> {
        let folder = Folder::new(&self.folder);
        let read = move || {
            Ok::<_, vaultyard_certificates::FileError>([
                folder.read("tls.crt")?,
                folder.read("tls.key")?,
            ])
        };
        let [Some(chain), Some(key)] = blocking(read).await? else { return Ok(None) };
        let chain = String::from_utf8_lossy(&chain).into_owned();
        Ok(Some(Issued { chain, key: Secret::new(key.to_vec()) }))
    }

    async fn keep_certificate(&self, issued: &Issued) -> Result<(), String> {
        let mut folder = Folder::new(&self.folder);
        let (chain, key) = (issued.chain.clone(), issued.key.duplicate());
        let write = move || {
            folder.prepare()?;
            folder.write_pair(("tls.key", key.expose()), ("tls.crt", chain.as_bytes()))
        };
        blocking(write).await
    }

    async fn shown(&self, issued: &Issued, certificate: &Certificate) -> Result<(), String> {
        let pair = Pair::from_pem(issued.chain.as_bytes(), issued.key.expose());
        let pair = pair.map_err(|error| chain(&error))?;
        self.served.show(&pair, SystemClock.now()).map_err(|error| chain(&error))?;
        is_shown(self.address, &self.host, &issued.chain, certificate).await
    }
}

/// An externally managed certificate in files.
pub(crate) struct ExistingFiles {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
    /// The proxy's certificate resolver.
    pub(crate) served: Arc<ByHost>,
    /// The proxy's address and host name.
    pub(crate) address: SocketAddr,
    pub(crate) host: DnsName,
}

#[async_trait]
impl Existing for ExistingFiles {
    fn describe(&self) -> String {
        self.certificate.display().to_string()
    }

    async fn chain(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        let path = self.certificate.clone();
        let file = blocking(move || path.exists().then(|| files::read(&path)).transpose()).await?;
        Ok(file.map(|file| file.content))
    }

    async fn shown(&self, supplied: &Chain) -> Result<(), String> {
        let path = self.key.clone();
        let key = blocking(move || files::read_secret(&path)).await?;
        let pair = key.pair(supplied).map_err(|error| error.to_string())?;
        self.served.show(&pair, SystemClock.now()).map_err(|error| chain(&error))?;
        is_shown(self.address, &self.host, &supplied.pem(), &supplied.leaf).await
    }
}
