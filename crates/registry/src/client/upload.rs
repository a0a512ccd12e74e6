//! Uploads a blob (distribution specification, "Pushing blobs"), normally in one request. After an interruption, queries
//! the registry for the offset at which to resume.

mod body;
mod transfer;

use std::time::Duration;

use http::{HeaderName, HeaderValue, Method, StatusCode, header};
use jiff::Timestamp;
use reqwest::{Response, Url};

use body::exchange;
use transfer::Part;
pub(super) use transfer::Transfer;

use super::Repository;
use super::ask::{Failed, Question, said};
use super::time_limit::{Patience, is_passing, retry_after};
use crate::manifest::Descriptor;
use crate::store::{Arrival, Feed, StoreError};

/// The headers of a `POST` without a body. Some front ends answer 411 without them.
static EMPTY_BODY: [(HeaderName, HeaderValue); 1] =
    [(header::CONTENT_LENGTH, HeaderValue::from_static("0"))];

/// An upload session.
struct Session {
    /// The URL for the next request.
    location: String,
    /// The number of bytes that the registry has.
    offset: u64,
    /// The registry's minimum chunk size.
    least: u64,
}

/// The result of one request of an upload.
enum Outcome {
    /// The registry accepted the bytes, and expects another request.
    Taken(Session),
    /// The blob is complete.
    Complete,
    /// The token had expired and was replaced. The registry stored nothing.
    LoggedIn(String),
    /// The number of bytes that the registry received is unknown.
    Lost(String, Option<Duration>),
    /// The registry rejected the request.
    Refused(StatusCode, String),
}

impl Repository {
    /// Tests the permission to push, by starting an upload. The registry discards it when it expires.
    ///
    /// # Errors
    /// Fails if the registry refuses.
    pub async fn probe_push(&self) -> Result<(), StoreError> {
        let (act, path) = ("start an upload", self.path("blobs/uploads/"));
        let response = self.ask(&post(act, &path, &self.push())).await?;
        if response.status() == StatusCode::ACCEPTED {
            Ok(())
        } else {
            Err(self.refused(act, response).await)
        }
    }

