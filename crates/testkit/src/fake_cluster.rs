//! A model of how real servers behave when they are initialised, joined, sealed and lost. An initialisation can lose
//! its response, leave the server stuck, or take effect despite an error.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use vaultyard_model::observed::{Peer, SealStatus, State};
use vaultyard_model::port::server::CallError;
use vaultyard_model::{ClusterName, ServerName};

use crate::fake_host::FakeHost;
use crate::fake_server::FakeServer;
use crate::lock::lock;

/// The outcome of the next initialisation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Initialising {
    /// The server returns 200 with the keys.
    Works,
    /// The server is initialised, but the response is lost.
    LosesAnswer,
    /// No response. The server returns 501 forever and rejects further initialisation.
    GetsStuck,
    /// The server returns 400, but is initialised anyway.
    RefusedButDone,
    /// The request never reaches the server.
    Unreachable,
}

/// The serial number of an initialisation, which identifies the keys that encrypt a server's data.
pub type Serial = u32;

#[derive(Debug, Clone, Default)]
pub(crate) struct One {
    pub(crate) dead: bool,
    pub(crate) stuck: bool,
    /// The number of attempts to find an unsealed server to join.
    pub(crate) looked: u32,
    pub(crate) data: Option<Serial>,
    pub(crate) sealed: bool,
    pub(crate) given: Vec<String>,
    pub(crate) restarts: u32,
    pub(crate) free_bytes: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Model {
    /// Whether the servers auto-unseal.
    pub(crate) seal: bool,
    pub(crate) servers: BTreeMap<ServerName, One>,
    pub(crate) members: BTreeMap<ServerName, Serial>,
    pub(crate) splits: BTreeMap<Serial, (u8, u8)>,
    pub(crate) next: Option<Initialising>,
    pub(crate) serial: Serial,
    pub(crate) unsealed_ever: Vec<Serial>,
    pub(crate) wipes: Vec<Wipe>,
}

/// A requested wipe, and what it destroyed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wipe {
    /// The wiped server.
    pub server: ServerName,
    /// The keys that encrypted the wiped data, if there was any.
    pub data: Option<Serial>,
    /// Whether a server with this data was ever unsealed, so that it may have held secrets.
    pub in_use: bool,
    /// Whether the server was in the raft configuration.
    pub member: bool,
}

/// The number of attempts that a server needs to find one to join.
const LOOKS: u32 = 8;

/// A cluster of fake servers.
#[derive(Debug, Clone)]
pub struct FakeCluster {
    name: ClusterName,
    pub(crate) model: Arc<Mutex<Model>>,
}

impl FakeCluster {
    /// Creates `count` running, uninitialised servers.
    pub fn new(name: &ClusterName, count: u8) -> Self {
        let fresh = One { sealed: true, free_bytes: 1 << 40, ..One::default() };
        let servers = (0..count).map(|ordinal| (name.server(ordinal), fresh.clone())).collect();
        let model = Model { servers, ..Model::default() };
        Self { name: name.clone(), model: Arc::new(Mutex::new(model)) }
    }

    /// Like `new`, but the servers auto-unseal whenever they are running and have data.
    pub fn with_seal(name: &ClusterName, count: u8) -> Self {
        let cluster = Self::new(name, count);
        lock(&cluster.model).seal = true;
        cluster
    }

    /// Returns the API of a server.
    pub fn server(&self, ordinal: u8) -> FakeServer {
        FakeServer { name: self.name.server(ordinal), model: Arc::clone(&self.model) }
    }

    /// Returns the host of a server.
    pub fn host(&self, ordinal: u8) -> FakeHost {
        FakeHost { name: self.name.server(ordinal), model: Arc::clone(&self.model) }
    }

    /// Sets the outcome of the next initialisation. Later ones succeed.
    pub fn next_initialisation(&self, how: Initialising) {
        lock(&self.model).next = Some(how);
    }

    /// Stops a server, or starts it again in the sealed state.
    pub fn set_dead(&self, ordinal: u8, dead: bool) {
        self.change(ordinal, |one| {
            one.dead = dead;
            one.sealed = true;
            one.given.clear();
            one.restarts += u32::from(!dead);
        });
    }

    /// Restarts a server.
    pub fn restart(&self, ordinal: u8) {
        self.set_dead(ordinal, true);
        self.set_dead(ordinal, false);
    }

    /// Simulates an operator deleting a server's data.
    pub fn delete_data(&self, ordinal: u8) {
        self.change(ordinal, |one| {
            one.data = None;
            one.stuck = false;
            one.sealed = true;
        });
    }

    /// Gives a server the data of some other, unknown cluster.
    pub fn plant_foreign_data(&self, ordinal: u8) {
        let mut model = lock(&self.model);
        model.serial += 1;
        let serial = model.serial;
        model.splits.insert(serial, (5, 3));
        drop(model);
        self.change(ordinal, |one| {
            one.data = Some(serial);
            one.sealed = true;
        });
    }

    /// Sets the free space on a server's disk.
    pub fn set_free_bytes(&self, ordinal: u8, bytes: u64) {
        self.change(ordinal, |one| one.free_bytes = bytes);
    }

