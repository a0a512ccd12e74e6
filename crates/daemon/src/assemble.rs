//! Builds the ports of a prepared cluster and starts the loops on them.
//!
//! The listeners, the server processes with their supervisors, and the cluster-wide reconcilers live as long
//! as the process. Everything else belongs to the current set of servers, and is restarted when one is added or
//! removed. Clients and the other servers are not affected by that.

pub mod channels;
mod cluster_reconcilers;
mod ending;
mod listeners;
mod scrapes;
mod server_reconcilers;
mod target_ports;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::UnixListener;
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinError, JoinSet};
use tokio::time::{Instant, timeout};
use vaultyard_certificates::tls::Swappable;
use vaultyard_engine::prober::{self, Probed};
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_engine::reports::Reports;
use vaultyard_engine::supervisor::{Supervised, supervise};
use vaultyard_engine::watcher::{Asked, Looks, Watched, Watcher};
use vaultyard_model::observed::ProcessSeen;
use vaultyard_model::port::host::Host;
use vaultyard_model::status::Phase;
use vaultyard_model::{ServerName, chain};
use vaultyard_plan::history::History;
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::metrics::Conditions;
use vaultyard_runtime::proxy::RunningProxy;

use self::channels::{Channels, DesiredServers};
use self::cluster_reconcilers::ClusterReconcilers;
use self::listeners::Listeners;
use self::scrapes::Scrapes;
use self::target_ports::TargetPorts;
use super::change::Changer;
use super::handover::Sockets;
use super::names;
use super::prepare::{Prepared, replica_count};
use crate::control::server::Desk;
use crate::error::DaemonError;
use crate::members::Members;
use crate::renewal::RenewalRequests;
use crate::server_repair::Repairer;
use crate::{control, holds};

pub use self::ending::{exec_new_binary, stop};

/// The timeout for a reconciler to finish its current round. Initialising takes up to 9 s.
const LAST_ROUND: Duration = Duration::from_secs(30);
/// The delay before a failed change of the server set is retried.
const TRY_AGAIN: Duration = Duration::from_secs(5);

/// A running cluster.
pub struct Assembly {
    /// The shared ports. They hold the state directory's lock.
    target_ports: TargetPorts,
    /// The servers that the loops were started for.
    applied_servers: DesiredServers,
    /// The servers' processes.
    pub servers: BTreeMap<ServerName, Supervised>,
    /// The channels between the loops.
    pub channels: Channels,
    /// The running tasks.
    pub(crate) tasks: Tasks,
    /// Stops the per-server reconcilers after their current round.
    stop_server_reconcilers: watch::Sender<bool>,
    /// The cluster-wide reconcilers.
    cluster_reconcilers: ClusterReconcilers,
    /// The start time, shared by all watchers of the cluster.
    began: Instant,
    /// The proxy, and the certificate that it serves.
    proxy: RunningProxy,
    public: Arc<Swappable>,
    names: vaultyard_dns::Handle,
    /// The listening sockets, kept for a handover to a new binary.
    sockets: Option<Sockets>,
}

/// The tasks of a cluster. None of them exits until it is stopped.
pub(crate) struct Tasks {
    /// The per-server reconcilers. Each stops after its current round.
    server_reconcilers: JoinSet<()>,
    /// The cluster-wide reconcilers, which stop in the same way.
    cluster_reconcilers: JoinSet<()>,
    /// The other loops for the current servers.
    loops: JoinSet<()>,
    /// The listeners, and the task that applies documents.
    lasting: JoinSet<()>,
    /// The supervisors. One exits when its server is removed.
    supervisors: JoinSet<()>,
    /// Closes when the proxy exits.
    proxy: watch::Receiver<()>,
}

