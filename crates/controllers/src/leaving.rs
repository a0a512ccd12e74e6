//! Removes a server permanently. Its unsealer stops all other work, removes the server from Raft, stops it and wipes
//! its data, then reports once it has stayed out. The emptied volume remains.
//!
//! If the server is down, the leader's unsealer removes it from Raft.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use http::StatusCode;
use jiff::Timestamp;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::sleep;
use tracing::{info, warn};
use vaultyard_engine::departure::stays_out;
use vaultyard_model::access::Identity;
use vaultyard_model::observed::Observed;
use vaultyard_model::port::host::Host;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::port::server::Operator;
use vaultyard_model::{ServerName, chain};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::{identities, system};
use vaultyard_target_kubernetes::pod::{Paths, watch_server};

use super::membership::{self, Role};
use super::mounted::Mounted;
use super::pod::ServerPod;
use super::{probes, sites};
use crate::error::ControllerError;

/// The response to a report request once the server is removed.
pub const LEFT: &str = "its server has left the cluster, and its data is removed";
/// The response if the server is not a member of the cluster.
const OUTSIDE: &str = "its server is not a member: the pod is unmanaged and will be deleted soon";
/// The response while the server is being removed.
const LEAVES: &str = "its server is leaving the cluster";
/// The poll interval during a removal.
const PAUSE: Duration = Duration::from_millis(500);
/// The reconcile interval while no server is leaving.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);

/// Removes this pod's server and keeps reporting the result. Only reports if the server is not a member.
pub async fn leave(pod: &ServerPod, role: Role, listener: TcpListener) -> Failure {
    let left = Arc::new(AtomicBool::new(false));
    let answers = left.clone();
    let answers = probes::answer(listener, move |path| {
        let (status, line) = match (role, answers.load(Ordering::Relaxed)) {
            (Role::Outside, _) => (StatusCode::SERVICE_UNAVAILABLE, OUTSIDE),
            (_, true) => (StatusCode::GONE, LEFT),
            (_, false) => (StatusCode::SERVICE_UNAVAILABLE, LEAVES),
        };
        std::future::ready(match path.as_str() {
            "/drained" => Some(probes::word("the server is not the leader")),
            "/ready" | "/report" => Some(probes::text(status, line)),
            _ => None,
        })
    });
    let leaves = async {
        if role == Role::Outside {
            info!(server = %pod.server, "{OUTSIDE}");
            return std::future::pending().await;
        }
        if let Err(failure) = end(pod).await {
            return failure;
        }
        left.store(true, Ordering::Relaxed);
        info!(server = %pod.server, "{LEFT}");
        std::future::pending().await
    };
    tokio::select! {
        failure = leaves => failure,
        () = answers => ControllerError::TaskEnded("the unsealer API").failed(),
    }
}

/// Removes the server from Raft, stops it, wipes its data, and waits until it stays out.
async fn end(pod: &ServerPod) -> Result<(), Failure> {
    let paths = Paths::default();
    let root = system::read_text(&paths.certificates().join("ca.crt"))?;
    let login = Mounted::open(&paths.identities(), Identity::Vaultyard.as_str())?;
    let tls = identities::tls_with(&root, login.shown.clone())?;
    let sites = sites::for_cluster(&pod.cluster)?;
    let clients = identities::clients(&sites, pod.cluster.servers.software, &tls)?;
    let session = identities::session(&pod.cluster, &sites, clients);
    let clock = Arc::new(vaultyard_runtime::system::SystemClock);
    let (host, looker) = watch_server(pod.server.clone(), paths, clock);
    let removed = async {
        // With two servers the removal needs both votes, so the server must run until then. Wipe it immediately
        // afterwards: its container restarts, and an auto-unseal server with data would contact its peers again.
        while let Err(error) = session.remove_peer(&pod.server).await {
            warn!("cannot remove the server from Raft: {}", chain(&error));
            sleep(PAUSE).await;
        }
        while let Err(error) = host.wipe("it is leaving the cluster").await {
            warn!("{error}");
            sleep(PAUSE).await;
        }
        stays_out(&pod.server, &session).await;
    };
    tokio::select! {
        () = removed => {}
        () = looker.run() => {}
    }
    Ok(())
}

/// Removes a leaving server that is down from Raft, while this pod's server is the leader.
pub(crate) struct DepartureReconciler {
    /// This pod's server.
    pub(crate) server: ServerName,
    pub(crate) names: Names,
    /// The `VaultCluster`.
    pub(crate) declared: watch::Receiver<Value>,
    pub(crate) observed: watch::Receiver<Option<Observed>>,
    pub(crate) operator: Arc<dyn Operator>,
}

impl DepartureReconciler {
    /// Returns the leaving member, if this unsealer is responsible for removing it.
    fn leaving(&self) -> Option<ServerName> {
        let leaving = membership::leaving(&self.declared.borrow(), &self.names)?;
        let seen = self.observed.borrow();
        let seen = seen.as_ref()?;
        let is_member = seen.peers.as_ref()?.iter().any(|peer| peer.server == leaving);
        let lives = seen.servers.get(&leaving).is_some_and(|seen| seen.health.is_ok());
        (seen.leader() == Some(&self.server) && is_member && !lives).then_some(leaving)
    }
}

#[async_trait]
impl Reconciler for DepartureReconciler {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        let Some(leaving) = self.leaving() else {
            let leaves = membership::leaving(&self.declared.borrow(), &self.names).is_some();
            let next = if leaves { PAUSE } else { IDLE_INTERVAL };
            return ReconcileOutcome { did: None, waiting: None, next };
        };
        match self.operator.remove_peer(&leaving).await {
            Ok(()) => {
                info!(server = %leaving, "removed the leaving server from Raft");
                ReconcileOutcome { did: Some("remove-peer"), waiting: None, next: PAUSE }
            }
            Err(error) => {
                let reason = format!("cannot remove {leaving} from Raft: {}", chain(&error));
                warn!("{reason}");
                ReconcileOutcome {
                    did: None,
                    waiting: Some(Waiting { reason, stuck: false }),
                    next: PAUSE,
                }
            }
        }
    }
}
