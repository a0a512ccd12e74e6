//! `vaultyard controller proxy`: one of the proxies of a cluster.

use std::collections::BTreeSet;
use std::num::NonZeroU16;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use prometheus_client::registry::Registry;
use tokio::sync::watch;
use tokio::task::JoinSet;
use vaultyard_api::trust::TRUST;
use vaultyard_certificates::tls::{ByHost, Roots, client_config_with};
use vaultyard_model::layout::{API_PORT, Site};
use vaultyard_proxy::{Config, Ending, Forwarding, Handle, Metrics, Server};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::deployment::{LINGER_SECONDS, shows_public_certificate};
use vaultyard_render::kubernetes::server_configuration::CERTIFICATE_HEADER;
use vaultyard_runtime::expiry::{Expiries, Expiry, Replacement};
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::proxy::{self, Parts};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::{metrics, system};

use super::holding::Holding;
use super::mounted::{Mounted, Public};
use super::trusted::{MountedRoots, Trusted};
use super::{pod, probes, sites};
use crate::error::ControllerError;

/// The certificate poll interval. Kubelet takes about a minute to update a mounted Secret anyway.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The interval and the timeout for resolving the servers' shared DNS name at startup.
const NAMES_EVERY: Duration = Duration::from_millis(250);
const NAMES_LAST: Duration = Duration::from_secs(10);
/// The path that reports how long requests were held, followed by the time window in milliseconds.
pub const WAITS: &str = "/waits/";
/// The name, in the proxies' Secret, of the leaf that clients see.
pub const SERVED: &str = "tls";
/// The entry in the same Secret with the ACME account thumbprint for HTTP-01 challenges.
pub(crate) const ACCOUNT: &str = "acme-account";
/// The name of the leaf that unsealers see.
pub(crate) const CLIENT: &str = "client";
/// The name of the leaf that servers see.
pub(crate) const FORWARDING: &str = "forwarding";

/// Forwards requests until a stop signal arrives.
pub async fn run() -> Result<(), Failure> {
    let mut stops = Stops::listen()?;
    let replica_count = pod::variable("VAULTYARD_SERVERS")?.parse::<u8>().map_err(failed)?;
    let cluster = pod::document()?.cluster.with_replicas(replica_count);
    let proxies = pod::variable("VAULTYARD_PROXIES")?.parse::<NonZeroU16>().map_err(failed)?;
    let folder = PathBuf::from(vaultyard_render::kubernetes::pod::CERTIFICATES_FOLDER);
    let served = Mounted::open(&folder, SERVED)?;
    let client = Mounted::open(&folder, CLIENT)?;
    // During an upgrade of Vaultyard, the Secret may get this leaf after the pod has started. Servers reject the
    // stand-in, so the proxy uses their API port until then.
    let forwarding = Mounted::open_or(&folder, FORWARDING, CLIENT)?;
    let file = folder.join("ca.crt");
    let root = system::read_text(&file)?;
    let roots = Arc::new(Roots::new(root.as_bytes()).map_err(failed)?);
    let trust = client_config_with(roots.clone(), None, &[]).map_err(failed)?;
    let inner = client_config_with(roots.clone(), Some(client.shown.clone()), &["http/1.1"])
        .map_err(failed)?;
    let shown = vec![served.shown.clone(), client.shown.clone()];
    let trusted = Arc::new(Mutex::new(Trusted { believed: root.clone(), shown }));
    let roots = MountedRoots::new(file, root, roots);
    let mut registry = Registry::default();
    let counts = registry.sub_registry_with_prefix("vaultyard");
    let expiries = Expiries::default();
    counts.register_collector(Box::new(expiries.clone()));
    let sites = sites::for_cluster(&cluster)?;
    let servers = Names::for_cluster(&cluster).servers_host();
    tokio::select! {
        () = first_server(&servers) => {}
        _ = stops.next() => return Ok(()),
    }
    let config = Config {
        limits: cluster.ingress.proxy.clone(),
        proxies,
        servers: sites.iter().map(server).collect(),
        serving: proxy::serving(&cluster.servers, CERTIFICATE_HEADER.parse().ok()),
        source: None,
        forwarding: Some(Forwarding {
            port: vaultyard_render::kubernetes::pod::FORWARDING,
            identity: forwarding.shown.clone(),
        }),
        https_only: cluster.front_ends_tls(),
    };
    let listener = vaultyard_proxy::listen(system::everywhere(API_PORT)).map_err(failed)?;
    let probe_listener = probes::open().await?;
    let metrics = Metrics::register(counts);
    let ending = ending(&config);
    let by_host = Arc::new(ByHost::new(&cluster.dns, served.shown.clone()));
    let public = shows_public_certificate(&cluster).then(|| Public::new(by_host.clone()));
    let parts = Parts { listener, exposed: None, config, certificate: by_host, trust, metrics };
    let running = proxy::start(parts).await?;
    let (asked, met) = watch::channel(BTreeSet::new());
    let mut holding = JoinSet::new();
    for site in &sites {
        let one = Holding {
            proxy: pod::name()?,
            server: site.name.clone(),
            host: site.address.host.to_string(),
            tls: inner.clone(),
            handle: running.handle.clone(),
            asked: asked.clone(),
        };
        holding.spawn(one.run());
    }
    let (registry, servers, handle) = (Arc::new(registry), sites.len(), running.handle.clone());
    let believing = trusted.clone();
    let answers = probes::answer(probe_listener, move |path| {
        std::future::ready(match path.as_str() {
            TRUST => believing.lock().ok().map(|trusted| trusted.answer()),
            // A proxy without a leader is ready, because it can hold requests. A proxy that the unsealers do not know
            // is not, because it would send requests to a terminating leader.
            "/ready" if met.borrow().len() < servers => {
                Some(probes::readiness(Some("not every unsealer has been polled yet")))
            }
            "/ready" => Some(probes::readiness(None)),
            "/metrics" => Some(metrics::text(&registry)),
            path => path.strip_prefix(WAITS).and_then(|within| held(&handle, within)),
        })
    });
    let mut alive = running.alive.clone();
    tokio::select! {
        () = answers => {}
        () = follow([served, client, forwarding], public, (roots, &trusted), &expiries) => {}
        () = answer_authorities(&running.handle, folder.join(ACCOUNT)) => {}
        _ = alive.changed() => return Err(ControllerError::TaskEnded("the proxy").failed()),
        _ = stops.next() => {}
    }
    running.stop(ending).await;
    Ok(())
}