impl Tasks {
    /// Waits until a task exits unexpectedly. That is a bug, and leaves the cluster unmanaged.
    async fn first_end(&mut self) -> Failure {
        let ended = |what: &str, how: Result<(), JoinError>| {
            let error = match how {
                Ok(()) => DaemonError::TaskEnded(what.to_owned()),
                Err(why) => DaemonError::TaskFailed(what.to_owned(), why),
            };
            error.failed()
        };
        tokio::select! {
            Some(how) = self.server_reconcilers.join_next() => ended("a reconciler", how),
            Some(how) = self.cluster_reconcilers.join_next() => ended("a reconciler", how),
            Some(how) = self.loops.join_next() => ended("a loop", how),
            Some(how) = self.lasting.join_next() => ended("a loop", how),
            how = Self::panicked(&mut self.supervisors) => ended("a supervisor", Err(how)),
            Err(_) = self.proxy.changed() => ended("the proxy", Ok(())),
        }
    }

    async fn panicked(supervisors: &mut JoinSet<()>) -> JoinError {
        loop {
            match supervisors.join_next().await {
                Some(Err(error)) => return error,
                Some(Ok(())) => {}
                None => std::future::pending().await,
            }
        }
    }
}

/// Waits for these reconcilers to finish their current round.
async fn end_of(reconcilers: &mut JoinSet<()>) {
    let ended = timeout(LAST_ROUND, async { while reconcilers.join_next().await.is_some() {} });
    if ended.await.is_err() {
        tracing::warn!("a reconciler did not finish its round within {LAST_ROUND:?}");
    }
}

/// Starts everything. Fails on the first unavailable resource, before any server is started.
pub async fn assemble(mut prepared: Prepared, control: UnixListener) -> Result<Assembly, Failure> {
    let handover = std::mem::take(&mut prepared.handover);
    let target_ports = TargetPorts::lay(prepared).await?;
    let sockets = Sockets::open(handover.try_clone()?, target_ports.layout())?;
    let channels = Channels::new(
        target_ports.cluster().clone(),
        replica_count(target_ports.layout()),
        holds::read(target_ports.paths())?,
        RenewalRequests::open(target_ports.paths())?,
    );
    let listeners = Listeners::open(&target_ports, &sockets).await?;
    // Not earlier: a failure must leave the inherited servers alone.
    target_ports
        .launcher
        .inherit(handover.processes(target_ports.cluster(), target_ports.paths())?);
    let (change, changes) = mpsc::channel(1);
    let changer = Changer {
        known: target_ports.prepared.known(),
        binaries: target_ports.prepared.binaries.clone(),
        launcher: target_ports.launcher.clone(),
        cluster: channels.cluster.clone(),
        generation: channels.generation.clone(),
        without_snapshot: channels.without_snapshot.clone(),
    };
    let clients = (listeners.proxy.handle.clone(), listeners.by_host);
    let names = listeners.dns.handle();
    let mut lasting = JoinSet::new();
    lasting.spawn(changer.run(changes));
    lasting.spawn(holds::follow(target_ports.paths().clone(), channels.holds.clone()));
    lasting.spawn(answer_names(listeners.dns));
    let mut registry = listeners.registry;
    registry
        .sub_registry_with_prefix("vaultyard")
        .register_collector(Box::new(channels.audit.clone()));
    let conditions = Conditions(channels.status.subscribe());
    registry.sub_registry_with_prefix("vaultyard").register_collector(Box::new(conditions));
    let expiries = Box::new(channels.expiries.clone());
    registry.sub_registry_with_prefix("vaultyard").register_collector(expiries);
    let (mut servers, mut supervisors) = (BTreeMap::new(), JoinSet::new());
    start_servers(&target_ports, &channels, &mut servers, &mut supervisors);
    let (looks, asked) = Looks::new();
    let members = members(&target_ports, &servers, looks);
    let mut cluster_reconcilers =
        ClusterReconcilers::start(&target_ports, members, &channels, clients)?;
    let repository = cluster_reconcilers.ports.taking.repository();
    let scrapes = Scrapes::new(registry, target_ports.paths().clone(), &channels, repository);
    lasting.spawn(scrapes.serve(listeners.metrics));
    let repairer = Repairer {
        members: cluster_reconcilers.members.subscribe(),
        cluster: channels.cluster.subscribe(),
        key_storage: target_ports.key_storage.clone(),
        proxy: listeners.proxy.handle.clone(),
        running: Arc::default(),
    };
    let desk = Desk {
        status: channels.status.subscribe(),
        records: [channels.published.subscribe(), channels.records.subscribe()],
        proxy: Some(listeners.proxy.handle.clone()),
        end: channels.end.clone(),
        change: Some(change),
        authority: Some(target_ports.prepared.known()),
        key_verifier: Some(cluster_reconcilers.ports.key_verifier.clone()),
        repairer: Some(repairer),
        renewals: Some(channels.renewals.clone()),
        program: control::server::own_program(),
    };
    lasting.spawn(control::server::serve(control, desk));
    let tasks = Tasks {
        server_reconcilers: JoinSet::new(),
        cluster_reconcilers: std::mem::take(&mut cluster_reconcilers.running.tasks),
        loops: JoinSet::new(),
        lasting,
        supervisors,
        proxy: listeners.proxy.alive.clone(),
    };
    let applied_servers = *channels.desired_servers.borrow();
    let mut assembly = Assembly {
        target_ports,
        applied_servers,
        servers,
        channels,
        tasks,
        stop_server_reconcilers: watch::channel(false).0,
        cluster_reconcilers,
        began: Instant::now(),
        proxy: listeners.proxy,
        public: listeners.public,
        names,
        sockets: Some(sockets),
    };
    assembly.start_loops(asked, History::default())?;
    Ok(assembly)
}

