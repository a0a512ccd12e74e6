//! HTTP/1.1 client and server for the control socket, metrics and pod listeners.

use std::convert::Infallible;
use std::future::Future;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure};
use crate::system;

/// Sends one request on a new connection and reads the whole response.
pub async fn ask(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    request: Request<impl Body<Data = Bytes, Error = Infallible> + Send + Unpin + 'static>,
) -> hyper::Result<(StatusCode, Bytes)> {
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let asked = async {
        let response = sender.send_request(request).await?;
        let status = response.status();
        Ok((status, response.into_body().collect().await?.to_bytes()))
    };
    tokio::pin!(asked, connection);
    tokio::select! {
        answered = &mut asked => answered,
        // The request reports any connection error too.
        _ = &mut connection => asked.await,
    }
}

/// The timeout for reading request headers.
const HEADER_DEADLINE: Duration = Duration::from_secs(5);
/// The delay after a failed `accept`, which means that file descriptors have run out.
pub const NO_ROOM: Duration = Duration::from_millis(100);

/// Listens on all addresses of this machine or pod. `whom` names the listener's purpose in errors.
pub async fn listen_everywhere(port: u16, whom: &str) -> Result<TcpListener, Failure> {
    let (place, whom) = (format!("port {port}"), whom.to_owned());
    let taken = |error| RuntimeError::CannotListen { place, whom, error }.failed();
    TcpListener::bind(system::everywhere(port)).await.map_err(taken)
}

/// Accepts connections forever, handling up to `most` at a time.
pub async fn attend<F>(listener: TcpListener, most: usize, one: impl Fn(TcpStream) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    let mut callers = JoinSet::new();
    loop {
        while callers.len() >= most {
            callers.join_next().await;
        }
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => {
                    callers.spawn(one(stream));
                }
                Err(_) => tokio::time::sleep(NO_ROOM).await,
            },
            Some(_) = callers.join_next() => {}
        }
    }
}

/// The connection limit per listener. The kubelet, a scraper and a controller need one each.
const MOST_CALLERS: usize = 16;

/// Serves requests forever.
pub async fn serve<A, F>(listener: TcpListener, answer: A)
where
    A: Fn(Request<Incoming>) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = Response<Full<Bytes>>> + Send + 'static,
{
    let one = |stream| {
        let answer = answer.clone();
        async move { converse(stream, false, answer).await }
    };
    attend(listener, MOST_CALLERS, one).await;
}

/// Serves one connection until it closes, or one request if `keep_alive` is false.
pub async fn converse<F: Future<Output = Response<Full<Bytes>>>>(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    keep_alive: bool,
    answer: impl Fn(Request<Incoming>) -> F,
) {
    let service = service_fn(|request| {
        let response = answer(request);
        async move { Ok::<_, Infallible>(response.await) }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_DEADLINE)
        .keep_alive(keep_alive)
        .serve_connection(TokioIo::new(stream), service);
    // Ignore clients that disconnect.
    connection.await.ok();
}
