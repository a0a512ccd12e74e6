//! The facts that preconditions depend on, on Kubernetes.

use async_trait::async_trait;
use vaultyard_api::keys::{KEY_CHECK, KeyProblem};
use vaultyard_controllers::holds;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::operation::{Hazard, Operation};
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::POD;

use super::check::observe::seen;
use super::connect::ClusterHandle;
use super::held_requests::ask_pod;
use super::{Kubernetes, protection};
use crate::guard::{OperationLock, reported_key_problem};
use crate::{Caller, ClusterAdmin, Guarded, Result};

#[async_trait(?Send)]
impl Guarded for ClusterHandle {
    async fn hazards(&self) -> Vec<(Hazard, String)> {
        self.status().await.map(|it| it.hazards()).unwrap_or_default()
    }

    async fn try_lock(
        &self,
        operation: Operation,
    ) -> Result<Result<Box<dyn OperationLock>, String>> {
        super::lock::try_lock(self, operation).await
    }

    async fn check_approval(&self, operation: Operation) -> Result<()> {
        match operation {
            // `protection::change` compares the document with the approved one.
            Operation::Apply => Ok(()),
            _ => protection::require_maintenance(&self.api, &self.names).await,
        }
    }

    /// Reads the request, not the status, so that after `unseal`, `up` can repair the controller that lifts the seal.
    async fn holds(&self) -> Result<Holds> {
        Ok(holds::requested(&seen(self.object().read().await)?.flatten().unwrap_or_default()))
    }

    async fn key_problem(&self) -> Option<KeyProblem> {
        let status = self.written_status().await.ok()?;
        let unsealed = status.servers.iter().find(|it| it.sealed == Some(false))?;
        let pod = Reference::within(
            POD,
            self.names.namespace(),
            status.leader().unwrap_or(&unsealed.name),
        );
        ask_pod(&self.api, &pod, KEY_CHECK).await.unwrap_or_else(|| reported_key_problem(&status))
    }
}

#[async_trait(?Send)]
impl Guarded for Kubernetes {
    async fn hazards(&self) -> Vec<(Hazard, String)> {
        self.status().await.map(|it| it.hazards()).unwrap_or_default()
    }

    async fn try_lock(
        &self,
        operation: Operation,
    ) -> Result<Result<Box<dyn OperationLock>, String>> {
        self.cluster().await?.try_lock(operation).await
    }

    async fn check_approval(&self, operation: Operation) -> Result<()> {
        match (operation, self.caller) {
            (Operation::ApplySettings, Caller::Delivery) => Ok(()),
            _ => self.cluster().await?.check_approval(operation).await,
        }
    }

    async fn holds(&self) -> Result<Holds> {
        self.cluster().await?.holds().await
    }

    async fn key_problem(&self) -> Option<KeyProblem> {
        self.cluster().await.ok()?.key_problem().await
    }
}