/// Starts a supervisor, and thus the process, for each server that has none.
fn start_servers(
    target_ports: &TargetPorts,
    channels: &Channels,
    servers: &mut BTreeMap<ServerName, Supervised>,
    supervisors: &mut JoinSet<()>,
) {
    for place in &target_ports.layout().servers {
        if servers.contains_key(&place.name) {
            continue;
        }
        let (launcher, clock) = (target_ports.launcher.clone(), target_ports.clock.clone());
        let (handle, supervisor) = supervise(place.name.clone(), launcher, clock);
        supervisors.spawn(supervisor.with_holds(channels.holds.subscribe()).run());
        servers.insert(place.name.clone(), handle);
    }
}

/// Returns the current servers for the cluster-wide reconcilers.
fn members(
    target_ports: &TargetPorts,
    servers: &BTreeMap<ServerName, Supervised>,
    looks: Looks,
) -> Members {
    Members { known: Arc::new(target_ports.prepared.known()), processes: servers.clone(), looks }
}

impl Assembly {
    /// Returns the prepared cluster in its current state.
    pub fn prepared(&self) -> &Prepared {
        &self.target_ports.prepared
    }

    /// Runs until a task exits unexpectedly. Not cancel safe: the loops may be mid-restart, so a caller that drops
    /// this future must stop the cluster.
    pub async fn live(&mut self) -> Failure {
        loop {
            if let Err(failure) = self.resized().await {
                return failure;
            }
            if let Err(failure) = self.hand_over().await {
                return failure;
            }
        }
    }

    /// Waits until the desired set of servers changes, or fails if a task exits unexpectedly. Cancel safe.
    pub(crate) async fn resized(&mut self) -> Result<(), Failure> {
        let mut wanted = self.channels.desired_servers.subscribe();
        let now = self.applied_servers;
        tokio::select! {
            failure = self.tasks.first_end() => Err(failure),
            Ok(_) = wanted.wait_for(|desired| *desired != now) => Ok(()),
        }
    }

