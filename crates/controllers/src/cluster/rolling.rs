//! Replaces server pods one at a time by evicting them, so that the StatefulSet recreates them from its template.
//! Before the leader's pod stops, its unsealer hands over leadership while the proxies hold requests.

mod hazards;
pub mod points;
mod port;

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};

use points::Pointed;
use port::PodRollout;
use serde_json::Value;
use tokio::sync::watch;
use vaultyard_api::object::VaultCluster;
use vaultyard_api::report::{self, AskedSnapshot};
use vaultyard_engine::reconcile_loop;
use vaultyard_engine::rollout::Roller;
use vaultyard_model::observed::Observed;
use vaultyard_model::port::reconciler::Report;
use vaultyard_model::{Cluster, ServerName, Version};
use vaultyard_plan::audit::removal_hold;
use vaultyard_plan::holds::{Hold, Holds};
use vaultyard_plan::reconcilers::{ASKED_SNAPSHOTS, AUDIT, ROLLOUT};
use vaultyard_runtime::faults;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use super::nodes::Nodes;
use super::reports::ServerReports;
use super::revisions::Pod;
use super::{MANAGER, Membership, status};
use crate::declared::wants_snapshot;
use crate::leader_election::Context;
use crate::leaving::LEFT;
use crate::{membership, rollback, version_change};

/// One observation of the server pods.
#[derive(Debug, Clone, PartialEq)]
struct Pods {
    /// The pods that are not being deleted, and how they differ from the template.
    stay: BTreeMap<ServerName, Pod>,
    /// Why no pod may be replaced.
    blocking_error: Option<String>,
    /// Why servers may not be removed.
    removal_holds: BTreeMap<ServerName, String>,
    leader_address: Option<IpAddr>,
    /// The expected number of servers.
    servers: usize,
    /// The version of each server, and of the leader.
    versions: BTreeMap<ServerName, Version>,
    leads: Option<Version>,
    /// The requested snapshots, and why none can be taken.
    snapshots: Vec<AskedSnapshot>,
    no_snapshot: Option<String>,
    /// The Raft members, as reported by the leader.
    members: Option<BTreeSet<ServerName>>,
    /// The servers that have left permanently, and those that do not respond.
    left: BTreeSet<ServerName>,
    silent: BTreeSet<ServerName>,
}

/// The handle that feeds observations to a rollout and reads its progress.
pub(super) struct Rolling {
    observed: watch::Sender<Option<Observed>>,
    pods: watch::Sender<Option<Pods>>,
    report: watch::Receiver<Report>,
}

/// Returns the rollout of the current document, and the future that drives it.
pub(super) fn begin(
    context: &Context,
    cluster: &Cluster,
    object: &ClusterObject,
    declared: &Value,
    membership: Membership,
    beside: status::Beside<'_>,
) -> (Rolling, impl Future<Output = ()> + use<>) {
    let (observed, looks) = watch::channel(None);
    let (pods, of_pods) = watch::channel(None);
    let (publish, report) = watch::channel(Report::default());
    let view = VaultCluster::new(declared);
    let port = PodRollout {
        api: context.api.clone(),
        nodes: Nodes::new(context.api.clone(), context.names.clone()),
        names: context.names.clone(),
        software: cluster.servers.software,
        version: cluster.servers.version.clone(),
        servers: membership::desired(declared, cluster),
        declared_replicas: cluster.servers.replicas.count(),
        current_replicas: membership.servers,
        comes: membership.runs > membership.servers,
        generation: view.generation.unwrap_or_default(),
        wants_snapshot: cluster.servers.bucket.is_none()
            && wants_snapshot(declared, &cluster.servers.version),
        rollback: rollback::requested(declared, cluster),
        pods: of_pods.clone(),
        object: object.clone(),
        change: Mutex::new(version_change::read(declared)),
        asked: Mutex::new(view.status().snapshot_asked.into_option()),
    };
    let port = Pointed { pods: port, faults: faults::hook() };
    // The rollout must not resume before the objects are applied again, which restarts it.
    let pause = beside.holds.pause.clone().filter(|_| beside.paused);
    let holds = Holds { pause: pause.map(|it| Hold { until: None, ..it }), ..beside.holds.clone() };
    let roller = Roller::new(Arc::new(port), looks).with_holds(watch::channel(holds).1);
    let roller = match status::frozen(declared) {
        Some(why) => roller.frozen(why),
        None if membership.resumes => roller.resuming(),
        None => roller,
    };
    let roller = Box::new(roller);
    let work = async move {
        let mut of_pods = of_pods;
        // Wait for the first observation, or the first reconcile would only report that there is none.
        of_pods.wait_for(Option::is_some).await.ok();
        let (clock, never) = (Arc::new(SystemClock), watch::channel(false).1);
        reconcile_loop::keep(ROLLOUT.name, roller, of_pods, publish, clock, never).await;
    };
    (Rolling { observed, pods, report }, work)
}

