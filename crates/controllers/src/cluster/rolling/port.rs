//! Evicts server pods, after requesting a snapshot from the leader's unsealer.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use futures_util::StreamExt;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::info;
use vaultyard_api::object::{ClusterStatus, Field};
use vaultyard_api::report::AskedSnapshot;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::HostError;
use vaultyard_model::port::rollout::{Rollout, RolloutPosition, Stale, VersionChange};
use vaultyard_model::{ServerName, Software, Version};
use vaultyard_plan::operation::Operation;
use vaultyard_plan::versions;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::POD;
use vaultyard_target_kubernetes::watch::watch as watch_object;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use super::{MANAGER, Pods, hazards};
use crate::cluster::nodes::Nodes;
use crate::snapshots::{bound_in, question};
use crate::{membership, version_change};

/// The timeout for a new pod to get an address, and the usual maximum delay until its DNS record appears.
const COMES: Duration = Duration::from_secs(60);
const NAMED: Duration = Duration::from_secs(2);
/// How long a server may take to leave, and how long it must be unresponsive to count as permanently down. An
/// unsealer restart takes less than that.
const LEAVES: Duration = Duration::from_secs(60);
const GONE: Duration = Duration::from_secs(20);
/// How long to retry an eviction, and how often. The PodDisruptionBudget counts a server as ready only after kubelet's
/// next probe, which runs every second.
const COUNTED: Duration = Duration::from_secs(3);
const SOON: Duration = Duration::from_millis(100);
/// The timeout for the leader to take a snapshot.
const SNAPSHOT: Duration = Duration::from_secs(60);

