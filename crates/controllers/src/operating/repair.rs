//! Performs the steps of `recover` and `compact` on this pod's server.

use serde_json::Value;
use vaultyard_model::layout::CLUSTER_PORT;
use vaultyard_plan::repair::RepairStep;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::repair::{self, RaftFiles};

use super::OperationReconciler;

impl OperationReconciler {
    pub(super) async fn repair(&self, step: RepairStep) -> Result<Value, Failure> {
        let (server, stage) = (&self.leader_access.server, &self.restore_tests.stage);
        // A server that restarts needs the keys.
        self.leader_access.keys().await?;
        repair::admit(step, server, &stage.cluster.servers.version, &self.looks).await?;
        let host = Names::for_cluster(&stage.cluster).server_host(server.ordinal());
        let address = format!("{host}:{CLUSTER_PORT}");
        let files = RaftFiles { server: server.clone(), address, data: stage.paths.data() };
        match step {
            RepairStep::Copy => files.copy().await?,
            RepairStep::DeleteCopies => files.delete_copies()?,
            RepairStep::HandOver => {
                return Err(Failure::text(
                    Kind::BadInput,
                    "a leader hands over when its pod is deleted",
                ));
            }
            _ => self.host.edit(move || files.edit(step)).await.map_err(failed)?,
        }
        // The report that carries the result must reflect the step.
        self.looks.fresh().await;
        Ok(Value::Null)
    }
}
