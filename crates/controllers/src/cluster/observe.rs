//! Watches a cluster's workloads and combines them with the unsealers' reports into observations.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::pin::Pin;
use std::time::Duration;

use futures_util::stream::{SelectAll, Stream, StreamExt};
use jiff::SignedDuration;
use serde_json::Value;
use tokio::time::{Instant, timeout};
use vaultyard_api::report::Report;
use vaultyard_model::layout::Site;
use vaultyard_model::observed::{Observed, Probe, ProcessSeen, ServerSeen};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::ControllerStatus;
use vaultyard_model::{Cluster, ServerName, Zone};
use vaultyard_plan::spread::Spread;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::controllers::{CERTIFICATES, Controller, IMAGES};
use vaultyard_render::kubernetes::pod::ZONE;
use vaultyard_render::kubernetes::server_pod::SERVER;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::kind::{Kind, LEASE, POD, STATEFUL_SET};
use vaultyard_target_kubernetes::pods::{self, Waits};
use vaultyard_target_kubernetes::{Api, ApiError, Reference};

use super::extra_containers::ExtraContainers;
use super::nodes::Nodes;
use super::other_controller::OtherController;
use super::reports::ServerReports;
use super::revisions::{self, Pod};
use crate::leader_election::Context;
use crate::rollout::{NOT_CREATED, server_image};
use crate::{sites, volumes};

/// The maximum difference between the times that kubelet and the unsealer record for the same exit.
const SAME_EXIT: SignedDuration = SignedDuration::from_secs(3);
/// The timeout for reading a node.
const NODE_TIMEOUT: Duration = Duration::from_millis(800);

/// A watched object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Workload {
    Server(ServerName),
    /// A server's PersistentVolumeClaim.
    Claim(ServerName),
    /// The StatefulSet of the servers.
    Servers,
    Proxies,
    /// The Lease of the certificates controller.
    Certificates,
    /// The Lease of the images controller.
    Images,
}

/// A stream of workload changes.
pub(super) type Changes =
    Pin<Box<dyn Stream<Item = (Workload, Result<Option<Value>, ApiError>)> + Send>>;

/// Watches all workloads.
pub(super) fn workloads(api: &Api, names: &Names, scene: &Scene<'_>) -> SelectAll<Changes> {
    let watch = |workload: Workload, object: Reference| -> Changes {
        let changes = vaultyard_target_kubernetes::watch::watch(api.clone(), object);
        Box::pin(changes.map(move |change| (workload.clone(), change)))
    };
    let within = |kind, name: &str| Reference::within(kind, names.namespace(), name);
    let servers = scene.sites.iter().map(|site| &site.name);
    let claims = servers
        .clone()
        .map(|it| watch(Workload::Claim(it.clone()), volumes::claim(names, it.as_str())));
    let pods =
        servers.map(|server| watch(Workload::Server(server.clone()), within(POD, server.as_str())));
    let deployment = Kind::find("apps/v1", "Deployment");
    let proxies = deployment.map(|kind| watch(Workload::Proxies, within(kind, &names.proxy())));
    let set = within(STATEFUL_SET, names.stateful_set());
    let lease = |controller: &Controller| {
        Reference::within(LEASE, names.operations(), &controller.objects(names))
    };
    let others =
        [watch(Workload::Servers, set), watch(Workload::Certificates, lease(&CERTIFICATES))];
    let images = (IMAGES.wanted)(scene.cluster).then(|| watch(Workload::Images, lease(&IMAGES)));
    pods.chain(claims).chain(proxies).chain(others).chain(images).collect()
}

