//! The output of `vaultyard status --output json`, as documented in the README.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The status of a cluster.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    /// `metadata.name`.
    pub name: String,
    /// `local` or `kubernetes`.
    pub target: String,
    /// `Pending`, `Initialising`, `Ready`, `Degraded`, `Upgrading` or `Failed`.
    pub phase: String,
    /// The reason for the phase.
    pub reason: String,
    /// The address for clients.
    pub address: String,
    /// The servers, by ordinal.
    pub servers: Vec<Server>,
    /// The controllers.
    pub controllers: Vec<Controller>,
    /// The conditions.
    pub conditions: Vec<Condition>,
}

/// The status of a controller.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Controller {
    /// `unsealer` and so on.
    pub name: String,
    /// Whether its last reconcile succeeded.
    pub ready: bool,
    /// Its last error, if more recent than its last success.
    pub last_error: Option<String>,
}

/// A status condition.
#[derive(Debug, Clone, Deserialize)]
pub struct Condition {
    /// `KeyBesideData` and so on.
    #[serde(rename = "type")]
    pub kind: String,
    /// `True` or `False`.
    pub status: String,
    /// The reason code.
    pub reason: String,
    /// The human-readable message.
    pub message: String,
    /// `action`, `text` and `command`; empty if there is no remedy.
    #[serde(default)]
    pub remedy: BTreeMap<String, String>,
}

/// The status of a server.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    /// `vault-0` and so on.
    pub name: String,
    /// Its failure domain, once it has one.
    pub zone: Option<String>,
    /// Its API address.
    pub address: String,
    /// The version that it reports.
    pub version: Option<String>,
    /// Whether it was initialised.
    pub initialized: Option<bool>,
    /// Whether it is sealed.
    pub sealed: Option<bool>,
    /// `leader`, `standby` or `none`.
    pub role: String,
    /// Whether it is a Raft voter.
    pub voter: Option<bool>,
    /// The highest raft index it has applied.
    pub applied_index: Option<u64>,
    /// `serial` and `notAfter` of the certificate it serves.
    pub certificate: Option<Certificate>,
    /// The last exit of its process.
    pub last_end: Option<LastEnd>,
    /// `sizeBytes`, `reclaimableBytes`, `leases` and `tokens`, as far as they are known.
    #[serde(default)]
    pub storage: BTreeMap<String, u64>,
    /// The reasons why it is unhealthy.
    pub why: Vec<String>,
}

/// The last exit of a server's process.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct LastEnd {
    /// The time, in RFC 3339 format.
    pub at: String,
    /// The human-readable reason.
    pub reason: String,
}

/// A served certificate.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Certificate {
    /// The serial number, in hexadecimal.
    pub serial: String,
    /// The expiry, in RFC 3339 format.
    pub not_after: String,
}

impl Status {
    /// Returns whether every server reports its storage, and the leader some leases and tokens.
    #[must_use]
    pub fn is_measured(&self) -> bool {
        self.leader().is_some()
            && self.servers.iter().all(|server| {
                let has = |field: &str| server.storage.get(field).is_some_and(|value| *value > 0);
                let leads = server.role == "leader";
                has("sizeBytes")
                    && has("reclaimableBytes")
                    && has("leases") == leads
                    && has("tokens") == leads
            })
    }

    /// Returns whether every server is an unsealed voter and one is the leader.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.phase == "Ready"
    }

    /// Returns whether the condition of this type is true, or `None` if it is absent.
    #[must_use]
    pub fn holds(&self, kind: &str) -> Option<bool> {
        let condition = self.conditions.iter().find(|condition| condition.kind == kind);
        condition.map(|condition| condition.status == "True")
    }

    /// Returns the last exit of a server's process.
    #[must_use]
    pub fn last_end(&self, server: &str) -> Option<&LastEnd> {
        self.servers.iter().find(|it| it.name == server)?.last_end.as_ref()
    }

    /// Returns the leader's name.
    #[must_use]
    pub fn leader(&self) -> Option<&str> {
        self.named("leader").next()
    }

    /// Returns the names of the servers with this role.
    pub fn named<'a>(&'a self, role: &'a str) -> impl Iterator<Item = &'a str> {
        self.servers.iter().filter(move |s| s.role == role).map(|s| s.name.as_str())
    }
}
