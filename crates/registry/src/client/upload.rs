//! Uploads a blob in chunks. After an interruption, queries the registry for the offset at which to resume.
//!
//! That offset depends on the registry. docker-registry (2.8 and 3.0, `registry/handlers/blobupload.go`) abandons an
//! upload if a chunk is cut off, and resumes only after a complete one. So, as in Docker's client, a chunk has no
//! `Content-Length`, and is terminated cleanly when the source fails or the copy is stopped.

mod body;

use std::time::Duration;

use http::{Method, StatusCode, header};
use jiff::Timestamp;
use reqwest::{Response, Url};
use tokio::sync::Notify;
use vaultyard_model::chain;

use super::Repository;
use super::ask::{Failed, Question, said};
use super::time_limit::{Patience, is_passing, retry_after};
use crate::manifest::Descriptor;
use crate::store::{Arrival, Feed, StoreError};

/// The chunk size in bytes, which is the most that may have to be resent.
const PIECE: u64 = 8 << 20;
/// The write timeout, after which the connection is dropped.
const SILENCE: Duration = Duration::from_secs(60);
/// The timeout for the response to a chunk. Some registries reread a large blob before accepting it.
const CHECKING: Duration = Duration::from_secs(600);

/// An upload session.
struct Session {
    /// The URL for the next chunk.
    location: String,
    /// The number of bytes that the registry has.
    offset: u64,
    /// The registry's minimum chunk size.
    least: u64,
}

/// The result of sending a chunk.
enum Outcome {
    /// The registry accepted the chunk and expects the next one.
    Taken(Session),
    /// The blob is complete.
    Complete,
    /// The number of bytes that the registry received is unknown.
    Lost(String, Option<Duration>),
    /// The registry rejected the chunk.
    Refused(StatusCode, String),
}

impl Repository {
    pub(crate) async fn put_blob(&self, feed: &mut Feed<'_>) -> Result<Arrival, StoreError> {
        let blob = feed.blob();
        let act = format!("upload {}", blob.digest);
        let place = self.place();
        let mut time_limit = Patience::new(self.host.time_limit());
        let (mut sent, mut furthest, mut has_restarted) = (0, 0, false);
        let mut session = match self.uploads.find(&place, &blob.digest).await {
            Some(location) if !self.host.takes_only_whole_blobs() => {
                self.status(&act, &location).await?
            }
            _ => None,
        };
        loop {
            let now = match session.take() {
                Some(now) if now.offset <= blob.size => now,
                _ => match self.begin(&act, blob, feed.sibling.take()).await? {
                    Some(now) => now,
                    None => return Ok(Arrival::Present),
                },
            };
            self.uploads.keep(&place, &blob.digest, &now.location).await;
            if now.offset > furthest {
                furthest = now.offset;
                time_limit.renew();
            }
            feed.seek(now.offset).await?;
            let (why, pause) = match self.send(&act, &now, feed, &mut sent).await? {
                Outcome::Complete => {
                    self.uploads.forget(&place, &blob.digest).await;
                    return Ok(Arrival::Sent(sent));
                }
                Outcome::Taken(next) if next.offset > now.offset => {
                    session = Some(next);
                    continue;
                }
                Outcome::Taken(_) => ("the registry discarded a chunk".to_owned(), None),
                Outcome::Lost(why, pause) => (why, pause),
                Outcome::Refused(
                    StatusCode::RANGE_NOT_SATISFIABLE | StatusCode::NOT_FOUND,
                    why,
                ) => (why, None),
                Outcome::Refused(..) if now.offset > 0 && !has_restarted => {
                    has_restarted = true;
                    // Some registries reject a second chunk, despite the specification. A rejection at the end means
                    // that the whole blob was wrong, and an earlier process may have sent part of it.
                    if now.offset < blob.size {
                        self.host.send_only_whole_blobs();
                    }
                    self.uploads.forget(&place, &blob.digest).await;
                    continue;
                }
                Outcome::Refused(_, why) => return Err(self.odd(&act, why)),
            };
            if !time_limit.wait(pause).await {
                return Err(self.unavailable(&act, why));
            }
            // The response to the last chunk may have been lost.
            if self.has_blob(blob).await? {
                self.uploads.forget(&place, &blob.digest).await;
                return Ok(Arrival::Sent(sent));
            }
            if !self.host.takes_only_whole_blobs() {
                session = self.status(&act, &now.location).await?;
            }
        }
    }