/// The rollout port for server pods.
pub(super) struct PodRollout {
    pub(super) api: Api,
    pub(super) names: Names,
    /// Checks whether a pod could be rescheduled on its node.
    pub(super) nodes: Nodes,
    pub(super) software: Software,
    /// The desired version and servers.
    pub(super) version: Version,
    pub(super) servers: BTreeSet<ServerName>,
    /// The number of servers in the document, which may no longer include a joining one.
    pub(super) declared_replicas: u8,
    /// The current number of servers, and whether another is joining.
    pub(super) current_replicas: u8,
    pub(super) comes: bool,
    pub(super) generation: u64,
    /// Whether to take a snapshot before a version change.
    pub(super) wants_snapshot: bool,
    /// The rollback in progress, which is complete once the leader runs the declared version.
    pub(super) rollback: Option<Restore>,
    /// The last observation.
    pub(super) pods: watch::Receiver<Option<Pods>>,
    /// The object that records version changes.
    pub(super) object: ClusterObject,
    /// The current or most recent version change.
    pub(super) change: Mutex<Option<VersionChange>>,
    /// The pending snapshot request in the status.
    pub(super) asked: Mutex<Option<String>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl PodRollout {
    fn pods(&self, what: &str) -> Result<Pods, HostError> {
        let not_seen = || refused(what, "not all pods have been observed yet");
        self.pods.borrow().clone().ok_or_else(not_seen)
    }

    /// Returns the change to the declared version, if any.
    fn change(&self) -> Option<VersionChange> {
        let change = lock(&self.change).clone();
        change.filter(|change| change.towards == self.version)
    }

    async fn keep(&self, what: &str, change: VersionChange) -> Result<(), HostError> {
        let status = ClusterStatus {
            version_change: Field::Valid(version_change::write(&change)),
            snapshot_asked: Field::Null,
            ..Default::default()
        };
        let kept = self.object.patch_status(MANAGER, &status.to_patch()).await;
        kept.map_err(|error| refused(what, &error.to_string()))?;
        *lock(&self.change) = Some(change);
        *lock(&self.asked) = None;
        Ok(())
    }

    /// Requests a snapshot, unless the same request is pending, and returns the request. `bound` is reused if intact.
    async fn ask(&self, what: &str, bound: Option<&str>) -> Result<String, HostError> {
        let asked = lock(&self.asked).clone();
        if let Some(asked) = asked.filter(|asked| bound_in(asked) == bound) {
            return Ok(asked);
        }
        let asked = question(SystemClock.now(), bound);
        let put = self.set_request(Some(asked.clone())).await;
        put.map_err(|error| refused(what, &error.to_string()))?;
        Ok(asked)
    }

    /// Withdraws the pending snapshot request.
    async fn ask_no_more(&self) -> Result<(), HostError> {
        if lock(&self.asked).is_none() {
            return Ok(());
        }
        let withdrawn = self.set_request(None).await;
        withdrawn.map_err(|error| refused("withdraw the snapshot request", &error.to_string()))
    }

    /// Writes or removes the snapshot request in the status.
    async fn set_request(&self, asked: Option<String>) -> Result<(), ApiError> {
        let status = ClusterStatus { snapshot_asked: asked.clone().into(), ..Default::default() };
        self.object.patch_status(MANAGER, &status.to_patch()).await?;
        *lock(&self.asked) = asked;
        Ok(())
    }

    /// Replaces the rollback snapshot if it was truncated, swapped or removed, while the leader still runs the old
    /// version. After that, the snapshot is the only way to roll back.
    async fn keep_rollback_path(&self, what: &str) -> Result<(), HostError> {
        let Some(change) = self.change().filter(|change| !change.led) else { return Ok(()) };
        let Some(bound) = &change.snapshot else { return Ok(()) };
        let AskedSnapshot { name, taken, .. } = self.answered(what, Some(bound)).await?;
        if name == *bound {
            return Ok(());
        }
        info!(lost = bound, snapshot = %name, "replaced the rollback snapshot");
        self.keep(what, VersionChange { snapshot: Some(name), taken, ..change }).await
    }

    /// Records that the new version has become the leader. From then on, a rollback requires the snapshot.
    async fn note_led(&self) -> Result<(), HostError> {
        match self.change().filter(|change| !change.led) {
            Some(change) => {
                let led = VersionChange { led: true, ..change };
                self.keep("record that the leader runs the new version", led).await
            }
            None => Ok(()),
        }
    }

    /// Evicts this pod as soon as the PodDisruptionBudget allows it.
    async fn evict(&self, pod: &Reference, uid: &str) -> Result<(), ApiError> {
        let began = Instant::now();
        loop {
            let evicted = self.api.evict(pod, uid).await;
            let kept = evicted.as_ref().is_err_and(|it| matches!(it.reason, Reason::Budget { .. }));
            if !kept || began.elapsed() > COUNTED {
                return evicted;
            }
            sleep(SOON).await;
        }
    }

    /// Waits until this server's pod has an IP address.
    async fn has_an_address(&self, server: &ServerName) {
        let pod = Reference::within(POD, self.names.namespace(), server.as_str());
        let mut changes = std::pin::pin!(watch_object(self.api.clone(), pod));
        while let Some(change) = changes.next().await {
            let pod = change.ok().flatten();
            if pod.is_some_and(|pod| pod["status"]["podIP"].is_string()) {
                return;
            }
        }
    }

    /// Returns whether the server has left Raft and its data is removed or unreachable.
    async fn has_left(&self, server: &ServerName, is_member: bool) -> bool {
        let is_out = |pods: &Pods| pods.members.as_ref().is_some_and(|it| !it.contains(server));
        let is_gone = |pods: &Pods| !is_member || pods.left.contains(server);
        let mut pods = self.pods.clone();
        let left =
            pods.wait_for(|pods| pods.as_ref().is_some_and(|pods| is_out(pods) && is_gone(pods)));
        if matches!(timeout(LEAVES, left).await, Ok(Ok(_))) {
            return true;
        }
        let mut pods = self.pods.clone();
        let reported = pods.wait_for(|pods| {
            pods.as_ref().is_some_and(|pods| !is_out(pods) || !pods.silent.contains(server))
        });
        timeout(GONE, reported).await.is_err()
    }

    /// Requests a snapshot from the leader, unless `bound` is intact.
    async fn answered(&self, what: &str, bound: Option<&str>) -> Result<AskedSnapshot, HostError> {
        let asked = self.ask(what, bound).await?;
        if let Some(answered) = self.answer(&asked).await {
            return Ok(answered);
        }
        let why = self.pods(what)?.no_snapshot;
        let late = || format!("the leader did not provide a snapshot within {SNAPSHOT:?}");
        Err(refused(what, &why.unwrap_or_else(late)))
    }

    /// Waits for the leader's response to this snapshot request.
    async fn answer(&self, asked: &str) -> Option<AskedSnapshot> {
        let find = |pods: &Option<Pods>| {
            let mut answers = pods.iter().flat_map(|pods| &pods.snapshots);
            answers.find(|answer| answer.asked == asked).cloned()
        };
        let mut pods = self.pods.clone();
        let answered = timeout(SNAPSHOT, pods.wait_for(|pods| find(pods).is_some())).await;
        find(&*answered.ok()?.ok()?)
    }
}

#[async_trait]
impl Rollout for PodRollout {
    async fn position(&self) -> Result<RolloutPosition, HostError> {
        let pods = self.pods("determine which pods are up to date")?;
        if pods.leads.as_ref() == Some(&self.version) {
            if let Some(rollback) = self.rollback.as_ref().filter(|_| self.change().is_none()) {
                self.keep("record the rollback", rollback.record(None, SystemClock.now())).await?;
            }
            self.note_led().await?;
        }
        let barred =
            pods.leads.and_then(|leads| versions::barred(self.software, &leads, &self.version));
        let last = lock(&self.change).clone();
        let unfit = versions::unfit(self.software, last.as_ref(), pods.versions.iter());
        let others = pods.stay.values().filter(|pod| pod.stale == Some(Stale::Version)).count();
        let begun = others < pods.servers;
        if others == 0 {
            self.ask_no_more().await?;
        }
        Ok(RolloutPosition {
            generation: self.generation,
            version: self.version.clone(),
            servers: self.servers.clone(),
            snapshot: self
                .change()
                .is_some_and(|it| it.covers(begun, self.wants_snapshot, SystemClock.now())),
            unfit,
            stale: pods.stay.into_iter().filter_map(|(it, pod)| Some((it, pod.stale?))).collect(),
            blocking_error: pods.blocking_error.or(barred),
        })
    }

