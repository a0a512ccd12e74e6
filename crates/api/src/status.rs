//! `vaultyard status --output json`.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use vaultyard_model::status::{self, ConditionType};
use vaultyard_plan::proposal::Expected;
use vaultyard_plan::quorum::{Census, Member, Presence};

use crate::condition::Condition;
use crate::control::Record;
use crate::phase::{Phase, Role};
use crate::snapshots::Listed;
use crate::storage::Storage;

/// The status of a cluster; see `vaultyard_model::status::Status`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    /// The cluster name.
    pub name: String,
    /// `local` or `kubernetes`.
    pub target: String,
    /// The cluster's lifecycle phase.
    pub phase: Phase,
    /// The reason for the phase.
    pub reason: String,
    /// The address for clients.
    pub address: String,
    /// The servers, by ordinal.
    pub servers: Vec<Server>,
    /// The status of each controller.
    pub controllers: Vec<Controller>,
    /// The cluster's status conditions.
    pub conditions: Vec<Condition>,
    /// The snapshots, if known. For a local cluster the command adds them; on Kubernetes they are a separately written
    /// part of the status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshots: Option<Vec<Listed>>,
    /// The records published at a DNS provider. Kubernetes only: a local cluster reports them on its control socket.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<Record>,
}

/// The status of one server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    /// The server name.
    pub name: String,
    /// Its zone, when that is known.
    pub zone: Option<String>,
    /// Its API address.
    pub address: String,
    /// Its version.
    pub version: Option<String>,
    /// Whether it is initialised.
    pub initialized: Option<bool>,
    /// Whether it is sealed.
    pub sealed: Option<bool>,
    /// The server's role in the cluster.
    pub role: Role,
    /// Whether it is a Raft voter.
    pub voter: Option<bool>,
    /// The highest raft index that it has applied.
    pub applied_index: Option<u64>,
    /// The highest index in its raft log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_index: Option<u64>,
    /// Whether it cannot start because its storage is damaged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub damaged: bool,
    /// Whether it counts towards quorum or, for the leader, whether reads through it succeed. Earlier versions of
    /// Vaultyard do not report this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<bool>,
    /// The certificate that it serves.
    pub certificate: Option<Certificate>,
    /// Its image, on Kubernetes.
    pub image: Option<String>,
    /// The last termination of its process.
    pub last_end: Option<LastEnd>,
    /// How much it stores, once that has been measured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<Storage>,
    /// Why it is unhealthy; empty if it is healthy.
    pub why: Vec<String>,
}

/// The certificate that a server presents.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Certificate {
    /// Its serial number, hexadecimal.
    pub serial: String,
    /// Its expiry time.
    pub not_after: String,
}

/// The last termination of a server process, which either exited or was stopped for being unhealthy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LastEnd {
    /// When it terminated.
    pub at: String,
    /// The reason for the termination.
    pub reason: String,
}

/// A control loop of the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Controller {
    /// The controller name.
    pub name: String,
    /// Whether its last reconciliation succeeded.
    pub ready: bool,
    /// The time of its last success.
    pub last_success: Option<String>,
    /// Its last error, if that is more recent than the last success.
    pub last_error: Option<String>,
}

impl Status {
    /// Returns whether the phase is [`Phase::Ready`].
    pub fn is_ready(&self) -> bool {
        self.phase == Phase::Ready
    }

    /// Returns the name of the leader, if there is one.
    pub fn leader(&self) -> Option<&str> {
        self.servers.iter().find(|it| it.role == Role::Leader).map(|it| it.name.as_str())
    }

    /// Returns the condition of this type.
    pub fn condition(&self, kind: ConditionType) -> Option<&Condition> {
        self.conditions.iter().find(|condition| condition.kind == kind)
    }

    /// Returns the `Quorum` condition if quorum is lost.
    pub fn lost_quorum(&self) -> Option<&Condition> {
        self.condition(ConditionType::Quorum)
    }

    /// Returns what is known about each server's data.
    pub fn census(&self) -> Census {
        let member = |server: &Server| Member {
            name: server.name.clone(),
            presence: Presence::new(server.initialized, server.sealed, server.damaged),
            last_index: server.last_index,
        };
        Census(self.servers.iter().map(member).collect())
    }

    /// Returns the `RolledOut` condition if a rollout is in progress.
    pub fn under_way(&self) -> Option<&Condition> {
        self.condition(ConditionType::RolledOut).filter(|condition| condition.status != "True")
    }

    /// Returns why a declared plugin has failed permanently.
    pub fn failed_plugin(&self) -> Option<&str> {
        let found = self
            .conditions
            .iter()
            .find(|it| it.kind == ConditionType::PluginsRunning && it.reason == "Failed");
        found.map(|condition| condition.message.as_str())
    }

    /// Estimates the order and duration of a rollout in which every server takes `each`.
    pub fn expected(&self, each: Duration) -> Expected {
        let servers = self.servers.iter().map(|it| (it.name.as_str(), it.role == Role::Leader));
        Expected::for_servers(servers, each)
    }

    /// Returns whether the rollout is frozen until a user resumes it.
    pub fn is_frozen(&self) -> bool {
        self.under_way().is_some_and(|condition| condition.reason == "Frozen")
    }
}

impl From<&status::Status> for Status {
    fn from(status: &status::Status) -> Self {
        Self {
            name: status.name.to_string(),
            target: status.target.to_owned(),
            phase: status.phase.into(),
            reason: status.reason.clone(),
            address: status.address.clone(),
            servers: status.servers.iter().map(Server::from).collect(),
            controllers: status.controllers.iter().map(Controller::from).collect(),
            conditions: status.conditions.iter().map(Condition::from).collect(),
            snapshots: None,
            names: Vec::new(),
        }
    }
}

impl From<&status::ServerStatus> for Server {
    fn from(server: &status::ServerStatus) -> Self {
        Self {
            name: server.name.to_string(),
            zone: server.zone.as_ref().map(ToString::to_string),
            address: format!("https://{}", server.address),
            version: server.version.as_ref().map(ToString::to_string),
            initialized: server.initialized,
            sealed: server.sealed,
            role: server.role.into(),
            voter: server.voter,
            applied_index: server.applied_index,
            last_index: server.last_index,
            damaged: server.damaged,
            available: Some(server.available),
            certificate: server.certificate.as_ref().map(|certificate| Certificate {
                serial: certificate.serial.clone(),
                not_after: certificate.not_after.to_string(),
            }),
            image: server.image.clone(),
            last_end: server
                .last_end
                .as_ref()
                .map(|(at, reason)| LastEnd { at: at.to_string(), reason: reason.clone() }),
            storage: server.storage.map(Storage::from),
            why: server.why.clone(),
        }
    }
}

impl From<&status::ControllerStatus> for Controller {
    fn from(controller: &status::ControllerStatus) -> Self {
        Self {
            name: controller.name.to_owned(),
            ready: controller.ready,
            last_success: controller.last_success.map(|at| at.to_string()),
            last_error: controller.last_error.clone(),
        }
    }
}