    /// Restarts the loops for the desired servers. The current loops continue if that cannot be prepared.
    pub(crate) async fn hand_over(&mut self) -> Result<(), Failure> {
        let applied_servers = *self.channels.desired_servers.borrow();
        let next = match self.target_ports.next(applied_servers.servers) {
            Ok(next) => next,
            Err(failure) => {
                tracing::warn!(
                    "cannot scale to {} servers: {}",
                    applied_servers.servers,
                    failure.message()
                );
                tokio::time::sleep(TRY_AGAIN).await;
                return Ok(());
            }
        };
        let phase = self.channels.status.borrow().as_ref().map(|status| status.phase);
        let in_service = matches!(phase, Some(Phase::Ready | Phase::Degraded | Phase::Upgrading));
        self.stop_server_reconcilers.send_replace(true);
        end_of(&mut self.tasks.server_reconcilers).await;
        self.tasks.loops.shutdown().await;
        // Discard observations of the previous set of servers.
        self.channels.observed.send_replace(None);
        self.target_ports.set_servers(next);
        self.applied_servers = applied_servers;
        let layout = self.target_ports.layout();
        let stays = |server: &ServerName, process: &Supervised| {
            layout.place(server).is_some() && process.process() != ProcessSeen::Stopped
        };
        self.servers.retain(|server, process| stays(server, process));
        // Not earlier: a previous reconciler may still have been writing there.
        let state = &self.target_ports.prepared.state;
        for server in state.fallen(applied_servers.servers) {
            if let Err(error) = state.remove_server(&server) {
                tracing::warn!(%server, "cannot delete the server's data until the next `up`: {}", chain(&error));
            }
        }
        self.proxy.handle.set_servers(&listeners::servers(layout)).map_err(failed)?;
        start_servers(
            &self.target_ports,
            &self.channels,
            &mut self.servers,
            &mut self.tasks.supervisors,
        );
        let (looks, asked) = Looks::new();
        let members = members(&self.target_ports, &self.servers, looks);
        self.cluster_reconcilers.set_servers(&self.target_ports, members)?;
        self.start_loops(asked, History { in_service, ..History::default() })
    }

    /// Starts the loops for the current servers.
    fn start_loops(&mut self, asked: Asked, history: History) -> Result<(), Failure> {
        let Self { target_ports, servers, channels, proxy, cluster_reconcilers, .. } = self;
        let observed = channels.observed.subscribe();
        let probed = watch::Sender::new(Probed::default());
        let mut running = Running::new(target_ports.clock.clone());
        server_reconcilers::start_shared(
            target_ports,
            &cluster_reconcilers.ports,
            servers,
            &mut running,
        )?;
        let served = server_reconcilers::start_certificates(
            target_ports,
            servers,
            self.public.clone(),
            &mut running,
        );
        server_reconcilers::start_expiry(target_ports, channels, served.clone(), &mut running);
        let mut loops = server_reconcilers::start_audit(target_ports, channels, &mut running);
        let Running { tasks, stop, report_receivers, .. } = running;
        let reconciler_reports = Reports {
            reconcilers: report_receivers
                .into_iter()
                .chain(cluster_reconcilers.running.report_receivers.clone())
                .collect(),
            root_token: cluster_reconcilers.ports.root_token.subscribe(),
            served,
            proxy_leader: Some(proxy.handle.leader()),
        };
        let watched = |(name, process): (&ServerName, &Supervised)| {
            let host: Arc<dyn Host> = Arc::new(process.clone());
            Some((name.clone(), Watched { api: target_ports.api(name)?, host: Some(host) }))
        };
        let watcher = Watcher {
            cluster: channels.cluster.subscribe(),
            target: "local",
            url: target_ports.layout().url(),
            sites: target_ports.layout().sites(),
            servers: servers.iter().filter_map(watched).collect(),
            history,
            reconciler_reports,
            key_beside_data: target_ports.key_storage.encryption.describe().key_beside_data,
            overdue: channels.overdue.subscribe(),
            holds: channels.holds.subscribe(),
            probed: probed.subscribe(),
            asked,
            observed: channels.observed.clone(),
            status: channels.status.clone(),
            clock: target_ports.clock.clone(),
            began: self.began,
        };
        let names = names::publish(
            target_ports.cluster().clone(),
            target_ports.layout().clone(),
            observed.clone(),
            self.names.clone(),
            channels.records.clone(),
        );
        loops.spawn(watcher.run());
        loops.spawn(prober::probe(target_ports.session.clone(), observed, probed));
        loops.spawn(names);
        (self.tasks.server_reconcilers, self.tasks.loops) = (tasks, loops);
        self.stop_server_reconcilers = stop;
        Ok(())
    }
}

async fn answer_names(dns: vaultyard_dns::Server) {
    if let Err(error) = dns.run(std::future::pending()).await {
        tracing::error!("the DNS server stopped: {error}");
    }
}
