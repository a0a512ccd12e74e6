//! Streams a blob as a request body.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http_body::{Body, Frame, SizeHint};
use reqwest::Response;
use tokio::sync::{Notify, mpsc};
use vaultyard_model::chain;

use crate::store::{Feed, StoreError};

/// The write timeout, after which the connection is dropped.
const SILENCE: Duration = Duration::from_secs(60);
/// The timeout for the response. Some registries reread a large blob before accepting it.
const CHECKING: Duration = Duration::from_secs(600);

/// Sends a request with up to `length` bytes of the blob, or exactly that many if `is_promised`. Returns the result of
/// reading the blob, and the response.
pub(super) async fn exchange(
    request: reqwest::RequestBuilder,
    feed: &mut Feed<'_>,
    length: u64,
    is_promised: bool,
    sent: &mut u64,
) -> (Result<(), StoreError>, Result<Response, String>) {
    let (body, sender) = piece(is_promised.then_some(length));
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
                // The registry may reject the request early, which makes the rest useless.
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

/// A chunk of a blob.
struct Piece {
    bytes: mpsc::Receiver<Bytes>,
    /// The number of remaining bytes, or `None` if the body may end at any point.
    left: Option<u64>,
}

/// Returns a body and its sender. One buffer is queued while another is being sent.
fn piece(length: Option<u64>) -> (Piece, mpsc::Sender<Bytes>) {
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
