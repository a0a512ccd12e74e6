//! Polls a cluster and writes the `VaultCluster` status from the unsealers' reports, the pods and the Lease of the
//! certificates controller.

use std::convert::Infallible;
use std::time::Duration;

use futures_util::stream::StreamExt;
use serde_json::Value;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use update_status::LastStatus;
use vaultyard_api::Condition;
use vaultyard_api::object::Field::{Absent, Valid};
use vaultyard_api::object::{ClusterStatus, TimedCondition, VaultCluster};
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::reconciler::{Report, Waiting};
use vaultyard_model::status::{ConditionType, Phase};
use vaultyard_plan::history::History;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::reconcilers::KEY_CHECK;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::ApiError;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::event::Recorder;

use super::build_status::{self, Sources};
use super::nodes::Nodes;
use super::observe::{self, Scene};
use super::operations::Operations;
use super::rolling::{self, Rolling};
use super::{MANAGER, Membership, reports};
use crate::error::ControllerError;
use crate::leader_election::Context;
use crate::sites;

mod update_status;

pub(super) use update_status::frozen;

/// The poll intervals while the cluster is ready, and while it is changing.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
const BUSY: Duration = Duration::from_millis(200);
/// How long the first status waits for every watch to deliver, and then for the first rollout report.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(2);

/// Writes why a `VaultCluster` was rejected when no earlier document is in effect.
pub(super) async fn refused(
    object: &ClusterObject,
    declared: &Value,
    why: &str,
) -> Result<(), ApiError> {
    let VaultCluster { name, generation, .. } = VaultCluster::new(declared);
    let condition = |kind: ConditionType, status: &str| {
        let (reason, message) = ("Refused".to_owned(), why.to_owned());
        let condition = Condition {
            kind: kind.name().into(),
            status: status.into(),
            reason,
            message,
            remedy: None,
        };
        Valid(TimedCondition { condition, last_transition_time: Absent })
    };
    let status = ClusterStatus {
        name: name.map(str::to_owned).into(),
        target: Valid("kubernetes".to_owned()),
        phase: Valid(Phase::Failed.as_str().to_owned()),
        reason: Valid(why.to_owned()),
        address: Valid(String::new()),
        servers: Valid(Vec::new()),
        controllers: Valid(Vec::new()),
        conditions: Valid(vec![
            condition(ConditionType::Ready, "False"),
            condition(ConditionType::Stalled, "True"),
        ]),
        observed_generation: generation.into(),
        ..Default::default()
    };
    object.patch_status(MANAGER, &status.to_patch()).await.map(drop)
}

/// The inputs of the status other than observations.
#[derive(Clone, Copy)]
pub(super) struct Beside<'a> {
    /// Whether the user has stopped the cluster.
    pub(super) stopped: bool,
    /// Whether the proxies are stopped for a restore.
    pub(super) clients_blocked: bool,
    /// The seal and the pause.
    pub(super) holds: &'a Holds,
    /// Whether the objects are left as they are.
    pub(super) paused: bool,
    /// Whether a new document waits for the end of the pause.
    pub(super) deferred: bool,
    /// Why the document was rejected.
    pub(super) refused: Option<&'a str>,
    /// The last drift correction.
    pub(super) drift: &'a watch::Sender<Option<String>>,
    /// Why optional objects cannot be applied, or `None` if the document declares none.
    pub(super) optional: &'a watch::Sender<Option<Vec<String>>>,
    /// The StatefulSet generation that matches the document.
    pub(super) servers: &'a watch::Sender<Option<i64>>,
    /// Records status changes as events.
    pub(super) events: &'a Recorder,
}

/// Observes the cluster, drives the rollout and writes the status until the future is dropped.
pub(super) async fn keep(
    context: &Context,
    cluster: &Cluster,
    object: &ClusterObject,
    declared: &Value,
    membership: Membership,
    beside: Beside<'_>,
) -> Result<Infallible, Failure> {
    let (rolling, work) = rolling::begin(context, cluster, object, declared, membership, beside);
    let resized = cluster.with_replicas(membership.servers);
    tokio::select! {
        () = work => Err(ControllerError::Fault("the rollout").failed()),
        failure = look(context, &resized, object, declared, beside, &rolling) => failure,
    }
}

