//! One attempt to send a request to the leader, from slot to response.

use std::future::poll_fn;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http::response::Parts;
use http::{HeaderMap, Request, Response};
use http_body::Body;
use hyper::body::Incoming;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

use crate::answer::{Long, Seat};
use crate::body::{RequestBody, Whole};
use crate::gate::{Gate, Permit};
use crate::leader::Leader;
use crate::replay::Kind;
use crate::upstream::{Failure, Reply, Wire};
use crate::upstreams::Upstreams;

/// The delay before a pending request starts watching for a leader change.
const SOON: Duration = Duration::from_millis(500);
/// The margin added to the server's request timeout.
pub(crate) const SLOWER: Duration = Duration::from_secs(5);
/// How long a write waits for a deposed leader, which may still report the result.
const LAST_WORD: Duration = Duration::from_secs(2);
/// The maximum size of a buffered response, in bytes.
const SHORT: u64 = 32 << 10;
/// How long to wait for the rest of a response of unknown length before streaming it.
const REST: Duration = Duration::from_millis(20);
/// The timeout for the rest of a short response.
const SHORT_WITHIN: Duration = Duration::from_secs(10);

/// The proxy state that an attempt needs.
pub(crate) struct Field {
    /// All servers.
    pub(crate) upstreams: Upstreams,
    /// The source of slots.
    pub(crate) gate: Arc<Gate>,
    /// The current leader.
    pub(crate) leaders: watch::Receiver<Option<Leader>>,
    /// Takes over requests whose clients disconnected.
    pub(crate) stragglers: mpsc::Sender<Flying>,
    /// The response timeout.
    pub(crate) answer_within: Duration,
}

/// A server's response.
pub(crate) enum Landed {
    /// A fully buffered response.
    Whole(Parts, Whole),
    /// The head, and a body to stream.
    Long(Parts, Long),
}

/// Sends `request` to the leader in `permit` and receives the response.
pub(crate) async fn fly(
    field: &Field,
    permit: Permit,
    kind: Kind,
    client: IpAddr,
    request: Request<RequestBody>,
) -> Result<Landed, Failure> {
    let server = permit.leader().server;
    let upstream = field.upstreams.get(server).ok_or(Failure::NotSent)?;
    let mut wire = upstream.wire().await.map_err(|error| {
        tracing::debug!(server, %error, "cannot connect to the leader");
        Failure::NotSent
    })?;
    let reply = wire.send(request);
    let (leaders, within) = (field.leaders.clone(), field.answer_within);
    let flying = Flying { permit, kind, leaders, within, wire, reply };
    let mut flight = Flight { flying: Some(flying), stragglers: &field.stragglers };
    let (response, permit, wire) = flight.land().await?;
    let (parts, mut body) = response.into_parts();
    let mut landing = Landing { wire, pieces: Vec::new(), trailers: None };
    if landing.is_short(&mut body).await? {
        upstream.keep(landing.wire);
        return Ok(Landed::Whole(
            parts,
            Whole { bytes: one(landing.pieces), trailers: landing.trailers },
        ));
    }
    let seat = match field.gate.long_answer(client) {
        Some(place) => Seat::Own(place),
        // Clients that do not read can hold streaming slots forever, but not request slots. Writes are exempt: the
        // writer has a token, and the response to a write must not be lost.
        None if kind == Kind::Read => return Err(Failure::Crowded),
        None => Seat::Slot(permit),
    };
    landing.pieces.reverse();
    let Landing { wire, pieces, .. } = landing;
    let long = Long { beginning: pieces, rest: body, wire: Some(wire), upstream, _seat: seat };
    Ok(Landed::Long(parts, long))
}

/// An in-flight request.
pub(crate) struct Flying {
    permit: Permit,
    kind: Kind,
    leaders: watch::Receiver<Option<Leader>>,
    within: Duration,
    wire: Wire,
    reply: Reply,
}

