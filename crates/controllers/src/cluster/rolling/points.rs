//! The named steps of a rollout on Kubernetes. As on the local target, each has the fault points
//! `rollout/STEP/before` and `rollout/STEP/after`.

use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_keys::fault::FaultHook;
use vaultyard_model::port::host::HostError;
use vaultyard_model::port::rollout::{Rollout, RolloutPosition};
use vaultyard_model::{ServerName, Version};
use vaultyard_runtime::faults::around;

use super::port::PodRollout;

/// The steps, in the order in which an upgrade or a scaling operation reaches them.
#[cfg(feature = "fault-injection")]
pub const STEPS: [&str; 4] = ["take-snapshot", "evict", "remove", "add"];

/// A [`PodRollout`] with fault points around each step.
pub(super) struct Pointed {
    pub(super) pods: PodRollout,
    pub(super) faults: Arc<dyn FaultHook>,
}

impl Pointed {
    async fn step<T>(&self, name: &str, what: impl Future<Output = T>) -> T {
        around(&*self.faults, "rollout", name, what).await
    }
}

#[async_trait]
impl Rollout for Pointed {
    async fn position(&self) -> Result<RolloutPosition, HostError> {
        self.pods.position().await
    }

    async fn take_snapshot(&self) -> Result<(), HostError> {
        self.step("take-snapshot", self.pods.take_snapshot()).await
    }

    async fn replace(
        &self,
        server: &ServerName,
        leads: bool,
        version: &Version,
    ) -> Result<(), HostError> {
        self.step("evict", self.pods.replace(server, leads, version)).await
    }

    async fn add(&self, server: &ServerName) -> Result<(), HostError> {
        self.step("add", self.pods.add(server)).await
    }

    async fn remove(&self, server: &ServerName) -> Result<(), HostError> {
        self.step("remove", self.pods.remove(server)).await
    }

    async fn note_well(&self, server: &ServerName) -> Result<(), HostError> {
        self.pods.note_well(server).await
    }
}
