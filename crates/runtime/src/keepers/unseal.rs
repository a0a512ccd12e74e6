//! Runs the unsealer of one server, and explains its errors when another cluster owns a store.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_keys::initialise::reason::{Reason, Stuck};
use vaultyard_keys::initialise::{self, Unsealer};
use vaultyard_keys::last_unsealed::UnsealLog;
use vaultyard_model::Cluster;
use vaultyard_model::port::keeper::{Keeper, Round, Waiting};

use crate::ownership::{Role, Stores};

/// The time until the owner of a foreign store is read again.
const AGAIN: Duration = Duration::from_secs(2);

/// The reconciler that initialises and unseals one server.
pub struct UnsealKeeper {
    unsealer: Unsealer,
    stores: Arc<Stores>,
    /// Whether the owner must be checked first. Raft keeps the data of two clusters apart, but in a
    /// bucket the right keys would make this server a member of the other cluster.
    unchecked: bool,
}

impl UnsealKeeper {
    /// Creates the reconciler for an unsealer that writes to this log.
    pub fn new(
        unsealer: Unsealer,
        cluster: &Cluster,
        stores: Arc<Stores>,
        log: &UnsealLog,
    ) -> Self {
        let unchecked = cluster.servers.bucket.is_some() && log.unsealings().is_empty();
        Self { unsealer, stores, unchecked }
    }

    /// Replaces a reason that only follows from a foreign store.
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
impl Keeper for UnsealKeeper {
    async fn round(&mut self, now: Timestamp) -> Round {
        if self.unchecked {
            if let Some(foreign) = self.stores.foreign().await.first() {
                let waiting = Waiting { reason: format!("stuck: {foreign}"), stuck: true };
                return Round { did: None, waiting: Some(waiting), next: AGAIN };
            }
            self.unchecked = false;
        }
        let initialise::Round { did, held, next } = self.unsealer.round(now).await;
        let waiting = match held {
            Some(reason) => Some(self.explain(reason).await),
            None => None,
        };
        Round { did: did.map(|step| step.name()), waiting, next }
    }
}
