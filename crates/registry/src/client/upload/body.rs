//! A streaming request body.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http_body::{Body, Frame, SizeHint};
use tokio::sync::mpsc;

/// A chunk of a blob.
pub(super) struct Piece {
    bytes: mpsc::Receiver<Bytes>,
    /// The number of remaining bytes, or `None` if the body may end at any point.
    left: Option<u64>,
}

/// Returns a body and its sender. One buffer is queued while another is being sent.
pub(super) fn piece(length: Option<u64>) -> (Piece, mpsc::Sender<Bytes>) {
    let (sender, bytes) = mpsc::channel(1);
    (Piece { bytes, left: length }, sender)
}

impl Body for Piece {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, io::Error>>> {
        if self.left == Some(0) {
            return Poll::Ready(None);
        }
        Poll::Ready(match ready!(self.bytes.poll_recv(context)) {
            Some(bytes) => {
                self.left = self.left.map(|left| left.saturating_sub(bytes.len() as u64));
                Some(Ok(Frame::data(bytes)))
            }
            None if self.left.is_none() => None,
            None => {
                let error = io::Error::new(io::ErrorKind::UnexpectedEof, "the blob is truncated");
                Some(Err(error))
            }
        })
    }

    fn is_end_stream(&self) -> bool {
        self.left == Some(0)
    }

    fn size_hint(&self) -> SizeHint {
        self.left.map_or_else(SizeHint::default, SizeHint::with_exact)
    }
}
