//! Replaces, adds and removes local servers, one at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::watch;
use tokio::time::timeout;
use tracing::{info, warn};
use vaultyard_audit::Deliveries;
use vaultyard_engine::departure::stays_out;
use vaultyard_engine::supervisor::Supervised;
use vaultyard_keys::fault::FaultHook;
use vaultyard_model::cluster::Servers;
use vaultyard_model::observed::{Observed, ProcessSeen, ServerSeen};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::{Host, HostError, Signal};
use vaultyard_model::port::reconciler::Report;
use vaultyard_model::port::rollout::{Rollout, RolloutPosition, VersionChange};
use vaultyard_model::port::server::Operator;
use vaultyard_model::{Cluster, ServerName, Version, chain};
use vaultyard_plan::audit::removal_hold;
use vaultyard_plan::operation::{Hazard, Operation};
use vaultyard_plan::shutdown::{HandOver, hand_over};
use vaultyard_plan::versions;
use vaultyard_proxy::Handle;
use vaultyard_runtime::faults::around;
use vaultyard_runtime::key_store::verifier::KeyVerifier;
use vaultyard_runtime::snapshots::Moment;
use vaultyard_target_local::LocalLauncher;

use super::assemble::channels::DesiredServers;
use super::keys::KeyStorage;
use super::members::Members;
use super::state::LocalState;
use super::{removed, snapshots};

/// The timeout for draining the proxy.
const IN_FLIGHT: Duration = Duration::from_secs(10);
/// The timeout for a fresh observation of all servers.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The timeout for confirming that a stopped server stays out of raft.
const STAYS_OUT: Duration = Duration::from_secs(60);
/// The timeout for the per-server reconcilers to finish their round and be restarted.
const SCALE_TIMEOUT: Duration = Duration::from_secs(60);
const WHY: &str = "the document changed";

/// The named steps of an upgrade or scaling, in order. Each has two fault points: `rollout/STEP/before` and
/// `rollout/STEP/after`.
#[cfg(feature = "fault-injection")]
pub const STEPS: [&str; 6] = ["take-snapshot", "drain", "renew", "remove-peer", "remove", "add"];

/// The [`Rollout`] port for local servers.
pub(crate) struct LocalRollout {
    /// Starts servers with their previous or the declared release.
    pub(crate) launcher: Arc<LocalLauncher>,
    /// The current servers.
    pub(crate) members: watch::Receiver<Members>,
    /// Vaultyard's own authenticated access to the cluster.
    pub(crate) operator: Arc<dyn Operator>,
    /// The proxy, which holds requests during a leader change.
    pub(crate) proxy: Handle,
    /// The key storage, and the report of the key check.
    pub(crate) key_storage: (KeyStorage, watch::Receiver<Report>),
    pub(crate) key_verifier: Arc<KeyVerifier>,
    pub(crate) audit: Deliveries,
    /// The latest observation.
    pub(crate) observed: watch::Receiver<Option<Observed>>,
    /// The declared cluster.
    pub(crate) cluster: watch::Receiver<Cluster>,
    /// Publishes the desired number of servers.
    pub(crate) desired_servers: watch::Sender<DesiredServers>,
    /// The target version whose pre-upgrade snapshot is skipped.
    pub(crate) without_snapshot: watch::Receiver<Option<Version>>,
    /// The number of times a document was applied.
    pub(crate) generation: watch::Receiver<u64>,
    /// The clock.
    pub(crate) clock: Arc<dyn Clock>,
    /// The fault injection hook.
    pub(crate) faults: Arc<dyn FaultHook>,
}

