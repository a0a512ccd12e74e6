//! Incoming request bodies, over HTTP/1 or HTTP/2.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use h2::RecvStream;
use http::HeaderMap;
use http_body::{Body, Frame};
use hyper::body::Incoming;

use crate::body::BodyError;

/// The maximum unread data buffered for one HTTP/2 request, in bytes.
pub(crate) const STREAM_WINDOW: u32 = 256 << 10;

/// An incoming body.
pub(crate) enum Inbound {
    /// An HTTP/1 body.
    One(Incoming),
    /// An HTTP/2 body.
    Two(Stream),
}

/// An incoming HTTP/2 body.
///
/// It is read directly from the stream, because hyper treats a reset with `NO_ERROR` as a normal end, which would
/// forward a truncated request.
pub(crate) struct Stream {
    frames: RecvStream,
    /// The value of `Content-Length`.
    length: Option<u64>,
    data_ended: bool,
    continue_signal: Option<ContinueSignal>,
}

/// Signals that a client that sent `Expect: 100-continue` should send its body.
#[derive(Clone, Default)]
pub(crate) struct ContinueSignal(Arc<AtomicBool>);

impl ContinueSignal {
    /// Returns whether the signal was set, and clears it.
    pub(crate) fn take(&self) -> bool {
        self.0.swap(false, Ordering::Relaxed)
    }
}

impl Stream {
    /// Wraps a stream. `continue_signal` is set when the body is first read and the client is waiting for 100 Continue.
    pub(crate) fn new(
        frames: RecvStream,
        headers: &HeaderMap,
        continue_signal: Option<ContinueSignal>,
    ) -> Self {
        let length = headers.get(http::header::CONTENT_LENGTH);
        let length = length.and_then(|text| text.to_str().ok()?.parse().ok());
        Self { frames, length, data_ended: false, continue_signal }
    }

    fn poll_frame(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, h2::Error>>> {
        if !self.data_ended {
            let data = self.frames.poll_data(cx);
            if data.is_pending()
                && let Some(continue_signal) = self.continue_signal.take()
            {
                continue_signal.0.store(true, Ordering::Relaxed);
            }
            if let Some(data) = ready!(data) {
                return Poll::Ready(Some(data.and_then(|data| {
                    self.frames.flow_control().release_capacity(data.len())?;
                    Ok(Frame::data(data))
                })));
            }
            self.data_ended = true;
        }
        let trailers = ready!(self.frames.poll_trailers(cx));
        Poll::Ready(trailers.map(|trailers| trailers.map(Frame::trailers)).transpose())
    }
}

impl Inbound {
    /// Returns whether the body is complete.
    pub(crate) fn has_ended(&self) -> bool {
        match self {
            Self::One(body) => body.is_end_stream(),
            Self::Two(stream) => stream.frames.is_end_stream(),
        }
    }

    /// Returns the length that the client declared.
    pub(crate) fn length(&self) -> Option<u64> {
        match self {
            Self::One(body) => body.size_hint().exact(),
            Self::Two(stream) => stream.length,
        }
    }

    /// Polls for the next frame. Returns `None` at the end, and [`BodyError::Cut`] if the client aborts.
    pub(crate) fn poll_frame(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        match self {
            Self::One(body) => Pin::new(body).poll_frame(cx).map_err(|_| BodyError::Cut),
            Self::Two(stream) => stream.poll_frame(cx).map_err(|_| BodyError::Cut),
        }
    }
}
