//! The request handlers of an unsealer's probe endpoint and peer API.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use http::{Method, Request, StatusCode};
use hyper::body::Incoming;
use prometheus_client::registry::Registry;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tracing::{info, warn};
use vaultyard_api::Listed;
use vaultyard_api::keys::KEY_CHECK;
use vaultyard_api::operation::Progress;
use vaultyard_api::report::{AskedSnapshot, Report, Sources};
use vaultyard_api::trust::TRUST;
use vaultyard_engine::reports::Reports;
use vaultyard_engine::watcher::Looks;
use vaultyard_keys::last_unsealed::UnsealLog;
use vaultyard_model::access::Identity;
use vaultyard_model::observed::Observed;
use vaultyard_plan::reconcilers;
use vaultyard_plan::shutdown::{HandOver, hand_over};
use vaultyard_runtime::expiry::Expiries;
use vaultyard_runtime::identities;
use vaultyard_runtime::key_store::verifier::KeyVerifier;
use vaultyard_runtime::metrics::server::{ServerSample, volume_bytes};
use vaultyard_runtime::metrics::snapshots::SnapshotTimes;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::pod::Paths;

use super::audit::PodAudit;
use super::blocking_error::BlockingError;
use super::draining::Draining;
use super::holding::{HELD, PAUSED, QUESTION};
use super::pod::ServerPod;
use super::probes::{self, HttpResponse};
use super::trusted::Trusted;
use super::{ready, termination, unseal_log_sync};

/// How long to wait for a server that can take over, as limited by the pod's termination grace period.
const SUCCESSION: Duration = Duration::from_secs(25);
/// The shortest interval between key checks. Callers are not authenticated, and a KMS bills each request.
const KEY_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long the proxies may take to drain.
const IN_FLIGHT: Duration = Duration::from_secs(10);
/// How long a report waits for a fresh observation. This is less than the caller's timeout.
const REPORTED: Duration = Duration::from_millis(250);
/// The poll interval while waiting for a server that can take over.
const RECHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The handlers of one unsealer, available from process start.
pub(crate) struct UnsealerApi {
    pod: Arc<ServerPod>,
    /// Why the unsealer has not started yet.
    blocking_error: BlockingError,
    begun: OnceLock<Begun>,
    /// The proxies, and whether they must hold requests.
    pub(crate) draining: Arc<Draining>,
    /// The expiry of the pod's certificates.
    pub(crate) expiries: Expiries,
    /// The forwarder of the audit log.
    pub(crate) audit: PodAudit,
}

/// The state that is available once the unsealer has started.
pub(crate) struct Begun {
    /// The last observation.
    pub(crate) observed: watch::Receiver<Option<Observed>>,
    /// Requests a fresh observation.
    pub(crate) looks: Looks,
    /// The reports of the reconcilers.
    pub(crate) reconciler_reports: Reports,
    /// The last requested snapshot.
    pub(crate) answered: watch::Receiver<Option<AskedSnapshot>>,
    /// The progress of this unsealer's last operation, and the snapshots on its volume.
    pub(crate) operation: watch::Receiver<Option<Progress>>,
    pub(crate) kept_snapshots: watch::Receiver<Option<Vec<Listed>>>,
    pub(crate) key_verifier: Arc<KeyVerifier>,
    /// The Kubernetes API client.
    pub(crate) api: Api,
    /// Whether the key-encryption key is stored with the keys that it encrypts.
    pub(crate) key_beside_data: bool,
    /// The record of when the keys last unsealed each server.
    pub(crate) log: UnsealLog,
    /// The trusted CAs and the unsealer's own certificates.
    pub(crate) trusted: Trusted,
}

impl UnsealerApi {
    /// Creates the handlers of an unsealer that has not started yet.
    pub(crate) fn new(pod: Arc<ServerPod>, audit: PodAudit) -> Self {
        let blocking_error = BlockingError::default();
        Self {
            pod,
            blocking_error,
            begun: OnceLock::new(),
            expiries: Expiries::default(),
            draining: Arc::default(),
            audit,
        }
    }

