//! Request bodies: small ones are buffered, large ones are streamed.

use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http::HeaderMap;
use http_body::{Body, Frame, SizeHint};
use tokio::time::{Sleep, sleep, timeout};

use crate::budget::{Budget, Counted};
use crate::headers;
use crate::inbound::{Inbound, STREAM_WINDOW};

/// The maximum size of a buffered, and therefore replayable, body, in bytes.
pub(crate) const WHOLE: u64 = 1 << 20;
/// The largest body that the server accepts (`max_request_size`), except for snapshots, in bytes.
pub(crate) const LARGEST: u64 = 32 << 20;
/// The idle and total timeouts for a buffered body. They match the server's `http_read_timeout`.
const WHOLE_PAUSE: Duration = Duration::from_secs(30);
const WHOLE_WITHIN: Duration = Duration::from_secs(3600);
/// The idle timeout for a streamed body. It is shorter because the request holds a slot.
const PAUSE: Duration = Duration::from_secs(10);

/// The reason a body is not forwarded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum BodyError {
    /// The body exceeds [`LARGEST`].
    #[error("the body is larger than 32 MiB")]
    TooLarge,
    /// Reading the body timed out.
    #[error("timed out reading the request body")]
    TooSlow,
    /// The client disconnected or violated the protocol.
    #[error("the request body is incomplete")]
    Cut,
    /// The budget for buffered bodies is exhausted.
    #[error("the proxy's request buffer is full")]
    NoRoom,
    /// A trailer was not announced in the headers, which have already been sent to the server.
    #[error("trailers on a body larger than 1 MiB must be declared in the Trailer header")]
    Trailers,
}

/// A buffered body, which can be sent repeatedly.
#[derive(Clone, Default)]
pub(crate) struct Whole {
    pub(crate) bytes: Bytes,
    pub(crate) trailers: Option<HeaderMap>,
}

impl From<Bytes> for Whole {
    fn from(bytes: Bytes) -> Self {
        Self { bytes, trailers: None }
    }
}

/// A body received from the client.
pub(crate) enum Taken {
    /// The complete body and its share of the budget.
    Whole(Whole, Counted),
    /// Larger than [`WHOLE`], and only partly read.
    Large(Box<Streamed>),
}

/// Reads a body of at most `largest` bytes. `Err` returns the unread body, so that the response can be sent while the
/// client is still writing.
pub(crate) async fn take(
    mut body: Inbound,
    head: &HeaderMap,
    largest: u64,
    budget: &Arc<Budget>,
    client: IpAddr,
) -> Result<Taken, (BodyError, Inbound)> {
    let mut counted = budget.open(client);
    if body.has_ended() {
        return Ok(Taken::Whole(Whole::default(), counted));
    }
    let least = body.length().unwrap_or_default();
    if least > largest {
        return Err((BodyError::TooLarge, body));
    }
    let mut beginning = Bytes::new();
    if least <= WHOLE {
        let gathered = gather(&mut body, &mut counted);
        match timeout(WHOLE_WITHIN, gathered).await {
            Ok(Ok(Gathered::All(whole))) => return Ok(Taken::Whole(whole, counted)),
            Ok(Ok(Gathered::Beginning(bytes))) => beginning = bytes,
            Ok(Err(error)) => return Err((error, body)),
            Err(_) => return Err((BodyError::TooSlow, body)),
        }
    }
    // HTTP/2 data that has not been read yet is buffered in the proxy.
    if matches!(body, Inbound::Two(_)) && !counted.add(STREAM_WINDOW as usize) {
        return Err((BodyError::NoRoom, body));
    }
    Ok(Taken::Large(Streamed::new((beginning, counted), body, head, largest)))
}

enum Gathered {
    All(Whole),
    Beginning(Bytes),
}

/// Reads until the end, or until there is more than [`WHOLE`]. A body that arrives in one piece is
/// not copied.
async fn gather(body: &mut Inbound, counted: &mut Counted) -> Result<Gathered, BodyError> {
    let mut first = Bytes::new();
    let mut all = BytesMut::new();
    let mut trailers = None;
    let mut next = async || timeout(WHOLE_PAUSE, poll_fn(|cx| body.poll_frame(cx))).await;
    while let Some(frame) = next().await.map_err(|_| BodyError::TooSlow)? {
        let data = match frame?.into_data() {
            Ok(data) => data,
            Err(frame) => {
                trailers = frame.into_trailers().ok();
                continue;
            }
        };
        if !counted.add(data.len()) {
            return Err(BodyError::NoRoom);
        }
        if first.is_empty() && all.is_empty() {
            first = data;
        } else {
            all.extend_from_slice(&std::mem::take(&mut first));
            all.extend_from_slice(&data);
        }
        if (first.len() + all.len()) as u64 > WHOLE {
            return Ok(Gathered::Beginning(one(first, all)));
        }
    }
    Ok(Gathered::All(Whole { bytes: one(first, all), trailers }))
}