#[async_trait]
impl Rollout for LocalRollout {
    async fn position(&self) -> Result<RolloutPosition, HostError> {
        let failed = |error: &dyn Error| refused("read the servers' release records", chain(error));
        let generation = *self.generation.borrow();
        let (version, stale) = self.launcher.rollout_state().map_err(|error| failed(&error))?;
        let last = self.last_change()?;
        let change = last.clone().filter(|change| change.towards == version);
        let led_by = self.led_by();
        if let Some(change) = change.as_ref().filter(|_| led_by.as_ref() == Some(&version)) {
            self.note_led(change)?;
        }
        let software = self.known().document.cluster.servers.software;
        let barred = led_by.and_then(|led_by| versions::barred(software, &led_by, &version));
        let running = stale.iter().map(|(server, (_, runs))| (server, runs));
        let unfit = versions::unfit(software, last.as_ref(), running);
        let others = stale.values().filter(|(_, runs)| *runs != version).count();
        let begun = others < self.processes().len();
        let lost = self.key_storage.1.borrow().waiting.clone();
        Ok(RolloutPosition {
            generation,
            unfit,
            snapshot: change.is_some_and(|change| {
                change.covers(begun, self.wants_snapshot(&version), self.clock.now())
            }),
            stale: stale.into_iter().map(|(server, (stale, _))| (server, stale)).collect(),
            servers: self.cluster.borrow().wanted(),
            version,
            blocking_error: lost.map(|lost| lost.reason).or(barred),
        })
    }

    async fn take_snapshot(&self) -> Result<(), HostError> {
        const WHAT: &str = "take a snapshot before the version changes";
        let failed = |error: &dyn Error| refused(WHAT, chain(error));
        let (towards, stale) = self.launcher.rollout_state().map_err(|error| failed(&error))?;
        let from = stale.into_values().map(|(_, runs)| runs).filter(|runs| *runs != towards);
        let (from, taken) = (from.collect::<BTreeSet<_>>(), self.clock.now());
        if let Some(oldest) = from.first() {
            let declared = self.cluster.borrow().servers.clone();
            let [old, new] =
                [oldest, &towards].map(|it| Servers { version: it.clone(), ..declared.clone() });
            let refusal = removed::refuse(&self.known(), &old, &new).await;
            refusal.map_err(|why| refused("change the version", why.message().to_owned()))?;
        }
        let snapshot = if self.wants_snapshot(&towards) {
            let known = self.known();
            let directory = known.state.paths().snapshots();
            let store = &known.document.cluster.snapshots.store;
            let repository = self.key_storage.0.stores.snapshots(directory, store);
            let taking =
                snapshots::take(&known, &self.key_storage.0, &repository, Moment::asked(taken));
            let kept = self.step("take-snapshot", taking).await;
            let kept = kept.map_err(|failure| refused(WHAT, failure.message().to_owned()))?;
            info!(snapshot = %kept.name, "took the snapshot for the version change");
            Some(kept.name.to_string())
        } else {
            info!("skipping the snapshot before the version change");
            None
        };
        let change = VersionChange { from, towards, snapshot, taken, led: false };
        self.known().state.keep_version_change(&change).map_err(|error| failed(&error))
    }

    async fn replace(
        &self,
        server: &ServerName,
        leads: bool,
        version: &Version,
    ) -> Result<(), HostError> {
        let not_now = |why: &str| refused(&format!("replace {server}"), why.to_owned());
        let processes = self.processes();
        let process = processes.get(server).ok_or_else(|| not_now("there is no such server"))?;
        // The unsealers have the shares in memory, so an outage of the store does not matter.
        let problem = self.key_verifier.problem(Duration::ZERO).await.filter(|it| !it.is_transient);
        if let Some(problem) =
            Operation::Apply.first_obstacle(problem.map(|it| (Hazard::UnusableKeys, it)))
        {
            return Err(not_now(&problem.to_string()));
        }
        if leads {
            self.keep_rollback_path(version).await?;
        }
        // Exclude the old leader from the proxy, so that requests wait for the new one.
        let _excluded = if leads { self.proxy.exclude(server) } else { None };
        if leads {
            self.step("drain", drain(&self.proxy, server)).await;
        }
        // The successor may have failed during the drain, or leadership may have moved.
        let seen = self.fresh().await;
        let seen = seen.ok_or_else(|| not_now("the servers cannot be observed"))?;
        let alone = self.processes().len() == 1;
        match hand_over(&seen, server, version) {
            HandOver::Nothing if !leads => {}
            HandOver::To(_) if leads => {}
            _ if alone => {}
            HandOver::NotYet(why) => return Err(not_now(why)),
            HandOver::Nothing => return Err(not_now("it is no longer the leader")),
            HandOver::To(_) | HandOver::Alone => return Err(not_now("it has become the leader")),
        }
        if leads && let Some(change) = self.change_towards(version)? {
            self.note_led(&change)?;
        }
        if !self.launcher.renew(server, version) {
            return Err(not_now("the document has changed"));
        }
        let renewed = async {
            match seen.servers.get(server).and_then(ServerSeen::pid) {
                Some(pid) => process.restart_process(pid, Signal::Terminate, WHY).await,
                None => process.restart(Signal::Terminate, WHY).await,
            }
        };
        self.step("renew", renewed).await
    }

