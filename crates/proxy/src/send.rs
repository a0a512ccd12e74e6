//! Sends a request to the leader, and retries while that is safe.

use std::net::IpAddr;
use std::ops::ControlFlow;
use std::time::Duration;

use http::request::Parts;
use http::{Request, header};
use tokio::time::Instant;

use crate::body::{BodyError, RequestBody, Streamed, Whole};
use crate::end::End;
use crate::flight::{Landed, fly};
use crate::forward::Shared;
use crate::gate::{Lane, Permit, Pool};
use crate::replay::{Decision, Kind, Try, all_or_nothing, decide};
use crate::slots::QueueEnd;
use crate::socket::Line;
use crate::upstream::Failure;

/// Status endpoints. A response after half a minute is useless, but monitoring should not see a planned leader change.
const STATE: [&str; 3] = ["/v1/sys/health", "/v1/sys/seal-status", "/v1/sys/leader"];
/// How long a status request waits for a leader.
const STATE_WITHIN: Duration = Duration::from_secs(2);

/// The header that requests response wrapping.
pub(crate) const WRAP: &str = "x-vault-wrap-ttl";

/// The properties of a request that determine whether it is retried.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingRequest {
    kind: Kind,
    /// Whether the request has no effect if the leader loses leadership while handling it.
    whole: bool,
    lane: Lane,
    until: Instant,
    place: QueueEnd,
    /// The number of times the request's connection broke.
    breaks: u32,
}

impl PendingRequest {
    /// Starts the hold timeout for a request.
    pub(crate) fn new(shared: &Shared, kind: Kind, client: IpAddr, head: &Parts) -> Self {
        let (limits, path) = (&shared.limits, head.uri.path());
        let hold = match STATE.contains(&path) {
            true => limits.hold.min(STATE_WITHIN),
            false => limits.hold,
        };
        let login = path.contains("auth/") && path.contains("/login");
        let lane = Lane { client, login };
        let wrapped = head.headers.contains_key(WRAP);
        let whole = shared.servers.refusals_are_retryable || all_or_nothing(path, wrapped);
        Self { kind, whole, lane, until: Instant::now() + hold, place: QueueEnd::Back, breaks: 0 }
    }

    fn pool(&self) -> Pool {
        match self.kind {
            Kind::Read | Kind::Write => Pool::Whole,
            Kind::Streamed => Pool::Streamed,
        }
    }
}

/// Sends a buffered request, retrying until the hold timeout.
pub(crate) async fn whole(
    shared: &Shared,
    mut pending: PendingRequest,
    head: &Parts,
    body: Whole,
) -> Result<Landed, End> {
    loop {
        let permit = pass(shared, pending).await?;
        let mut request = Request::new(RequestBody::from(body.clone()));
        *request.method_mut() = head.method.clone();
        *request.uri_mut() = head.uri.clone();
        *request.headers_mut() = head.headers.clone();
        match once(shared, pending, permit, request).await {
            ControlFlow::Break(landed) => return landed,
            ControlFlow::Continue(broke) => pending.breaks += u32::from(broke),
        }
        if Instant::now() >= pending.until {
            return Err(End::Refused);
        }
        pending.place = QueueEnd::Front;
    }
}

/// Sends a streamed request once, unless the client disconnects while it waits. The body is not read while waiting, so
/// the disconnect must be detected separately.
pub(crate) async fn streamed(
    shared: &Shared,
    pending: PendingRequest,
    head: Parts,
    body: Box<Streamed>,
    line: &Line,
) -> Result<Landed, End> {
    let permit = tokio::select! {
        biased;
        passed = pass(shared, pending) => passed?,
        () = line.hung_up() => return Err(End::Body(BodyError::Cut)),
    };
    let request = Request::from_parts(head, RequestBody::Streamed(body));
    match once(shared, pending, permit, request).await {
        ControlFlow::Break(landed) => landed,
        ControlFlow::Continue(_) => Err(End::Refused),
    }
}

/// Waits for a slot.
async fn pass(shared: &Shared, pending: PendingRequest) -> Result<Permit, End> {
    let PendingRequest { lane, place, until, .. } = pending;
    shared.field.gate.pass(pending.pool(), lane, place, until).await.map_err(End::Held)
}

/// Makes one attempt and decides whether to finish or retry. A retry includes whether the connection broke.
async fn once(
    shared: &Shared,
    pending: PendingRequest,
    permit: Permit,
    request: Request<RequestBody>,
) -> ControlFlow<Result<Landed, End>, bool> {
    let PendingRequest { kind, whole, lane, breaks, .. } = pending;
    let leader = permit.leader();
    let landed = fly(&shared.field, permit, kind, lane.client, request).await;
    let Some(attempt) = judge(&landed) else {
        return ControlFlow::Break(landed.map_err(End::from));
    };
    let broke = attempt == Try::Broken;
    if broke {
        shared.leadership.ask_now();
    }
    match decide(kind, whole, attempt, breaks) {
        Decision::Replay(reason) => {
            shared.metrics.replayed(reason);
            if reason.deposes() {
                shared.leadership.refused(leader);
            }
            ControlFlow::Continue(broke)
        }
        Decision::Give(Some(_)) => {
            shared.leadership.refused(leader);
            ControlFlow::Break(Err(End::Refused))
        }
        Decision::Unsure => {
            shared.leadership.refused(leader);
            ControlFlow::Break(Err(End::Unsure))
        }
        Decision::Give(None) => ControlFlow::Break(landed.map_err(End::from)),
    }
}

/// Converts a result to the input of [`decide`]. Returns `None` if there is nothing to decide.
fn judge(landed: &Result<Landed, Failure>) -> Option<Try<'_>> {
    Some(match landed {
        Ok(Landed::Whole(parts, body)) => {
            let location = parts.headers.get(header::LOCATION);
            let elsewhere =
                location.is_some_and(|location| location.as_bytes().starts_with(b"http"));
            Try::Answered { status: parts.status, body: &body.bytes, elsewhere }
        }
        Ok(Landed::Long(..)) | Err(Failure::Body(_) | Failure::Crowded) => return None,
        Err(Failure::NotSent) => Try::NotSent,
        Err(Failure::Broken) => Try::Broken,
        Err(Failure::Deposed) => Try::Deposed,
        Err(Failure::Silent) => Try::Silent,
    })
}