    /// Starts an upload. Returns `None` if the registry mounted the blob from `sibling` instead.
    async fn begin(
        &self,
        act: &str,
        blob: &Descriptor,
        sibling: Option<&str>,
    ) -> Result<Option<Session>, StoreError> {
        let path = self.path("blobs/uploads/");
        if let Some(sibling) = sibling {
            let path = format!("{path}?mount={}&from={sibling}", blob.digest);
            let scope = format!("{} repository:{sibling}:pull", self.push());
            match self.ask(&post(act, &path, &scope)).await {
                Ok(answer) if answer.status() == StatusCode::CREATED => return Ok(None),
                Ok(answer) if answer.status() == StatusCode::ACCEPTED => {
                    return self.session(act, &answer, 0).map(Some);
                }
                // If the mount is denied or unsupported, upload the blob.
                Ok(_) | Err(StoreError::Denied { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        let answer = self.ask(&post(act, &path, &self.push())).await?;
        match answer.status() {
            StatusCode::ACCEPTED => self.session(act, &answer, 0).map(Some),
            _ => Err(self.refused(act, answer).await),
        }
    }

    /// Queries an upload's progress. Returns `None` if the registry does not know the upload.
    async fn status(&self, act: &str, location: &str) -> Result<Option<Session>, StoreError> {
        let scope = self.push();
        let question = Question { method: Method::GET, ..post(act, location, &scope) };
        let answer = match self.ask(&question).await {
            Ok(answer) => answer,
            Err(StoreError::Odd { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        let has_range = answer.headers().contains_key(header::RANGE);
        if !answer.status().is_success() || !has_range {
            return Ok(None);
        }
        match answer.headers().contains_key(header::LOCATION) {
            true => self.session(act, &answer, 0).map(Some),
            false => {
                let offset = offset(&answer).unwrap_or_default();
                Ok(Some(Session { location: location.to_owned(), offset, least: 0 }))
            }
        }
    }

    /// Parses the upload state in a response. `expected` is the offset to assume if the response has none.
    fn session(&self, act: &str, answer: &Response, expected: u64) -> Result<Session, StoreError> {
        let text = |name: &str| answer.headers().get(name).and_then(|it| it.to_str().ok());
        let location = text("location").and_then(|location| answer.url().join(location).ok());
        let location = location.map(|it| as_secure_as(it, answer.url()));
        let location = location.filter(|it| self.host.is_private(it)).ok_or_else(|| {
            let why = "the upload URL is missing or does not use HTTPS";
            self.odd(act, why.to_owned())
        })?;
        let least = text("oci-chunk-min-length").and_then(|it| it.parse().ok()).unwrap_or_default();
        let offset = offset(answer).unwrap_or(expected);
        Ok(Session { location: location.into(), offset, least })
    }

    /// Sends the next chunk. A small blob needs one request. A larger one is completed by a final empty request.
    async fn send(
        &self,
        act: &str,
        session: &Session,
        feed: &mut Feed<'_>,
        sent: &mut u64,
    ) -> Result<Outcome, StoreError> {
        let blob = feed.blob();
        let rest = blob.size - session.offset;
        let length = match self.host.takes_only_whole_blobs() {
            true => rest,
            false => rest.min(PIECE.max(session.least)),
        };
        let completes = rest == 0 || length == blob.size;
        let mut url = match self.url(&session.location).await {
            Ok(url) => url,
            Err(Failed::Final(error)) => return Err(error),
            Err(Failed::Passing(why, pause)) => return Ok(Outcome::Lost(why, pause)),
        };
        let is_own = self.is_own(&url).await.unwrap_or_default();
        if completes {
            url.query_pairs_mut().append_pair("digest", &blob.digest.to_string());
        }
        let method = if completes { Method::PUT } else { Method::PATCH };
        let scope = self.push();
        let mut request = self.host.http.request(method, url);
        request = request.header(header::CONTENT_TYPE, "application/octet-stream");
        if completes {
            request = request.header(header::CONTENT_LENGTH, length);
        } else if session.offset > 0 {
            // Docker sends only one chunk, so some registries need the range of any further one.
            let range = format!("{}-{}", session.offset, session.offset + length - 1);
            request = request.header(header::CONTENT_RANGE, range);
        }
        if is_own && let Some(token) = self.host.token(&scope) {
            request = request.header(header::AUTHORIZATION, token);
        }
        let before = *sent;
        let (pumped, answer) = exchange(request, feed, length, completes, sent).await;
        let outcome = match answer {
            Ok(answer) => {
                let expected = session.offset + (*sent - before);
                self.outcome(act, answer, completes, is_own.then_some(&scope), expected).await
            }
            Err(why) => Ok(Outcome::Lost(why, None)),
        };
        if let (Err(_), Ok(Outcome::Taken(next))) = (&pumped, &outcome) {
            // The source failed or the copy was stopped. The next copy resumes here.
            self.uploads.keep(&self.place(), &blob.digest, &next.location).await;
        }
        pumped.and(outcome)
    }

    /// Interprets the response to a chunk. `scope` is set if credentials were sent.
    async fn outcome(
        &self,
        act: &str,
        answer: Response,
        completes: bool,
        scope: Option<&String>,
        expected: u64,
    ) -> Result<Outcome, StoreError> {
        match (answer.status(), scope) {
            (StatusCode::CREATED, _) if completes => Ok(Outcome::Complete),
            (status, _) if status.is_success() && !completes => {
                self.session(act, &answer, expected).map(Outcome::Taken)
            }
            (StatusCode::UNAUTHORIZED, Some(scope)) => match self.log_in(&answer, scope).await {
                Ok(()) => Ok(Outcome::Lost("the token expired".to_owned(), None)),
                Err(Failed::Passing(why, pause)) => Ok(Outcome::Lost(why, pause)),
                Err(Failed::Final(error)) => Err(error),
            },
            (status, _) if is_passing(status) => {
                let pause = retry_after(answer.headers(), Timestamp::now());
                Ok(Outcome::Lost(said(answer).await, pause))
            }
            (StatusCode::FORBIDDEN, _) => Err(self.denied(act, said(answer).await)),
            (status, _) => Ok(Outcome::Refused(status, said(answer).await)),
        }
    }
}

/// Sends a request with up to `length` bytes of the blob, or exactly that many if `is_promised`. Returns the result of
/// reading the blob, and the response.
async fn exchange(
    request: reqwest::RequestBuilder,
    feed: &mut Feed<'_>,
    length: u64,
    is_promised: bool,
    sent: &mut u64,
) -> (Result<(), StoreError>, Result<Response, String>) {
    let (body, sender) = body::piece(is_promised.then_some(length));
    let (answered, pumped) = (Notify::new(), Notify::new());
    let pump = async {
        let end = *sent + length;
        let result = loop {
            if *sent == end {
                break Ok(());
            }
            let bytes = match feed.next(usize::try_from(end - *sent).unwrap_or(usize::MAX)).await {
                Ok(Some(bytes)) => bytes,
                Ok(None) => break Ok(()),
                Err(error) => break Err(error),
            };
            let count = bytes.len() as u64;
            tokio::select! {
                taken = tokio::time::timeout(SILENCE, sender.send(bytes)) => match taken {
                    Ok(Ok(())) => *sent += count,
                    _ => break Ok(()),
                },
                // The registry may reject the chunk early, which makes the rest useless.
                () = answered.notified() => break Ok(()),
            }
        };
        drop(sender);
        pumped.notify_one();
        result
    };
    let answer = async {
        let answer = request.body(reqwest::Body::wrap(body)).send().await;
        answered.notify_one();
        answer.map_err(|error| chain(&error.without_url()))
    };
    let silence = async {
        pumped.notified().await;
        tokio::time::sleep(CHECKING).await;
        Err(format!("no response within {CHECKING:?}"))
    };
    let answer = async {
        tokio::select! { answer = answer => answer, silence = silence => silence }
    };
    tokio::join!(pump, answer)
}

/// Upgrades a same-host location to HTTPS. A registry behind a TLS-terminating proxy may return `http` URLs.
fn as_secure_as(mut location: Url, asked: &Url) -> Url {
    let is_same = location.host() == asked.host() && location.port() == asked.port();
    if is_same && asked.scheme() == "https" {
        // Switching between `http` and `https` cannot fail.
        let _ = location.set_scheme("https");
    }
    location
}

fn post<'a>(act: &'a str, path: &'a str, scope: &'a str) -> Question<'a> {
    Question { act, method: Method::POST, path, headers: &[], body: None, scope }
}

/// Parses the upload offset. `Range: 0-99` means 100 bytes, and `0-0` means none.
fn offset(answer: &Response) -> Option<u64> {
    let text = answer.headers().get(header::RANGE)?.to_str().ok()?;
    let end: u64 = text.trim_start_matches("bytes=").split_once('-')?.1.trim().parse().ok()?;
    Some(if end == 0 { 0 } else { end.saturating_add(1) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upload_stays_as_secure_as_it_began() {
        let url = |text: &str| Url::parse(text).unwrap();
        for (location, expected) in [
            ("http://r.example/v2/x?a=b", "https://r.example/v2/x?a=b"),
            ("http://other.example/x", "http://other.example/x"),
            ("http://r.example:5000/x", "http://r.example:5000/x"),
        ] {
            let found = as_secure_as(url(location), &url("https://r.example/v2/"));
            assert_eq!(found.as_str(), expected);
        }
        assert_eq!(as_secure_as(url("http://a/"), &url("http://a/")).as_str(), "http://a/");
    }
}
