//! Response bodies sent to clients.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http::header::{self, HeaderMap, HeaderValue};
use http::{Response, StatusCode};
use http_body::{Body, Frame, SizeHint};
use hyper::body::Incoming;
use tokio::time::{Instant, Sleep, sleep};

use crate::activity::Serving;
use crate::body::Whole;
use crate::gate::{LongAnswer, Permit};
use crate::inbound::Inbound;
use crate::upstream::{Upstream, Wire};

/// The byte and time limits for draining a rejected request body.
///
/// A client that is disconnected while writing often never sees the response.
const LINGER_BYTES: u64 = 64 << 20;
const LINGER: Duration = Duration::from_secs(10);
/// A client that is silent for this long is assumed to be waiting for the end of the response.
const LINGER_PAUSE: Duration = Duration::from_millis(300);

/// A response body. The request counts as active until it is dropped.
pub(crate) struct AnswerBody {
    content: Content,
    _serving: Option<Serving>,
}

enum Content {
    Whole(Option<Bytes>, Option<HeaderMap>),
    Long(Box<Long>),
    Lingering(Box<Lingering>),
}

/// The capacity that a streamed response holds.
pub(crate) enum Seat {
    /// A slot for streamed responses.
    Own(#[expect(dead_code, reason = "held for its drop")] LongAnswer),
    /// The request's own slot, if no streaming slot was free.
    Slot(#[expect(dead_code, reason = "held for its drop")] Permit),
}

/// A response that is streamed to the client.
pub(crate) struct Long {
    /// Chunks read before the response was known to be long, in reverse order.
    pub(crate) beginning: Vec<Bytes>,
    /// The rest of the body.
    pub(crate) rest: Incoming,
    /// The server connection, until the body is complete.
    pub(crate) wire: Option<Wire>,
    /// The server that owns the connection.
    pub(crate) upstream: Arc<Upstream>,
    /// The slot, held until the response is complete.
    pub(crate) _seat: Seat,
}

impl Long {
    fn poll_frame(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        if let Some(bytes) = self.beginning.pop() {
            return Poll::Ready(Some(Ok(Frame::data(bytes))));
        }
        let Some(wire) = &mut self.wire else { return Poll::Ready(None) };
        let frame = ready!(wire.poll_body(&mut self.rest, cx));
        match &frame {
            Some(Ok(_)) => {}
            Some(Err(_)) => self.wire = None,
            None => {
                if let Some(wire) = self.wire.take() {
                    self.upstream.keep(wire);
                }
            }
        }
        Poll::Ready(frame)
    }
}

struct Lingering {
    text: Option<Bytes>,
    unread: Inbound,
    left: u64,
    ends: Instant,
    /// Fires after a pause or at the deadline.
    clock: Pin<Box<Sleep>>,
}

impl Lingering {
    fn new(text: Option<Bytes>, unread: Inbound) -> Self {
        let clock = Box::pin(sleep(LINGER_PAUSE));
        Self { text, unread, left: LINGER_BYTES, ends: Instant::now() + LINGER, clock }
    }

    fn poll_data(&mut self, cx: &mut Context<'_>) -> Poll<Option<Bytes>> {
        if let Some(text) = self.text.take() {
            return Poll::Ready(Some(text));
        }
        while self.clock.as_mut().poll(cx).is_pending() {
            let frame = match ready!(self.unread.poll_frame(cx)) {
                Some(Ok(frame)) => frame,
                Some(Err(_)) | None => break,
            };
            let read = frame.data_ref().map_or(0, Bytes::len) as u64;
            let Some(left) = self.left.checked_sub(read) else { break };
            self.left = left;
            let pause = Instant::now() + LINGER_PAUSE;
            self.clock.as_mut().reset(pause.min(self.ends));
        }
        Poll::Ready(None)
    }
}

impl AnswerBody {
    /// Creates a buffered body.
    pub(crate) fn whole(Whole { bytes, trailers }: Whole) -> Self {
        let content = Content::Whole(Some(bytes).filter(|bytes| !bytes.is_empty()), trailers);
        Self { content, _serving: None }
    }

    /// Creates a streamed body.
    pub(crate) fn long(long: Long) -> Self {
        Self { content: Content::Long(Box::new(long)), _serving: None }
    }

    /// Keeps the request active until the body is dropped.
    pub(crate) fn serving(self, serving: Serving) -> Self {
        Self { _serving: Some(serving), ..self }
    }
}

impl Body for AnswerBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        match &mut self.content {
            Content::Whole(bytes, trailers) => {
                let data = bytes.take().map(Frame::data);
                Poll::Ready(data.or_else(|| trailers.take().map(Frame::trailers)).map(Ok))
            }
            Content::Long(long) => long.poll_frame(cx),
            Content::Lingering(lingering) => {
                lingering.poll_data(cx).map(|text| text.map(|text| Ok(Frame::data(text))))
            }
        }
    }

    fn is_end_stream(&self) -> bool {
        matches!(self.content, Content::Whole(None, None))
    }

    fn size_hint(&self) -> SizeHint {
        match &self.content {
            Content::Whole(bytes, None) => {
                SizeHint::with_exact(bytes.as_ref().map_or(0, Bytes::len) as u64)
            }
            Content::Whole(..) | Content::Long(_) | Content::Lingering(_) => SizeHint::default(),
        }
    }
}

/// Builds an error response in the server's format.
pub(crate) fn error(status: StatusCode, message: &str) -> Response<AnswerBody> {
    let text = serde_json::json!({ "errors": [message] }).to_string();
    let mut response = Response::new(AnswerBody::whole(Bytes::from(text).into()));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if status == StatusCode::SERVICE_UNAVAILABLE {
        headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
    }
    response
}

/// Sends the response immediately and keeps reading the rejected request body for a limited time.
pub(crate) fn lingering(mut answer: Response<AnswerBody>, unread: Inbound) -> Response<AnswerBody> {
    if let Content::Whole(text, _) = &mut answer.body_mut().content {
        let lingering = Lingering::new(text.take(), unread);
        answer.body_mut().content = Content::Lingering(Box::new(lingering));
    }
    answer
}