    async fn add(&self, server: &ServerName) -> Result<(), HostError> {
        let (what, desired_servers) = (format!("add {server}"), server.ordinal() + 1);
        if usize::from(server.ordinal()) != self.processes().len() {
            return Err(refused(&what, "it does not have the next ordinal".to_owned()));
        }
        let noted = async {
            let kept = self.known().state.store_replicas(desired_servers);
            kept.map_err(|error| refused(&what, chain(&error)))
        };
        self.step("add", noted).await?;
        self.have(desired_servers, &what).await
    }

    /// Removes a server. Recording the lower count is the commit point: after a crash before it, all servers are
    /// started again; after a later crash, this server's files are deleted.
    async fn remove(&self, server: &ServerName) -> Result<(), HostError> {
        let what = format!("remove {server}");
        let not_now = |why: &str| refused(&what, why.to_owned());
        let out_of_raft = || async {
            let removed = self.operator.remove_peer(server).await;
            removed.map_err(|error| refused(&what, chain(&error)))
        };
        let desired_servers = server.ordinal();
        let processes = self.processes();
        let Some(process) = processes.get(server) else {
            // It remains only in the raft configuration.
            return out_of_raft().await;
        };
        if usize::from(desired_servers) + 1 != self.processes().len() {
            return Err(not_now("it does not have the highest ordinal"));
        }
        self.audit.flush().await;
        if let Some(reason) = self.audit.reporter(server).problem().and_then(removal_hold) {
            return Err(not_now(&reason));
        }
        if self.may_lead(server).await.ok_or_else(|| not_now("the servers cannot be observed"))? {
            return Err(not_now("it is the leader, or the leader is unknown"));
        }
        let out = async {
            // With two servers the removal needs both votes, so stop it only afterwards, but then immediately.
            out_of_raft().await?;
            if process.process() != ProcessSeen::Stopped {
                process.stop(Signal::Kill).await?;
            }
            let out = timeout(STAYS_OUT, stays_out(server, self.operator.as_ref())).await;
            out.map_err(|_| not_now("it keeps rejoining raft"))
        };
        if let Err(error) = self.step("remove-peer", out).await {
            // Restart it unchanged: a newer document may require it.
            self.desired_servers.send_modify(|desired| desired.restart_count += 1);
            return Err(error);
        }
        let noted = async {
            let kept = self.known().state.store_replicas(desired_servers);
            kept.map_err(|error| refused(&what, chain(&error)))
        };
        self.step("remove", noted).await?;
        // Its data is deleted once its reconcilers have stopped.
        self.have(desired_servers, &what).await
    }

    async fn note_well(&self, server: &ServerName) -> Result<(), HostError> {
        let noted = self.launcher.note_ran(server);
        noted.map_err(|error| refused(&format!("record that {server} is running"), chain(&error)))
    }
}

impl LocalRollout {
    /// Returns the cluster's files and addresses.
    fn known(&self) -> Arc<LocalState> {
        self.members.borrow().known.clone()
    }

