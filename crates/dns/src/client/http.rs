//! An HTTP client for a JSON API that takes a static credential.

use std::fmt::Display;

use http::header::CONTENT_TYPE;
use http::{HeaderValue, Method};
use serde::Serialize;
use serde::de::DeserializeOwned;
use vaultyard_http::{NoClient, Reply, SendError, Throttle, Transport};
use vaultyard_model::Secret;
use vaultyard_model::port::zone::ZoneError;

/// The response size limit, in bytes. It fits a zone of 100,000 records.
const LARGEST_RESPONSE: usize = 32 * 1024 * 1024;

/// A client for one API.
pub(super) struct JsonApi {
    /// The name used in messages.
    name: String,
    base: String,
    /// The name and the value of the header with the credential.
    credential: (&'static str, Secret),
    http: Transport,
    throttle: Throttle,
}

impl JsonApi {
    pub(super) fn new(
        name: String,
        base: String,
        credential: (&'static str, Secret),
    ) -> Result<Self, NoClient> {
        let http = Transport::new(!base.starts_with("http://"), None)?;
        Ok(Self { name, base, credential, http, throttle: Throttle::default() })
    }

    /// Reads a resource. `act` describes the action, for messages.
    pub(super) async fn get(&self, act: &str, path: &str) -> Result<Reply, ZoneError> {
        self.call(act, Method::GET, path, Vec::new()).await
    }

    /// Sends a JSON body.
    pub(super) async fn send(
        &self,
        act: &str,
        method: Method,
        path: &str,
        body: &impl Serialize,
    ) -> Result<Reply, ZoneError> {
        let body = serde_json::to_vec(body).map_err(|error| self.fatal(act, error))?;
        self.call(act, method, path, body).await
    }

    /// Sends a request, and repeats it if it is throttled.
    async fn call(
        &self,
        act: &str,
        method: Method,
        path: &str,
        body: Vec<u8>,
    ) -> Result<Reply, ZoneError> {
        let invalid = |_| {
            self.fatal(
                act,
                "the credential has invalid characters; its file must contain nothing else",
            )
        };
        let mut credential =
            HeaderValue::from_bytes(self.credential.1.expose()).map_err(invalid)?;
        credential.set_sensitive(true);
        let mut request = http::Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.base))
            .header(self.credential.0, credential);
        if !body.is_empty() {
            request = request.header(CONTENT_TYPE, "application/json");
        }
        let request = request.body(body.into()).map_err(|error| self.fatal(act, error))?;
        let retryable = |reason: &str| ZoneError::Retryable(self.cannot(act, reason));
        let send = || async {
            self.http.send(http::Request::clone(&request), LARGEST_RESPONSE).await.map_err(
                |error| match error {
                    SendError::Connection(reason) => retryable(&reason),
                    SendError::TooLarge => self.fatal(act, "the response is larger than 32 MiB"),
                },
            )
        };
        self.throttle.send(send, retryable).await
    }

    /// Parses a successful response.
    pub(super) fn parse<T: DeserializeOwned>(
        &self,
        act: &str,
        response: &Reply,
    ) -> Result<T, ZoneError> {
        let invalid = |error| self.fatal(act, format!("invalid API response: {error}"));
        serde_json::from_slice(&response.body).map_err(invalid)
    }

    /// Converts a failed response into an error. `advice` is added if a retry cannot succeed.
    pub(super) fn refused(&self, act: &str, status: u16, reason: &str, advice: &str) -> ZoneError {
        let reason = if reason.is_empty() { "no reason given" } else { reason };
        let text = self.cannot(act, format!("HTTP {status}: {reason}"));
        match vaultyard_http::is_transient(status) {
            true => ZoneError::Retryable(text),
            false => ZoneError::Fatal(format!("{text}; {advice}")),
        }
    }

    pub(super) fn fatal(&self, act: &str, why: impl Display) -> ZoneError {
        ZoneError::Fatal(self.cannot(act, why))
    }

    fn cannot(&self, act: &str, why: impl Display) -> String {
        format!("{} cannot {act}: {why}", self.name)
    }
}
