//! The authoritative server: one UDP socket and one TCP listener on the same port.
//!
//! The port is never shared (no `SO_REUSEPORT`), so a second server fails to bind instead of taking half the queries.

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread::available_parallelism;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::{JoinError, JoinSet};
use tokio::time::{sleep, timeout};
use tracing::debug;

use crate::answer::{Transport, answer};
use crate::records::Records;
use crate::zone::Zone;

/// The maximum number of open TCP connections. Further clients wait.
const MAX_CONNECTIONS: usize = 256;
/// The timeout for reading the next request or writing a response.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout while more than half of the connection slots are in use, to evict idle clients.
const TIMEOUT_WHEN_BUSY: Duration = Duration::from_millis(500);
/// The maximum number of tasks that read the UDP socket. More do not increase throughput.
const MAX_UDP_TASKS: usize = 4;
/// The delay after a socket error, so that a persistent error does not cause a busy loop.
const PAUSE: Duration = Duration::from_millis(20);
/// The request buffer size, which exceeds the advertised EDNS payload size.
const REQUEST_BYTES: usize = 4_096;

/// An error binding the server's address.
#[derive(Debug, thiserror::Error)]
#[error("cannot listen on {transport} {address}")]
pub struct BindError {
    /// The transport: `UDP` or `TCP`.
    pub transport: &'static str,
    /// The requested listen address.
    pub address: SocketAddr,
    /// The OS error.
    pub source: io::Error,
}

/// A UDP socket and a TCP listener on the same port. While a clone is open, queries queue in them across a server
/// restart.
#[derive(Debug)]
pub struct Sockets {
    /// The UDP socket.
    pub udp: std::net::UdpSocket,
    /// The TCP listener.
    pub tcp: std::net::TcpListener,
}

impl Sockets {
    /// Listens on the address.
    ///
    /// # Errors
    /// [`BindError`] when one of the two ports is in use or not allowed.
    pub fn bind(address: SocketAddr) -> Result<Self, BindError> {
        let failed = |transport, address| move |source| BindError { transport, address, source };
        let tcp = std::net::TcpListener::bind(address).map_err(failed("TCP", address))?;
        // With port 0, UDP uses the port that was assigned to TCP.
        let address = tcp.local_addr().map_err(failed("TCP", address))?;
        let udp = std::net::UdpSocket::bind(address).map_err(failed("UDP", address))?;
        Ok(Self { udp, tcp })
    }
}

/// A server that is bound but not running yet.
pub struct Server {
    address: SocketAddr,
    udp: UdpSocket,
    tcp: TcpListener,
    zone: watch::Sender<Arc<Zone>>,
}

/// A handle for updating a running server's records.
#[derive(Debug, Clone)]
pub struct Handle(watch::Sender<Arc<Zone>>);

impl Handle {
    /// Replaces the records atomically, and returns whether they changed.
    pub fn publish(&self, records: Records) -> bool {
        self.0.send_if_modified(|zone| match zone.changed(records) {
            Some(changed) => {
                *zone = Arc::new(changed);
                true
            }
            None => false,
        })
    }

    /// Returns the current zone.
    pub fn zone(&self) -> Arc<Zone> {
        Arc::clone(&self.0.borrow())
    }
}

impl Server {
    /// Creates a server on these sockets. `serial` is the zone's first serial number; using the Unix time keeps it
    /// increasing across restarts. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// Fails if the sockets cannot be registered with the runtime.
    pub fn new(sockets: Sockets, records: Records, serial: u32) -> io::Result<Self> {
        let Sockets { udp, tcp } = sockets;
        udp.set_nonblocking(true)?;
        tcp.set_nonblocking(true)?;
        let address = tcp.local_addr()?;
        let (udp, tcp) = (UdpSocket::from_std(udp)?, TcpListener::from_std(tcp)?);
        let (zone, _) = watch::channel(Arc::new(Zone::new(records, serial)));
        Ok(Self { address, udp, tcp, zone })
    }

    /// Returns the listen address.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns a handle for updating the records.
    pub fn handle(&self) -> Handle {
        Handle(self.zone.clone())
    }

