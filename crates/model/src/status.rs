//! A cluster's status: the fields of `status --output json`, as plain values.

mod condition;
mod remedy;

use jiff::Timestamp;

pub use self::condition::{Condition, ConditionType};
pub use self::remedy::{Remedy, map_commands};
use crate::storage::StorageUsage;
use crate::{Address, ClusterName, ServerName, Version, Zone};

/// The status of a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Status {
    /// The cluster's name.
    pub name: ClusterName,
    /// `local` or `kubernetes`.
    pub target: &'static str,
    /// The lifecycle phase.
    pub phase: Phase,
    /// One sentence that explains why it is not `Ready`, or summarises its state.
    pub reason: String,
    /// The address that clients connect to.
    pub address: String,
    /// The servers, by ordinal.
    pub servers: Vec<ServerStatus>,
    /// The status of each controller.
    pub controllers: Vec<ControllerStatus>,
    /// The Kubernetes-style status conditions.
    pub conditions: Vec<Condition>,
}

/// The phase of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Nothing is running yet.
    Pending,
    /// Not yet `Ready` for the first time: not every server is a voter.
    Initialising,
    /// Every server is an unsealed, caught-up voter of the declared version, and the probe read succeeds.
    Ready,
    /// The cluster has been `Ready`, but now has a health issue.
    Degraded,
    /// A planned change is under way.
    Upgrading,
    /// It cannot continue without intervention.
    Failed,
}

impl Phase {
    /// Returns the phase with this name, if there is one.
    pub fn parse(name: &str) -> Option<Self> {
        use Phase::{Degraded, Failed, Initialising, Pending, Ready, Upgrading};
        let all = [Pending, Initialising, Ready, Degraded, Upgrading, Failed];
        all.into_iter().find(|phase| phase.as_str() == name)
    }

    /// Returns the phase name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "Pending",
            Self::Initialising => "Initialising",
            Self::Ready => "Ready",
            Self::Degraded => "Degraded",
            Self::Upgrading => "Upgrading",
            Self::Failed => "Failed",
        }
    }
}

/// The status of one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerStatus {
    /// The server's name.
    pub name: ServerName,
    /// Its zone; `None` while that is not known.
    pub zone: Option<Zone>,
    /// Its API address.
    pub address: Address,
    /// The version that it reports.
    pub version: Option<Version>,
    /// Whether it was initialised.
    pub initialized: Option<bool>,
    /// Whether it is sealed.
    pub sealed: Option<bool>,
    /// Whether it is the leader or a standby.
    pub role: Role,
    /// Whether it votes.
    pub voter: Option<bool>,
    /// The highest raft index it has applied.
    pub applied_index: Option<u64>,
    /// The highest index in its raft log.
    pub last_index: Option<u64>,
    /// Whether it cannot start because its storage is damaged.
    pub damaged: bool,
    /// Whether it counts towards quorum or, for the leader, whether reads through it succeed.
    pub available: bool,
    /// The certificate it serves.
    pub certificate: Option<CertificateStatus>,
    /// The image, on targets that have images.
    pub image: Option<String>,
    /// The time and description of its last unplanned termination.
    pub last_end: Option<(Timestamp, String)>,
    /// How much it stores; `None` until it has been measured.
    pub storage: Option<StorageUsage>,
    /// Its health issues; empty if it is healthy.
    pub why: Vec<String>,
}

/// The role of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The active server, which serves requests.
    Leader,
    /// An unsealed server that follows the leader.
    Standby,
    /// Neither the leader nor a standby.
    None,
}

impl Role {
    /// Returns the role name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Standby => "standby",
            Self::None => "none",
        }
    }
}

/// A certificate that is served.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateStatus {
    /// Serial number, hexadecimal.
    pub serial: String,
    /// The expiry time.
    pub not_after: Timestamp,
}

/// The status of a controller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ControllerStatus {
    /// Its name: `unsealer`, `certificates`, `dns`, `proxy`.
    pub name: &'static str,
    /// Whether its last round succeeded.
    pub ready: bool,
    /// When it last succeeded.
    pub last_success: Option<Timestamp>,
    /// Its last error, if more recent than its last success.
    pub last_error: Option<String>,
}
