//! The operations on a cluster's snapshots.

use std::path::PathBuf;
use std::pin::Pin;

use async_trait::async_trait;
use tokio::sync::oneshot;
use vaultyard_api::operation::TakenSnapshot;
use vaultyard_api::{Listed, VerifiedSnapshot};
use vaultyard_daemon::restore_test::SnapshotUser;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::SnapshotAccess;
use vaultyard_runtime::snapshots::named;
use vaultyard_snapshots::folder::Name;
use vaultyard_vault::{Client, Login};

use crate::guard::perform;
use crate::{Guarded, RestorePlan, Result, SecretRestorePlan};
use vaultyard_runtime::secret_restore::{self, KvClient};

/// An isolated, temporary copy of a snapshot.
pub struct OpenSnapshot {
    /// The cluster's name.
    pub cluster: String,
    /// The address and credentials of the copy.
    pub access: SnapshotAccess,
    /// The server binary, if it is on this machine. It is also the client.
    pub program: Option<PathBuf>,
}

/// Keeps an [`OpenSnapshot`] running. The copy is removed when this is used or dropped, or this process exits.
pub struct SnapshotSession {
    snapshot: OpenSnapshot,
    close: oneshot::Sender<()>,
    task: Pin<Box<dyn Future<Output = Result<()>>>>,
}

impl SnapshotSession {
    /// Runs the copy until it is ready.
    pub(crate) async fn start<F: Future<Output = Result<()>> + 'static>(
        cluster: String,
        run: impl FnOnce(SnapshotUser) -> F,
    ) -> Result<Self> {
        let ((opened, ready), (close, closed)) = (oneshot::channel(), oneshot::channel());
        let mut task = Box::pin(run(SnapshotUser { opened, closed }));
        let (access, program) = tokio::select! {
            Ok(opened) = ready => opened,
            ended = &mut task => {
                ended?;
                return Err(Failure::text(Kind::Failed, "the temporary server stopped"));
            }
        };
        Ok(Self { snapshot: OpenSnapshot { cluster, access, program }, close, task })
    }

    /// Prints what the copy lacks.
    pub(crate) fn report_omissions(&self, progress: &Progress) {
        self.snapshot.access.copy.omissions.iter().for_each(|note| progress.done(note));
    }

    /// Returns the copy.
    pub fn snapshot(&self) -> &OpenSnapshot {
        &self.snapshot
    }

    /// Runs `work`, and then removes the copy. Fails if the copy stopped earlier.
    pub async fn run<T>(self, work: impl AsyncFnOnce(&OpenSnapshot) -> Result<T>) -> Result<T> {
        let Self { snapshot, close, task } = self;
        let work = async {
            let _close = close;
            work(&snapshot).await
        };
        let (result, removed) = tokio::join!(work, task);
        removed.and(result)
    }
}

/// The snapshots of a cluster.
#[async_trait(?Send)]
pub trait SnapshotAdmin: Guarded {
    /// Lists the snapshots, oldest first.
    async fn list_snapshots(&self) -> Result<Vec<Listed>>;

    /// Takes a snapshot from the leader.
    async fn take_snapshot(&self, progress: &Progress) -> Result<TakenSnapshot>;

    /// Verifies a snapshot, by default the newest. With `restore`, also opens it in a temporary server.
    async fn verify_snapshot(
        &self,
        name: Option<&str>,
        restore: bool,
        progress: &Progress,
    ) -> Result<VerifiedSnapshot>;

    /// Verifies a snapshot, and writes its encrypted file.
    async fn download_snapshot(&self, name: &str, output: &mut dyn std::io::Write) -> Result<()>;

    /// Verifies a downloaded snapshot, stores it for a restore, and returns its name.
    async fn upload_snapshot(&self, file: std::fs::File) -> Result<String>;

    /// Deletes a snapshot.
    async fn delete_snapshot(&self, name: &str, progress: &Progress) -> Result<()>;

    /// Describes the restore of a snapshot.
    async fn plan_restore(&self, name: &str, progress: &Progress) -> Result<RestorePlan>;

