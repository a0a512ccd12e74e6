//! The snapshots of a cluster on Kubernetes. The unsealers perform these operations.

use async_trait::async_trait;
use vaultyard_api::operation::{TakenSnapshot, Work};
use vaultyard_api::{Listed, VerifiedSnapshot};
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::snapshots::refuse_a_bucket;
use vaultyard_vault::{Client, Login};

use super::{Kubernetes, login, open_snapshot, restore, sealed_restore};
use crate::guard::perform;
use crate::snapshot_admin::KvAccess;
use crate::{Guarded, RestorePlan, Result, SecretRestorePlan, SnapshotAdmin, SnapshotSession};

#[async_trait(?Send)]
impl SnapshotAdmin for Kubernetes {
    async fn list_snapshots(&self) -> Result<Vec<Listed>> {
        self.cluster().await?.snapshots().await
    }

    async fn take_snapshot(&self, progress: &Progress) -> Result<TakenSnapshot> {
        let cluster = self.cluster().await?;
        refuse_a_bucket(&cluster.document().await?.cluster)?;
        self.admit(Operation::TakeSnapshot).await?;
        cluster.request_for(Work::TakeSnapshot, "is taking a snapshot", progress).await
    }

    async fn verify_snapshot(
        &self,
        name: Option<&str>,
        restore: bool,
        progress: &Progress,
    ) -> Result<VerifiedSnapshot> {
        let cluster = self.cluster().await?;
        let name = cluster.snapshot(name).await?.name;
        let (work, doing) = if restore {
            cluster.refuse_during_rollout().await?;
            (Work::ProveSnapshot { name }, "is restoring the snapshot into a temporary server")
        } else {
            (Work::VerifySnapshot { name }, "is verifying the snapshot")
        };
        cluster.request_for(work, doing, progress).await
    }

    async fn download_snapshot(&self, name: &str, output: &mut dyn std::io::Write) -> Result<()> {
        super::transfer::download(self.cluster().await?, name, output).await
    }

    async fn upload_snapshot(&self, file: std::fs::File) -> Result<String> {
        self.permit(Operation::RestoreSnapshot).await?;
        super::transfer::upload(self.cluster().await?, file).await
    }

    async fn delete_snapshot(&self, name: &str, progress: &Progress) -> Result<()> {
        let cluster = self.cluster().await?;
        let work = Work::DeleteSnapshot { name: cluster.snapshot(Some(name)).await?.name };
        perform(
            self,
            Operation::DeleteSnapshot,
            cluster.request(work, "is deleting the snapshot", progress),
        )
        .await
        .map(drop)
    }

    async fn plan_restore(&self, name: &str, progress: &Progress) -> Result<RestorePlan> {
        restore::plan(self, name, progress).await
    }

    async fn restore(&self, plan: &RestorePlan, progress: &Progress) -> Result<()> {
        perform(self, Operation::RestoreSnapshot, restore::restore(self, plan, progress)).await
    }

    async fn restore_sealed(&self, name: &str, progress: &Progress) -> Result<()> {
        perform(self, Operation::RestoreSealed, sealed_restore::run(self, name, progress)).await
    }

    async fn open_snapshot(&self, name: &str, progress: &Progress) -> Result<SnapshotSession> {
        self.permit(Operation::OpenSnapshot).await?;
        open_snapshot::open(self.cluster().await?, name, progress)
            .await
            .inspect(|it| it.report_omissions(progress))
    }

    async fn plan_secret_restore(
        &self,
        name: &str,
        path: &str,
        progress: &Progress,
    ) -> Result<SecretRestorePlan> {
        self.compare_secrets(name, path, progress).await
    }

    async fn restore_secrets(&self, plan: &SecretRestorePlan, progress: &Progress) -> Result<()> {
        self.write_secrets(plan, progress).await
    }
}

impl KvAccess for Kubernetes {
    async fn as_administrator<T>(
        &self,
        work: impl AsyncFnOnce(&Client, Login) -> Result<T>,
    ) -> Result<T> {
        login::as_administrator(self.cluster().await?, work).await?
    }
}