/// Keeps the proxy answering ACME challenges for the account in `file`.
async fn answer_authorities(proxy: &Handle, file: PathBuf) {
    loop {
        proxy.set_acme_thumbprint(std::fs::read_to_string(&file).ok());
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Reports how requests were held during the last `within` milliseconds.
fn held(proxy: &Handle, within: &str) -> Option<probes::HttpResponse> {
    let within = Duration::from_millis(within.parse().ok()?);
    serde_json::to_vec(&proxy::waits(&proxy.waits(within))).ok().map(probes::json)
}

/// Waits a limited time until any server has a DNS record.
///
/// An early query for a pod's name is cached as a negative answer for several seconds, which also delays the servers'
/// discovery of each other at startup.
async fn first_server(host: &str) {
    let found = async {
        while tokio::net::lookup_host((host, API_PORT)).await.is_err() {
            tokio::time::sleep(NAMES_EVERY).await;
        }
    };
    if tokio::time::timeout(NAMES_LAST, found).await.is_err() {
        tracing::warn!("no server has a DNS record: cannot resolve {host}");
    }
}

fn server(site: &Site) -> Server {
    Server {
        name: site.name.clone(),
        tls_name: site.address.host.to_string(),
        address: site.address.clone(),
    }
}

/// Returns the shutdown timing: another proxy takes over, and held requests get their full hold and request timeouts.
fn ending(config: &Config) -> Ending {
    Ending {
        linger: Duration::from_secs(LINGER_SECONDS),
        grace: config.limits.hold + config.serving.request,
    }
}

/// Reloads the mounted certificates and trusted roots forever.
async fn follow(
    mut all: [Mounted; 3],
    mut public: Option<Public>,
    (mut roots, trusted): (MountedRoots, &Mutex<Trusted>),
    expiries: &Expiries,
) {
    loop {
        if let Err(error) = roots.follow() {
            tracing::warn!("{error}");
        }
        if let Ok(mut trusted) = trusted.lock() {
            trusted.believed.clone_from(&roots.text);
        }
        if let Some(Err(error)) = public.as_mut().map(Public::follow) {
            tracing::warn!("{error}");
        }
        for mounted in &mut all {
            if let Err(error) = mounted.follow() {
                tracing::warn!("{error}");
            }
        }
        let named = ["proxy", "proxy-to-unsealer", "proxy-to-server"].into_iter().zip(&all);
        let named =
            named.map(|(name, it)| Expiry::new(name, Replacement::Automatic, &it.certificate));
        expiries.set(named.collect());
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
