//! Polls the health of every server while the proxy runs.

use std::future::poll_fn;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use http::uri::PathAndQuery;
use http::{HeaderValue, Request, StatusCode, Uri};
use serde::Deserialize;

use super::{HealthAnswer, Leadership};
use crate::body::RequestBody;
use crate::headers::{self, Word};
use crate::upstream::Upstream;
use crate::upstreams::Upstreams;

/// The health check timeout. Even a busy server responds in milliseconds, so one that takes a second is unresponsive.
const DEADLINE: Duration = Duration::from_secs(1);

/// The maximum number of bytes read from a response. A typical one has about 300.
const LONGEST: usize = 4 << 10;

/// The client address reported for health checks. The server requires a valid address in the header.
const OURSELVES: HeaderValue = HeaderValue::from_static("127.0.0.1");

/// Polls all servers, each at its own interval. Never returns.
pub(crate) async fn all(leadership: &Leadership, upstreams: &Upstreams) {
    let mut upstreams_rx = upstreams.follow();
    loop {
        let now = upstreams_rx.borrow_and_update().clone();
        let each = now.iter().enumerate();
        let asked = join_all(each.map(|(server, upstream)| one(leadership, server, upstream)));
        tokio::select! {
            _ = asked => {}
            Ok(()) = upstreams_rx.changed() => {}
        }
    }
}

async fn one(leadership: &Leadership, server: usize, upstream: &Upstream) {
    loop {
        let asked = Instant::now();
        let answer = tokio::time::timeout(DEADLINE, ask(upstream)).await.ok().flatten();
        let answer = answer.unwrap_or(HealthAnswer::Nothing);
        leadership.record_health(server, answer, asked);
        upstream.prune();
        leadership.pause(server).await;
    }
}

/// Sends `GET /v1/sys/health`. Returns `None` if there is no response.
async fn ask(upstream: &Upstream) -> Option<HealthAnswer> {
    let mut request = Request::new(RequestBody::EMPTY);
    *request.uri_mut() = Uri::from(PathAndQuery::from_static("/v1/sys/health"));
    let word = Word { address: &OURSELVES, certificate: None };
    headers::to_server(request.headers_mut(), word, Some(HeaderValue::from_static("localhost")));
    let mut wire = upstream.wire().await.ok()?;
    let mut reply = wire.send(request);
    let response = poll_fn(|cx| wire.poll_reply(&mut reply, cx)).await.ok()?;
    let (parts, mut body) = response.into_parts();
    let mut text = Vec::new();
    while let Some(frame) = poll_fn(|cx| wire.poll_body(&mut body, cx)).await {
        if let Some(piece) = frame.ok()?.data_ref().filter(|_| text.len() < LONGEST) {
            text.extend_from_slice(piece);
        }
    }
    upstream.keep(wire);
    Some(read(parts.status, &text))
}

/// Interprets a response. 429 means a standby, or a quota if `sys/quotas/config` does not exempt this path.
fn read(status: StatusCode, text: &[u8]) -> HealthAnswer {
    let is_standby = || serde_json::from_slice(text).is_ok_and(|HealthBody { standby }| standby);
    match status {
        StatusCode::OK => HealthAnswer::Active,
        StatusCode::TOO_MANY_REQUESTS if !is_standby() => HealthAnswer::Unclear,
        _ => HealthAnswer::NotActive,
    }
}

#[derive(Deserialize)]
struct HealthBody {
    #[serde(default)]
    standby: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_a_standby_only_if_it_reports_so() {
        let table: [(u16, &[u8], HealthAnswer); 5] = [
            (200, b"", HealthAnswer::Active),
            (
                429,
                br#"{"initialized":true,"sealed":false,"standby":true}"#,
                HealthAnswer::NotActive,
            ),
            (
                429,
                br#"{"errors":["request path \"sys/health\": rate limit quota exceeded"]}"#,
                HealthAnswer::Unclear,
            ),
            (429, b"", HealthAnswer::Unclear),
            (503, br#"{"initialized":true,"sealed":true,"standby":true}"#, HealthAnswer::NotActive),
        ];
        for (status, text, answer) in table {
            assert_eq!(read(StatusCode::from_u16(status).unwrap(), text), answer, "{status}");
        }
    }
}
