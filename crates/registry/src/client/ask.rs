//! Sends a request to a registry, handling authentication, redirects and retries.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http::{HeaderName, HeaderValue, Method, StatusCode, header};
use jiff::Timestamp;
use reqwest::{Response, Url};
use serde::Deserialize;
use vaultyard_model::chain;

use super::Repository;
use super::time_limit::{Patience, is_passing, retry_after};
use crate::store::StoreError;

/// The timeout for the response headers.
const ANSWERING: Duration = Duration::from_secs(120);
const MOST_REDIRECTS: usize = 5;
/// The maximum number of bytes read from an error response.
const REFUSAL: usize = 16 * 1024;

/// A request to a registry.
pub(super) struct Question<'a> {
    /// The operation, for error messages, such as `fetch sha256:…`.
    pub(super) act: &'a str,
    pub(super) method: Method,
    /// The request path, relative to the registry's base URL.
    pub(super) path: &'a str,
    pub(super) headers: &'a [(HeaderName, HeaderValue)],
    pub(super) body: Option<Bytes>,
    pub(super) scope: &'a str,
}

/// The failure of one attempt.
pub(super) enum Failed {
    /// A transient failure, which may be retried.
    Passing(String, Option<Duration>),
    Final(StoreError),
}

#[derive(Deserialize)]
struct Refusal {
    errors: Vec<Reason>,
}

#[derive(Deserialize)]
struct Reason {
    #[serde(default)]
    code: String,
    #[serde(default)]
    message: String,
}

impl Repository {
    /// Returns the token scope for reading.
    pub(super) fn pull(&self) -> String {
        format!("repository:{}:pull", self.name)
    }

    /// Returns the token scope for writing.
    pub(super) fn push(&self) -> String {
        format!("repository:{}:pull,push", self.name)
    }

    /// Returns an API path in this repository.
    pub(super) fn path(&self, rest: &str) -> String {
        format!("/v2/{}/{rest}", self.name)
    }

    /// Sends a request, retrying transient failures.
    pub(super) async fn ask(&self, question: &Question<'_>) -> Result<Response, StoreError> {
        let mut time_limit = Patience::new(self.host.time_limit());
        loop {
            match self.ask_once(question).await {
                Ok(answer) => return Ok(answer),
                Err(Failed::Final(error)) => return Err(error),
                Err(Failed::Passing(why, pause)) => {
                    // The timeout is longer once the registry has responded.
                    time_limit.whole = self.host.time_limit();
                    if !time_limit.wait(pause).await {
                        return Err(self.unavailable(question.act, why));
                    }
                }
            }
        }
    }

    /// Makes one attempt, logging in and resending if necessary.
    pub(super) async fn ask_once(&self, question: &Question<'_>) -> Result<Response, Failed> {
        let mut url = self.url(question.path).await?;
        let (mut redirects, mut is_fresh) = (0, false);
        loop {
            let mut request = self.host.http.request(question.method.clone(), url.clone());
            for (name, value) in question.headers {
                request = request.header(name, value);
            }
            let is_own = self.is_own(&url).await?;
            if is_own && let Some(token) = self.host.token(question.scope) {
                request = request.header(header::AUTHORIZATION, token);
            }
            if let Some(body) = &question.body {
                request = request.body(body.clone());
            }
            let answer =
                answer_of(request).await.map_err(|why| self.or_no_tls(question.act, why))?;
            self.host.has_answered();
            match answer.status() {
                StatusCode::UNAUTHORIZED if is_own && !is_fresh => {
                    self.log_in(&answer, question.scope).await?;
                    is_fresh = true;
                }
                status if status.is_redirection() && answer.headers().contains_key("location") => {
                    redirects += 1;
                    url = self.redirected(question.act, &url, &answer)?;
                    if redirects > MOST_REDIRECTS {
                        let why = format!("more than {MOST_REDIRECTS} redirects");
                        return Err(Failed::Final(self.odd(question.act, why)));
                    }
                }
                _ => return self.judged(question.act, answer).await,
            }
        }
    }

    /// Makes the failure permanent if the server responded to TLS in plain text.
    fn or_no_tls(&self, act: &str, failed: Failed) -> Failed {
        match failed {
            Failed::Passing(why, _) if why.contains("InvalidContentType") => {
                let name = &self.host.name;
                let why = format!(
                    "the registry does not use TLS; if that is intended, add --plain-http {name}"
                );
                Failed::Final(self.odd(act, why))
            }
            other => other,
        }
    }

