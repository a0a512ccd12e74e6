//! Accepts client connections and performs the handshakes that precede HTTP.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use vaultyard_model::cluster::Proxy as Limits;

use crate::Ending;
use crate::flight::Flying;
use crate::forward::{Origin, Shared};
use crate::serve::{Stage, serve};
use crate::shares::Shares;
use crate::socket::Socket;
use crate::{client_certificate, proxy_protocol};

/// The timeout for the PROXY protocol header and the TLS handshake. It matches the server's.
const HANDSHAKE: Duration = Duration::from_secs(10);
/// The maximum number of bytes read from a plaintext request.
const LEFT_OVER: u64 = 1 << 20;
/// The delay before accepting again after running out of file descriptors or memory.
const NO_ROOM: Duration = Duration::from_millis(50);

/// Open connections, counted by client address.
type Connections = Arc<Mutex<Shares<IpAddr>>>;

/// Accepts and serves connections.
pub(crate) struct Acceptor {
    pub(crate) listeners: Vec<TcpListener>,
    tls: TlsAcceptor,
    shared: Arc<Shared>,
    connections: Connections,
    stragglers: mpsc::Receiver<Flying>,
    tasks: JoinSet<()>,
}

impl Acceptor {
    /// Creates an acceptor without starting it.
    pub(crate) fn new(
        listener: TcpListener,
        tls: TlsAcceptor,
        shared: Arc<Shared>,
        stragglers: mpsc::Receiver<Flying>,
    ) -> Self {
        Self {
            listeners: vec![listener],
            tls,
            shared,
            connections: Arc::new(Mutex::new(Shares::new(Limits::CONNECTIONS))),
            stragglers,
            tasks: JoinSet::new(),
        }
    }

    /// Sets the maximum number of concurrent connections.
    pub(crate) fn limit(&mut self, connections: u64) {
        self.connections = Arc::new(Mutex::new(Shares::new(connections)));
    }

    /// Serves until `shutdown` completes, then shuts down as its result specifies.
    pub(crate) async fn run(mut self, shutdown: impl Future<Output = Ending>) {
        let (stage_tx, stage) = watch::channel(Stage::Serving);
        let shared = Arc::clone(&self.shared);
        let mut end = std::pin::pin!(async {
            let Ending { linger, grace } = shutdown.await;
            shared.leaving.store(true, Ordering::Relaxed);
            stage_tx.send_replace(Stage::Leaving);
            tokio::time::sleep(linger).await;
            grace
        });
        let grace = loop {
            tokio::select! {
                grace = &mut end => break grace,
                accepted = next_connection(&mut self.listeners) => self.accept(accepted, &stage).await,
                Some(straggler) = self.stragglers.recv() => self.finish(straggler),
                Some(_) = self.tasks.join_next() => {}
            }
        };
        drop(self.listeners);
        stage_tx.send_replace(Stage::Closing);
        let all = async { while self.tasks.join_next().await.is_some() {} };
        if timeout(grace, all).await.is_err() {
            tracing::warn!(
                connections = self.tasks.len(),
                "closing connections that are still open"
            );
        }
        self.tasks.shutdown().await;
    }

    async fn accept(
        &mut self,
        accepted: io::Result<(TcpStream, SocketAddr)>,
        stage: &watch::Receiver<Stage>,
    ) {
        let (tcp, peer) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::debug!(%error, "cannot accept a connection");
                tokio::time::sleep(NO_ROOM).await;
                return;
            }
        };
        let Some(place) = ConnectionSlot::take(&self.connections, &self.shared, peer.ip()) else {
            self.shared.metrics.connections_refused.inc();
            return;
        };
        let (tls, shared) = (self.tls.clone(), Arc::clone(&self.shared));
        let stage = stage.clone();
        self.tasks.spawn(async move {
            let shaken = timeout(HANDSHAKE, shake(tcp, peer.ip(), &tls, &shared)).await;
            match shaken {
                Ok(Ok((tls, origin))) => serve(tls, shared, origin, stage).await,
                Ok(Err(_)) | Err(_) => {
                    shared.metrics.handshakes_failed.inc();
                }
            }
            drop(place);
        });
    }

    /// Completes a request whose client disconnected.
    fn finish(&mut self, mut straggler: Flying) {
        self.tasks.spawn(async move {
            // The response is discarded; only the slot matters.
            let _ = straggler.answer().await;
        });
    }
}

/// Accepts a connection. The listeners take turns, so that a busy one cannot starve another.
async fn next_connection(listeners: &mut [TcpListener]) -> io::Result<(TcpStream, SocketAddr)> {
    listeners.rotate_left(1);
    std::future::poll_fn(|context| {
        let mut polls = listeners.iter().map(|listener| listener.poll_accept(context));
        polls.find(Poll::is_ready).unwrap_or(Poll::Pending)
    })
    .await
}

/// Performs the TLS handshake and identifies the client.
async fn shake(
    mut tcp: TcpStream,
    peer: IpAddr,
    tls: &TlsAcceptor,
    shared: &Shared,
) -> io::Result<(TlsStream<Socket>, Origin)> {
    tcp.set_nodelay(true)?;
    let mut origin = Origin::new(peer, &shared.limits);
    if shared.limits.proxy_protocol
        && origin.trusted
        && let Some(client) = proxy_protocol::read(&mut tcp).await?
    {
        origin = Origin::new(client, &shared.limits);
    }
    if speaks_plainly(&tcp).await? {
        return explain(tcp).await;
    }
    let tls = tls.accept(Socket::new(tcp)).await?;
    origin.certificate = client_certificate::header(tls.get_ref().1);
    Ok((tls, origin))
}

/// Returns whether the client sent an HTTP method instead of a TLS handshake, as it does for an `http://` URL.
async fn speaks_plainly(tcp: &TcpStream) -> io::Result<bool> {
    let mut first = [0];
    Ok(tcp.peek(&mut first).await? == 1 && first[0].is_ascii_uppercase())
}

/// Sends the server's response to a plaintext request, plus a hint.
async fn explain<T>(mut tcp: TcpStream) -> io::Result<T> {
    const TEXT: &[u8] =
        b"HTTP/1.0 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n\
        Client sent an HTTP request to an HTTPS server. Write https:// in the address.\n";
    tcp.write_all(TEXT).await?;
    tcp.shutdown().await?;
    // Closing a socket with unread input can discard the response.
    tokio::io::copy(&mut tcp.take(LEFT_OVER), &mut tokio::io::sink()).await?;
    Err(io::ErrorKind::InvalidData.into())
}

/// A connection slot, released on drop.
struct ConnectionSlot {
    connections: Connections,
    shared: Arc<Shared>,
    peer: IpAddr,
}

impl ConnectionSlot {
    fn take(connections: &Connections, shared: &Arc<Shared>, peer: IpAddr) -> Option<Self> {
        if !connections.lock().unwrap_or_else(PoisonError::into_inner).take(peer, 1) {
            return None;
        }
        shared.metrics.connections.inc();
        Some(Self { connections: Arc::clone(connections), shared: Arc::clone(shared), peer })
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.shared.metrics.connections.dec();
        let mut connections = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        connections.give_back(self.peer, 1);
    }
}
