//! Serves the metrics of a local cluster: its own at `/metrics`, and those of each server at `/metrics/NAME`.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::Full;
use hyper::body::Incoming;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout};
use vaultyard_api::Listed;
use vaultyard_model::observed::Observed;
use vaultyard_model::status::Status;
use vaultyard_render::monitoring::PATH;
use vaultyard_runtime::metrics::server::{ServerSample, volume_bytes};
use vaultyard_runtime::metrics::snapshots::SnapshotTimes;
use vaultyard_runtime::snapshots::listed;
use vaultyard_runtime::{http1, metrics};
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_target_local::Paths;

use super::channels::Channels;

/// The shortest interval between listings of a bucket, which are billed.
const REMOTE_INTERVAL: Duration = Duration::from_secs(60);
/// The timeout for a listing. It is half of Prometheus' default scrape timeout.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The handler of the metrics listener.
pub(super) struct Scrapes {
    registry: Registry,
    paths: Paths,
    observed: watch::Receiver<Option<Observed>>,
    status: watch::Receiver<Option<Status>>,
    repository: Arc<SnapshotRepository>,
    snapshots: watch::Sender<Option<Vec<Listed>>>,
    listed_at: Mutex<Option<Instant>>,
}

impl Scrapes {
    pub(super) fn new(
        mut registry: Registry,
        paths: Paths,
        channels: &Channels,
        repository: Arc<SnapshotRepository>,
    ) -> Self {
        let (snapshots, listing) = watch::channel(None);
        registry
            .sub_registry_with_prefix("vaultyard")
            .register_collector(Box::new(SnapshotTimes(listing)));
        let (observed, status) = (channels.observed.subscribe(), channels.status.subscribe());
        Self {
            registry,
            paths,
            observed,
            status,
            repository,
            snapshots,
            listed_at: Mutex::default(),
        }
    }

    /// Serves requests forever.
    pub(super) async fn serve(self, listener: TcpListener) {
        let this = Arc::new(self);
        let answer = move |request: Request<Incoming>| {
            let (this, path) = (this.clone(), request.uri().path().to_owned());
            async move { this.answer(&path).await.unwrap_or_else(metrics::not_found) }
        };
        http1::serve(listener, answer).await;
    }

    async fn answer(&self, path: &str) -> Option<Response<Full<Bytes>>> {
        if path == PATH {
            self.list_snapshots().await;
            return Some(metrics::text(&self.registry));
        }
        let wanted = path.strip_prefix(PATH)?.strip_prefix('/')?;
        let observed = self.observed.borrow().clone()?;
        let name = observed.servers.keys().find(|name| name.as_str() == wanted)?;
        let usage =
            self.status.borrow().as_ref().and_then(|status| {
                status.servers.iter().find(|server| server.name == *name)?.storage
            });
        let paths = self.paths.server(name);
        let volume_bytes = volume_bytes(&paths.data());
        let sample = ServerSample { name, observed: Some(&observed), usage, volume_bytes };
        Some(sample.respond(Registry::with_prefix("vaultyard"), &paths.admin_socket()).await)
    }

    /// Refreshes the listing. The previous one remains if the store cannot be reached, so the snapshots appear to age.
    async fn list_snapshots(&self) {
        let Ok(mut listed_at) = self.listed_at.try_lock() else { return };
        let is_recent = listed_at.is_some_and(|at| at.elapsed() < REMOTE_INTERVAL);
        if is_recent && self.repository.is_elsewhere() {
            return;
        }
        *listed_at = Some(Instant::now());
        if let Ok(Ok(all)) = timeout(TIMEOUT, self.repository.list()).await {
            self.snapshots.send_replace(Some(all.into_iter().map(listed).collect()));
        }
    }
}