    /// Converts transient error statuses, 401 and 403 into failures.
    pub(super) async fn judged(&self, act: &str, answer: Response) -> Result<Response, Failed> {
        let status = answer.status();
        if is_passing(status) {
            let pause = retry_after(answer.headers(), Timestamp::now());
            return Err(Failed::Passing(said(answer).await, pause));
        }
        if matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) {
            let why = said(answer).await;
            return Err(Failed::Final(self.denied(act, status, why)));
        }
        Ok(answer)
    }

    /// Resolves a path or URL against the registry's base URL.
    pub(super) async fn url(&self, path: &str) -> Result<Url, Failed> {
        let base = self.host.base().await.map_err(|why| Failed::Passing(why, None))?;
        let wrong =
            |error| self.odd("send a request", format!("{path:?} is not a valid URL: {error}"));
        base.join(path).map_err(|error| Failed::Final(wrong(error)))
    }

    /// Returns whether this registry's credentials may be sent to `url`.
    pub(super) async fn is_own(&self, url: &Url) -> Result<bool, Failed> {
        let base = self.host.base().await.map_err(|why| Failed::Passing(why, None))?;
        Ok(url.origin() == base.origin())
    }

    fn redirected(&self, act: &str, from: &Url, answer: &Response) -> Result<Url, Failed> {
        let to = answer.headers().get(header::LOCATION).and_then(|it| it.to_str().ok());
        let to = to.and_then(|to| from.join(to).ok());
        // Content is verified by digest, but a redirect must not expose it over plain HTTP.
        let is_right = |to: &Url| to.scheme() == "https" || self.host.is_private(to);
        to.filter(is_right).ok_or_else(|| {
            let why = "the redirect target is invalid or does not use HTTPS";
            Failed::Final(self.odd(act, why.to_owned()))
        })
    }

    /// Reads a whole response body. Fails if it exceeds `largest` bytes.
    pub(super) async fn whole(
        &self,
        act: &str,
        mut answer: Response,
        largest: usize,
    ) -> Result<Bytes, Failed> {
        let mut whole = BytesMut::new();
        while let Some(bytes) = more(&mut answer).await.map_err(|why| Failed::Passing(why, None))? {
            if whole.len() + bytes.len() > largest {
                let why = format!("the response exceeds {largest} bytes");
                return Err(Failed::Final(self.odd(act, why)));
            }
            whole.extend_from_slice(&bytes);
        }
        Ok(whole.freeze())
    }

    pub(super) fn odd(&self, act: &str, why: String) -> StoreError {
        StoreError::Odd { place: self.place(), act: act.to_owned(), why }
    }

    pub(super) fn unavailable(&self, act: &str, mut why: String) -> StoreError {
        if let Some(proxy) = self.host.proxy() {
            why = format!("{why} (through the proxy {proxy}; NO_PROXY lists exceptions)");
        }
        StoreError::Unavailable { place: self.place(), act: act.to_owned(), why }
    }

    /// Returns the error for a denied request, which names the origin of the credentials.
    pub(super) fn denied(&self, act: &str, status: StatusCode, mut why: String) -> StoreError {
        if let Some(origin) = self.host.origin(&self.name) {
            why = format!("{why}; {origin}");
        }
        StoreError::Denied { place: self.place(), act: act.to_owned(), status, why }
    }

    /// Returns the error for an unexpected status.
    pub(super) async fn refused(&self, act: &str, answer: Response) -> StoreError {
        let why = said(answer).await;
        self.odd(act, why)
    }
}

/// Sends a request and waits for the response headers.
pub(super) async fn answer_of(request: reqwest::RequestBuilder) -> Result<Response, Failed> {
    match tokio::time::timeout(ANSWERING, request.send()).await {
        Ok(Ok(answer)) => Ok(answer),
        Ok(Err(error)) => Err(Failed::Passing(chain(&error.without_url()), None)),
        Err(_) => Err(Failed::Passing(format!("no response within {ANSWERING:?}"), None)),
    }
}

/// Reads the next chunk of a response body.
pub(super) async fn more(answer: &mut Response) -> Result<Option<Bytes>, String> {
    const SILENCE: Duration = Duration::from_secs(60);
    match tokio::time::timeout(SILENCE, answer.chunk()).await {
        Ok(bytes) => bytes.map_err(|error| chain(&error.without_url())),
        Err(_) => Err(format!("no data received for {SILENCE:?}")),
    }
}

/// Formats a response's status and first error (distribution specification, "Error Codes").
pub(super) async fn said(mut answer: Response) -> String {
    let status = answer.status();
    let mut body = Vec::new();
    while body.len() < REFUSAL
        && let Ok(Some(bytes)) = more(&mut answer).await
    {
        body.extend_from_slice(&bytes);
    }
    let reasons = serde_json::from_slice::<Refusal>(&body).map(|it| it.errors).unwrap_or_default();
    let first = reasons.into_iter().next().map(|Reason { code, message }| {
        let text: String = format!("{code} {message}").trim().chars().take(300).collect();
        text.replace(char::is_control, " ")
    });
    format!("HTTP {status}: {}", first.as_deref().unwrap_or("no reason given"))
}