/// The state known from the API server, in addition to the unsealers' reports.
pub(super) struct Scene<'a> {
    pub(super) cluster: &'a Cluster,
    /// The location of each server.
    pub(super) sites: Vec<Site>,
    /// The state of the other controllers.
    pub(super) certificates: OtherController,
    pub(super) image_watch: OtherController,
    pods: BTreeMap<ServerName, Value>,
    /// The nodes whose zones have yet to be read, by server.
    unlocated: BTreeMap<ServerName, String>,
    /// The servers' StatefulSet.
    servers: Option<Value>,
    /// The image of each server.
    pub(super) images: BTreeMap<ServerName, String>,
    /// The servers whose claims are deleted as soon as their pods are.
    pub(super) terminating_volumes: BTreeSet<ServerName>,
    ready_proxies: u64,
    /// Whether all proxies are up to date and ready.
    pub(super) are_proxies_settled: bool,
}

impl<'a> Scene<'a> {
    pub(super) fn new(context: &Context, cluster: &'a Cluster) -> Result<Self, Failure> {
        let other = |row: &Controller| {
            OtherController::new(row.name, context.names.operations(), Instant::now())
        };
        Ok(Self {
            cluster,
            sites: sites::for_cluster(cluster)?,
            certificates: other(&CERTIFICATES),
            image_watch: other(&IMAGES),
            pods: BTreeMap::new(),
            unlocated: BTreeMap::new(),
            servers: None,
            images: BTreeMap::new(),
            terminating_volumes: BTreeSet::new(),
            ready_proxies: 0,
            are_proxies_settled: false,
        })
    }

    /// Waits until every watch has delivered its first result or error.
    pub(super) async fn look_once(&mut self, workloads: &mut SelectAll<Changes>) {
        let (all, mut seen) = (workloads.len(), BTreeSet::new());
        while seen.len() < all {
            let Some((workload, change)) = workloads.next().await else { return };
            seen.insert(workload.clone());
            self.take(workload, change);
        }
    }

    pub(super) fn take(&mut self, workload: Workload, change: Result<Option<Value>, ApiError>) {
        if let Err(error) = &change {
            tracing::warn!("{error}");
        }
        match (workload, change) {
            (Workload::Certificates, change) => {
                self.certificates.take(change, Instant::now(), SystemClock.now());
            }
            (Workload::Images, change) => {
                self.image_watch.take(change, Instant::now(), SystemClock.now());
            }
            (_, Err(_)) => {}
            (Workload::Proxies, Ok(now)) => {
                self.are_proxies_settled = now.as_ref().is_some_and(|it| {
                    ["replicas", "updatedReplicas", "readyReplicas"]
                        .iter()
                        .all(|count| it["status"][count] == it["spec"]["replicas"])
                });
                let ready = now.and_then(|it| it["status"]["readyReplicas"].as_u64());
                self.ready_proxies = ready.unwrap_or_default();
            }
            (Workload::Claim(server), Ok(claim)) => {
                self.terminating_volumes.remove(&server);
                self.terminating_volumes
                    .extend(claim.filter(volumes::is_terminating).map(|_| server));
            }
            (Workload::Servers, Ok(now)) => self.servers = now,
            (Workload::Server(server), Ok(None)) => {
                self.pods.remove(&server);
                self.images.remove(&server);
            }
            (Workload::Server(server), Ok(Some(pod))) => self.take_pod(server, pod),
        }
    }

    fn take_pod(&mut self, server: ServerName, pod: Value) {
        let zone = pod["metadata"]["labels"][ZONE].as_str();
        let zone = zone.and_then(|zone| Zone::new(zone).ok());
        if let Some(site) = self.sites.iter_mut().find(|site| site.name == server) {
            let node = |pod: &Value| pod["spec"]["nodeName"].as_str().map(str::to_owned);
            let is_known =
                site.zone.is_some() && self.pods.get(&server).and_then(node) == node(&pod);
            if let Some(node) = node(&pod).filter(|_| zone.is_none() && !is_known) {
                self.unlocated.insert(server.clone(), node);
            }
            site.zone = zone.or(site.zone.take());
        }
        if let Some(image) = server_image(&pod) {
            self.images.insert(server.clone(), image.to_owned());
        }
        self.pods.insert(server, pod);
    }