impl Flying {
    /// Waits for the response head. A caller that needs nothing else can then release the slot.
    pub(crate) async fn answer(&mut self) -> Result<Response<Incoming>, Failure> {
        let Self { permit, kind, leaders, within, wire, reply } = self;
        let mut reply = poll_fn(|cx| wire.poll_reply(reply, cx));
        if let Ok(answer) = timeout(SOON, &mut reply).await {
            return answer;
        }
        let mine = permit.leader();
        let deposed = async {
            let other = |leader: &Option<Leader>| leader.is_some_and(|l| l.server != mine.server);
            if leaders.wait_for(other).await.is_err() {
                std::future::pending::<()>().await;
            }
            if *kind != Kind::Read {
                sleep(LAST_WORD).await;
            }
        };
        tokio::select! {
            answer = &mut reply => answer,
            () = deposed => Err(Failure::Deposed),
            () = sleep(*within) => Err(Failure::Silent),
        }
    }
}

/// Keeps the slot of a request whose client disconnected until the server has finished it. Otherwise clients that time
/// out early and retry could overload the leader (more than about 60 requests can deadlock its KV store).
struct Flight<'a> {
    flying: Option<Flying>,
    stragglers: &'a mpsc::Sender<Flying>,
}

impl Flight<'_> {
    async fn land(&mut self) -> Result<(Response<Incoming>, Permit, Wire), Failure> {
        let Some(flying) = &mut self.flying else { return Err(Failure::NotSent) };
        let answer = flying.answer().await;
        let Some(flying) = self.flying.take() else { return Err(Failure::NotSent) };
        answer.map(|response| (response, flying.permit, flying.wire))
    }
}

impl Drop for Flight<'_> {
    fn drop(&mut self) {
        // An aborted request body also aborts the request at the server.
        if let Some(flying) = self.flying.take()
            && flying.kind != Kind::Streamed
        {
            // The channel has one place per slot. If it is full, the connection is closed.
            drop(self.stragglers.try_send(flying));
        }
    }
}

/// A response whose body is being received.
struct Landing {
    wire: Wire,
    pieces: Vec<Bytes>,
    trailers: Option<HeaderMap>,
}

impl Landing {
    /// Buffers a short body, or the beginning of a long one.
    ///
    /// A short response frees its slot and connection before the client reads it, and a read whose response is
    /// truncated can be replayed.
    async fn is_short(&mut self, body: &mut Incoming) -> Result<bool, Failure> {
        let length = body.size_hint().exact();
        if length.is_some_and(|length| length > SHORT) {
            return Ok(false);
        }
        let time_limit = if length.is_some() { SHORT_WITHIN } else { REST };
        match timeout(time_limit, self.gather(body)).await {
            Ok(Ok(all)) => Ok(all),
            Ok(Err(_)) => Err(Failure::Broken),
            Err(_) if length.is_some() => Err(Failure::Silent),
            Err(_) => Ok(false),
        }
    }

    /// Reads the body into `pieces`; `false` when it is longer than [`SHORT`].
    async fn gather(&mut self, body: &mut Incoming) -> Result<bool, hyper::Error> {
        let mut length = 0;
        while let Some(frame) = poll_fn(|cx| self.wire.poll_body(body, cx)).await {
            let data = match frame?.into_data() {
                Ok(data) => data,
                Err(frame) => {
                    self.trailers = frame.into_trailers().ok();
                    continue;
                }
            };
            length += data.len() as u64;
            self.pieces.push(data);
            if length > SHORT {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

fn one(mut pieces: Vec<Bytes>) -> Bytes {
    if pieces.len() < 2 {
        return pieces.pop().unwrap_or_default();
    }
    let mut all = BytesMut::with_capacity(pieces.iter().map(Bytes::len).sum());
    pieces.iter().for_each(|piece| all.extend_from_slice(piece));
    all.freeze()
}