    async fn take_snapshot(&self) -> Result<(), HostError> {
        const WHAT: &str = "take a snapshot before the rollout";
        let pods = self.pods(WHAT)?;
        let (snapshot, taken) = if self.wants_snapshot {
            let AskedSnapshot { name, taken, .. } = self.answered(WHAT, None).await?;
            info!(snapshot = %name, "recorded the rollback snapshot");
            (Some(name), taken)
        } else {
            info!("skipping the snapshot before the version change");
            (None, SystemClock.now())
        };
        let from = pods.versions.into_values().filter(|version| *version != self.version);
        let (from, towards) = (from.collect(), self.version.clone());
        // Data that a leader of that version has already written remains.
        let led = self.change().is_some_and(|change| change.led);
        self.keep(WHAT, VersionChange { from, towards, snapshot, taken, led }).await
    }

    /// Evicts the server's pod. Its unsealer checks for leadership at termination, because the leader may change.
    async fn replace(
        &self,
        server: &ServerName,
        leads: bool,
        _: &Version,
    ) -> Result<(), HostError> {
        let what = format!("replace {server}");
        let pods = self.pods(&what)?;
        let pod = pods.stay.get(server).ok_or_else(|| refused(&what, "its pod is terminating"))?;
        if let Some(node) = &pod.node
            && let Some(why) = self.nodes.in_the_way(server, node).await
        {
            return Err(refused(&what, &why));
        }
        let hazards = hazards::observe(&self.api, &self.names, server, pods.leader_address).await;
        if let Some(reason) =
            Operation::Apply.first_obstacle(hazards.map_err(|it| refused(&what, &it.to_string()))?)
        {
            return Err(refused(&what, &reason));
        }
        if leads {
            self.keep_rollback_path(&what).await?;
            self.note_led().await?;
        }
        let object = Reference::within(POD, self.names.namespace(), server.as_str());
        self.evict(&object, &pod.uid).await.map_err(|error| refused(&what, &error.to_string()))
    }

    /// Marks the server as joining, which scales up the StatefulSet. Counts it as a member once its pod resolves in
    /// DNS.
    async fn add(&self, server: &ServerName) -> Result<(), HostError> {
        let what = format!("add {server}");
        if server.ordinal() != self.current_replicas {
            return Err(refused(&what, "it does not have the next ordinal"));
        }
        let status = if !self.comes {
            membership::comes(server)
        } else if timeout(COMES, self.has_an_address(server)).await.is_ok() {
            sleep(NAMED).await;
            membership::replicas_patch(self.current_replicas + 1)
        } else if server.ordinal() >= self.declared_replicas {
            info!(%server, "cancelled the addition of a server whose pod did not start");
            membership::replicas_patch(self.current_replicas)
        } else {
            return Err(refused(&what, "its pod has no address yet"));
        };
        let noted = self.object.patch_status(MANAGER, &status).await;
        noted.map(drop).map_err(|error| refused(&what, &error.to_string()))
    }

    /// Marks the server as leaving. The unsealers then remove it from Raft and delete its data, unless its pod is
    /// permanently down.
    async fn remove(&self, server: &ServerName) -> Result<(), HostError> {
        let what = format!("remove {server}");
        let failed = |error: ApiError| refused(&what, &error.to_string());
        let is_member = server.ordinal() < self.current_replicas;
        if is_member && server.ordinal() + 1 != self.current_replicas {
            return Err(refused(&what, "it does not have the highest ordinal"));
        }
        if let Some(reason) = self.pods(&what)?.removal_holds.get(server) {
            return Err(refused(&what, reason));
        }
        let leaves = membership::leaves(server, self.generation);
        self.object.patch_status(MANAGER, &leaves).await.map_err(failed)?;
        // A server outside the current count exists only in the Raft configuration.
        if !self.has_left(server, is_member).await {
            return Err(refused(&what, "it has not left yet"));
        }
        let patch = membership::replicas_patch(server.ordinal().min(self.current_replicas));
        self.object.patch_status(MANAGER, &patch).await.map(drop).map_err(failed)
    }

    /// Does nothing, because the StatefulSet tracks each pod's revision.
    async fn note_well(&self, _: &ServerName) -> Result<(), HostError> {
        Ok(())
    }
}

fn refused(what: &str, why: &str) -> HostError {
    HostError { what: what.to_owned(), why: why.to_owned() }
}
