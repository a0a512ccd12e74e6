//! The snapshots of a local cluster.

use async_trait::async_trait;
use vaultyard_api::operation::TakenSnapshot;
use vaultyard_api::{Listed, VerifiedSnapshot};
use vaultyard_daemon::snapshots::{repository, take};
use vaultyard_daemon::{login, restore_test};
use vaultyard_keys::record::Generation;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::holds::Hold;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::candidates;
use vaultyard_runtime::snapshots::{Moment, found, listed, named, verify_restorable};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_snapshots::folder::StoredSnapshot;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::transfer;
use vaultyard_vault::{Client, Login};

use super::{Local, restore};
use crate::endpoint::refuse_login_to_copy;
use crate::guard::perform;
use crate::snapshot_admin::{KvAccess, unknown_snapshot};
use crate::{
    Guarded, HoldAdmin, HoldKind, RestorePlan, Result, SecretRestorePlan, SnapshotAdmin,
    SnapshotSession,
};

#[async_trait(?Send)]
impl SnapshotAdmin for Local {
    async fn list_snapshots(&self) -> Result<Vec<Listed>> {
        Ok(repository(&self.known()?)?
            .list()
            .await
            .map_err(failed)?
            .into_iter()
            .map(listed)
            .collect())
    }

    async fn take_snapshot(&self, progress: &Progress) -> Result<TakenSnapshot> {
        self.admit(Operation::TakeSnapshot).await?;
        let (state, key_storage) = self.open_keys().await?;
        progress.waiting("taking a snapshot from the leader");
        let repository = repository(&state)?;
        let taken =
            take(&state, &key_storage, &repository, Moment::asked(SystemClock.now())).await?;
        Ok(TakenSnapshot {
            name: taken.name.to_string(),
            index: taken.meta.index,
            location: repository.describe(),
        })
    }

    async fn verify_snapshot(
        &self,
        name: Option<&str>,
        restore: bool,
        progress: &Progress,
    ) -> Result<VerifiedSnapshot> {
        let (state, key_storage) = self.open_keys().await?;
        let (repository, cluster, name) =
            (repository(&state)?, &state.document.cluster.name, name.map(named).transpose()?);
        let ring = key_storage.load_all(cluster).await?;
        let name = match name {
            Some(name) => name,
            None => newest(&repository, &ring.current().header.generation).await?.name,
        };
        if restore {
            let (stores, keys) =
                ((&state, &key_storage, &repository), |rekey| candidates(&ring, rekey));
            return restore_test::test_restore(
                stores,
                &ring,
                &name,
                keys,
                (&mut Stops::listen()?, progress),
            )
            .await;
        }
        let verified =
            verify_restorable(&name, &repository, cluster, &ring, &*key_storage.encryption).await?;
        Ok(found(&name, verified, None))
    }

    async fn download_snapshot(&self, name: &str, output: &mut dyn std::io::Write) -> Result<()> {
        let (state, storage) = self.open_keys().await?;
        let ring = storage.load_all(&state.document.cluster.name).await?;
        let keys =
            (&state.document.cluster.name, &ring.current().header.generation, &*storage.encryption);
        transfer::download(&repository(&state)?, &named(name)?, keys, output).await.map_err(failed)
    }

    async fn upload_snapshot(&self, file: std::fs::File) -> Result<String> {
        self.permit(Operation::RestoreSnapshot).await?;
        let (state, storage) = self.open_keys().await?;
        let ring = storage.load_all(&state.document.cluster.name).await?;
        let keys =
            (&state.document.cluster.name, &ring.current().header.generation, &*storage.encryption);
        Ok(transfer::upload(&repository(&state)?, file, keys, SystemClock.now())
            .await
            .map_err(failed)?
            .to_string())
    }

    async fn delete_snapshot(&self, name: &str, _: &Progress) -> Result<()> {
        let delete =
            async { repository(&self.known()?)?.remove(&named(name)?).await.map_err(failed) };
        perform(self, Operation::DeleteSnapshot, delete).await.map(drop)
    }

    async fn plan_restore(&self, name: &str, progress: &Progress) -> Result<RestorePlan> {
        self.permit(Operation::RestoreSnapshot).await?;
        restore::plan(self, name, progress).await
    }

    async fn restore(&self, plan: &RestorePlan, progress: &Progress) -> Result<()> {
        perform(self, Operation::RestoreSnapshot, restore::restore(self, plan, progress)).await
    }

    async fn restore_sealed(&self, name: &str, progress: &Progress) -> Result<()> {
        let seal = async || self.holds().await?.seal.ok_or_else(crate::restore::not_sealed);
        let mark = async |restoring| {
            self.store(HoldKind::Seal, Some(&Hold { restoring, ..seal().await? })).await
        };
        seal().await?;
        let restore = async {
            let plan = restore::plan(self, name, progress).await?;
            mark(Some(plan.snapshot.to_string())).await?;
            restore::restore(self, &plan, progress).await?;
            mark(None).await
        };
        perform(self, Operation::RestoreSealed, restore).await
    }

    async fn open_snapshot(&self, name: &str, progress: &Progress) -> Result<SnapshotSession> {
        self.permit(Operation::OpenSnapshot).await?;
        let (name, (state, key_storage)) = (named(name)?, self.open_keys().await?);
        refuse_login_to_copy(&state.document.cluster)?;
        if repository(&state)?.list().await.map_err(failed)?.iter().all(|it| it.name != name) {
            return Err(unknown_snapshot(&name));
        }
        progress.waiting(format!("verifying the snapshot {name}"));
        let cluster = state.document.cluster.name.to_string();
        let run = |user| restore_test::open((state, key_storage), name, user, progress.clone());
        SnapshotSession::start(cluster, run).await.inspect(|it| it.report_omissions(progress))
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

impl KvAccess for Local {
    async fn as_administrator<T>(
        &self,
        work: impl AsyncFnOnce(&Client, Login) -> Result<T>,
    ) -> Result<T> {
        let leader = login::log_in(&self.known()?).await?;
        work(&leader.client, leader.login).await
    }
}

/// Returns the newest snapshot that belongs to these keys or has an unreadable header.
pub(super) async fn newest(
    repository: &SnapshotRepository,
    ours: &Generation,
) -> Result<StoredSnapshot> {
    let mut all = repository.list().await.map_err(failed)?;
    all.retain(|kept| kept.header.as_ref().map_or(true, |it| it.generation == *ours));
    let newest = all.pop();
    newest.ok_or_else(|| {
        let what = format!("there is no snapshot in {}", repository.describe());
        Failure::text(Kind::BadInput, what).hint("take one with `vaultyard snapshot take`")
    })
}