    /// Reports, and logs once, why the unsealer cannot start.
    pub(crate) fn cannot_begin(&self, why: &str) {
        self.blocking_error.set(Some(why.to_owned()));
    }

    /// Marks the unsealer as started and begins serving its state.
    pub(crate) fn begin(&self, begun: Begun) {
        self.begun.set(begun).ok();
    }

    /// Handles a request from kubelet, a scraper or a controller. Returns `None` for an unknown path.
    pub(crate) async fn answer(&self, path: &str) -> Option<HttpResponse> {
        match path {
            "/ready" => Some(probes::readiness(self.lacks().as_deref())),
            "/report" => Some(self.report().await),
            "/metrics" => Some(self.metrics().await),
            "/drained" => Some(self.drained().await),
            TRUST => Some(self.trust()),
            KEY_CHECK => {
                let problem = self.begun.get()?.key_verifier.problem(KEY_CHECK_INTERVAL).await;
                serde_json::to_vec(&problem).ok().map(probes::json)
            }
            _ => None,
        }
    }

    /// Returns the CAs that this unsealer trusts, once the servers' auth methods trust them too.
    fn trust(&self) -> HttpResponse {
        let late = |why: &str| probes::text(StatusCode::SERVICE_UNAVAILABLE, why);
        let Some(begun) = self.begun.get() else { return late("it has not started yet") };
        let reconcilers = begun.reconciler_reports.reconcilers.iter();
        let mut access =
            reconcilers.filter(|receiver| receiver.row.name == reconcilers::ACCESS.name);
        match access.find_map(|receiver| receiver.report.borrow().lacks()) {
            Some(waiting) => late(&waiting.reason),
            None => begun.trusted.answer(),
        }
    }

    /// Handles a request from another component, identified by its certificate.
    pub(crate) async fn answer_inner(
        &self,
        caller: &str,
        request: &Request<Incoming>,
    ) -> HttpResponse {
        let proxies = identities::proxies(&self.pod.cluster.name);
        let (method, path) = (request.method(), request.uri().path());
        if caller == proxies {
            if let (&Method::POST, Some(proxy)) = (method, path.strip_prefix(PAUSED)) {
                self.draining.pauses(proxy).await;
                return probes::word("noted");
            }
            match (method, path.strip_prefix(QUESTION), path.strip_prefix(HELD)) {
                (&Method::GET, Some(proxy), _) => {
                    return probes::word(self.draining.poll(proxy).await.as_str());
                }
                (&Method::POST, _, Some(proxy)) => {
                    self.draining.holds(proxy);
                    return probes::word("noted");
                }
                _ => return probes::not_found(),
            }
        }
        if caller == Identity::Vaultyard.as_str()
            && (method, path) == (&Method::GET, unseal_log_sync::QUESTION)
        {
            return match self.begun.get() {
                Some(begun) => probes::json(unseal_log_sync::answer(&begun.log, &self.pod.server)),
                None => probes::text(StatusCode::SERVICE_UNAVAILABLE, "it has not started yet"),
            };
        }
        probes::text(StatusCode::FORBIDDEN, "this certificate is not authorised for this request")
    }

    /// Handles the `preStop` hook, which kubelet waits for before it stops the server. Responds once the server can
    /// stop without failing a request, or when the grace period allows no more waiting.
    async fn drained(&self) -> HttpResponse {
        let Some(begun) = self.begun.get() else { return probes::word("it has not started yet") };
        if !termination::is_terminating(&begun.api, &termination::own(&self.pod)).await {
            return probes::word("the pod is not known to be terminating");
        }
        if !self.can_hand_over(begun).await {
            return probes::word("no requests need to be held");
        }
        info!("the leader's pod is terminating: asking the proxies to hold requests");
        let missing = self.draining.drain(IN_FLIGHT).await;
        if !missing.is_empty() {
            warn!("{} did not hold requests within {IN_FLIGHT:?}", missing.join(", "));
        }
        probes::word("nothing is in flight")
    }

