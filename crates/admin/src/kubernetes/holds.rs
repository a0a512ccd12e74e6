//! Stores a seal or a pause as an annotation of the `VaultCluster`.

use async_trait::async_trait;
use vaultyard_api::holds::{LIFTED, encode};
use vaultyard_api::object::annotation::{CLIENTS_BLOCKED, PAUSED, SEALED};
use vaultyard_api::{Phase, Status};
use vaultyard_controllers::declared;
use vaultyard_plan::holds::Hold;
use vaultyard_runtime::failure::{Failure, Kind};

use super::Kubernetes;
use crate::Result;
use crate::holds::{HoldAdmin, HoldKind};

#[async_trait(?Send)]
impl HoldAdmin for Kubernetes {
    async fn cluster_name(&self) -> Result<String> {
        Ok(self.cluster().await?.names.cluster().to_owned())
    }

    async fn store(&self, kind: HoldKind, hold: Option<&Hold>) -> Result<()> {
        let (cluster, text) = (self.cluster().await?, hold.map(encode));
        match kind {
            HoldKind::Seal => {
                cluster.annotate(SEALED, Some(text.as_deref().unwrap_or(LIFTED))).await?;
                if hold.is_none() {
                    cluster.annotate(CLIENTS_BLOCKED, None).await?;
                }
                Ok(())
            }
            HoldKind::Pause => cluster.annotate(PAUSED, text.as_deref()).await,
        }
    }

    async fn live_status(&self) -> Result<Option<Status>> {
        let cluster = self.cluster().await?;
        let status = cluster.status().await?;
        if status.phase == Phase::Unknown {
            return Err(Failure::text(Kind::Failed, status.reason));
        }
        // While the cluster is stopping, some servers still respond.
        let is_silent = status.servers.iter().all(|server| server.initialized.is_none());
        let is_stopped = is_silent && declared::is_stopped(&cluster.read().await?);
        Ok((!is_stopped).then_some(status))
    }
}