    /// Reads the zones of pods from their nodes. Kubernetes copies that label to a pod only from version 1.35 on.
    pub(super) async fn locate(&mut self, nodes: &Nodes) {
        for site in &mut self.sites {
            let Some(node) = self.unlocated.get(&site.name) else { continue };
            let Ok(zone) = timeout(NODE_TIMEOUT, nodes.zone(node)).await else { return };
            site.zone = zone.or(site.zone.take());
            self.unlocated.remove(&site.name);
        }
    }

    /// Returns the spread of the servers, or only of those whose pods are ready.
    pub(super) fn server_spread(&self, only_ready: bool) -> Spread {
        Spread::new(self.sites.iter().filter_map(|site| {
            let pod = self.pods.get(&site.name).filter(|it| !only_ready || pods::is_ready(it))?;
            Some((site.zone.as_ref()?.as_str(), pod["spec"]["nodeName"].as_str()?))
        }))
    }

    /// Returns the IP address of each server's pod, if it has one.
    pub(super) fn addresses(&self) -> BTreeMap<ServerName, Option<IpAddr>> {
        let address = |server| self.pods.get(server)?["status"]["podIP"].as_str()?.parse().ok();
        let sites = self.sites.iter();
        sites.map(|site| (site.name.clone(), address(&site.name))).collect()
    }

    pub(super) fn observed(&self, reported: &ServerReports, uptime: Duration) -> Observed {
        let name = &self.cluster.name;
        let servers =
            reported.iter().map(|(server, reported)| (server.clone(), self.seen(server, reported)));
        let mut seen = Observed {
            at: SystemClock.now(),
            uptime,
            servers: servers.collect(),
            peers: None,
            probe: Probe::NotTried,
            elections_won: BTreeMap::new(),
        };
        let leader = seen.leader().and_then(|leader| reported.get(leader)?.as_ref().ok());
        if let Some(leader) = leader {
            seen.peers = leader.peers(name);
            seen.probe = leader.probe(name);
        }
        seen
    }

    /// Returns the pods that are not being deleted and how they differ from the StatefulSet's template, or `None` if
    /// that is unknown. `declared` is the StatefulSet generation that matches the document.
    pub(super) fn live_pods(&self, declared: Option<i64>) -> Option<BTreeMap<ServerName, Pod>> {
        revisions::pods(self.servers.as_ref()?, declared?, &self.pods)
    }

    /// Returns the state of the extra containers at the time of this observation.
    pub(super) fn extra_containers(&self, seen: &Observed) -> ExtraContainers {
        ExtraContainers::new(self.cluster, &self.pods, seen.at)
    }

    /// Returns the generation of the StatefulSet.
    pub(super) fn generation(&self) -> Option<i64> {
        self.servers.as_ref()?["metadata"]["generation"].as_i64()
    }

    /// Combines a server's pod state with its unsealer's report.
    fn seen(&self, server: &ServerName, reported: &Result<Report, String>) -> ServerSeen {
        let pod = self.pods.get(server);
        let mut last_end = pod.and_then(|pod| pods::last_end(pod, SERVER));
        let restart = reported.as_ref().ok().and_then(|report| report.restart.as_ref());
        if let (Some(end), Some(restart)) = (&mut last_end, restart)
            && end.at.duration_since(restart.at).abs() <= SAME_EXIT
        {
            end.exit.reason = Some(restart.why.clone());
        }
        let seen = match reported {
            Ok(report) => report.seen(),
            Err(why) => ServerSeen {
                process: ProcessSeen::Elsewhere,
                health: Err(format!("cannot be observed: {why}")),
                raft: None,
                reached: true,
                last_end: None,
                free_bytes: None,
                usage: None,
            },
        };
        let is_stranded = self
            .servers
            .as_ref()
            .zip(pod)
            .is_some_and(|(set, pod)| revisions::is_stranded(set, pod));
        let process = match process(pod, seen.health.is_ok()) {
            ProcessSeen::NotStarted if is_stranded => {
                ProcessSeen::Waits("its outdated pod has not started".to_owned())
            }
            process => process,
        };
        ServerSeen { process, last_end, ..seen }
    }