fn one(first: Bytes, all: BytesMut) -> Bytes {
    if all.is_empty() { first } else { all.freeze() }
}

/// A large body that is being streamed.
pub(crate) struct Streamed {
    /// The part read before the size was known. It counts against the budget until it is forwarded.
    beginning: Option<(Bytes, Counted)>,
    rest: Inbound,
    largest: u64,
    /// The length declared to the server. `None` if trailers follow, since they require a body without a declared
    /// length.
    length: Option<u64>,
    passed: u64,
    /// The last chunk of an HTTP/2 body of declared length. It completes the request at the server, so it is held back
    /// until the client has ended the stream.
    last: Option<Bytes>,
    /// The trailers announced in the headers.
    trailers: Vec<http::HeaderName>,
    /// The idle timer.
    pause: Option<Pin<Box<Sleep>>>,
}

impl Streamed {
    fn new(
        beginning: (Bytes, Counted),
        rest: Inbound,
        head: &HeaderMap,
        largest: u64,
    ) -> Box<Self> {
        let trailers = headers::named(head, &http::header::TRAILER);
        let length = rest.length().filter(|_| trailers.is_empty());
        let (passed, last, pause) = (0, None, None);
        Box::new(Self {
            beginning: Some(beginning),
            rest,
            largest,
            length,
            passed,
            last,
            trailers,
            pause,
        })
    }

    /// Whether its length is declared to the server.
    pub(crate) fn has_length(&self) -> bool {
        self.length.is_some()
    }

    fn poll_frame(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        if let Some((beginning, _)) = self.beginning.take()
            && !beginning.is_empty()
        {
            self.passed += beginning.len() as u64;
            return Poll::Ready(Some(Ok(Frame::data(beginning))));
        }
        loop {
            let Poll::Ready(frame) = self.rest.poll_frame(cx) else {
                let pause = self.pause.get_or_insert_with(|| Box::pin(sleep(PAUSE)));
                ready!(pause.as_mut().poll(cx));
                return Poll::Ready(Some(Err(BodyError::TooSlow)));
            };
            self.pause = None;
            let Some(frame) = frame else {
                return Poll::Ready(self.last.take().map(|last| Ok(Frame::data(last))));
            };
            match frame?.into_data() {
                Ok(data) if data.is_empty() => {}
                Ok(data) => {
                    self.passed += data.len() as u64;
                    if self.passed > self.largest {
                        return Poll::Ready(Some(Err(BodyError::TooLarge)));
                    }
                    if self.length != Some(self.passed) || matches!(self.rest, Inbound::One(_)) {
                        return Poll::Ready(Some(Ok(Frame::data(data))));
                    }
                    self.last = Some(data);
                }
                Err(frame) => {
                    let known = frame.trailers_ref().is_none_or(|trailers| {
                        trailers.keys().all(|name| self.trailers.contains(name))
                    });
                    return Poll::Ready(Some(if known {
                        Ok(frame)
                    } else {
                        Err(BodyError::Trailers)
                    }));
                }
            }
        }
    }
}

/// The body of a request to a server.
pub(crate) enum RequestBody {
    /// A fully buffered body.
    Whole(Option<Bytes>, Option<HeaderMap>),
    /// A body streamed from the client.
    Streamed(Box<Streamed>),
}

impl RequestBody {
    /// An empty body.
    pub(crate) const EMPTY: Self = Self::Whole(None, None);
}

impl Body for RequestBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        match &mut *self {
            Self::Whole(bytes, trailers) => {
                let data = bytes.take().map(Frame::data);
                Poll::Ready(data.or_else(|| trailers.take().map(Frame::trailers)).map(Ok))
            }
            Self::Streamed(body) => body.poll_frame(cx),
        }
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Self::Whole(None, None))
    }

    fn size_hint(&self) -> SizeHint {
        let length = match self {
            // Trailers follow only a body without a declared length.
            Self::Whole(_, Some(_)) => None,
            Self::Whole(bytes, None) => Some(bytes.as_ref().map_or(0, Bytes::len) as u64),
            Self::Streamed(body) => body.length,
        };
        length.map_or_else(SizeHint::default, SizeHint::with_exact)
    }
}

impl From<Whole> for RequestBody {
    fn from(whole: Whole) -> Self {
        Self::Whole(Some(whole.bytes).filter(|bytes| !bytes.is_empty()), whole.trailers)
    }
}
