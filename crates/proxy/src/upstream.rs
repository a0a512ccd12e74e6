//! Connections to one server.
//!
//! A connection is polled by the request that uses it, not by its own task. This avoids task switches, and a
//! connection that died in the pool is detected before anything is sent on it.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use http::{Request, Response};
use hyper::body::{Body, Bytes, Frame, Incoming};
use hyper::client::conn::TrySendError;
use hyper::client::conn::http1::{Builder, Connection, SendRequest};
use hyper_util::rt::TokioIo;
use rustls_pki_types::ServerName as TlsName;
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;
use tracing::{info, warn};

use vaultyard_model::{Address, chain};

use crate::body::{BodyError, RequestBody};
use crate::connect::Connector;

/// The timeout for connecting plus the TLS handshake. The kernel still accepts connections for a stopped process, so
/// this is how a stopped leader is detected.
const CONNECT: Duration = Duration::from_secs(2);
/// The idle timeout in the pool. The server closes connections after five minutes.
const IDLE: Duration = Duration::from_secs(60);
/// How long a connection to the API port is used in place of one to the listener for proxies.
const FALLBACK: Duration = Duration::from_secs(20);
/// The maximum size of a response head, in bytes.
const HEAD: usize = 64 << 10;

/// An error connecting to a server.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectError {
    /// The TCP connection or TLS handshake failed.
    #[error("cannot connect")]
    Io(#[from] io::Error),
    /// The HTTP handshake failed before anything was sent.
    #[error("the HTTP handshake failed")]
    Http(#[from] hyper::Error),
    /// The server closed the connection after the TLS handshake.
    #[error("the server does not accept the proxy's certificate")]
    Rejected,
    /// The connection attempt timed out.
    #[error("no connection within {} s", CONNECT.as_secs())]
    TooSlow,
}

/// The reason there is no response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Failure {
    /// Nothing was sent.
    NotSent,
    /// The connection closed before the response was complete.
    Broken,
    /// Another server became the leader, and this one has not responded.
    Deposed,
    /// The response timed out.
    Silent,
    /// A read needs a streamed response, and no streaming slot is free.
    Crowded,
    /// The request body could not be read.
    Body(BodyError),
}

/// The connection pool for one server.
pub(crate) struct Upstream {
    address: Address,
    name: TlsName<'static>,
    connector: Connector,
    /// Whether the last connection went to the API port in place of the listener for proxies.
    fell_back: AtomicBool,
    pool: Mutex<Vec<Wire>>,
}

impl Upstream {
    /// Creates a pool. `name` is the expected TLS name.
    pub(crate) fn new(address: Address, name: TlsName<'static>, connector: Connector) -> Arc<Self> {
        Arc::new(Self {
            address,
            name,
            connector,
            fell_back: AtomicBool::new(false),
            pool: Mutex::default(),
        })
    }

    /// Returns the most recently used connection that is ready, or a new one.
    pub(crate) async fn wire(&self) -> Result<Wire, ConnectError> {
        loop {
            let pooled = self.pool().pop();
            let Some(mut wire) = pooled else { break };
            if wire.is_current(Instant::now()) && poll_fn(|cx| Poll::Ready(wire.usable(cx))).await {
                return Ok(wire);
            }
        }
        tokio::time::timeout(CONNECT, self.connect()).await.map_err(|_| ConnectError::TooSlow)?
    }

    /// Returns a connection to the pool after its response. It is checked when it is next used.
    pub(crate) fn keep(&self, mut wire: Wire) {
        if wire.connection.is_some() {
            wire.used = Instant::now();
            self.pool().push(wire);
        }
    }

    /// Closes connections that have been idle too long. They are at the bottom of the stack.
    pub(crate) fn prune(&self) {
        let mut pool = self.pool();
        let old = pool.iter().take_while(|wire| wire.used.elapsed() >= IDLE).count();
        pool.drain(..old);
    }

