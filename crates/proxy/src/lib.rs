//! The leader-aware TLS reverse proxy that gives clients a single address for a cluster.
//!
//! It sends every request to the leader, holds requests while there is none, retries requests that are known not to
//! have been executed, and limits concurrency to what the leader can handle. It knows servers only by address and
//! health, and nothing about processes or Kubernetes.
//!
//! A request passes through `accept` (connections, TLS) → `serve` and `two` (HTTP) → `forward` (the sequence of steps)
//! → `guard` (blocked operations) → `headers` → `budget` (memory) → `body` (buffered or streamed) → `send` → `gate`
//! (a slot at the leader, or a queue) → `flight` (one attempt, over `upstream`) → `replay` (retry or respond).
//! `leader` reports the leader to the gate. Decisions are made without I/O, in `guard`, `headers`, `replay`, `shares`,
//! `slots` and `leader::LeaderTracker`.
//!
//! # Why hyper
//!
//! The proxy uses hyper with a small custom pool, rather than pingora or hyper-util's client with tower. Pingora has
//! its own runtimes, signal handling and configuration, which the host process already provides. Its rustls support is
//! less mature than its other backends, and `OpenSSL` or `BoringSSL` would add a second TLS library. Its health checks,
//! pools and retries do not fit either: this proxy retries only when nothing was executed, targets one leader instead
//! of a balanced set, and has one global limit. hyper-util's pool costs a task and two task switches per request; here
//! the request polls its own connection and detects a dead one before sending. Tower's layers would obscure the order
//! of the steps.
//!
//! # Running it
//!
//! All tasks belong to [`Proxy::run`] and stop with it. Prefer a dedicated single-threaded runtime
//! (`new_current_thread`): requests then wake no other thread, which measured a fifth cheaper, and one core handles
//! several times a leader's throughput.

mod accept;
mod activity;
mod answer;
mod body;
mod budget;
mod client_certificate;
mod config;
mod connect;
mod end;
mod flight;
mod forward;
mod gate;
mod guard;
mod handle;
mod headers;
mod holds;
mod inbound;
mod leader;
mod metrics;
mod proxy_protocol;
mod replay;
mod send;
mod serve;
mod shares;
mod slots;
mod socket;
mod target;
mod two;
mod upstream;
mod upstreams;

use std::io;
use std::net::SocketAddr;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, RwLock};
use std::time::Duration;

use rustls::server::ResolvesServerCert;
use rustls::{ClientConfig, ServerConfig};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use vaultyard_model::ServerName;

pub use config::{Config, Forwarding, Server, Serving};
pub use gate::Counts;
pub use handle::{Drain, Excluded, Handle};
pub use holds::Waits;
pub use metrics::Metrics;

use accept::Acceptor;
use budget::Budget;
use client_certificate::AnyOwner;
use flight::{Field, SLOWER};
use forward::Shared;
use gate::Gate;
use leader::Leadership;
use upstreams::Upstreams;

/// The listen backlog.
const BACKLOG: u32 = 1024;

/// The timing of a graceful shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ending {
    /// How long to keep serving new and existing connections, while asking HTTP/1.1 clients to reconnect
    /// (`Connection: close`, RFC 9112, section 9.6). Closing an idle connection can race with a request.
    pub linger: Duration,
    /// How long requests then have to finish.
    pub grace: Duration,
}

impl Default for Ending {
    /// Stops without lingering, for a proxy that has no successor.
    fn default() -> Self {
        Self { linger: Duration::ZERO, grace: Duration::from_secs(10) }
    }
}

