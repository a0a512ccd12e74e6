//! The steps of forwarding a request.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, PoisonError, RwLock};

use bytes::Bytes;
use http::header::CONNECTION;
use http::request::Parts;
use http::{HeaderValue, Method, Request, Response, StatusCode, Uri, Version};
use percent_encoding::percent_decode_str;
use vaultyard_model::cluster::Proxy as Limits;

use crate::answer::{self, AnswerBody};
use crate::body::{self, BodyError, Taken};
use crate::budget::Budget;
use crate::config::Serving;
use crate::end::End;
use crate::flight::{Field, Landed};
use crate::headers::Word;
use crate::inbound::Inbound;
use crate::leader::Leadership;
use crate::metrics::{Metrics, Outcome};
use crate::replay::Kind;
use crate::send::{self, PendingRequest};
use crate::socket::Line;
use crate::{client_certificate, guard, headers};

/// The maximum length of an ACME challenge token. ACME servers send about 40 characters.
const LONGEST_TOKEN: usize = 256;

/// State shared by all requests.
pub(crate) struct Shared {
    /// Whether the proxy is shutting down, so HTTP/1.1 clients should reconnect to another one.
    pub(crate) leaving: AtomicBool,
    pub(crate) limits: Limits,
    pub(crate) https_only: bool,
    pub(crate) servers: Serving,
    pub(crate) leadership: Leadership,
    pub(crate) field: Field,
    /// The memory budget for request heads.
    pub(crate) heads: Arc<Budget>,
    /// The memory budget for buffered bodies.
    pub(crate) bodies: Arc<Budget>,
    pub(crate) metrics: Arc<Metrics>,
    /// The thumbprint of the ACME account whose challenges the proxy answers, if any.
    pub(crate) account: RwLock<Option<String>>,
}

/// The origin of a connection.
pub(crate) struct Origin {
    pub(crate) peer: IpAddr,
    /// Whether its `X-Forwarded-For` is trusted.
    pub(crate) trusted: bool,
    /// `peer` as the value of `X-Forwarded-For`.
    pub(crate) value: HeaderValue,
    /// The client's certificate, as the value of `Client-Cert`.
    pub(crate) certificate: Option<HeaderValue>,
}

impl Origin {
    /// Determines whether `peer` is a trusted proxy.
    pub(crate) fn new(peer: IpAddr, limits: &Limits) -> Self {
        let peer = peer.to_canonical();
        let trusted = limits.trusted_proxies.iter().any(|network| network.contains(peer));
        Self { peer, trusted, value: address(peer), certificate: None }
    }
}

/// Formats an address as a header value, which is always valid.
fn address(address: IpAddr) -> HeaderValue {
    HeaderValue::try_from(address.to_string()).unwrap_or(HeaderValue::from_static("0.0.0.0"))
}

/// Handles one client request.
pub(crate) async fn forward(
    shared: &Shared,
    origin: &Origin,
    line: &Line,
    request: Request<Inbound>,
) -> Response<AnswerBody> {
    if let Some(answer) = own(shared, request.uri().path()) {
        return answer;
    }
    let (mut head, incoming) = request.into_parts();
    let wrapped = head.headers.contains_key(send::WRAP);
    let mut kind = Kind::classify(&head.method, head.uri.path(), wrapped);
    if let Err((status, message)) = admit(&head, shared) {
        shared.metrics.ended(kind, Outcome::Refused);
        return answer::error(status, &message);
    }
    // Measured as received: removed headers may share a buffer with the others.
    let size = headers::size(&head.uri, &head.headers);
    let client = prepare(&mut head, origin, shared);
    // Reserved before any waiting, and held until the response.
    let Some(_counted) = shared.heads.take(client, size) else {
        return finish(shared, kind, Err(End::Full));
    };
    let largest = largest(head.uri.path());
    let taken = match body::take(incoming, &head.headers, largest, &shared.bodies, client).await {
        Ok(taken) => taken,
        Err((error, unread)) => {
            let answer = finish(shared, kind, Err(End::Body(error)));
            return match error {
                BodyError::TooLarge => answer::lingering(answer, unread),
                BodyError::TooSlow | BodyError::Cut | BodyError::NoRoom | BodyError::Trailers => {
                    answer
                }
            };
        }
    };
    let landed = match taken {
        Taken::Whole(mut body, _counted) => {
            if let Some(trailers) = &mut body.trailers {
                headers::announce(&mut head.headers, trailers);
            }
            let pending = PendingRequest::new(shared, kind, client, &head);
            send::whole(shared, pending, &head, body).await
        }
        Taken::Large(body) => {
            kind = Kind::Streamed;
            if !body.has_length() {
                headers::forget_length(&mut head.headers);
            }
            let pending = PendingRequest::new(shared, kind, client, &head);
            send::streamed(shared, pending, head, body, line).await
        }
    };
    if let Ok(Landed::Whole(head, body)) = &landed
        && origin.certificate.is_some()
        && shared.servers.certificates.is_none()
        && client_certificate::is_missed(head.status, &body.bytes)
    {
        shared.metrics.ended(kind, Outcome::Answered);
        return answer::error(head.status, client_certificate::NOT_HANDED_ON);
    }
    finish(shared, kind, landed)
}

