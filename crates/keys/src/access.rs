//! Replaces the initial root token with auth methods and policies for Vaultyard and the administrator.
//!
//! The initial root token is used to set them up. It is revoked only after both logins and root token generation have
//! been verified. A sweep then verifies that no root token remains.
//!
//! This runs once per cluster. Every step is idempotent. After a crash, setup resumes from the beginning if the initial
//! root token is still valid, and otherwise from the steps that do not need it. A marker in the cluster records
//! completion, so later starts need a single read. The marker also records the service account setup, so a newer
//! Vaultyard applies only what has changed.

pub mod decide;
pub mod policy;
pub mod repair;
pub mod roots;
pub mod step;

mod execute;

pub use execute::believe;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use tracing::info;
use vaultyard_model::Secret;
use vaultyard_model::access::{Identity, ServiceIdentity};
use vaultyard_model::port::server::CallError;
use vaultyard_vault::Client;

use self::decide::{AccessFacts, Decision, Look, Marker, Reason, Root, decide};
use self::step::Step;
use crate::envelope::Keys;
use crate::fault::{FaultHook, points};
use crate::generate_root::record::RootRecord;

/// The path, in Vaultyard's own mount, of the marker that records that no root token remains.
pub const MARKER_PATH: &str = "access";

/// The desired access configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// The CAs that issue client certificates, as PEM.
    pub client_authorities: String,
    /// The file for the audit device, relative to the server's working directory. `None` if the server configuration
    /// declares the device.
    pub audit_file: Option<String>,
    /// Whether the servers use raft storage.
    pub raft: bool,
    /// Whether to mount `secret/` as well, for a trial cluster.
    pub secret_mount: bool,
    /// The autopilot stabilization time before a new server becomes a voter, such as `1s`.
    pub stabilization_time: String,
    /// The service accounts that use Kubernetes auth. `None` outside Kubernetes.
    pub service_accounts: Option<ServiceAccounts>,
}

/// The service accounts that may log in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServiceAccounts {
    /// The name of each service account.
    pub names: BTreeMap<ServiceIdentity, String>,
    /// Their namespace.
    pub namespace: String,
    /// The required token audience, which is unique to this cluster.
    pub audience: String,
}

/// Three clients of the active server.
#[derive(Clone, Copy)]
pub struct Leader<'a> {
    /// Authenticates with Vaultyard's certificate.
    pub vaultyard: &'a Client,
    /// Authenticates with the administrator's certificate.
    pub administrator: &'a Client,
    /// Connects to the server's Unix socket.
    pub socket: &'a Client,
}

/// The outcome of one round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessOutcome {
    /// The step that was performed, if any.
    pub did: Option<Step>,
    /// Why setup is blocked.
    pub held: Option<Reason>,
    /// When it was verified that no root token remains. `None` until then.
    pub established: Option<Timestamp>,
    /// How long to wait before the next round.
    pub next: Duration,
}

/// The progress of this process.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Memory {
    /// The completed steps.
    pub done: BTreeSet<Step>,
    /// The accessor of the initial root token, until its revocation is verified.
    pub root_accessor: Option<String>,
    /// The time in the cluster's marker, if the marker exists but part of the setup is out of date.
    pub marked: Option<Timestamp>,
    /// When setup was completed.
    pub established: Option<Timestamp>,
}

/// Sets up access to one cluster. One task owns it and calls [`reconcile`](Self::reconcile) until
/// `established`.
pub struct Access {
    settings: Settings,
    keys: Arc<Keys>,
    record: RootRecord,
    faults: Arc<dyn FaultHook>,
    memory: Memory,
}

impl Access {
    /// Creates the access setup for the cluster that `keys` belong to.
    pub fn new(
        settings: Settings,
        keys: Arc<Keys>,
        record: RootRecord,
        faults: Arc<dyn FaultHook>,
    ) -> Self {
        Self { settings, keys, record, faults, memory: Memory::default() }
    }

