//! The phase of a cluster and the role of a server. A value that a later version adds is still readable.

use std::fmt;

use serde::{Deserialize, Serialize};
use vaultyard_model::status;

/// The phase of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    /// See [`status::Phase::Pending`].
    Pending,
    /// See [`status::Phase::Initialising`].
    Initialising,
    /// See [`status::Phase::Ready`].
    Ready,
    /// See [`status::Phase::Degraded`].
    Degraded,
    /// See [`status::Phase::Upgrading`].
    Upgrading,
    /// See [`status::Phase::Failed`].
    Failed,
    /// No controller is updating the status, or it reports a phase that this version does not have.
    #[serde(other)]
    Unknown,
}

/// The role of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// The active server.
    Leader,
    /// An unsealed server that is not the leader.
    Standby,
    /// A server that is sealed or does not respond.
    #[serde(other)]
    None,
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl From<status::Phase> for Phase {
    fn from(phase: status::Phase) -> Self {
        match phase {
            status::Phase::Pending => Self::Pending,
            status::Phase::Initialising => Self::Initialising,
            status::Phase::Ready => Self::Ready,
            status::Phase::Degraded => Self::Degraded,
            status::Phase::Upgrading => Self::Upgrading,
            status::Phase::Failed => Self::Failed,
        }
    }
}

impl From<status::Role> for Role {
    fn from(role: status::Role) -> Self {
        match role {
            status::Role::Leader => Self::Leader,
            status::Role::Standby => Self::Standby,
            status::Role::None => Self::None,
        }
    }
}
