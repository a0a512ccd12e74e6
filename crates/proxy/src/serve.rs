//! Serves HTTP/1 on a client connection, and holds the code shared with [`two`](crate::two).

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use http::{HeaderValue, Request, Response, StatusCode, header};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::Service;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::sync::watch;
use tokio_rustls::server::TlsStream;

use crate::activity::{Activity, HEADERS, IDLE, Patient};
use crate::answer::{AnswerBody, error};
use crate::forward::{Origin, Shared, forward};
use crate::inbound::Inbound;
use crate::socket::{Line, Socket};
use crate::two;

/// The maximum size of a request head, in bytes. A larger one is rejected with 431.
pub(crate) const HEAD: u32 = 64 << 10;

/// The stage of shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// Not shutting down.
    Serving,
    /// Still serving, but asking clients to reconnect.
    Leaving,
    /// Stopping as soon as requests finish.
    Closing,
}

/// Serves until the client disconnects, or until the last response during shutdown. An HTTP/2 client gets GOAWAY
/// immediately, and requests sent before it arrives are still served (RFC 9113, section 6.8). An HTTP/1.1 connection
/// stays open during [`Stage::Leaving`].
pub(crate) async fn serve(
    tls: TlsStream<Socket>,
    shared: Arc<Shared>,
    origin: Origin,
    mut stage: watch::Receiver<Stage>,
) {
    let speaks_two = tls.get_ref().1.alpn_protocol() == Some(b"h2");
    let (activity, line) = (Activity::new(), tls.get_ref().0.line());
    let session =
        Session { shared, origin: Arc::new(origin), line, activity: Arc::clone(&activity) };
    // An error means that the proxy is gone, and this connection with it.
    let mut reached = async |wanted| drop(stage.wait_for(|stage| *stage >= wanted).await);
    if speaks_two {
        let io = Patient::new(tls, activity, IDLE);
        let ended = two::serve(io, session, reached(Stage::Leaving)).await;
        return note(ended);
    }
    let io = TokioIo::new(Patient::new(tls, Arc::clone(&activity), HEADERS).with_lines());
    let closed = async {
        reached(Stage::Closing).await;
        // hyper immediately closes a connection that has had no request yet.
        activity.has_settled().await;
    };
    // Bounds memory for each connection, and leaves deadlines to [`Patient`].
    let mut connection = std::pin::pin!(
        http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(None)
            .max_buf_size(HEAD as usize)
            .auto_date_header(false)
            .serve_connection(io, session)
    );
    let ended = tokio::select! {
        ended = connection.as_mut() => ended,
        () = closed => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    note(ended);
}

fn note<E: std::fmt::Display>(ended: Result<(), E>) {
    if let Err(error) = ended {
        tracing::debug!(%error, "a client connection closed early");
    }
}

/// Answers the requests of one connection.
#[derive(Clone)]
pub(crate) struct Session {
    shared: Arc<Shared>,
    origin: Arc<Origin>,
    line: Line,
    activity: Arc<Activity>,
}

impl Session {
    /// Handles one request. It counts as active until the response body is dropped.
    pub(crate) fn answer(
        &self,
        request: Request<Inbound>,
    ) -> impl Future<Output = Response<AnswerBody>> + Send + use<> {
        let serving = self.activity.serve();
        let Self { shared, origin, line, .. } = self.clone();
        async move { forward(&shared, &origin, &line, request).await.map(|body| body.serving(serving)) }
    }
}

impl Service<Request<Incoming>> for Session {
    type Response = Response<AnswerBody>;
    type Error = Infallible;
    /// Boxed, so that an idle connection does not reserve memory for a request.
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;

    fn call(&self, request: Request<Incoming>) -> Self::Future {
        if self.activity.target_was_cut() {
            let message = "a # in the request target must be encoded as %23";
            let serving = self.activity.serve();
            let answer = error(StatusCode::BAD_REQUEST, message).map(|body| body.serving(serving));
            return Box::pin(std::future::ready(Ok(answer)));
        }
        let (shared, answer) = (Arc::clone(&self.shared), self.answer(request.map(Inbound::One)));
        Box::pin(async move {
            let mut answer = answer.await;
            if shared.leaving.load(Ordering::Relaxed) {
                let close = HeaderValue::from_static("close");
                answer.headers_mut().insert(header::CONNECTION, close);
            }
            Ok(answer)
        })
    }
}