    pub(crate) async fn put_blob(&self, feed: &mut Feed<'_>) -> Result<Arrival, StoreError> {
        let blob = feed.blob();
        let act = format!("upload {}", blob.digest);
        let place = self.place();
        let mut time_limit = Patience::new(self.host.time_limit());
        let mut transfer = self.host.transfer();
        let (mut sent, mut furthest, mut has_restarted, mut is_token_new) = (0, 0, false, false);
        let mut session = match self.uploads.find(&place, &blob.digest).await {
            Some(location) if transfer != Transfer::Whole => self.status(&act, &location).await?,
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
            feed.seek(now.offset).await?;
            let before = sent;
            let outcome = self.send(&act, &now, transfer, feed, &mut sent).await?;
            // One request can outlast the time limit, so bytes count as progress before they are acknowledged.
            if now.offset + (sent - before) > furthest {
                furthest = now.offset + (sent - before);
                time_limit.renew();
            }
            let was_token_new = std::mem::take(&mut is_token_new);
            let (why, pause) = match outcome {
                Outcome::Complete => break,
                Outcome::Taken(next) if next.offset > now.offset => {
                    session = Some(next);
                    continue;
                }
                Outcome::Taken(_) => ("the registry accepted no data".to_owned(), None),
                Outcome::LoggedIn(why) if was_token_new => {
                    return Err(self.denied(&act, StatusCode::UNAUTHORIZED, why));
                }
                Outcome::LoggedIn(_) => {
                    (session, is_token_new) = (Some(now), true);
                    continue;
                }
                Outcome::Lost(why, pause) => (why, pause),
                Outcome::Refused(status, why) => {
                    self.uploads.forget(&place, &blob.digest).await;
                    match transfer.after_refusal(status, blob.size) {
                        Some(other) => transfer = other,
                        // The session may have expired, or hold wrong bytes from an earlier process.
                        None if !has_restarted => has_restarted = true,
                        None => return Err(self.odd(&act, why)),
                    }
                    if now.offset == 0 {
                        self.host.use_transfer(transfer);
                    }
                    continue;
                }
            };
            if !time_limit.wait(pause).await {
                return Err(self.unavailable(&act, why));
            }
            // The response to the last request may have been lost.
            if self.has_blob(blob).await? {
                break;
            }
            if transfer != Transfer::Whole {
                session = self.status(&act, &now.location).await?;
            }
            // A proxy that requires a length may close the connection before its refusal can be read.
            if transfer == Transfer::Stream && session.as_ref().is_none_or(|it| it.offset == 0) {
                (transfer, session) = (Transfer::Whole, None);
            }
        }
        self.uploads.forget(&place, &blob.digest).await;
        Ok(Arrival::Sent(sent))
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
                    return self.session(act, &answer, None, 0).map(Some);
                }
                // If the mount is denied or unsupported, upload the blob.
                Ok(_) | Err(StoreError::Denied { .. } | StoreError::Odd { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        let answer = self.ask(&post(act, &path, &self.push())).await?;
        match answer.status() {
            StatusCode::ACCEPTED => self.session(act, &answer, None, 0).map(Some),
            _ => Err(self.refused(act, answer).await),
        }
    }

    /// Queries an upload's progress. Returns `None` if the registry does not know the upload.
    async fn status(&self, act: &str, location: &str) -> Result<Option<Session>, StoreError> {
        let scope = self.push();
        let question =
            Question { method: Method::GET, headers: &[], ..post(act, location, &scope) };
        let answer = match self.ask(&question).await {
            Ok(answer) => answer,
            Err(StoreError::Odd { .. } | StoreError::Denied { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        let offset = offset(&answer).filter(|_| answer.status().is_success());
        offset.map(|offset| self.session(act, &answer, Some(location), offset)).transpose()
    }

    /// Parses the upload state in a response. `previous` is the URL to use if the response has none.
    fn session(
        &self,
        act: &str,
        answer: &Response,
        previous: Option<&str>,
        offset: u64,
    ) -> Result<Session, StoreError> {
        let text = |name: &str| answer.headers().get(name).and_then(|it| it.to_str().ok());
        let location = text("location").or(previous).and_then(|it| answer.url().join(it).ok());
        let location = location.map(|it| as_secure_as(it, answer.url()));
        let location = location.filter(|it| self.host.is_private(it)).ok_or_else(|| {
            let why = "the upload URL is missing or does not use HTTPS";
            self.odd(act, why.to_owned())
        })?;
        let least = text("oci-chunk-min-length").and_then(|it| it.parse().ok()).unwrap_or_default();
        Ok(Session { location: location.into(), offset, least })
    }

    /// Sends the next request of an upload.
    async fn send(
        &self,
        act: &str,
        session: &Session,
        transfer: Transfer,
        feed: &mut Feed<'_>,
        sent: &mut u64,
    ) -> Result<Outcome, StoreError> {
        let blob = feed.blob();
        let Part { length, completes, has_length, has_range } =
            transfer.next(blob.size, session.offset, session.least);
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
        if has_length {
            request = request.header(header::CONTENT_LENGTH, length);
        }
        if has_range {
            let range = format!("{}-{}", session.offset, session.offset + length - 1);
            request = request.header(header::CONTENT_RANGE, range);
        }
        if is_own && let Some(token) = self.host.token(&scope) {
            request = request.header(header::AUTHORIZATION, token);
        }
        let before = *sent;
        let (pumped, answer) = exchange(request, feed, length, has_length, sent).await;
        let outcome = match answer {
            Ok(answer) if answer.status().is_success() && completes => Ok(Outcome::Complete),
            Ok(answer) if answer.status().is_success() => {
                // The `Range` header is ignored, because ECR does not advance it (aws/containers-roadmap#2831). The
                // registry verifies the digest at the end.
                let (previous, offset) = (&*session.location, session.offset + (*sent - before));
                let next = self.session(act, &answer, Some(previous), offset);
                next.map(|next| Outcome::Taken(Session { least: session.least, ..next }))
            }
            Ok(answer) => self.failure(act, answer, is_own.then_some(&scope)).await,
            Err(why) => Ok(Outcome::Lost(why, None)),
        };
        if let (Err(_), Ok(Outcome::Taken(next))) = (&pumped, &outcome) {
            // The source failed or the copy was stopped. The next copy resumes here.
            self.uploads.keep(&self.place(), &blob.digest, &next.location).await;
        }
        pumped.and(outcome)
    }

    /// Interprets an error response. `scope` is set if credentials were sent.
    async fn failure(
        &self,
        act: &str,
        answer: Response,
        scope: Option<&String>,
    ) -> Result<Outcome, StoreError> {
        match (answer.status(), scope) {
            (StatusCode::UNAUTHORIZED, Some(scope)) => match self.log_in(&answer, scope).await {
                Ok(()) => Ok(Outcome::LoggedIn(said(answer).await)),
                Err(Failed::Passing(why, pause)) => Ok(Outcome::Lost(why, pause)),
                Err(Failed::Final(error)) => Err(error),
            },
            (status, _) if is_passing(status) => {
                let pause = retry_after(answer.headers(), Timestamp::now());
                Ok(Outcome::Lost(said(answer).await, pause))
            }
            (status @ StatusCode::FORBIDDEN, _) => {
                Err(self.denied(act, status, said(answer).await))
            }
            (status, _) => Ok(Outcome::Refused(status, said(answer).await)),
        }
    }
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
    Question { act, method: Method::POST, path, headers: &EMPTY_BODY, body: None, scope }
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
