//! Runs the unsealer of one server, and explains its errors when another cluster owns a store.

mod external_seal;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_keys::envelope::Split;
use vaultyard_keys::initialise::reason::{Reason, Stuck};
use vaultyard_keys::initialise::{self, Subject, Unsealer};
use vaultyard_model::observed::ProcessSeen;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::port::server::Server;
use vaultyard_plan::holds::Holds;

use self::external_seal::ExternalSeal;
use super::{Ports, ServerPorts};
use crate::faults;
use crate::ownership::{Role, Stores};
use crate::system::SystemRandom;

/// The interval between ownership checks of a store that another cluster owns.
const AGAIN: Duration = Duration::from_secs(2);

/// The reconciler that initialises and unseals one server.
pub(super) struct UnsealReconciler {
    unsealer: Unsealer,
    stores: Arc<Stores>,
    /// Whether ownership must be checked before unsealing. With bucket storage, unlike Raft, matching keys would make
    /// this server a member of the other cluster.
    unchecked: bool,
    holds: watch::Receiver<Holds>,
    process: watch::Receiver<ProcessSeen>,
    external_seal: ExternalSeal,
}

pub(super) fn build(
    ports: &Ports,
    server: &ServerPorts<'_>,
) -> (UnsealReconciler, watch::Receiver<ProcessSeen>) {
    let Ports { cluster, store, encryption, stores, holds, .. } = ports;
    let (shares, threshold) = (cluster.keys.shares, cluster.keys.threshold);
    let subject = Subject {
        cluster: cluster.name.clone(),
        server: server.name.clone(),
        split: Split { kind: cluster.key_kind(), shares, threshold },
        software: cluster.servers.software,
        authority: server.authority.to_owned(),
        bucket: cluster.servers.bucket.as_ref().map(ToString::to_string),
    };
    let peers = server.clients.iter().filter(|(name, _)| *name != server.name);
    let ports = initialise::Ports {
        own: server.client.clone(),
        peers: peers.map(|(name, api)| (name.clone(), api.clone() as Arc<dyn Server>)).collect(),
        host: server.host.clone(),
        volume: server.volume.clone(),
        store: store.clone(),
        encryption: encryption.clone(),
        random: Arc::new(SystemRandom),
        operator: Some(server.operator.clone()),
        log: Some(server.log.clone()),
        faults: faults::hook(),
    };
    let unchecked = cluster.servers.bucket.is_some() && server.log.unsealings().is_empty();
    let (unsealer, stores) = (Unsealer::new(subject, ports), stores.borrow().clone());
    let (holds, process) = (holds.clone(), server.process.clone());
    let external_seal = ExternalSeal::new(server.name.clone());
    (
        UnsealReconciler { unsealer, stores, unchecked, holds, process, external_seal },
        server.process.clone(),
    )
}

impl UnsealReconciler {
    /// Returns the status for `reason`, or the ownership conflict that caused it.
    async fn explain(&self, reason: Reason) -> Waiting {
        use Stuck::{DataLost, KeysMissing, KeysUnreadable, NotOurs, PeerInitialised};
        let stuck = matches!(reason, Reason::Stuck(_));
        let foreign = match &reason {
            Reason::Stuck(
                DataLost(_) | KeysUnreadable(_) | KeysMissing | NotOurs | PeerInitialised(_),
            ) => self.stores.foreign().await.into_iter().find(|it| it.role != Role::Snapshots),
            _ => None,
        };
        let reason = match (foreign, reason) {
            (Some(foreign), Reason::Stuck(DataLost(_))) => format!(
                "stuck: {foreign}. No server here has any data; to recover the data of that cluster, \
                 run `vaultyard snapshot restore NAME`"
            ),
            (Some(foreign), _) => format!("stuck: {foreign}"),
            (None, reason) => reason.to_string(),
        };
        Waiting { reason, stuck }
    }
}

#[async_trait]
impl Reconciler for UnsealReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        if let Some(reason) = self.holds.borrow().why_sealed() {
            self.unsealer.forget_shares();
            return ReconcileOutcome {
                did: None,
                waiting: Some(Waiting { reason, stuck: false }),
                next: AGAIN,
            };
        }
        if self.unchecked {
            if let Some(foreign) = self.stores.foreign().await.first() {
                let waiting = Waiting { reason: format!("stuck: {foreign}"), stuck: true };
                return ReconcileOutcome { did: None, waiting: Some(waiting), next: AGAIN };
            }
            self.unchecked = false;
        }
        self.unsealer.set_paused(self.holds.borrow().pause_at(now).is_some());
        let before = self.process.borrow().pid();
        let outcome = self.unsealer.reconcile(now).await;
        let pid = self.process.borrow().pid().filter(|pid| Some(*pid) == before);
        self.external_seal.note(pid, &outcome, now);
        let initialise::UnsealOutcome { did, held, next } = outcome;
        let waiting = match held {
            Some(reason) => Some(self.explain(reason).await),
            None => None,
        };
        ReconcileOutcome { did: did.map(|step| step.name()), waiting, next }
    }

    fn found(&self) -> Option<String> {
        self.external_seal.describe()
    }
}
