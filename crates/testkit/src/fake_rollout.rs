//! A rollout that replaces servers immediately.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use vaultyard_model::port::host::HostError;
use vaultyard_model::port::rollout::{Rollout, RolloutPosition, Stale};
use vaultyard_model::{ServerName, Version};

use crate::lock::lock;

/// A recorded call to a [`FakeRollout`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Asked {
    /// A snapshot was taken.
    Snapshot,
    /// This server was replaced. The flag is whether it was reported as the leader.
    Replace(ServerName, bool),
    /// This server was added.
    Add(ServerName),
    /// This server was permanently removed.
    Remove(ServerName),
}

/// A simulated rollout.
pub struct FakeRollout {
    position: Mutex<RolloutPosition>,
    asked: Mutex<Vec<Asked>>,
    refuses: AtomicBool,
}

impl FakeRollout {
    /// Creates a rollout with the desired servers and version, and the servers that need a change.
    pub fn new(
        version: Version,
        servers: BTreeSet<ServerName>,
        stale: BTreeMap<ServerName, Stale>,
    ) -> Self {
        let position = RolloutPosition {
            generation: 1,
            version,
            servers,
            stale,
            snapshot: false,
            unfit: BTreeSet::new(),
            blocking_error: None,
        };
        Self {
            position: Mutex::new(position),
            asked: Mutex::default(),
            refuses: AtomicBool::new(false),
        }
    }

    /// Makes the next replacement fail.
    pub fn refuse_next(&self) {
        self.refuses.store(true, Ordering::Relaxed);
    }

    /// Marks this server as up to date, and all others as unable to lead.
    pub fn unfit_but(&self, fit: &ServerName) {
        let mut position = lock(&self.position);
        position.stale.remove(fit);
        position.unfit = position.stale.keys().cloned().collect();
    }

    /// Simulates an operator repeating the request.
    pub fn ask_again(&self) {
        lock(&self.position).generation += 1;
    }

    /// Returns all calls so far.
    pub fn asked(&self) -> Vec<Asked> {
        lock(&self.asked).clone()
    }
}

#[async_trait]
impl Rollout for FakeRollout {
    async fn position(&self) -> Result<RolloutPosition, HostError> {
        Ok(lock(&self.position).clone())
    }

    async fn take_snapshot(&self) -> Result<(), HostError> {
        lock(&self.asked).push(Asked::Snapshot);
        lock(&self.position).snapshot = true;
        Ok(())
    }

    async fn replace(
        &self,
        server: &ServerName,
        leads: bool,
        _: &Version,
    ) -> Result<(), HostError> {
        if self.refuses.swap(false, Ordering::Relaxed) {
            let (what, why) = (format!("replace {server}"), "not now".to_owned());
            return Err(HostError { what, why });
        }
        lock(&self.asked).push(Asked::Replace(server.clone(), leads));
        let mut position = lock(&self.position);
        position.stale.remove(server);
        position.unfit.remove(server);
        Ok(())
    }

    async fn add(&self, server: &ServerName) -> Result<(), HostError> {
        lock(&self.asked).push(Asked::Add(server.clone()));
        Ok(())
    }

    async fn remove(&self, server: &ServerName) -> Result<(), HostError> {
        lock(&self.asked).push(Asked::Remove(server.clone()));
        Ok(())
    }

    async fn note_well(&self, _: &ServerName) -> Result<(), HostError> {
        Ok(())
    }
}