    pub(super) fn proxy(&self) -> ControllerStatus {
        let ready = self.ready_proxies > 0;
        let last_error = (!ready).then(|| "no proxy is ready".to_owned());
        ControllerStatus { name: "proxy", ready, last_success: None, last_error }
    }
}

/// Returns the state of a server's process from its pod. A server that has just responded counts as running, whatever
/// the API server reports.
fn process(pod: Option<&Value>, answers: bool) -> ProcessSeen {
    let Some(pod) = pod else {
        return ProcessSeen::Waits(NOT_CREATED.to_owned());
    };
    let in_words = |waits: Waits| ProcessSeen::Waits(format!("its pod {waits}"));
    match (pods::process(pod, SERVER), pods::waits(pod, &[])) {
        // The pod is terminating, so its responses do not describe its replacement.
        (_, Some(waits @ Waits::Deleted)) => in_words(waits),
        _ if answers => ProcessSeen::Elsewhere,
        // It is not known yet whether the server runs.
        (ProcessSeen::NotStarted, Some(Waits::Starting | Waits::NotReady { .. })) => {
            ProcessSeen::NotStarted
        }
        (ProcessSeen::NotStarted, Some(waits)) => in_words(waits),
        // The restart count covers the pod's whole life, so it matters only in a crash loop.
        (ProcessSeen::Ended { exit, at, again, .. }, waits) if !crashes(waits.as_ref()) => {
            ProcessSeen::Ended { exit, at, again, times: 1 }
        }
        (process, _) => process,
    }
}

/// Returns whether the server container is in `CrashLoopBackOff`.
fn crashes(waits: Option<&Waits>) -> bool {
    matches!(waits, Some(Waits::Crashes { container, .. }) if container == SERVER)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns a pod whose server container has this state and restart count.
    fn pod(state: Value, restarts: u64) -> Value {
        let ended = json!({"terminated": {"exitCode": 1, "finishedAt": "2026-11-29T22:56:20Z"}});
        json!({"metadata": {"name": "vault-1"}, "status": {"containerStatuses": [
            {"name": SERVER, "ready": false, "state": state, "lastState": ended,
             "restartCount": restarts},
        ]}})
    }

    fn times(pod: &Value) -> Option<u32> {
        match process(Some(pod), false) {
            ProcessSeen::Ended { times, .. } => Some(times),
            _ => None,
        }
    }

    #[test]
    fn a_restarting_server_is_not_treated_as_unable_to_run() {
        let ended = json!({"terminated": {"exitCode": 137, "finishedAt": "2026-11-29T22:56:20Z"}});
        assert_eq!(times(&pod(ended, 4)), Some(1));
        let waits = |reason: &str| json!({"waiting": {"reason": reason}});
        assert_eq!(times(&pod(waits("CrashLoopBackOff"), 4)), Some(5));
        let mut first = pod(waits("ContainerCreating"), 0);
        first["status"]["containerStatuses"][0]["lastState"] = json!({});
        assert_eq!(process(Some(&first), false), ProcessSeen::NotStarted);
        first["status"]["containerStatuses"][0]["state"] = waits("ImagePullBackOff");
        assert!(matches!(process(Some(&first), false), ProcessSeen::Waits(_)));
    }

    #[test]
    fn a_responding_server_is_running_unless_its_pod_is_terminating() {
        let mut pod = pod(json!({"waiting": {"reason": "CrashLoopBackOff"}}), 2);
        assert_eq!(process(Some(&pod), true), ProcessSeen::Elsewhere);
        pod["metadata"]["deletionTimestamp"] = json!("2026-11-29T22:56:20Z");
        let goes = ProcessSeen::Waits("its pod is being deleted".to_owned());
        assert_eq!(process(Some(&pod), true), goes);
    }
}