/// An error creating a proxy.
#[derive(Debug, thiserror::Error)]
pub enum BindError {
    /// The address is in use, not local, or not permitted.
    #[error("the proxy cannot listen on {address}")]
    Listen {
        /// The requested listen address.
        address: SocketAddr,
        /// The OS error.
        source: io::Error,
    },
    /// The socket is not a listener, or resources are exhausted.
    #[error("the proxy cannot use its listener")]
    Taken(#[source] io::Error),
    /// A server's TLS name is invalid.
    #[error("cannot verify {server}: {tls_name:?} is neither a DNS name nor an IP address")]
    TlsName {
        /// The server's name.
        server: ServerName,
        /// The invalid TLS name.
        tls_name: String,
    },
    /// TLS cannot be set up.
    #[error("cannot set up TLS for clients")]
    Tls(#[source] rustls::Error),
}

/// A proxy that is bound but not running yet.
pub struct Proxy {
    address: SocketAddr,
    acceptor: Acceptor,
    shared: Arc<Shared>,
}

/// Binds the client socket. While a clone of it stays open, clients queue in it between one proxy and the next.
///
/// # Errors
/// Fails if the address is in use, not local, or not permitted.
pub fn listen(address: SocketAddr) -> Result<std::net::TcpListener, BindError> {
    let listening = || {
        let socket = match address {
            SocketAddr::V4(_) => TcpSocket::new_v4()?,
            SocketAddr::V6(_) => TcpSocket::new_v6()?,
        };
        // A restarted proxy must not wait for its predecessor's connections to leave TIME_WAIT.
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        socket.listen(BACKLOG)?.into_std()
    };
    listening().map_err(|source| BindError::Listen { address, source })
}

impl Proxy {
    /// Creates a proxy on `listener`. `certificate` is resolved at every handshake, so a renewal takes effect
    /// immediately. `servers` specifies which server certificates are trusted. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// Fails if the listener cannot be used, a server's TLS name is invalid, or TLS cannot be set up.
    pub fn new(
        listener: std::net::TcpListener,
        config: Config,
        certificate: Arc<dyn ResolvesServerCert>,
        servers: &ClientConfig,
        metrics: Metrics,
    ) -> Result<Self, BindError> {
        let metrics = Arc::new(metrics);
        let room = config.room();
        let gate = Gate::new(room, Arc::clone(&metrics));
        let names = config.servers.iter().map(|server| server.name.clone()).collect();
        let leadership = Leadership::new(names, Arc::clone(&gate), Arc::clone(&metrics));
        let (hand_over, stragglers) = mpsc::channel((room.whole + room.streamed) as usize);
        let field = Field {
            upstreams: Upstreams::new(&config, servers)?,
            gate,
            leaders: leadership.subscribe(),
            stragglers: hand_over,
            answer_within: config.serving.request + SLOWER,
        };
        let tls = public_tls(certificate).map_err(BindError::Tls)?;
        let (address, listener) = taken(listener).map_err(BindError::Taken)?;
        let shared = Arc::new(Shared {
            heads: Budget::new(config.head_bytes()),
            bodies: Budget::new(config.limits.max_held_bytes),
            leaving: AtomicBool::new(false),
            limits: config.limits,
            https_only: config.https_only,
            servers: config.serving,
            leadership,
            field,
            metrics,
            account: RwLock::default(),
        });
        let acceptor =
            Acceptor::new(listener, TlsAcceptor::from(tls), Arc::clone(&shared), stragglers);
        Ok(Self { address, acceptor, shared })
    }

    /// Sets the maximum number of concurrent client connections. The default is [`Limits::CONNECTIONS`].
    ///
    /// Each uses a file descriptor and [`Limits::CONNECTION_BYTES`] of memory. Keep the number about 200 below the open
    /// file limit, or idle clients can use up the descriptors needed for server connections.
    ///
    /// [`Limits::CONNECTIONS`]: vaultyard_model::cluster::Proxy::CONNECTIONS
    /// [`Limits::CONNECTION_BYTES`]: vaultyard_model::cluster::Proxy::CONNECTION_BYTES
    #[must_use]
    pub fn with_connections(mut self, most: u64) -> Self {
        self.acceptor.limit(most);
        self
    }

    /// Also serves the clients of this listener.
    ///
    /// # Errors
    /// Fails if the listener cannot be used.
    pub fn with_listener(mut self, listener: std::net::TcpListener) -> Result<Self, BindError> {
        self.acceptor.listeners.push(taken(listener).map_err(BindError::Taken)?.1);
        Ok(self)
    }

    /// Returns the address of the first listener.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns a handle that stays valid while the proxy runs.
    pub fn handle(&self) -> Handle {
        Handle::new(Arc::clone(&self.shared))
    }

    /// Serves until `shutdown` completes, then shuts down as its result specifies.
    pub async fn run(self, shutdown: impl Future<Output = Ending>) {
        let Self { acceptor, shared, .. } = self;
        let polls = leader::poll::all(&shared.leadership, &shared.field.upstreams);
        tokio::select! {
            () = acceptor.run(shutdown) => {}
            () = polls => {}
        }
    }
}

fn taken(listener: std::net::TcpListener) -> io::Result<(SocketAddr, TcpListener)> {
    listener.set_nonblocking(true)?;
    Ok((listener.local_addr()?, TcpListener::from_std(listener)?))
}

fn public_tls(
    certificate: Arc<dyn ResolvesServerCert>,
) -> Result<Arc<ServerConfig>, rustls::Error> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let owners = AnyOwner::new(&provider);
    let mut tls = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(owners)
        .with_cert_resolver(certificate);
    tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    // Clients store the TLS sessions; ten thousand of them would cost memory here.
    tls.session_storage = Arc::new(rustls::server::NoServerSessionStorage {});
    tls.ticketer = rustls::crypto::aws_lc_rs::Ticketer::new()?;
    tls.send_tls13_tickets = 1;
    Ok(Arc::new(tls))
}