    /// Replaces all data with a snapshot.
    async fn restore(&self, plan: &RestorePlan, progress: &Progress) -> Result<()>;

    /// Replaces all data of a sealed cluster with a snapshot, before any client can reach it.
    async fn restore_sealed(&self, name: &str, progress: &Progress) -> Result<()>;

    /// Starts an isolated copy of a snapshot.
    async fn open_snapshot(&self, name: &str, progress: &Progress) -> Result<SnapshotSession>;

    /// Compares the KV secrets at `path` in a snapshot with those in the cluster.
    async fn plan_secret_restore(
        &self,
        name: &str,
        path: &str,
        progress: &Progress,
    ) -> Result<SecretRestorePlan>;

    /// Applies a plan of [`plan_secret_restore`](Self::plan_secret_restore).
    async fn restore_secrets(&self, plan: &SecretRestorePlan, progress: &Progress) -> Result<()>;

    /// Describes the deletion of a snapshot.
    async fn plan_snapshot_deletion(&self, name: &str) -> Result<String> {
        let (name, all) = (named(name)?, self.list_snapshots().await?);
        let snapshot = all
            .iter()
            .find(|it| it.name == name.to_string())
            .ok_or_else(|| unknown_snapshot(&name))?;
        Ok(deletion_warning(&all, &snapshot.name))
    }
}

/// Describes what is lost with one of these snapshots.
pub(crate) fn deletion_warning(all: &[Listed], name: &str) -> String {
    let tested = Vec::from_iter(all.iter().filter(|it| it.proven.is_some()).map(|it| &it.name));
    let last = match all {
        [_] => ", which is the only one",
        _ if tested == [name] => ", which is the only tested one",
        _ => "",
    };
    format!("This removes the snapshot {name}{last}. Data that only this snapshot has is lost.")
}

/// Returns the error for a snapshot that does not exist.
pub(crate) fn unknown_snapshot(name: &Name) -> Failure {
    Failure::text(Kind::BadInput, format!("there is no snapshot {name}"))
        .hint("run `vaultyard snapshot list` to see the available snapshots")
}

/// Logs in as the administrator for a restore of single secrets.
pub(crate) trait KvAccess: SnapshotAdmin + Sized {
    async fn as_administrator<T>(
        &self,
        work: impl AsyncFnOnce(&Client, Login) -> Result<T>,
    ) -> Result<T>;

    async fn with_kv<T>(&self, work: impl AsyncFnOnce(&KvClient) -> Result<T>) -> Result<T> {
        let run = async |client: &Client, login: Login| {
            let live = KvClient::new(client, &login.token, "the cluster");
            client.with_token(&login.token).revoke_after(work(&live)).await
        };
        self.as_administrator(run).await
    }

    async fn compare_secrets(
        &self,
        name: &str,
        path: &str,
        progress: &Progress,
    ) -> Result<SecretRestorePlan> {
        secret_restore::check_path(path)?;
        // Opening the snapshot takes long, so first check that the cluster can be written to.
        self.admit(Operation::RestoreSecrets).await?;
        let plan = async |snapshot: &OpenSnapshot| {
            let SnapshotAccess { address, roots, copy, .. } = &snapshot.access;
            let tls = identities::anonymous(roots)?;
            let client = identities::client((*address).into(), address.ip().into(), &tls);
            let source = KvClient::new(&client, &copy.token, "the snapshot");
            self.with_kv(async |live| {
                secret_restore::plan(
                    (&snapshot.cluster, snapshot.access.taken),
                    path,
                    (&source, live),
                    progress,
                )
                .await
            })
            .await
        };
        self.open_snapshot(name, progress).await?.run(plan).await
    }

    async fn write_secrets(&self, plan: &SecretRestorePlan, progress: &Progress) -> Result<()> {
        let write = self.with_kv(async |live| {
            secret_restore::apply(plan, live, progress).await.map_err(|it| {
                it.hint("run the command again: it shows a new plan, without the restored secrets")
            })
        });
        perform(self, Operation::RestoreSecrets, write).await
    }
}
