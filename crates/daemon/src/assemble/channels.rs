//! The channels between the loops of a local cluster. They persist when the loops are restarted.

use tokio::sync::watch;
use vaultyard_api as api;
use vaultyard_audit::Deliveries;
use vaultyard_model::observed::Observed;
use vaultyard_model::status::Status;
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::holds::Holds;
use vaultyard_runtime::expiry::Expiries;

use crate::renewal::RenewalRequests;

/// Watch channels, each with one writer and any number of subscribers.
pub struct Channels {
    /// The latest observation.
    pub(crate) observed: watch::Sender<Option<Observed>>,
    /// The cluster's status.
    pub status: watch::Sender<Option<Status>>,
    /// The records of the embedded DNS server.
    pub(crate) records: watch::Sender<Vec<api::Record>>,
    /// The records at a DNS provider.
    pub(crate) published: watch::Sender<Vec<api::Record>>,
    /// The shutdown requested over the control socket.
    pub end: watch::Sender<Option<End>>,
    /// Whether the wait for the first `Ready` has timed out.
    pub overdue: watch::Sender<bool>,
    /// The progress of audit forwarding.
    pub(crate) audit: Deliveries,
    /// The seal and the pause.
    pub(crate) holds: watch::Sender<Holds>,
    /// The expiry of every certificate, for the metrics.
    pub(crate) expiries: Expiries,
    /// The requests for a new ACME certificate.
    pub(crate) renewals: RenewalRequests,
    /// The declared cluster.
    pub(crate) cluster: watch::Sender<Cluster>,
    /// The number of times a document was applied.
    pub(crate) generation: watch::Sender<u64>,
    /// The target version whose pre-upgrade snapshot is skipped.
    pub(crate) without_snapshot: watch::Sender<Option<Version>>,
    /// The servers that should run now.
    pub(crate) desired_servers: watch::Sender<DesiredServers>,
}

/// How this process should exit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// Stop the servers too.
    Stop,
    /// Leave the servers running and hand over to a new binary.
    ExecNewBinary,
}

/// The servers that should run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DesiredServers {
    /// The number of servers.
    pub(crate) servers: u8,
    /// A counter that is incremented to restart a stopped server.
    pub(crate) restart_count: u32,
}

impl Channels {
    pub(super) fn new(
        cluster: Cluster,
        desired_servers: u8,
        holds: Holds,
        renewals: RenewalRequests,
    ) -> Self {
        Self {
            observed: watch::Sender::new(None),
            status: watch::Sender::new(None),
            records: watch::Sender::new(Vec::new()),
            published: watch::Sender::new(Vec::new()),
            end: watch::Sender::new(None),
            overdue: watch::Sender::new(false),
            audit: Deliveries::default(),
            holds: watch::Sender::new(holds),
            expiries: Expiries::default(),
            renewals,
            cluster: watch::Sender::new(cluster),
            generation: watch::Sender::new(1),
            without_snapshot: watch::Sender::new(None),
            desired_servers: watch::Sender::new(DesiredServers {
                servers: desired_servers,
                restart_count: 0,
            }),
        }
    }
}
