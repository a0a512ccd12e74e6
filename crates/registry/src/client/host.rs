//! The base URL and cached state of one registry.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use http::{HeaderValue, StatusCode};
use reqwest::Url;
use tokio::sync::OnceCell;
use vaultyard_model::chain;

use super::Settings;
use super::proxy::Proxies;
use super::upload::Transfer;
use crate::logins::Logins;

/// The name `docker.io` and its API host.
const DOCKER: (&str, &str) = ("docker.io", "registry-1.docker.io");
/// The timeout for the initial TLS probe.
const DEADLINE: Duration = Duration::from_secs(10);
/// How long to retry a registry that has never responded.
const FIRST_ANSWER: Duration = Duration::from_secs(15);

pub(super) struct Host {
    /// The registry name as it appears in image references.
    pub(super) name: String,
    pub(super) http: reqwest::Client,
    pub(super) logins: Arc<dyn Logins>,
    time_limit: Duration,
    /// Whether the registry has ever responded. If so, it exists and may recover.
    has_answered: AtomicBool,
    plain_http: Vec<String>,
    base: OnceCell<Url>,
    /// The value of `Authorization` for each scope.
    tokens: Mutex<BTreeMap<String, HeaderValue>>,
    /// The origin of the credentials last used for each repository, or the reason why there were none.
    origins: Mutex<BTreeMap<String, String>>,
    /// The method with which uploads start.
    transfer: Mutex<Transfer>,
    proxies: Arc<Proxies>,
}

impl Host {
    pub(super) fn new(
        name: &str,
        settings: &Settings,
        http: reqwest::Client,
        logins: Arc<dyn Logins>,
        proxies: Arc<Proxies>,
    ) -> Self {
        let transfer =
            if is_known_for_whole_blobs(name) { Transfer::Whole } else { Transfer::Stream };
        Self {
            name: name.to_owned(),
            http,
            logins,
            time_limit: settings.time_limit,
            has_answered: false.into(),
            plain_http: settings.plain_http.clone(),
            base: OnceCell::new(),
            tokens: Mutex::default(),
            origins: Mutex::default(),
            transfer: Mutex::new(transfer),
            proxies,
        }
    }

    /// Returns the base URL for all paths.
    pub(super) async fn base(&self) -> Result<&Url, String> {
        self.base.get_or_try_init(|| self.find_base()).await
    }

    async fn find_base(&self) -> Result<Url, String> {
        let name = if self.name == DOCKER.0 { DOCKER.1 } else { &self.name };
        let url = |scheme: &str| {
            Url::parse(&format!("{scheme}://{name}/")).map_err(|error| format!("{name}: {error}"))
        };
        let (plain, secure) = (url("http")?, url("https")?);
        if self.plain_http.contains(&self.name) {
            return Ok(plain);
        }
        if !is_this_machine(&secure) {
            return Ok(secure);
        }
        // Like Docker, allow loopback registries with or without TLS.
        let ask = |url: &Url| self.http.get(format!("{url}v2/")).timeout(DEADLINE).send();
        let Err(lacks_tls) = ask(&secure).await else { return Ok(secure) };
        match ask(&plain).await {
            // A TLS server responds to plain HTTP with 400.
            Ok(answer) if answer.status() != StatusCode::BAD_REQUEST => Ok(plain),
            _ => Err(chain(&lacks_tls.without_url())),
        }
    }

    /// Returns how long to retry. It is short until the first response, so that a mistyped name fails quickly.
    pub(super) fn time_limit(&self) -> Duration {
        match self.has_answered.load(Ordering::Relaxed) {
            true => self.time_limit,
            false => self.time_limit.min(FIRST_ANSWER),
        }
    }

    pub(super) fn has_answered(&self) {
        self.has_answered.store(true, Ordering::Relaxed);
    }

    /// Returns whether credentials may be sent to `url`.
    pub(super) fn is_private(&self, url: &Url) -> bool {
        is_private(url, &self.plain_http)
    }

    pub(super) fn token(&self, scope: &str) -> Option<HeaderValue> {
        self.tokens.lock().unwrap_or_else(PoisonError::into_inner).get(scope).cloned()
    }

    pub(super) fn keep_token(&self, scope: &str, token: HeaderValue) {
        let mut tokens = self.tokens.lock().unwrap_or_else(PoisonError::into_inner);
        tokens.insert(scope.to_owned(), token);
    }

    pub(super) fn origin(&self, repository: &str) -> Option<String> {
        self.origins.lock().unwrap_or_else(PoisonError::into_inner).get(repository).cloned()
    }

    pub(super) fn keep_origin(&self, repository: &str, origin: String) {
        let mut origins = self.origins.lock().unwrap_or_else(PoisonError::into_inner);
        origins.insert(repository.to_owned(), origin);
    }

    pub(super) fn transfer(&self) -> Transfer {
        *self.transfer.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets the method for later uploads, so that they do not repeat one that the registry rejects.
    pub(super) fn use_transfer(&self, transfer: Transfer) {
        *self.transfer.lock().unwrap_or_else(PoisonError::into_inner) = transfer;
    }

    /// Returns the host and port of the proxy through which the registry is reached, if any.
    pub(super) fn proxy(&self) -> Option<String> {
        let proxy = self.proxies.select(self.base.get()?)?;
        Some(format!("{}:{}", proxy.host_str()?, proxy.port_or_known_default()?))
    }
}

/// Returns whether a registry is known to need monolithic uploads: Artifact Registry ("does not support Docker chunked
/// uploads", according to Google's documentation) and GitHub's registry (kitops-ml/kitops#780).
fn is_known_for_whole_blobs(host: &str) -> bool {
    host == "gcr.io"
        || host == "ghcr.io"
        || [".gcr.io", ".pkg.dev"].iter().any(|end| host.ends_with(end))
}

pub(super) fn is_this_machine(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

/// Returns whether the URL uses TLS, is on loopback, or is explicitly allowed to use plain HTTP.
fn is_private(url: &Url, plain_http: &[String]) -> bool {
    let host = url.host_str().unwrap_or_default();
    let whole = url.port().map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"));
    url.scheme() == "https" || is_this_machine(url) || plain_http.contains(&whole)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_sent_without_tls_only_where_allowed() {
        let listed = ["r.example:5000".to_owned()];
        for (url, expected) in [
            ("https://other.example/", true),
            ("http://127.0.0.1:5000/", true),
            ("http://[::1]/", true),
            ("http://localhost:1/", true),
            ("http://r.example:5000/token", true),
            ("http://r.example/", false),
            ("http://other.example/", false),
            ("http://127.0.0.1.example/", false),
        ] {
            assert_eq!(is_private(&Url::parse(url).unwrap(), &listed), expected, "{url}");
        }
    }
}