    /// Serves until `shutdown` completes, then closes everything.
    ///
    /// # Errors
    /// Returns [`JoinError`] if a task fails, which is a bug.
    pub async fn run(self, shutdown: impl Future<Output = ()>) -> Result<(), JoinError> {
        let mut tasks = JoinSet::new();
        let udp = Arc::new(self.udp);
        let workers = available_parallelism().map_or(1, |count| count.get().min(MAX_UDP_TASKS));
        for _ in 0..workers {
            tasks.spawn(answer_datagrams(Arc::clone(&udp), self.zone.subscribe()));
        }
        tasks.spawn(answer_connections(self.tcp, self.zone.subscribe()));
        let ended = tokio::select! {
            () = shutdown => Ok(()),
            ended = tasks.join_next() => ended.unwrap_or(Ok(())),
        };
        tasks.shutdown().await;
        ended
    }
}

async fn answer_datagrams(socket: Arc<UdpSocket>, zone: watch::Receiver<Arc<Zone>>) {
    let (mut request, mut reply) = (vec![0; REQUEST_BYTES], Vec::with_capacity(REQUEST_BYTES));
    loop {
        match socket.recv_from(&mut request).await {
            Ok((length, client)) => {
                let zone = Arc::clone(&zone.borrow());
                if client.port() == 0
                    || !answer(&zone, &request[..length], Transport::Udp, &mut reply)
                {
                    continue;
                }
                if let Err(error) = socket.send_to(&reply, client).await {
                    debug!(%client, %error, "cannot send a DNS response");
                }
            }
            Err(error) => {
                debug!(%error, "cannot receive a DNS query");
                sleep(PAUSE).await;
            }
        }
    }
}

async fn answer_connections(listener: TcpListener, zone: watch::Receiver<Arc<Zone>>) {
    let room = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    let mut connections = JoinSet::new();
    loop {
        // The semaphore is never closed, so that this only waits.
        let Ok(permit) = Arc::clone(&room).acquire_owned().await else {
            return;
        };
        match listener.accept().await {
            Ok((stream, client)) => {
                let connection = Connection { room: Arc::clone(&room), zone: zone.clone() };
                connections.spawn(async move {
                    if let Err(error) = connection.serve(stream, permit).await {
                        debug!(%client, %error, "DNS connection closed");
                    }
                });
            }
            Err(error) => {
                debug!(%error, "cannot accept a DNS connection");
                sleep(PAUSE).await;
            }
        }
        while connections.try_join_next().is_some() {}
    }
}

struct Connection {
    room: Arc<Semaphore>,
    zone: watch::Receiver<Arc<Zone>>,
}

impl Connection {
    /// Serves requests in order until the client disconnects, times out, or sends something that is not a request.
    async fn serve(&self, stream: TcpStream, _permit: OwnedSemaphorePermit) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let mut stream = BufReader::with_capacity(REQUEST_BYTES, stream);
        let (mut request, mut reply, mut frame) = (Vec::new(), Vec::new(), Vec::new());
        loop {
            timeout(self.time_limit(), read_message(&mut stream, &mut request)).await??;
            let zone = Arc::clone(&self.zone.borrow());
            if !answer(&zone, &request, Transport::Tcp, &mut reply) {
                return Ok(());
            }
            let length = u16::try_from(reply.len()).map_err(io::Error::other)?;
            frame.clear();
            frame.extend_from_slice(&length.to_be_bytes());
            frame.extend_from_slice(&reply);
            timeout(self.time_limit(), stream.write_all(&frame)).await??;
        }
    }

    fn time_limit(&self) -> Duration {
        if self.room.available_permits() < MAX_CONNECTIONS / 2 {
            TIMEOUT_WHEN_BUSY
        } else {
            TIMEOUT
        }
    }
}

/// Reads one message with its two-byte length prefix (RFC 1035, section 4.2.2). Fails if it is too large.
async fn read_message(stream: &mut BufReader<TcpStream>, message: &mut Vec<u8>) -> io::Result<()> {
    let length = usize::from(stream.read_u16().await?);
    if length > REQUEST_BYTES {
        return Err(io::Error::other("the request is too large"));
    }
    message.resize(length, 0);
    stream.read_exact(message).await?;
    Ok(())
}