async fn look(
    context: &Context,
    cluster: &Cluster,
    object: &ClusterObject,
    declared: &Value,
    beside: Beside<'_>,
    rolling: &Rolling,
) -> Result<Infallible, Failure> {
    let began = Instant::now();
    let mut scene = Scene::new(context, cluster)?;
    let nodes = Nodes::new(context.api.clone(), context.names.clone());
    let phase = VaultCluster::new(declared).status().phase();
    let in_service = matches!(phase, Some(Phase::Ready | Phase::Degraded | Phase::Upgrading));
    let mut history = History { in_service, ..History::default() };
    let mut written = LastStatus::new(declared);
    let mut operations = Operations::new(declared);
    let mut proxies = super::proxies::ProxyPlacement::new(context);
    let mut workloads = observe::workloads(&context.api, &context.names, &scene);
    timeout(STARTUP_TIMEOUT, scene.look_once(&mut workloads)).await.ok();
    let until = Instant::now() + STARTUP_TIMEOUT;
    loop {
        scene.locate(&nodes).await;
        let reported = reports::all(scene.addresses()).await;
        operations.write(object, &reported).await;
        let seen = scene.observed(&reported, began.elapsed());
        history = history.after(&seen);
        let keys = build_status::leader_report(&reported, &seen, &KEY_CHECK)
            .waiting
            .map(|lost| lost.reason);
        // During a pause, the StatefulSet need not match the document.
        let template = if beside.paused { scene.generation() } else { *beside.servers.borrow() };
        // A stopped cluster is not rolled out.
        let pods = (!beside.stopped).then(|| scene.live_pods(template)).flatten();
        // An extra container must not prevent a replacement that restores service.
        let extras = pods.as_ref().filter(|_| seen.serves());
        let extras = extras.and_then(|pods| scene.extra_containers(&seen).rollout_hold(pods));
        let leader = seen.leader().and_then(|it| scene.addresses().remove(it)?);
        rolling.look(&reported, &seen, pods, keys.or(extras), leader);
        let rollout = rolling.report();
        let frozen = rollout.as_ref().filter(|report| report.begun).map(|report| {
            let stuck = report.waiting.as_ref().filter(|waiting| waiting.stuck);
            stuck.map(|waiting| waiting.reason.clone())
        });
        let known = beside.stopped || rollout.as_ref().is_some_and(|report| report.begun);
        let mut pause = BUSY;
        // A status without the rollout state could wrongly report readiness.
        if known || Instant::now() > until {
            let mut status = build_status::status(Sources {
                cluster,
                url: sites::url(&context.names),
                scene: &scene,
                reported: &reported,
                seen: &seen,
                history: &history,
                rollout: (!beside.stopped).then(|| rollout.unwrap_or_else(|| not_known(context))),
                blocking_error: context.blocking_error.get(),
                beside,
            });
            status
                .conditions
                .extend(proxies.reconcile(context, &scene, !beside.paused && seen.serves()).await);
            history = history.after_phase(status.phase, false);
            let now = SystemClock.now();
            context.status.send_replace(Some(status.clone()));
            if let Some(news) = written.write(object, &status, frozen, now).await {
                beside.events.publish(news.severity, &news.reason, &news.message, now).await;
            }
            if status.phase == Phase::Ready {
                pause = IDLE_INTERVAL;
            }
        }
        let next = Instant::now() + pause;
        loop {
            tokio::select! {
                changed = workloads.next() => {
                    let ended = || ControllerError::TaskEnded("the pod watch").failed();
                    let (workload, change) = changed.ok_or_else(ended)?;
                    scene.take(workload, change);
                }
                () = tokio::time::sleep_until(next) => break,
            }
        }
    }
}

/// Returns the report for an unknown rollout state. It counts as stuck if the objects cannot be reconciled.
fn not_known(context: &Context) -> Report {
    let error = context.blocking_error.get();
    let stuck = error.is_some();
    let reason = error.unwrap_or("it is not known yet which servers are up to date".to_owned());
    let waiting = Some(Waiting { reason, stuck });
    Report { waiting, begun: true, ..Report::default() }
}
