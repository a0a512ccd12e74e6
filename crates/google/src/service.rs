//! An HTTPS client for one Google Cloud service.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, Method, header};
use serde::de::DeserializeOwned;
use vaultyard_model::chain;
use vaultyard_model::cluster::Web;
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

use crate::Account;
use crate::refusal::Refusal;

/// The timeout for connecting, including the TLS handshake.
const CONNECTING: Duration = Duration::from_secs(5);
/// The timeout for a whole call. Objects are small, so retrying is better than waiting longer.
const DEADLINE: Duration = Duration::from_secs(15);
/// The timeout for a call that transfers a chunk of a large object.
const DEADLINE_OF_PIECE: Duration = Duration::from_secs(120);
/// The retry delays for a request that exceeded a quota. They cover a burst; callers retry after that.
const QUOTA_DELAYS: [Duration; 2] = [Duration::from_millis(500), Duration::from_millis(1500)];
/// The maximum response size, in bytes. The largest key object holds 255 shares.
const LARGEST_ANSWER: usize = 1024 * 1024;
/// The initial capacity of the response buffer, so that a response with a key is never reallocated.
const ROOM: usize = 8 * 1024;

/// The HTTP client cannot be created, because the system has no trusted CAs.
#[derive(Debug, thiserror::Error)]
#[error("cannot create an HTTPS client: {0}")]
pub struct NoClient(String);

/// A client for one service endpoint.
pub(crate) struct Service {
    name: &'static str,
    base: String,
    account: Account,
    http: reqwest::Client,
}

/// An API request.
pub(crate) struct Call<'a> {
    /// The action, for messages: `create gs://bucket/object`.
    pub(crate) act: &'a str,
    pub(crate) method: Method,
    pub(crate) path: &'a str,
    pub(crate) headers: &'a [(HeaderName, String)],
    pub(crate) body: Option<Body>,
    /// The size of the chunk to read from a large object, in bytes.
    pub(crate) piece: usize,
}

/// A request body.
pub(crate) struct Body {
    pub(crate) kind: &'static str,
    pub(crate) bytes: Zeroizing<Vec<u8>>,
}

/// An API response.
pub(crate) struct GoogleResponse {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Zeroizing<Vec<u8>>,
}

impl GoogleResponse {
    /// Returns whether the request exceeded a quota or rate limit, and so was not executed.
    fn is_over_quota(&self) -> bool {
        self.status == 429 || self.status == 403 && Refusal::parse(&self.body).is_about_quota()
    }

    /// Returns whether the same request may succeed later.
    pub(crate) fn is_transient(&self) -> bool {
        matches!(self.status, 408 | 500..) || self.is_over_quota()
    }
}

impl Service {
    /// Creates a client for the service `name`, at its default endpoint or at `other`.
    pub(crate) fn new(
        name: &'static str,
        own: &str,
        other: Option<&Web>,
        account: Account,
    ) -> Result<Self, NoClient> {
        // A proxy would see the credentials in a plain HTTP request.
        let builder = reqwest::Client::builder();
        let builder = if other.is_some_and(|it| !it.tls()) { builder.no_proxy() } else { builder };
        let http = builder
            .user_agent(concat!("vaultyard/", env!("CARGO_PKG_VERSION")))
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(CONNECTING)
            .build()
            .map_err(|error| NoClient(chain(&error)))?;
        let base = other.map_or_else(|| own.to_owned(), Web::to_string);
        Ok(Self { name, base, account, http })
    }

    /// Sends a request with a small response. `act` describes the action, for messages.
    pub(crate) async fn ask(
        &self,
        act: &str,
        method: Method,
        path: &str,
        body: Option<Body>,
    ) -> Result<GoogleResponse, KeyStorageError> {
        self.call(Call { act, method, path, headers: &[], body, piece: 0 }).await
    }

    /// Sends a request and reads the response, retrying on quota errors.
    pub(crate) async fn call(&self, call: Call<'_>) -> Result<GoogleResponse, KeyStorageError> {
        let Call { act, method, path, headers, body, piece } = call;
        let sent = body.as_ref().map_or(0, |body| body.bytes.len());
        let is_small = sent.max(piece) <= LARGEST_ANSWER;
        let mut request = self
            .http
            .request(method, format!("{}{path}", self.base))
            .headers(self.account.headers().await?)
            .timeout(if is_small { DEADLINE } else { DEADLINE_OF_PIECE });
        for (name, value) in headers {
            request = request.header(name, value);
        }
        if let Some(Body { kind, bytes }) = body {
            request = request.header(header::CONTENT_TYPE, kind).body(Bytes::from_owner(bytes));
        }
        for delay in QUOTA_DELAYS {
            let Some(attempt) = request.try_clone() else { break };
            let response = self.send(act, attempt, piece).await?;
            if !response.is_over_quota() {
                return Ok(response);
            }
            tokio::time::sleep(delay).await;
        }
        self.send(act, request, piece).await
    }

    async fn send(
        &self,
        act: &str,
        request: reqwest::RequestBuilder,
        piece: usize,
    ) -> Result<GoogleResponse, KeyStorageError> {
        let failed = |error: reqwest::Error| {
            let error = error.without_url();
            KeyStorageError::Retryable(format!("{} cannot {act}: {}", self.name, chain(&error)))
        };
        let mut response = request.send().await.map_err(failed)?;
        let mut bytes = Zeroizing::new(Vec::with_capacity(ROOM));
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            if bytes.len() + chunk.len() > LARGEST_ANSWER.max(piece) {
                return Err(self.odd(act, "the response is too large"));
            }
            bytes.extend_from_slice(&chunk);
        }
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        Ok(GoogleResponse { status, headers, body: bytes })
    }

    /// Converts a failed response into an error. `needs` states what the call requires.
    pub(crate) fn refused(
        &self,
        act: &str,
        answer: &GoogleResponse,
        needs: &str,
    ) -> KeyStorageError {
        let message = Refusal::parse(&answer.body).message.filter(|it| !it.is_empty());
        let message = message.as_deref().unwrap_or("no reason given");
        let text = format!("{} cannot {act}: HTTP {}: {message}", self.name, answer.status);
        if answer.is_over_quota() {
            KeyStorageError::Retryable(format!(
                "{text}; if this persists, raise the project's quota"
            ))
        } else if answer.is_transient() {
            KeyStorageError::Retryable(text)
        } else {
            KeyStorageError::Fatal(format!("{text}; {needs}"))
        }
    }

    /// Returns the error for a response that the real service would not send.
    pub(crate) fn odd(&self, act: &str, why: &str) -> KeyStorageError {
        let Self { name, base, .. } = self;
        KeyStorageError::Fatal(format!(
            "{name} cannot {act}: {why}; check that {base} is the right endpoint"
        ))
    }

    /// Returns the error for data that was corrupted in transit.
    pub(crate) fn damaged(&self, act: &str) -> KeyStorageError {
        let text = format!(
            "{} cannot {act}: checksum mismatch, the data was corrupted in transit",
            self.name
        );
        KeyStorageError::Retryable(text)
    }

    /// Parses the response as JSON.
    pub(crate) fn json<T: DeserializeOwned>(
        &self,
        act: &str,
        answer: &GoogleResponse,
    ) -> Result<T, KeyStorageError> {
        // A parse error can quote the input, which may be a secret, so report only the position.
        serde_json::from_slice(&answer.body).map_err(|wrong| {
            let (line, column) = (wrong.line(), wrong.column());
            self.odd(act, &format!("the response is malformed at line {line} column {column}"))
        })
    }
}