    /// Returns the serial number of the keys that encrypt a server's data.
    pub fn data(&self, ordinal: u8) -> Option<Serial> {
        lock(&self.model).servers.get(&self.name.server(ordinal)).and_then(|one| one.data)
    }

    /// Returns whether a server is unsealed.
    pub fn is_unsealed(&self, ordinal: u8) -> bool {
        let model = lock(&self.model);
        model.servers.get(&self.name.server(ordinal)).is_some_and(|one| !one.dead && !one.sealed)
    }

    /// Returns whether a server reports that it is not initialised, yet rejects initialisation.
    pub fn is_stuck(&self, ordinal: u8) -> bool {
        lock(&self.model).servers.get(&self.name.server(ordinal)).is_some_and(|one| one.stuck)
    }

    /// Removes a server from the Raft configuration without notifying it.
    pub fn take_out(&self, ordinal: u8) {
        lock(&self.model).members.remove(&self.name.server(ordinal));
    }

    /// Returns whether a server is in the Raft configuration.
    pub fn is_member(&self, ordinal: u8) -> bool {
        lock(&self.model).members.contains_key(&self.name.server(ordinal))
    }

    /// Returns the initialisations whose keys have ever unsealed a server.
    pub fn unsealed_ever(&self) -> Vec<Serial> {
        lock(&self.model).unsealed_ever.clone()
    }

    /// Returns all requested wipes.
    pub fn wipes(&self) -> Vec<Wipe> {
        lock(&self.model).wipes.clone()
    }

    fn change(&self, ordinal: u8, change: impl FnOnce(&mut One)) {
        if let Some(one) = lock(&self.model).servers.get_mut(&self.name.server(ordinal)) {
            change(one);
        }
    }
}

impl Model {
    /// Returns the server, or an error if it is down.
    pub(crate) fn alive(&mut self, name: &ServerName) -> Result<&mut One, CallError> {
        if self.seal {
            self.open(name);
        } else {
            self.join(name);
        }
        match self.servers.get_mut(name) {
            Some(one) if !one.dead => Ok(one),
            _ => Err(CallError::Unreachable("connection refused".to_owned())),
        }
    }

    /// Auto-unseals the server.
    fn open(&mut self, name: &ServerName) {
        let one = self.servers.get_mut(name).filter(|one| !one.dead && one.data.is_some());
        let Some(serial) = one.and_then(|one| {
            one.sealed = false;
            one.data
        }) else {
            return;
        };
        self.members.insert(name.clone(), serial);
    }

    /// Simulates `retry_join`: after several attempts, an empty server joins an unsealed one and becomes sealed with
    /// the same keys. Server 0 also joins once the others have formed a cluster.
    fn join(&mut self, name: &ServerName) {
        let unsealed = self.servers.iter().find(|(_, one)| !one.dead && !one.sealed);
        let Some(serial) = unsealed.and_then(|(_, one)| one.data) else {
            return;
        };
        if let Some(one) = self.servers.get_mut(name)
            && !one.dead
            && one.data.is_none()
            && !one.stuck
        {
            one.looked += 1;
            if one.looked.is_multiple_of(LOOKS) {
                one.data = Some(serial);
            }
        }
    }

    pub(crate) fn state(&mut self, name: &ServerName) -> Result<State, CallError> {
        let first = self.active();
        let one = self.alive(name)?;
        Ok(match (one.data, one.sealed) {
            (None, _) => State::Uninitialised,
            (Some(_), true) => State::Sealed,
            (Some(_), false) if first.as_ref() == Some(name) => State::Active,
            (Some(_), false) => State::Standby,
        })
    }

    /// Returns the leader, which is the first unsealed server.
    pub(crate) fn active(&self) -> Option<ServerName> {
        self.servers.iter().find(|(_, one)| !one.dead && !one.sealed).map(|(name, _)| name.clone())
    }

    pub(crate) fn seal_status(&mut self, name: &ServerName) -> Result<SealStatus, CallError> {
        let one = self.alive(name)?;
        let (data, sealed, given) = (one.data, one.sealed, one.given.len());
        let (shares, threshold) =
            data.and_then(|serial| self.splits.get(&serial).copied()).unwrap_or((0, 0));
        Ok(SealStatus {
            initialized: data.is_some(),
            sealed: sealed || data.is_none(),
            threshold,
            shares,
            progress: u8::try_from(given).unwrap_or(u8::MAX),
            migration: false,
        })
    }

    pub(crate) fn raft(&self) -> Vec<Peer> {
        let active = self.active();
        let peer = |server: &ServerName| Peer {
            server: server.clone(),
            voter: true,
            leader: active.as_ref() == Some(server),
        };
        self.members.keys().map(peer).collect()
    }
}

/// Returns the text of one key share of an initialisation.
pub(crate) fn share(serial: Serial, number: u8) -> String {
    format!("share-{number}-of-initialisation-{serial}")
}

/// Returns an error response with this status and message.
pub(crate) fn refused(status: u16, error: &str) -> CallError {
    CallError::Refused { status, errors: vec![error.to_owned()] }
}