    async fn connect(&self) -> Result<Wire, ConnectError> {
        let (wire, problem) = self.connector.connect(&self.address, &self.name).await?;
        let fell_back = self.fell_back.swap(problem.is_some(), Ordering::Relaxed);
        let server = &self.address;
        match &problem {
            Some(error) if !fell_back => warn!(
                %server,
                "cannot use the server's listener for proxies, so it does not see the addresses and certificates \
                 of clients: {}",
                chain(error)
            ),
            None if fell_back => info!(%server, "the server's listener for proxies is available"),
            Some(_) | None => {}
        }
        Ok(Wire { until: problem.map(|_| Instant::now() + FALLBACK), ..wire })
    }

    fn pool(&self) -> MutexGuard<'_, Vec<Wire>> {
        self.pool.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A pending response.
pub(crate) type Reply = Pin<
    Box<dyn Future<Output = Result<Response<Incoming>, TrySendError<Request<RequestBody>>>> + Send>,
>;

/// A server connection, driven by its owner through these methods.
pub(crate) struct Wire {
    sender: SendRequest<RequestBody>,
    /// The connection, or `None` once it has closed.
    connection: Option<Box<Connection<TokioIo<TlsStream<TcpStream>>, RequestBody>>>,
    used: Instant,
    /// When it is replaced even if it is busy.
    until: Option<Instant>,
}

impl Wire {
    /// Starts HTTP/1.1 on a connection.
    pub(crate) async fn over(tls: TlsStream<TcpStream>) -> Result<Self, ConnectError> {
        let (sender, connection) =
            Builder::new().max_buf_size(HEAD).handshake(TokioIo::new(tls)).await?;
        Ok(Self {
            sender,
            connection: Some(Box::new(connection)),
            used: Instant::now(),
            until: None,
        })
    }

    /// Sends a request whose response has no body, and waits until the connection is ready for the next one.
    pub(crate) async fn exchange(&mut self, request: Request<RequestBody>) -> Result<(), Failure> {
        let mut reply = self.send(request);
        poll_fn(|cx| self.poll_reply(&mut reply, cx)).await?;
        poll_fn(|cx| {
            self.drive(cx);
            self.sender.poll_ready(cx).map_err(|_| Failure::Broken)
        })
        .await
    }

    fn is_current(&self, now: Instant) -> bool {
        now.duration_since(self.used) < IDLE && self.until.is_none_or(|until| now < until)
    }

    /// Queues a request. It is sent when the reply is polled.
    pub(crate) fn send(&mut self, request: Request<RequestBody>) -> Reply {
        Box::pin(self.sender.try_send_request(request))
    }

    /// Drives the connection and polls for the response head.
    pub(crate) fn poll_reply(
        &mut self,
        reply: &mut Reply,
        cx: &mut Context<'_>,
    ) -> Poll<Result<Response<Incoming>, Failure>> {
        self.drive(cx);
        reply.as_mut().poll(cx).map_err(|mut error| {
            if error.take_message().is_some() {
                return Failure::NotSent;
            }
            let error = error.into_error();
            let body = std::error::Error::source(&error).and_then(|source| source.downcast_ref());
            body.map_or(Failure::Broken, |body: &BodyError| Failure::Body(*body))
        })
    }

    /// Drives the connection and polls for the next body frame.
    pub(crate) fn poll_body(
        &mut self,
        body: &mut Incoming,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        if let ready @ Poll::Ready(_) = Pin::new(&mut *body).poll_frame(cx) {
            return ready;
        }
        self.drive(cx);
        Pin::new(body).poll_frame(cx)
    }

    fn drive(&mut self, cx: &mut Context<'_>) {
        if let Some(connection) = &mut self.connection
            && Pin::new(connection).poll(cx).is_ready()
        {
            self.connection = None;
        }
    }

    fn usable(&mut self, cx: &mut Context<'_>) -> bool {
        self.drive(cx);
        self.connection.is_some() && self.sender.is_ready()
    }
}