    fn processes(&self) -> BTreeMap<ServerName, Supervised> {
        self.members.borrow().processes.clone()
    }

    /// Requests this number of servers, and waits until the loops have switched to them.
    async fn have(&self, desired_servers: u8, what: &str) -> Result<(), HostError> {
        self.desired_servers.send_modify(|desired| desired.servers = desired_servers);
        let mut members = self.members.clone();
        let scaled = members.wait_for(|now| now.processes.len() == usize::from(desired_servers));
        let scaled = timeout(SCALE_TIMEOUT, scaled).await;
        let late = || {
            refused(what, "timed out waiting for the other servers' reconcilers to stop".to_owned())
        };
        scaled.ok().and_then(Result::ok).map(drop).ok_or_else(late)
    }

    /// Runs `what` between the two fault points for `name`.
    async fn step<T>(&self, name: &str, what: impl Future<Output = T>) -> T {
        around(&*self.faults, "rollout", name, what).await
    }

    /// Returns a fresh observation.
    async fn fresh(&self) -> Option<Observed> {
        let looks = self.members.borrow().looks.clone();
        timeout(POLL_INTERVAL, looks.fresh()).await.ok().flatten()
    }

    /// Returns whether this server may be the leader: only another known leader rules that out. `None` if there is no
    /// observation.
    async fn may_lead(&self, server: &ServerName) -> Option<bool> {
        let seen = self.fresh().await?;
        Some(seen.leader().is_none_or(|leader| leader == server))
    }

    /// Returns the leader's version.
    fn led_by(&self) -> Option<Version> {
        let seen = self.observed.borrow();
        let leader = seen.as_ref().and_then(|seen| seen.servers.get(seen.leader()?))?;
        leader.version().cloned()
    }

    /// Returns the current or last version change.
    fn last_change(&self) -> Result<Option<VersionChange>, HostError> {
        let change = self.known().state.version_change();
        change.map_err(|error| refused("read the version change", chain(&error)))
    }

    /// Returns the last version change if its target is `version`.
    fn change_towards(&self, version: &Version) -> Result<Option<VersionChange>, HostError> {
        Ok(self.last_change()?.filter(|change| change.towards == *version))
    }

    fn wants_snapshot(&self, towards: &Version) -> bool {
        let can_be = self.known().document.cluster.servers.bucket.is_none();
        can_be && self.without_snapshot.borrow().as_ref() != Some(towards)
    }

    /// Verifies the pre-upgrade snapshot, which is the only rollback once the new version is leader. If it was
    /// truncated, swapped or deleted, takes another while the old version is still the leader.
    async fn keep_rollback_path(&self, version: &Version) -> Result<(), HostError> {
        let change = self.change_towards(version)?.filter(|change| !change.led);
        let Some(snapshot) = change.and_then(|change| change.snapshot) else { return Ok(()) };
        match snapshots::check(&self.known(), &self.key_storage.0, &snapshot).await {
            Ok(()) => Ok(()),
            Err(failure) => {
                warn!(%snapshot, why = failure.message(), "the rollback snapshot is unusable; taking another");
                self.take_snapshot().await
            }
        }
    }

    /// Records that the new version has been leader. From then on, a rollback needs the snapshot.
    fn note_led(&self, change: &VersionChange) -> Result<(), HostError> {
        if change.led {
            return Ok(());
        }
        let led = VersionChange { led: true, ..change.clone() };
        let kept = self.known().state.keep_version_change(&led);
        kept.map_err(|error| refused("record that the new version is the leader", chain(&error)))
    }
}

/// Waits until no request is in flight. New requests wait for a leader.
pub(crate) async fn drain(proxy: &Handle, server: &ServerName) {
    let drain = proxy.drain(IN_FLIGHT).await;
    let left = drain.counts().in_flight;
    if left > 0 {
        warn!(%server, left, "requests are still in flight after {IN_FLIGHT:?}");
    }
    drain.release();
}

fn refused(what: &str, why: String) -> HostError {
    HostError { what: what.to_owned(), why }
}
