//! An HTTPS client for one Google Cloud service.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderName, Method, Request, header};
use serde::de::DeserializeOwned;
use vaultyard_http::{NoClient, Reply, SendError, Transport};
use vaultyard_model::cluster::Web;
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

use crate::Account;
use crate::refusal::Refusal;

/// The delays cover a burst or a single error; callers retry after that.
const RETRY_DELAYS: [Duration; 2] = [Duration::from_millis(500), Duration::from_millis(1500)];

/// A client for one service endpoint.
pub(crate) struct Service {
    name: &'static str,
    base: String,
    account: Account,
    http: Transport,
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

/// Returns whether the request exceeded a quota or rate limit, and so was not executed.
fn is_over_quota(reply: &Reply) -> bool {
    reply.status == 429 || reply.status == 403 && Refusal::parse(&reply.body).is_about_quota()
}

/// Returns whether the same request may succeed later.
pub(crate) fn is_transient(reply: &Reply) -> bool {
    vaultyard_http::is_transient(reply.status) || is_over_quota(reply)
}

impl Service {
    /// Creates a client for the service `name`, at its default endpoint or at `other`.
    pub(crate) fn new(
        name: &'static str,
        own: &str,
        other: Option<&Web>,
        account: Account,
    ) -> Result<Self, NoClient> {
        let http = Transport::new(other.is_none_or(Web::tls), None)?;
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
    ) -> Result<Reply, KeyStorageError> {
        self.call(Call { act, method, path, headers: &[], body, piece: 0 }).await
    }

    /// Sends a request and reads the response. Retries on quota errors, and retries reads on any transient status
    /// (<https://cloud.google.com/storage/docs/retry-strategy>): a failed write may have taken effect.
    pub(crate) async fn call(&self, call: Call<'_>) -> Result<Reply, KeyStorageError> {
        let Call { act, method, path, headers, body, piece } = call;
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.base));
        let credentials = self.account.headers().await?;
        // The user's own quota project takes precedence.
        for (name, value) in headers.iter().filter(|(name, _)| !credentials.contains_key(name)) {
            request = request.header(name, value);
        }
        let request = match body {
            Some(Body { kind, bytes }) => {
                request.header(header::CONTENT_TYPE, kind).body(Bytes::from_owner(bytes))
            }
            None => request.body(Bytes::new()),
        };
        let mut request = request.map_err(|error| self.odd(act, &error.to_string()))?;
        request.headers_mut().extend(credentials);
        let retries = if request.method() == Method::GET { is_transient } else { is_over_quota };
        let mut delays = RETRY_DELAYS.into_iter();
        loop {
            let reply =
                self.http.send(request.clone(), piece).await.map_err(|error| match error {
                    SendError::TooLarge => self.odd(act, &error.to_string()),
                    _ => KeyStorageError::Retryable(format!("{} cannot {act}: {error}", self.name)),
                })?;
            match delays.next().filter(|_| retries(&reply)) {
                Some(delay) => tokio::time::sleep(delay).await,
                None => return Ok(reply),
            }
        }
    }

    /// Converts a failed response into an error. `needs` states what the call requires.
    pub(crate) fn refused(&self, act: &str, answer: &Reply, needs: &str) -> KeyStorageError {
        let message = Refusal::parse(&answer.body).message.filter(|it| !it.is_empty());
        let message = message.as_deref().unwrap_or("no reason given");
        let text = format!("{} cannot {act}: HTTP {}: {message}", self.name, answer.status);
        if is_over_quota(answer) {
            KeyStorageError::Retryable(format!(
                "{text}; if this persists, raise the project's quota"
            ))
        } else if is_transient(answer) {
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
        answer: &Reply,
    ) -> Result<T, KeyStorageError> {
        vaultyard_http::json(&answer.body).map_err(|reason| self.odd(act, &reason))
    }
}