    /// Observes the active server, decides, and executes at most one step.
    pub async fn reconcile(&mut self, leader: Leader<'_>, now: Timestamp) -> AccessOutcome {
        let mut seen = AccessFacts {
            memory: self.memory.clone(),
            keys: self.keys.header.generation.clone(),
            audit: self.settings.audit_file.is_some(),
            raft: self.settings.raft,
            secret_mount: self.settings.secret_mount,
            service_accounts: self.service_accounts(),
            client_authorities: self.client_authorities(),
            marker: None,
            root: None,
        };
        let decision = loop {
            match decide(&seen) {
                Decision::Look(Look::Marker) => seen.marker = Some(observe_marker(leader).await),
                Decision::Look(Look::Root) => seen.root = Some(self.observe_root(leader).await),
                Decision::MakeUp(at) => {
                    self.memory.marked = Some(at);
                    seen.memory.marked = Some(at);
                }
                decided => break decided,
            }
        };
        match decision {
            Decision::Do(step) => self.perform(step, leader, now).await,
            Decision::Hold(reason) => self.ended(None, Some(reason), Duration::from_secs(1)),
            Decision::Established(at) => {
                self.memory.established = Some(at);
                self.ended(None, None, Duration::from_secs(60))
            }
            Decision::Look(_) | Decision::MakeUp(_) => self.ended(None, None, Duration::ZERO),
        }
    }

    fn service_accounts(&self) -> Option<String> {
        self.settings.service_accounts.as_ref().map(policy::service_fingerprint)
    }

    fn client_authorities(&self) -> String {
        policy::fingerprint(&self.settings.client_authorities)
    }

    fn ended(&self, did: Option<Step>, held: Option<Reason>, next: Duration) -> AccessOutcome {
        AccessOutcome { did, held, established: self.memory.established, next }
    }

    async fn perform(&mut self, step: Step, leader: Leader<'_>, now: Timestamp) -> AccessOutcome {
        let [before, after] = points("access", step.name());
        self.faults.reached(&before);
        let keys = self.keys.clone();
        let done = self.execute(step, leader, &keys.root_token, now).await;
        self.faults.reached(&after);
        match done {
            Ok(()) => {
                info!(step = step.name(), "done");
                self.memory.done.insert(step);
                self.ended(Some(step), None, Duration::ZERO)
            }
            Err(error) => {
                let reason = Reason::Failed { step, why: error.to_string() };
                self.ended(None, Some(reason), Duration::from_millis(200))
            }
        }
    }

    async fn observe_root(&mut self, leader: Leader<'_>) -> Root {
        match leader.vaultyard.with_token(&self.keys.root_token).look_up_self().await {
            Ok(token) => {
                self.memory.root_accessor = Some(token.accessor);
                Root::Lives
            }
            Err(CallError::Refused { status: 403, .. }) => Root::Gone,
            Err(error) => Root::Unknown(error.to_string()),
        }
    }
}

/// Reads the cluster's marker. A rejected login means a new cluster, which has no marker.
async fn observe_marker(leader: Leader<'_>) -> Marker {
    let token = match execute::log_in(leader.vaultyard, Identity::Vaultyard).await {
        Ok(token) => token,
        Err(CallError::Refused { status: 400 | 403 | 404, .. }) => return Marker::Absent,
        Err(error) => return Marker::Unknown(error.to_string()),
    };
    read_marker(leader.vaultyard, &token).await
}

async fn read_marker(client: &Client, token: &Secret) -> Marker {
    use vaultyard_model::access::OWN_MOUNT;
    match client.with_token(token).read_kv(OWN_MOUNT, MARKER_PATH).await {
        Ok(Some(fields)) => Marker::from_fields(&fields),
        Ok(None) | Err(CallError::Refused { status: 403 | 404, .. }) => Marker::Absent,
        Err(error) => Marker::Unknown(error.to_string()),
    }
}
