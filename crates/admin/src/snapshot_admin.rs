//! The operations on the contents of a snapshot: opening a copy of it, and restoring single secrets.

use std::path::PathBuf;
use std::pin::Pin;

use tokio::sync::oneshot;
use vaultyard_daemon::restore_test::SnapshotUser;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::SnapshotAccess;
use vaultyard_vault::{Client, Login};

use crate::kubernetes::{self, Kubernetes};
use crate::local::Local;
use crate::repair::ServerAdmin;
use crate::secret_restore::{self, KvClient};
use crate::wait::unless_sealed;
use crate::{Result, SecretRestorePlan};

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

/// The snapshots of a cluster. In a protected environment, every operation requires a maintenance.
pub enum SnapshotAdmin {
    /// A cluster on this machine.
    Local(Local),
    /// A cluster on Kubernetes.
    Kubernetes(Box<Kubernetes>),
}

impl SnapshotAdmin {
    /// Starts an isolated copy of a snapshot.
    pub async fn open(&self, name: &str, progress: &Progress) -> Result<SnapshotSession> {
        self.servers().permit(Operation::OpenSnapshot).await?;
        let session = match self {
            Self::Local(local) => local.open_snapshot(name, progress).await?,
            Self::Kubernetes(at) => {
                kubernetes::open_snapshot::open(at.cluster().await?, name, progress).await?
            }
        };
        session.snapshot.access.copy.omissions.iter().for_each(|note| progress.done(note));
        Ok(session)
    }

    /// Compares the KV secrets at `path` in a snapshot with those in the cluster.
    pub async fn plan_secret_restore(
        &self,
        name: &str,
        path: &str,
        progress: &Progress,
    ) -> Result<SecretRestorePlan> {
        secret_restore::check_path(path)?;
        // Opening the snapshot takes long, so first check that the cluster can be written to.
        self.servers().permit(Operation::RestoreSecrets).await?;
        let status = unless_sealed(self.servers().observe_servers().await?)?;
        if let Some(lost) = status.lost_quorum() {
            let what = format!("cannot restore {path}: {}", lost.message);
            return Err(Failure::text(Kind::Refused, what));
        }
        let plan = async |snapshot: &OpenSnapshot| {
            let SnapshotAccess { address, roots, copy, .. } = &snapshot.access;
            let tls = identities::anonymous(roots)?;
            let client = identities::client((*address).into(), address.ip().into(), &tls);
            let source = KvClient::new(&client, &copy.token, "the snapshot");
            self.with_cluster(async |live| {
                secret_restore::plan(snapshot, path, (&source, live), progress).await
            })
            .await
        };
        self.open(name, progress).await?.run(plan).await
    }

    /// Applies a plan of [`plan_secret_restore`](Self::plan_secret_restore).
    pub async fn restore_secrets(
        &self,
        plan: &SecretRestorePlan,
        progress: &Progress,
    ) -> Result<()> {
        self.servers().permit(Operation::RestoreSecrets).await?;
        self.with_cluster(async |live| secret_restore::apply(plan, live, progress).await).await
    }

    fn servers(&self) -> &dyn ServerAdmin {
        match self {
            Self::Local(local) => local,
            Self::Kubernetes(at) => &**at,
        }
    }

    /// Runs `work` as the cluster's administrator, and revokes the login afterwards.
    async fn with_cluster<T>(&self, work: impl AsyncFnOnce(&KvClient) -> Result<T>) -> Result<T> {
        let run = async |client: &Client, login: Login| {
            let live = KvClient::new(client, &login.token, "the cluster");
            client.with_token(&login.token).revoke_after(work(&live)).await
        };
        match self {
            Self::Local(local) => {
                let leader = local.log_in_to_leader().await?;
                run(&leader.client, leader.login).await
            }
            Self::Kubernetes(at) => {
                kubernetes::login::as_administrator(at.cluster().await?, run).await?
            }
        }
    }
}
