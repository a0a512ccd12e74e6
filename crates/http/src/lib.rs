//! The HTTP client for external services: its defaults, bounded reads into zeroised buffers, and rate limits.

mod hidden;
mod throttle;

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Request};
use serde::de::DeserializeOwned;
use vaultyard_model::chain;
use vaultyard_model::cluster::CaBundle;
use zeroize::Zeroizing;

pub use self::hidden::Hidden;
pub use self::throttle::Throttle;

/// The timeout for connecting, including the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for a whole call. Objects are small, so retrying is better than waiting longer.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The timeout for a call that transfers more than an ordinary response.
const LARGE_TIMEOUT: Duration = Duration::from_secs(120);
/// The maximum size of an ordinary response, in bytes. The largest key object holds 255 shares.
const MAX_RESPONSE: usize = 1024 * 1024;
/// The initial capacity of a buffer with a key or a token, so that reallocation leaves no copy behind.
pub const CAPACITY: usize = 16 * 1024;

/// The HTTP client cannot be created, for example because the system has no trusted CAs.
#[derive(Debug, thiserror::Error)]
#[error("cannot create an HTTPS client: {0}")]
pub struct NoClient(pub String);

/// Why there is no response.
#[derive(Debug, thiserror::Error)]
pub enum SendError {
    /// The connection failed or timed out.
    #[error("{0}")]
    Connection(String),
    /// The response exceeds the limit.
    #[error("the response is too large")]
    TooLarge,
}

/// Returns the defaults of every client. It follows no redirects, which would send credentials to another host.
pub fn builder() -> reqwest::ClientBuilder {
    reqwest::Client::builder()
        .user_agent(concat!("vaultyard/", env!("CARGO_PKG_VERSION")))
        .redirect(reqwest::redirect::Policy::none())
}

/// A client that reads whole responses.
pub struct Transport(reqwest::Client);

/// A complete response.
pub struct Reply {
    /// The status code.
    pub status: u16,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub body: Zeroizing<Vec<u8>>,
}

impl Transport {
    /// Creates a client that trusts `roots`, or else the system's CAs. Plain HTTP bypasses proxies, which would see the
    /// credentials.
    ///
    /// # Errors
    /// Fails if the CAs cannot be loaded.
    pub fn new(tls: bool, roots: Option<&CaBundle>) -> Result<Self, NoClient> {
        let (builder, failed) =
            (builder().connect_timeout(CONNECT_TIMEOUT), |error| NoClient(chain(&error)));
        let builder = match roots {
            _ if !tls => builder.no_proxy().tls_certs_only([]),
            Some(pem) => builder.tls_certs_only(
                reqwest::Certificate::from_pem_bundle(pem.as_str().as_bytes()).map_err(failed)?,
            ),
            None => builder,
        };
        builder.build().map(Self).map_err(failed)
    }

    /// Sends a request and reads the response, which may have `large` bytes if that exceeds the ordinary limit.
    ///
    /// # Errors
    /// Fails without a complete response. Any status is a success.
    pub async fn send(&self, request: Request<Bytes>, large: usize) -> Result<Reply, SendError> {
        let failed = |error: reqwest::Error| SendError::Connection(chain(&error.without_url()));
        let is_small = request.body().len().max(large) <= MAX_RESPONSE;
        let mut request = reqwest::Request::try_from(request).map_err(failed)?;
        *request.timeout_mut() = Some(if is_small { TIMEOUT } else { LARGE_TIMEOUT });
        let mut response = self.0.execute(request).await.map_err(failed)?;
        let mut body = Zeroizing::new(Vec::with_capacity(CAPACITY));
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            if body.len() + chunk.len() > MAX_RESPONSE.max(large) {
                return Err(SendError::TooLarge);
            }
            body.extend_from_slice(&chunk);
        }
        Ok(Reply { status: response.status().as_u16(), headers: response.headers().clone(), body })
    }
}

/// Returns whether a status indicates a timeout, throttling or a server error.
pub fn is_transient(status: u16) -> bool {
    matches!(status, 408 | 429 | 500..)
}

/// Parses JSON.
///
/// # Errors
/// Returns only the position of an error, because its text can quote a secret.
pub fn json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    serde_json::from_slice(bytes).map_err(|error| {
        format!("the response is malformed at line {} column {}", error.line(), error.column())
    })
}
