//! The repair steps on a local cluster, which the running `up` performs.

use async_trait::async_trait;
use vaultyard_api::{Repair, Status};
use vaultyard_durable as durable;
use vaultyard_plan::repair::RepairStep;
use vaultyard_runtime::failure::cannot;
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::state::paths::REPAIR_JOURNAL;

use super::{Local, needs_up};
use crate::repair::ServerAdmin;
use crate::{Guarded, Result};

#[async_trait(?Send)]
impl ServerAdmin for Local {
    async fn observe_servers(&self) -> Result<Status> {
        self.control()?.status().await.map_err(needs_up)
    }

    async fn uses_raft(&self) -> Result<bool> {
        Ok(self.known()?.document.cluster.servers.bucket.is_none())
    }

    async fn perform(&self, step: RepairStep, server: &str, _: &Progress) -> Result<()> {
        self.permit(step.operation()).await?;
        self.control()?.repair(&Repair { server: server.to_owned(), step }).await
    }

    async fn replace_storage(&self, server: &str, progress: &Progress) -> Result<()> {
        self.perform(RepairStep::Wipe, server, progress).await?;
        progress.done(format!("deleted the data of {server}"));
        Ok(())
    }

    async fn journal(&self) -> Result<Option<String>> {
        let file = self.directory()?.join(REPAIR_JOURNAL);
        let bytes = durable::read(&file).map_err(cannot("read", &file))?;
        Ok(bytes.and_then(|bytes| String::from_utf8(bytes).ok()))
    }

    async fn set_journal(&self, text: Option<&str>) -> Result<()> {
        let file = self.directory()?.join(REPAIR_JOURNAL);
        let written = match text {
            Some(text) => durable::replace(&file, text.as_bytes(), durable::PRIVATE),
            None => durable::remove(&file),
        };
        written.map_err(cannot("write", &file))
    }
}
