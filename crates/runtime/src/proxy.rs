//! Runs the proxy on its own thread.
//!
//! A single-threaded runtime saves each request a cross-thread wake-up, and isolates requests from the engine's loops.

use std::net::TcpListener;
use std::sync::Arc;
use std::thread::JoinHandle;

use http::HeaderName;
use rustls::ClientConfig;
use rustls::server::ResolvesServerCert;
use tokio::sync::{oneshot, watch};
use vaultyard_api::Waits;
use vaultyard_model::Software;
use vaultyard_model::cluster::Servers;
use vaultyard_proxy::{Config, Ending, Handle, Metrics, Proxy, Serving};

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, cannot, failed};
use crate::system;

/// Converts the statistics of held requests to their API form.
pub fn waits(waits: &vaultyard_proxy::Waits) -> Waits {
    Waits { held: waits.count, longest_seconds: waits.longest.as_secs_f64() }
}

/// A running proxy.
pub struct RunningProxy {
    /// The control handle.
    pub handle: Handle,
    /// Closes when the proxy exits for any reason.
    pub alive: watch::Receiver<()>,
    stop: oneshot::Sender<Ending>,
    thread: JoinHandle<()>,
}

/// The dependencies of a proxy.
pub struct Parts {
    /// The listener for clients.
    pub listener: TcpListener,
    /// A second listener, for clients on other machines.
    pub exposed: Option<TcpListener>,
    /// The proxy's limits and upstream servers.
    pub config: Config,
    /// The certificate presented to clients.
    pub certificate: Arc<dyn ResolvesServerCert>,
    /// The TLS settings that verify servers.
    pub trust: Arc<ClientConfig>,
    /// The proxy's metrics.
    pub metrics: Metrics,
}

/// Returns the proxy's settings for these servers. `certificates` is the header that forwards client certificates.
pub fn serving(servers: &Servers, certificates: Option<HeaderName>) -> Serving {
    Serving {
        request: servers.longest_request(),
        refusals_are_retryable: servers.software.refuses_before_it_begins(),
        certificates: certificates
            .filter(|_| servers.software.takes_certificates(&servers.version)),
        // Measured with Vault 1.21.4: a login without a certificate succeeds after one with it on the same connection.
        retains_certificates: servers.software == Software::Vault,
    }
}

/// Starts the proxy; returns once it serves.
pub async fn start(parts: Parts) -> Result<RunningProxy, Failure> {
    let (stop, stopped) = oneshot::channel();
    let (handle_tx, handle_rx) = oneshot::channel();
    let (lives, alive) = watch::channel(());
    let thread = std::thread::Builder::new()
        .name("proxy".to_owned())
        .spawn(move || {
            // Dropped with the thread, also when that panics.
            let _lives = lives;
            serve(parts, handle_tx, stopped);
        })
        .map_err(cannot("start", "the proxy's thread"))?;
    let ended = |_| RuntimeError::ProxyEnded.failed();
    let handle = handle_rx.await.map_err(ended)??;
    Ok(RunningProxy { handle, alive, stop, thread })
}

fn serve(
    parts: Parts,
    handle_tx: oneshot::Sender<Result<Handle, Failure>>,
    stopped: oneshot::Receiver<Ending>,
) {
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            handle_tx.send(Err(cannot("start", "the proxy")(error))).ok();
            return;
        }
    };
    runtime.block_on(async {
        let Parts { listener, exposed, config, certificate, trust, metrics } = parts;
        let proxy = Proxy::new(listener, config, certificate, &trust, metrics);
        match proxy.and_then(|it| exposed.into_iter().try_fold(it, Proxy::with_listener)) {
            Ok(proxy) => {
                let proxy = proxy.with_connections(system::most_connections());
                handle_tx.send(Ok(proxy.handle())).ok();
                // A dropped sender also means stop.
                proxy.run(async { stopped.await.unwrap_or_default() }).await;
            }
            Err(error) => {
                handle_tx.send(Err(failed(error))).ok();
            }
        }
    });
}

impl RunningProxy {
    /// Stops the proxy as `ending` specifies, and waits for it to exit.
    pub async fn stop(self, ending: Ending) {
        self.stop.send(ending).ok();
        let thread = self.thread;
        // A panic was already reported when it happened.
        tokio::task::spawn_blocking(move || thread.join().ok()).await.ok();
    }
}
