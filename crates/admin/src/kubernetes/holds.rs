//! Stores a seal or a pause as an annotation of the `VaultCluster`.

use async_trait::async_trait;
use vaultyard_api::holds::{LIFTED, encode};
use vaultyard_api::object::annotation::{PAUSED, SEALED};
use vaultyard_api::{Phase, Status};
use vaultyard_controllers::{declared, holds};
use vaultyard_plan::holds::{Hold, Holds};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use super::Kubernetes;
use super::check::observe::seen;
use crate::Result;
use crate::holds::{self as shared, HoldKind, HoldStore};

/// Fails if the cluster exists and a seal is requested. After `unseal`, `up` can repair a controller that is needed to
/// lift the seal.
pub(super) async fn refuse_sealed(api: &Api, names: &Names) -> Result<()> {
    let object = seen(ClusterObject::new(api.clone(), names).read().await)?.flatten();
    shared::refuse_sealed(&holds::requested(&object.unwrap_or_default()))
}

#[async_trait(?Send)]
impl HoldStore for Kubernetes {
    async fn cluster_name(&self) -> Result<String> {
        Ok(self.cluster().await?.names.cluster().to_owned())
    }

    async fn holds(&self) -> Result<Holds> {
        Ok(holds::requested(&self.cluster().await?.read().await?))
    }

    async fn store(&self, kind: HoldKind, hold: Option<&Hold>) -> Result<()> {
        let (cluster, text) = (self.cluster().await?, hold.map(encode));
        match kind {
            HoldKind::Seal => {
                cluster.annotate(SEALED, Some(text.as_deref().unwrap_or(LIFTED))).await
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
