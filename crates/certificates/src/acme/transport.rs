//! The HTTPS client for ACME. It records `Retry-After` on error responses, which `instant_acme` discards.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, LINK, RETRY_AFTER};
use http::{HeaderMap, Request, Response};
use http_body_util::BodyExt;
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use jiff::Timestamp;
use vaultyard_model::chain;

const CONNECTING: Duration = Duration::from_secs(10);
/// The timeout for a whole request. Signing can take seconds.
const DEADLINE: Duration = Duration::from_secs(60);
/// The response size limit, in bytes. A certificate chain is a few thousand.
const LARGEST_ANSWER: usize = 1024 * 1024;

#[derive(Clone)]
pub(super) struct Transport {
    http: reqwest::Client,
    waits: Arc<Mutex<Option<Duration>>>,
    chains: Arc<Mutex<Option<Chain>>>,
    unavailable: Arc<AtomicBool>,
}

/// A downloaded certificate chain with the URLs of its alternates (RFC 8555, section 7.4.2), which `instant_acme` does
/// not support.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Chain {
    pub(super) pem: String,
    pub(super) others: Vec<String>,
}

impl Transport {
    pub(super) fn new(authorities: Option<&[u8]>) -> Result<Self, String> {
        let mut builder = vaultyard_http::builder()
            .connect_timeout(CONNECTING)
            .timeout(DEADLINE)
            .https_only(true);
        if let Some(pem) = authorities {
            let roots =
                reqwest::Certificate::from_pem_bundle(pem).map_err(|error| chain(&error))?;
            builder = builder.tls_certs_merge(roots);
        }
        let http = builder.build().map_err(|error| chain(&error))?;
        Ok(Self {
            http,
            waits: Arc::default(),
            chains: Arc::default(),
            unavailable: Arc::default(),
        })
    }

    /// Takes the last downloaded chain.
    pub(super) fn chain(&self) -> Option<Chain> {
        self.chains.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Fetches JSON without authentication.
    pub(super) async fn read(&self, url: &str) -> Result<serde_json::Value, String> {
        let answer = self.http.get(url).send().await.map_err(|error| chain(&error))?;
        let body = whole(answer).await.map_err(|error| chain(&error))?;
        serde_json::from_slice(&body).map_err(|error| error.to_string())
    }

    /// Returns whether the last request got no response, or one with a 5xx status.
    pub(super) fn is_unavailable(&self) -> bool {
        self.unavailable.load(Ordering::Relaxed)
    }

    /// Takes the `Retry-After` delay of the last error response.
    pub(super) fn asked_to_wait(&self) -> Option<Duration> {
        self.waits.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

impl HttpClient for Transport {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let Self { http, waits, chains, unavailable } = self.clone();
        Box::pin(async move {
            unavailable.store(true, Ordering::Relaxed);
            let (parts, body) = request.into_parts();
            let body = body.collect().await.map(|body| body.to_bytes()).unwrap_or_default();
            let sent = http
                .request(parts.method, parts.uri.to_string())
                .headers(parts.headers)
                .body(body)
                .send();
            let answer = sent.await.map_err(lost)?;
            let (status, headers) = (answer.status(), answer.headers().clone());
            let bytes = whole(answer).await?;
            unavailable.store(status.is_server_error(), Ordering::Relaxed);
            if status.is_client_error() || status.is_server_error() {
                *waits.lock().unwrap_or_else(PoisonError::into_inner) =
                    retry_after(&headers, Timestamp::now());
            }
            if let Some(chain) = answered_chain(&headers, &bytes) {
                *chains.lock().unwrap_or_else(PoisonError::into_inner) = Some(chain);
            }
            let mut response = Response::new(Bytes::from(bytes));
            *response.status_mut() = status;
            *response.headers_mut() = headers;
            let (parts, body) = response.into_parts();
            Ok(BytesResponse { parts, body: Box::new(body) })
        })
    }
}

fn lost(error: reqwest::Error) -> Error {
    Error::Other(Box::new(error))
}

async fn whole(mut answer: reqwest::Response) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    while let Some(chunk) = answer.chunk().await.map_err(lost)? {
        if bytes.len() + chunk.len() > LARGEST_ANSWER {
            return Err(Error::Str("a response within the size limit"));
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}

fn answered_chain(headers: &HeaderMap, body: &[u8]) -> Option<Chain> {
    let kind = headers.get(CONTENT_TYPE)?.to_str().ok()?;
    let pem = kind.starts_with("application/pem-certificate-chain").then(|| body.to_vec())?;
    let links = headers.get_all(LINK).iter().filter_map(|link| link.to_str().ok());
    let others = links.flat_map(|link| link.split(',')).filter_map(alternate);
    Some(Chain { pem: String::from_utf8(pem).ok()?, others: others.map(str::to_owned).collect() })
}

/// Returns the target of a link with `rel="alternate"` (RFC 8288).
fn alternate(link: &str) -> Option<&str> {
    let (url, parameters) = link.trim().strip_prefix('<')?.split_once('>')?;
    let mut parameters = parameters.split(';').map(|it| it.trim().replace('"', ""));
    parameters.any(|it| it.eq_ignore_ascii_case("rel=alternate")).then_some(url)
}

/// Parses `Retry-After`: seconds or a date (RFC 9110, section 10.2.3).
fn retry_after(headers: &HeaderMap, now: Timestamp) -> Option<Duration> {
    let value = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = value.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let at = jiff::fmt::rfc2822::parse(value).ok()?.timestamp();
    Some(Duration::try_from(at.duration_since(now)).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alternate_chains_are_read_from_link_headers() {
        let mut headers = HeaderMap::new();
        let kind = "application/pem-certificate-chain; charset=utf-8";
        headers.insert(CONTENT_TYPE, kind.parse().unwrap());
        for link in [
            "<https://a/dir>;rel=\"index\"",
            "<https://a/1>; rel=\"alternate\", <https://a/2>;rel=alternate",
        ] {
            headers.append(LINK, link.parse().unwrap());
        }
        let others = vec!["https://a/1".to_owned(), "https://a/2".to_owned()];
        let chain = Chain { pem: "PEM".to_owned(), others };
        assert_eq!(answered_chain(&headers, b"PEM"), Some(chain));
        headers.insert(CONTENT_TYPE, "application/json".parse().unwrap());
        assert_eq!(answered_chain(&headers, b"PEM"), None);
    }

    #[test]
    fn retry_after_is_parsed_as_seconds_or_a_date() {
        let now = Timestamp::from_second(784_111_777).unwrap();
        for (value, seconds) in [
            ("120", Some(120)),
            ("Sun, 06 Nov 1994 08:50:37 GMT", Some(60)),
            ("Sun, 06 Nov 1994 08:00:00 GMT", Some(0)),
            ("soon", None),
        ] {
            let headers = HeaderMap::from_iter([(RETRY_AFTER, value.parse().unwrap())]);
            assert_eq!(retry_after(&headers, now), seconds.map(Duration::from_secs), "{value}");
        }
    }
}
