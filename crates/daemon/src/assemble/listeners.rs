//! The client-facing listeners. All are bound before the first server starts, so that an unavailable address is
//! reported before anything has happened.

use std::num::NonZeroU16;
use std::sync::Arc;

use http::HeaderName;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use vaultyard_certificates::tls::{ByHost, Swappable};
use vaultyard_dns::Records;
use vaultyard_model::layout::ServerPlace;
use vaultyard_model::{Cluster, Layout};
use vaultyard_proxy::{Config, Server};
use vaultyard_runtime::failure::{Failure, bad_input, cannot, failed};
use vaultyard_runtime::metrics;
use vaultyard_runtime::proxy::{self, RunningProxy};

use super::target_ports::TargetPorts;
use crate::handover::Sockets;
use crate::names;

/// The bound listeners. Only the proxy is serving yet.
pub(super) struct Listeners {
    /// The DNS server.
    pub(super) dns: vaultyard_dns::Server,
    /// The listener for `/metrics`.
    pub(super) metrics: TcpListener,
    /// The metrics registry.
    pub(super) registry: Registry,
    /// The proxy. It holds requests until there is a leader.
    pub(super) proxy: RunningProxy,
    /// The proxy's certificate from the private CA; replaced on renewal.
    pub(super) public: Arc<Swappable>,
    /// Selects the private or the publicly trusted certificate by host name.
    pub(super) by_host: Arc<ByHost>,
}

impl Listeners {
    pub(super) async fn open(
        target_ports: &TargetPorts,
        sockets: &Sockets,
    ) -> Result<Self, Failure> {
        let (cluster, layout) = (target_ports.cluster(), target_ports.layout());
        let records = Records::new(&names::facts(cluster, layout, None)).map_err(bad_input)?;
        let serial = names::first_serial(target_ports.clock.now());
        let Sockets { proxy: listener, exposed, names } =
            sockets.duplicate().map_err(cannot("duplicate", "the listening sockets"))?;
        let dns = vaultyard_dns::Server::new(names, records, serial)
            .map_err(cannot("serve DNS on", layout.dns.to_string()))?;
        let metrics = metrics::bind(layout.metrics).await?;
        let mut registry = Registry::default();
        let counts = registry.sub_registry_with_prefix("vaultyard");
        let pair = target_ports.prepared.proxy.pair().map_err(failed)?;
        let public = Arc::new(Swappable::new(&pair).map_err(failed)?);
        let by_host = Arc::new(ByHost::new(&cluster.dns, public.clone()));
        let parts = proxy::Parts {
            listener,
            exposed,
            config: config(cluster, layout, target_ports.certificate_header().parse().ok()),
            certificate: by_host.clone(),
            trust: target_ports.trust.clone(),
            metrics: vaultyard_proxy::Metrics::register(counts),
        };
        let proxy = proxy::start(parts).await?;
        Ok(Self { dns, metrics, registry, proxy, public, by_host })
    }
}

/// Returns the configuration of the cluster's single proxy.
fn config(cluster: &Cluster, layout: &Layout, certificates: Option<HeaderName>) -> Config {
    Config {
        limits: cluster.ingress.proxy.clone(),
        proxies: NonZeroU16::MIN,
        servers: servers(layout),
        serving: proxy::serving(&cluster.servers, certificates),
        source: Some(layout.proxy.ip()),
        forwarding: None,
        https_only: false,
    }
}

/// Returns the proxy's upstream servers.
pub(super) fn servers(layout: &Layout) -> Vec<Server> {
    let server = |place: &ServerPlace| Server {
        name: place.name.clone(),
        address: place.api.into(),
        tls_name: place.api.ip().to_string(),
    };
    layout.servers.iter().map(server).collect()
}
