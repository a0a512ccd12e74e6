//! The ports that a target supplies to the shared reconcilers.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::watch;
use vaultyard_keys::access::Settings;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::last_unsealed::UnsealLog;
use vaultyard_model::cluster::Snapshots;
use vaultyard_model::observed::{Observed, ProcessSeen};
use vaultyard_model::port::host::Host;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_model::port::volume::Volume;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_plan::holds::Holds;
use vaultyard_plan::reconcilers::Row;
use vaultyard_vault::{Client, Session};

use super::{access, drift, plugins, reload, restore_schedule, snapshot_schedule};
use crate::key_store::verifier::KeyVerifier;
use crate::ownership::Stores;

/// The ports of a cluster.
#[derive(Clone)]
pub struct Ports {
    /// The cluster as declared when the reconciler starts.
    pub cluster: Cluster,
    /// The server of this pod, which acts for the cluster only as the leader; `None` on the local target.
    pub server: Option<ServerName>,
    /// Changes when a document is applied. Never changes in a pod.
    pub generation: watch::Receiver<u64>,
    /// The latest observation, which identifies the leader.
    pub observed: watch::Receiver<Option<Observed>>,
    /// The seal and the pause.
    pub holds: watch::Receiver<Holds>,
    /// The key store.
    pub store: Arc<dyn KeyStore>,
    /// The key encryption.
    pub encryption: Arc<dyn KeyEncryption>,
    /// Checks the stored keys.
    pub key_verifier: Arc<KeyVerifier>,
    /// All stores of the cluster, and their owner.
    pub stores: watch::Receiver<Arc<Stores>>,
    /// Vaultyard's own login.
    pub session: Arc<Session>,
    /// The clients for the servers that this process manages.
    pub server_clients: watch::Receiver<Arc<BTreeMap<ServerName, access::ServerClients>>>,
    /// The auth settings to apply.
    pub settings: Settings,
    /// The record of generated root tokens.
    pub record: RootRecord,
    /// Reports a live root token to `status`.
    pub root_token: watch::Sender<Option<String>>,
    /// The target's plugins.
    pub plugins: Arc<dyn plugins::Site>,
    /// Reads the secrets that settings refer to.
    pub secret_reader: Arc<dyn drift::SecretReader>,
    /// The snapshot settings in the document.
    pub snapshots: watch::Receiver<Snapshots>,
    /// Takes and stores snapshots.
    pub taking: Arc<dyn snapshot_schedule::Taking>,
    /// Runs restore tests.
    pub restoring: Arc<dyn restore_schedule::Restoring>,
}

impl Ports {
    /// Returns whether to start a reconciler. A pod starts all, because it follows schedule changes without a restart.
    pub(super) fn runs(&self, row: &Row) -> bool {
        self.server.is_some() || (row.wanted)(&self.cluster)
    }
}

/// The ports of one server.
pub struct ServerPorts<'a> {
    /// The server name.
    pub name: &'a ServerName,
    /// Its client, with Vaultyard's certificate.
    pub client: &'a Arc<Client>,
    /// The clients of all servers, with the same certificate.
    pub clients: &'a BTreeMap<ServerName, Arc<Client>>,
    /// The root CA, as PEM.
    pub authority: &'a str,
    /// The login with which its unsealer changes raft membership.
    pub operator: Arc<Session>,
    /// Controls its process.
    pub host: Arc<dyn Host>,
    /// The state of its process.
    pub process: watch::Receiver<ProcessSeen>,
    /// The directory of its raft storage.
    pub data: PathBuf,
    /// Its Unix socket.
    pub admin_socket: PathBuf,
    /// Its unsealer's records.
    pub volume: Arc<dyn Volume>,
    /// The record of when each server was last unsealed.
    pub log: &'a UnsealLog,
    /// The server's reloadable configuration.
    pub configuration: Arc<dyn reload::Configuration>,
}