/// Answers an HTTP-01 challenge for this account (RFC 8555, section 8.3). The response does not depend on the order.
fn proof(shared: &Shared, path: &str) -> Option<Response<AnswerBody>> {
    let token = path.strip_prefix("/.well-known/acme-challenge/")?;
    let is_token = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    let account = shared.account.read().unwrap_or_else(PoisonError::into_inner).clone()?;
    if token.is_empty() || token.len() > LONGEST_TOKEN || !token.bytes().all(is_token) {
        return None;
    }
    let text = Bytes::from(format!("{token}.{account}"));
    Some(Response::new(AnswerBody::whole(text.into())))
}

/// Serves the proxy's own health endpoints.
fn own(shared: &Shared, path: &str) -> Option<Response<AnswerBody>> {
    if let Some(proof) = proof(shared, path) {
        return Some(proof);
    }
    let well = match path.strip_prefix("/-/")? {
        "healthy" => true,
        "ready" => shared.field.leaders.borrow().is_some(),
        _ => return None,
    };
    let (status, text) = match well {
        true => (StatusCode::OK, "ok\n"),
        false => (StatusCode::SERVICE_UNAVAILABLE, "no leader is known\n"),
    };
    let mut response = Response::new(AnswerBody::whole(Bytes::from_static(text.as_bytes()).into()));
    *response.status_mut() = status;
    Some(response)
}

/// Checks whether the request may be forwarded.
fn admit(head: &Parts, shared: &Shared) -> Result<(), (StatusCode, String)> {
    if head.method == Method::CONNECT || head.uri.path_and_query().is_none() {
        return Err((StatusCode::BAD_REQUEST, "this is not a forward proxy".to_owned()));
    }
    if shared.https_only && headers::was_plain_http(&head.headers) {
        let message = "the request was sent over plain HTTP; use https://, and revoke any token that it contained";
        return Err((StatusCode::FORBIDDEN, message.to_owned()));
    }
    guard::check(&head.method, head.uri.path(), &shared.limits.open)
        .map_err(|refusal| (StatusCode::FORBIDDEN, refusal.to_string()))
}

/// Rewrites the request head for the server and returns the client's address.
fn prepare(head: &mut Parts, origin: &Origin, shared: &Shared) -> IpAddr {
    let client = match origin.trusted {
        true => headers::client_of(&head.headers, origin.peer, &shared.limits.trusted_proxies),
        false => origin.peer,
    };
    let host = headers::host(head.version, &head.uri, &head.headers);
    let certificate = shared.servers.certificates.as_ref().zip(origin.certificate.as_ref());
    // A server that retains a certificate would authenticate the next client on the pooled connection with it, so that
    // connection is closed. Only the requests that need the certificate pay for a new connection.
    let retains = shared.servers.retains_certificates;
    let certificate =
        certificate.filter(|_| !retains || client_certificate::is_used_at(head.uri.path()));
    let address = address(client);
    let address = if client == origin.peer { &origin.value } else { &address };
    headers::to_server(&mut head.headers, Word { address, certificate }, host);
    if retains && certificate.is_some() {
        head.headers.insert(CONNECTION, HeaderValue::from_static("close"));
    }
    if head.uri.authority().is_some()
        && let Some(path) = head.uri.path_and_query()
    {
        head.uri = Uri::from(path.clone());
    }
    // Servers always get this HTTP version, whichever the client uses.
    head.version = Version::HTTP_11;
    client
}

/// Returns the body size limit, in bytes. The server has no limit for snapshots (OpenBao's http/util.go,
/// `isSnapshotRequest`), which it buffers on disk.
fn largest(path: &str) -> u64 {
    const SNAPSHOTS: [&[u8]; 2] =
        [b"/v1/sys/storage/raft/snapshot", b"/v1/sys/storage/raft/snapshot-force"];
    let path: Cow<'_, [u8]> = percent_decode_str(path).into();
    if SNAPSHOTS.contains(&&*path) { u64::MAX } else { body::LARGEST }
}

/// Records metrics and converts the server's response for the client.
fn finish(shared: &Shared, kind: Kind, landed: Result<Landed, End>) -> Response<AnswerBody> {
    let (mut parts, body) = match landed {
        Ok(Landed::Whole(parts, body)) => (parts, AnswerBody::whole(body)),
        Ok(Landed::Long(parts, long)) => (parts, AnswerBody::long(long)),
        Err(end) => {
            shared.metrics.ended(kind, end.outcome());
            return end.answer();
        }
    };
    let failed = parts.status.is_server_error();
    let outcome = if failed { Outcome::ServerError } else { Outcome::Answered };
    shared.metrics.ended(kind, outcome);
    headers::to_client(&mut parts.headers);
    Response::from_parts(parts, body)
}
