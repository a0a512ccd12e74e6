//! Serves HTTP/2 on a client connection.
//!
//! This uses h2 directly, because hyper distinguishes an aborted request from a complete one only by the reset code,
//! cannot send 100 Continue, and sends a body in response to HEAD.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

use bytes::Bytes;
use h2::server::{Builder, SendResponse};
use h2::{Reason, RecvStream, SendStream};
use http::header::{CONTENT_LENGTH, EXPECT};
use http::{HeaderMap, Method, Request, Response, StatusCode};
use http_body::Body;
use tokio::io::{AsyncRead, AsyncWrite};

use crate::answer::AnswerBody;
use crate::inbound::{ContinueSignal, Inbound, STREAM_WINDOW, Stream};
use crate::serve::{HEAD, Session};

/// The maximum number of concurrent streams. Fewer are not recommended (RFC 9113, section 6.5.2), and clients assume
/// 100 until they receive the settings. A [`Budget`](crate::budget::Budget) bounds the memory for heads.
const STREAMS: u32 = 100;
/// The connection window, in bytes. It covers all stream windows, so unread bodies never block other requests.
const CONNECTION_WINDOW: u32 = STREAMS * STREAM_WINDOW;
/// The send buffer per response, in bytes.
const SEND_BUFFER: usize = 64 << 10;

/// Serves until the client disconnects. Accepts no new requests once `leaving` completes.
pub(crate) async fn serve(
    io: impl AsyncRead + AsyncWrite + Unpin,
    session: Session,
    leaving: impl Future<Output = ()>,
) -> Result<(), h2::Error> {
    let mut connection = Builder::new()
        .max_concurrent_streams(STREAMS)
        .initial_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .max_send_buffer_size(SEND_BUFFER)
        .max_header_list_size(HEAD)
        .handshake(io)
        .await?;
    let (mut leaving, mut stays) = (std::pin::pin!(leaving), true);
    loop {
        tokio::select! {
            accepted = connection.accept() => match accepted {
                Some(asked) => {
                    let (request, respond) = asked?;
                    // The task stops with the connection, which it detects on its stream.
                    tokio::spawn(answer(session.clone(), request, respond));
                }
                None => return Ok(()),
            },
            () = leaving.as_mut(), if stays => {
                stays = false;
                connection.graceful_shutdown();
            }
        }
    }
}

/// Handles one request, unless the client cancels it first.
async fn answer(session: Session, request: Request<RecvStream>, mut respond: SendResponse<Bytes>) {
    let continue_signal = ContinueSignal::default();
    let asks_for_head = request.method() == Method::HEAD;
    let (head, frames) = request.into_parts();
    let waits = waits_to_send(&head.headers).then(|| continue_signal.clone());
    let body = Inbound::Two(Stream::new(frames, &head.headers, waits));
    let mut answering = std::pin::pin!(session.answer(Request::from_parts(head, body)));
    let answered = poll_fn(|cx| {
        let answered = answering.as_mut().poll(cx);
        if answered.is_pending() && continue_signal.take() {
            let mut go_on = Response::new(());
            *go_on.status_mut() = StatusCode::CONTINUE;
            // An error means that the stream has ended, as the next line will see.
            respond.send_informational(go_on).ok();
        }
        match answered {
            Poll::Ready(answer) => Poll::Ready(Some(answer)),
            Poll::Pending => respond.poll_reset(cx).map(|_| None),
        }
    });
    if let Some(answer) = answered.await
        && let Err(error) = send(respond, answer, asks_for_head).await
    {
        tracing::debug!(%error, "cannot send a response to the client");
    }
}

fn waits_to_send(headers: &HeaderMap) -> bool {
    headers.get(EXPECT).is_some_and(|value| value.as_bytes().eq_ignore_ascii_case(b"100-continue"))
}

async fn send(
    mut respond: SendResponse<Bytes>,
    answer: Response<AnswerBody>,
    only_head: bool,
) -> Result<(), h2::Error> {
    let (mut head, body) = answer.into_parts();
    if let Some(length) = body.size_hint().exact().filter(|length| *length > 0) {
        head.headers.entry(CONTENT_LENGTH).or_insert(length.into());
    }
    let ends = only_head || body.is_end_stream();
    let stream = respond.send_response(Response::from_parts(head, ()), ends)?;
    if ends { Ok(()) } else { send_body(stream, body).await }
}

async fn send_body(mut stream: SendStream<Bytes>, mut body: AnswerBody) -> Result<(), h2::Error> {
    loop {
        let next = poll_fn(|cx| match Pin::new(&mut body).poll_frame(cx) {
            Poll::Ready(frame) => Poll::Ready(Ok(frame)),
            Poll::Pending => stream.poll_reset(cx).map(|reset| Err(h2::Error::from(reset?))),
        });
        let Some(frame) = next.await? else { return stream.send_data(Bytes::new(), true) };
        let Ok(frame) = frame else {
            // The server aborted: the client must not mistake this for the end of the body.
            stream.send_reset(Reason::INTERNAL_ERROR);
            return Ok(());
        };
        match frame.into_data() {
            Ok(data) => {
                let last = body.is_end_stream();
                pass(&mut stream, data, last).await?;
                if last {
                    return Ok(());
                }
            }
            Err(frame) => {
                if let Ok(trailers) = frame.into_trailers() {
                    return stream.send_trailers(trailers);
                }
            }
        }
    }
}

/// Sends data as flow control allows.
async fn pass(
    stream: &mut SendStream<Bytes>,
    mut data: Bytes,
    last: bool,
) -> Result<(), h2::Error> {
    // h2 buffers data beyond the client's window, so a short response need not wait.
    if last && data.len() <= SEND_BUFFER {
        return stream.send_data(data, true);
    }
    while !data.is_empty() {
        stream.reserve_capacity(data.len());
        while stream.capacity() == 0 {
            match poll_fn(|cx| stream.poll_capacity(cx)).await {
                Some(room) => drop(room?),
                None => return Err(Reason::STREAM_CLOSED.into()),
            }
        }
        let piece = data.split_to(stream.capacity().min(data.len()));
        stream.send_data(piece, last && data.is_empty())?;
    }
    Ok(())
}
