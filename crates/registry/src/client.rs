//! A client for registries that implement the OCI distribution specification
//! (<https://github.com/opencontainers/distribution-spec/blob/main/spec.md>).

mod ask;
mod challenge;
mod download;
mod host;
mod lists;
mod manifests;
mod open_uploads;
mod proxy;
mod referrers;
mod time_limit;
mod token;
mod trust;
mod upload;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use vaultyard_model::chain;

pub(crate) use download::Download;
use host::Host;
use open_uploads::OpenUploads;
use proxy::Proxies;
pub(crate) use referrers::{Belonging, fallback_tag};

use crate::logins::Logins;

/// The connect timeout, including the TLS handshake.
const CONNECTING: Duration = Duration::from_secs(10);

/// The registry client's settings.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Hosts to access over plain HTTP, with their port if it is not the default. Loopback hosts fall back to plain
    /// HTTP automatically.
    pub plain_http: Vec<String>,
    /// CA certificates (PEM) to trust in addition to the platform's.
    pub authorities: Vec<u8>,
    /// The directory that records incomplete uploads, so that a later process can resume them. `None` disables this.
    pub uploads: Option<PathBuf>,
    /// How long to retry without progress. A longer `Retry-After` fails the request instead.
    pub time_limit: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        let time_limit = Duration::from_secs(120);
        Self { plain_http: Vec::new(), authorities: Vec::new(), uploads: None, time_limit }
    }
}

/// An error creating the HTTP client.
#[derive(Debug, thiserror::Error)]
pub enum NoRegistries {
    /// The CA certificates are not valid PEM.
    #[error("cannot read the registry CA certificates: {0}")]
    Authorities(String),
    /// The platform has no trusted CAs.
    #[error("cannot create the HTTPS client: {0}")]
    Client(String),
}

/// A client for all registries: one HTTP client, and cached state for each host.
#[derive(Clone)]
pub struct Registries(Arc<Shared>);

struct Shared {
    settings: Settings,
    http: reqwest::Client,
    logins: Arc<dyn Logins>,
    proxies: Arc<Proxies>,
    hosts: Mutex<BTreeMap<String, Arc<Host>>>,
}

/// A repository of a registry.
#[derive(Clone)]
pub struct Repository {
    host: Arc<Host>,
    name: Arc<str>,
    uploads: OpenUploads,
}

impl Registries {
    /// Creates a client that uses the proxies of this process's environment, without sending any request.
    ///
    /// # Errors
    /// Fails if the CA certificates are invalid or the HTTPS client cannot be created.
    pub fn new(settings: Settings, logins: Arc<dyn Logins>) -> Result<Self, NoRegistries> {
        let proxies = Arc::new(Proxies::new(|name| std::env::var(name).ok()));
        let for_client = proxies.clone();
        let mut builder = vaultyard_http::builder()
            .proxy(reqwest::Proxy::custom(move |url| for_client.select(url).cloned()))
            // Use one connection for each blob. Multiplexed transfers would block each other.
            .http1_only()
            .connect_timeout(CONNECTING);
        if !settings.authorities.is_empty() {
            let tls = trust::config(&settings.authorities).map_err(NoRegistries::Authorities)?;
            builder = builder.tls_backend_preconfigured(tls);
        }
        let http = builder.build().map_err(|error| NoRegistries::Client(chain(&error)))?;
        let hosts = Mutex::default();
        Ok(Self(Arc::new(Shared { settings, http, logins, proxies, hosts })))
    }

    /// Returns a repository, such as `library/vault` on `docker.io`.
    pub fn repository(&self, host: &str, name: &str) -> Repository {
        let Shared { settings, http, logins, proxies, hosts } = &*self.0;
        let mut hosts = hosts.lock().unwrap_or_else(PoisonError::into_inner);
        let new =
            || Arc::new(Host::new(host, settings, http.clone(), logins.clone(), proxies.clone()));
        let host = hosts.entry(host.to_owned()).or_insert_with(new).clone();
        Repository { host, name: name.into(), uploads: OpenUploads(settings.uploads.clone()) }
    }
}

impl Repository {
    /// Returns the repository's name, including the registry.
    pub fn place(&self) -> String {
        format!("{}/{}", self.host.name, self.name)
    }

    /// Returns the name of `other`, if it is a different repository in the same registry.
    pub(crate) fn sibling<'a>(&self, other: &'a Self) -> Option<&'a str> {
        let is_other = self.name != other.name;
        (self.host.name == other.host.name && is_other).then_some(&*other.name)
    }
}