impl Rolling {
    /// Publishes an observation. If the pods are unknown, their last state is retained and none is replaced.
    pub(super) fn look(
        &self,
        reported: &ServerReports,
        observed: &Observed,
        stay: Option<BTreeMap<ServerName, Pod>>,
        blocking_error: Option<String>,
        leader_address: Option<IpAddr>,
    ) {
        // Publish this first: a reader that sees a pod terminating must also see that its server is unavailable.
        self.observed.send_replace(Some(observed.clone()));
        self.pods.send_if_modified(|last| {
            let before = last.as_ref().map(|last| last.stay.clone());
            let put_back = || "the StatefulSet does not match the document".to_owned();
            let blocking_error = if stay.is_some() { blocking_error } else { Some(put_back()) };
            let next = stay
                .or(before)
                .map(|it| Pods::new(reported, observed, it, blocking_error, leader_address));
            let news = *last != next;
            *last = next;
            news
        });
    }

    /// Returns the progress, or `None` while the pods are unknown.
    pub(super) fn report(&self) -> Option<Report> {
        self.pods.borrow().is_some().then(|| self.report.borrow().clone())
    }
}

impl Pods {
    fn new(
        reported: &ServerReports,
        observed: &Observed,
        stay: BTreeMap<ServerName, Pod>,
        blocking_error: Option<String>,
        leader_address: Option<IpAddr>,
    ) -> Self {
        let versions = observed.servers.iter();
        let versions: BTreeMap<_, _> = versions
            .filter_map(|(server, seen)| Some((server.clone(), seen.version()?.clone())))
            .collect();
        let leader = observed.leader();
        let answered = |(server, reported): (&ServerName, &Result<report::Report, String>)| {
            let answered = reported.as_ref().ok()?.snapshot.clone()?;
            // The snapshot is stored on that server's volume.
            Some(AskedSnapshot { name: format!("{server}/{}", answered.name), ..answered })
        };
        let hold = |(server, report): (&ServerName, &Result<report::Report, String>)| {
            let problem = report.as_ref().ok()?.reconcilers.report_for(&AUDIT).waiting?;
            Some((server.clone(), removal_hold(problem)?))
        };
        let of_leader = leader.and_then(|leader| reported.get(leader)?.as_ref().ok());
        Self {
            stay,
            blocking_error,
            removal_holds: reported.iter().filter_map(hold).collect(),
            leader_address,
            servers: observed.servers.len(),
            leads: leader.and_then(|leader| versions.get(leader).cloned()),
            versions,
            snapshots: reported.iter().filter_map(answered).collect(),
            no_snapshot: of_leader.and_then(no_snapshot),
            members: observed
                .peers
                .as_ref()
                .map(|peers| peers.iter().map(|peer| peer.server.clone()).collect()),
            left: those(reported, |error| error == LEFT),
            silent: those(reported, |error| error != LEFT),
        }
    }
}

/// Returns the servers whose report failed with an error that matches `because`.
fn those(reported: &ServerReports, because: impl Fn(&str) -> bool) -> BTreeSet<ServerName> {
    let of_them = |reported: &Result<report::Report, String>| {
        reported.as_ref().is_err_and(|error| because(error))
    };
    reported
        .iter()
        .filter(|(_, reported)| of_them(reported))
        .map(|(server, _)| server.clone())
        .collect()
}

/// Returns why this unsealer cannot take a snapshot.
fn no_snapshot(report: &report::Report) -> Option<String> {
    let Report { waiting, begun, .. } = report.reconcilers.report_for(&ASKED_SNAPSHOTS);
    let earlier = "the leader's unsealer does not take snapshots and may be an older Vaultyard version; run `up` with the old document and the new --image first";
    waiting.map(|waiting| waiting.reason).or_else(|| (!begun).then(|| earlier.to_owned()))
}
