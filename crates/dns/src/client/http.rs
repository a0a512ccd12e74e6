//! An HTTP client for a JSON API that takes a static credential.

use std::fmt::Display;
use std::time::Duration;

use http::header::{CONTENT_TYPE, RETRY_AFTER};
use http::{HeaderValue, Method, StatusCode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep};
use vaultyard_model::port::zone::ZoneError;
use vaultyard_model::port::zone::throttle::Throttle;
use vaultyard_model::{Secret, chain};

const CONNECTING: Duration = Duration::from_secs(5);
/// The timeout for a whole request. A large zone takes seconds.
const DEADLINE: Duration = Duration::from_secs(30);
/// The response size limit, in bytes. It fits a zone of 100,000 records.
const LARGEST_RESPONSE: usize = 32 * 1024 * 1024;

/// The HTTP client cannot be created, because the platform has no trusted CAs.
#[derive(Debug, thiserror::Error)]
#[error("cannot create the HTTPS client: {0}")]
pub struct NoClient(String);

/// A client for one API.
pub(super) struct JsonApi {
    /// The name used in messages.
    name: String,
    base: String,
    /// The name and the value of the header with the credential.
    credential: (&'static str, Secret),
    http: reqwest::Client,
    throttle: Throttle,
}

/// An API response.
pub(super) struct JsonResponse {
    pub(super) status: StatusCode,
    pub(super) body: Vec<u8>,
    retry_after: Option<HeaderValue>,
}

impl JsonApi {
    pub(super) fn new(
        name: String,
        base: String,
        credential: (&'static str, Secret),
    ) -> Result<Self, NoClient> {
        // A proxy would see the credentials in a plain HTTP request.
        let builder = reqwest::Client::builder();
        let builder = if base.starts_with("http://") { builder.no_proxy() } else { builder };
        let http = builder
            .user_agent(concat!("vaultyard/", env!("CARGO_PKG_VERSION")))
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(CONNECTING)
            .timeout(DEADLINE)
            .build()
            .map_err(|error| NoClient(chain(&error)))?;
        Ok(Self { name, base, credential, http, throttle: Throttle::default() })
    }

    /// Reads a resource. `act` describes the action, for messages.
    pub(super) async fn get(&self, act: &str, path: &str) -> Result<JsonResponse, ZoneError> {
        self.call(act, Method::GET, path, Vec::new()).await
    }

    /// Sends a JSON body.
    pub(super) async fn send(
        &self,
        act: &str,
        method: Method,
        path: &str,
        body: &impl Serialize,
    ) -> Result<JsonResponse, ZoneError> {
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
    ) -> Result<JsonResponse, ZoneError> {
        if let Some(why) = self.throttle.blocked(Instant::now().into_std()) {
            return Err(ZoneError::Retryable(self.cannot(act, why)));
        }
        let mut retries = 0;
        loop {
            let response = self.exchange(act, method.clone(), path, body.clone()).await?;
            if response.status != 429 {
                return Ok(response);
            }
            let retry_after = response.retry_after.as_ref().and_then(|it| it.to_str().ok());
            match self.throttle.record(retries, retry_after, Instant::now().into_std()) {
                Some(delay) => sleep(delay).await,
                None => return Ok(response),
            }
            retries += 1;
        }
    }

    async fn exchange(
        &self,
        act: &str,
        method: Method,
        path: &str,
        body: Vec<u8>,
    ) -> Result<JsonResponse, ZoneError> {
        let lost = |error: reqwest::Error| {
            ZoneError::Retryable(self.cannot(act, chain(&error.without_url())))
        };
        let invalid = |_| {
            self.fatal(
                act,
                "the credential has invalid characters; its file must contain nothing else",
            )
        };
        let mut credential =
            HeaderValue::from_bytes(self.credential.1.expose()).map_err(invalid)?;
        credential.set_sensitive(true);
        let mut request = self
            .http
            .request(method, format!("{}{path}", self.base))
            .header(self.credential.0, credential);
        if !body.is_empty() {
            request = request.header(CONTENT_TYPE, "application/json").body(body);
        }
        let mut response = request.send().await.map_err(lost)?;
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(lost)? {
            if body.len() + chunk.len() > LARGEST_RESPONSE {
                return Err(self.fatal(act, "the response is larger than 32 MiB"));
            }
            body.extend_from_slice(&chunk);
        }
        let retry_after = response.headers().get(RETRY_AFTER).cloned();
        Ok(JsonResponse { status: response.status(), body, retry_after })
    }

    /// Parses a successful response.
    pub(super) fn parse<T: DeserializeOwned>(
        &self,
        act: &str,
        response: &JsonResponse,
    ) -> Result<T, ZoneError> {
        let invalid = |error| self.fatal(act, format!("invalid API response: {error}"));
        serde_json::from_slice(&response.body).map_err(invalid)
    }

    /// Converts a failed response into an error. `advice` is added if a retry cannot succeed.
    pub(super) fn refused(
        &self,
        act: &str,
        status: StatusCode,
        reason: &str,
        advice: &str,
    ) -> ZoneError {
        let reason = if reason.is_empty() { "no reason given" } else { reason };
        let text = self.cannot(act, format!("HTTP {}: {reason}", status.as_u16()));
        match status.as_u16() {
            408 | 429 | 500.. => ZoneError::Retryable(text),
            _ => ZoneError::Fatal(format!("{text}; {advice}")),
        }
    }

    pub(super) fn fatal(&self, act: &str, why: impl Display) -> ZoneError {
        ZoneError::Fatal(self.cannot(act, why))
    }

    fn cannot(&self, act: &str, why: impl Display) -> String {
        format!("{} cannot {act}: {why}", self.name)
    }
}