    /// Waits until this server is the leader and another one, if there is any, can take over. Returns `false` if it is
    /// not the leader, or on timeout.
    async fn can_hand_over(&self, begun: &Begun) -> bool {
        let (server, wanted) = (&self.pod.server, &self.pod.cluster.servers.version);
        let until = Instant::now() + SUCCESSION;
        let mut why = "the server has not been observed";
        // Observations from before the request may be stale.
        while let Ok(Some(seen)) = timeout_at(until, begun.looks.fresh()).await {
            match hand_over(&seen, server, wanted) {
                HandOver::Nothing => return false,
                HandOver::To(_) | HandOver::Alone => return true,
                HandOver::NotYet(lacks) => why = lacks,
            }
            sleep(RECHECK_INTERVAL).await;
        }
        warn!("cannot hand over leadership before the pod terminates: {why}");
        false
    }

    fn lacks(&self) -> Option<String> {
        let Some(begun) = self.begun.get() else {
            let why = self.blocking_error.get();
            return Some(why.unwrap_or_else(|| "it has not started yet".to_owned()));
        };
        let wanted = &self.pod.cluster.servers.version;
        ready::lacks(&self.pod.server, begun.observed.borrow().as_ref(), wanted)
    }

    /// Responds to a scrape with this pod's metrics and those of its server.
    async fn metrics(&self) -> HttpResponse {
        let (name, paths, begun) = (&self.pod.server, Paths::default(), self.begun.get());
        let observed = begun.and_then(|begun| begun.observed.borrow().clone());
        let sample = ServerSample {
            name,
            observed: observed.as_ref(),
            usage: begun.and_then(|begun| begun.reconciler_reports.reconcilers().storage(name)),
            volume_bytes: volume_bytes(&paths.volume()),
        };
        sample.respond(self.gauges(), &paths.admin_socket()).await
    }

    /// Builds a new registry from the current state for each scrape.
    fn gauges(&self) -> Registry {
        let mut registry = Registry::with_prefix("vaultyard");
        registry.register_collector(Box::new(self.audit.deliveries.clone()));
        registry.register_collector(Box::new(self.expiries.clone()));
        if let Some(begun) = self.begun.get() {
            registry.register_collector(Box::new(SnapshotTimes(begun.kept_snapshots.clone())));
        }
        registry
    }

    /// Responds with a fresh observation, because Raft indexes are comparable only if read at the same time.
    async fn report(&self) -> HttpResponse {
        if let Some(begun) = self.begun.get() {
            // On timeout, report the previous observation.
            let _ = timeout(REPORTED, begun.looks.fresh()).await;
        }
        let Some(report) = self.begun.get().and_then(|begun| self.build_report(begun)) else {
            let why = self.lacks().unwrap_or_default();
            return probes::text(StatusCode::SERVICE_UNAVAILABLE, &why);
        };
        match serde_json::to_vec(&report) {
            Ok(bytes) => probes::json(bytes),
            Err(error) => probes::text(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string()),
        }
    }

    fn build_report(&self, begun: &Begun) -> Option<Report> {
        let Begun { observed, reconciler_reports, .. } = begun;
        let server = &self.pod.server;
        let served = reconciler_reports.served.borrow();
        Some(Report::from(Sources {
            server,
            observed: observed.borrow().as_ref()?,
            reconcilers: &reconciler_reports.reconcilers(),
            snapshot: begun.answered.borrow().clone(),
            operation: begun.operation.borrow().clone(),
            kept_snapshots: begun.kept_snapshots.borrow().clone(),
            served: served.get(server),
            root_token: reconciler_reports.root_token.borrow().clone(),
            key_beside_data: begun.key_beside_data,
        }))
    }
}
