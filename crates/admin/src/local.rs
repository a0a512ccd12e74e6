//! The operations on a cluster on this machine, through its state directory and the control socket of its `up`.

mod apply;
mod certificates;
mod check;
mod copy;
mod destroy;
mod guard;
mod holds;
mod import;
mod inspection;
mod keys;
mod lock;
mod logs;
mod observe;
mod plan;
mod repair;
mod restart;
mod restore;
mod rollback;
mod rotation;
mod snapshots;
mod start;
mod stop;

use std::path::{Path, PathBuf};
use std::time::Duration;

use async_trait::async_trait;
use vaultyard_api::Status;
use vaultyard_certificates::tls::client_config;
use vaultyard_daemon::control::client::{AskError, Control};
use vaultyard_daemon::keys::KeyStorage;
use vaultyard_daemon::login::{self, LoggedIn};
use vaultyard_daemon::state::{self, LocalState};
use vaultyard_daemon::{change, document};
use vaultyard_manifest::Target;
use vaultyard_model::Cluster;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_runtime::settings::ServerApi;
use vaultyard_runtime::system::read_text;
use vaultyard_settings::SettingsError;
use vaultyard_vault::verification::replay::Replayed;

use crate::endpoint::refuse_login_to_copy;
use crate::guard::perform;
use crate::holds::refuse_sealed;
use crate::{
    AdminSession, Applied, ApplyRequest, Caller, ClusterAdmin, Declared, DestroyOptions,
    DestroyPlan, Endpoint, Guarded, Location, Observation, Plan, Protection, RehearsalAdmin,
    Result, SnapshotAdmin, settings,
};

/// The timeout for listing the snapshots in a bucket.
const LIST_TIMEOUT: Duration = Duration::from_secs(3);
/// The interval for polling the control socket.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A cluster on this machine.
pub struct Local {
    state: Option<PathBuf>,
    caller: Caller,
}

impl Local {
    /// Returns the cluster in the given or the default state directory.
    pub fn new(state: Option<PathBuf>, caller: Caller) -> Self {
        Self { state, caller }
    }

    fn directory(&self) -> Result<PathBuf> {
        state::folder(self.state.as_deref())
    }

    fn known(&self) -> Result<LocalState> {
        state::known(self.state.as_deref())
    }

    async fn open_keys(&self) -> Result<(LocalState, KeyStorage)> {
        vaultyard_daemon::keys::open_from_state(self.state.as_deref()).await
    }

    fn control(&self) -> Result<Control> {
        state::control(self.state.as_deref())
    }
}

fn has_cluster(directory: &Path) -> bool {
    directory.join("state.json").exists()
}

/// Converts the error of an operation that only a running cluster supports.
fn needs_up(error: AskError) -> Failure {
    match error {
        AskError::NotRunning(_) => failed(error).hint("start it with `vaultyard up --detach`"),
        _ => failed(error),
    }
}

/// Returns the status after a short pause.
async fn poll(control: &Control) -> Result<Option<Status>> {
    tokio::time::sleep(POLL_INTERVAL).await;
    control.status().await.map(Some).map_err(failed)
}

#[async_trait(?Send)]
impl ClusterAdmin for Local {
    async fn locate(&self) -> Result<()> {
        self.control().map(drop)
    }

    async fn exists(&self) -> Result<bool> {
        Ok(has_cluster(&self.directory()?))
    }

    async fn status(&self) -> Result<Status> {
        self.control()?.status().await.map_err(failed)
    }

    async fn status_with_snapshots(&self) -> Result<Status> {
        let status = self.status().await?;
        // `snapshot list` reports listing errors. They must not hide the status of the servers.
        let snapshots = tokio::time::timeout(LIST_TIMEOUT, self.list_snapshots())
            .await
            .ok()
            .and_then(Result::ok);
        Ok(Status { snapshots, ..status })
    }

    async fn observe(&self, cluster: &Cluster) -> Result<Observation> {
        observe::observe(self, cluster).await
    }

    async fn declared(&self) -> Result<Declared> {
        let LocalState { state, document, .. } = self.known()?;
        let version_change = state.version_change().map_err(failed)?;
        Ok(Declared {
            target: Target::Local,
            document,
            former: document::before(&state)?,
            version_change,
        })
    }

    async fn endpoint(&self) -> Result<Endpoint> {
        let LocalState { state, layout, .. } = self.known()?;
        let roots = read_text(&state.paths().pki().join("ca/root.crt"))?;
        Ok(Endpoint { url: layout.url(), roots: Some(roots), ..Endpoint::default() })
    }

    async fn log_in(&self) -> Result<AdminSession> {
        let known = self.known()?;
        self.permit(Operation::LogIn).await?;
        refuse_login_to_copy(&known.document.cluster)?;
        let LoggedIn { login, server, .. } = login::log_in(&known).await?;
        Ok(AdminSession { login, host: server.to_string() })
    }

    async fn authorize(&self, _: &ApplyRequest, _: &Progress) -> Result<()> {
        self.permit(Operation::Apply).await
    }

    async fn plan(&self, request: &ApplyRequest, _: &Progress) -> Result<Plan> {
        plan::plan(self, request).await
    }

    async fn apply(&self, request: &ApplyRequest, progress: &Progress) -> Result<Applied> {
        apply::apply(self, request, progress).await
    }

    fn needs_restart(&self, document: &Document) -> bool {
        self.known().is_ok_and(|known| change::takes_a_restart(&known, &document.cluster))
    }

    async fn up(&self, request: &ApplyRequest, progress: &Progress) -> Result<()> {
        refuse_sealed(&self.holds().await?)?;
        start::up(self, request, progress).await
    }

    async fn down(&self, progress: &Progress) -> Result<()> {
        stop::down(self, progress).await
    }

    async fn check_rollback(
        &self,
        restore: &Restore,
        request: &ApplyRequest,
        progress: &Progress,
    ) -> Result<()> {
        refuse_sealed(&self.holds().await?)?;
        rollback::check(self, restore, request, progress).await
    }

    async fn roll_back(
        &self,
        restore: &Restore,
        request: &ApplyRequest,
        progress: &Progress,
    ) -> Result<()> {
        perform(self, Operation::RollBack, rollback::roll_back(self, restore, request, progress))
            .await
    }

    async fn finish_rollback(&self, timeout: Duration, progress: &Progress) -> Result<()> {
        rollback::finish(self, timeout, progress).await
    }

    async fn plan_destroy(&self, _: DestroyOptions) -> Result<Option<DestroyPlan>> {
        destroy::plan(self).await.map(Some)
    }

    async fn destroy(&self, _: DestroyOptions, progress: &Progress) -> Result<()> {
        destroy::destroy(self, progress).await
    }

    async fn protect(&self, _: &Cluster, protection: &Protection) -> Result<()> {
        guard::protect(self, protection)
    }
}

impl settings::SettingsAccess for Local {
    async fn with_api<T>(
        &self,
        work: impl AsyncFnOnce(&ServerApi) -> Result<T, SettingsError>,
    ) -> Result<T> {
        self.locate().await?;
        self.permit(Operation::LogIn).await?;
        let known = self.known()?;
        let roots = read_text(&known.state.paths().pki().join("ca/root.crt"))?;
        let tls = client_config(roots.as_bytes(), None, &["http/1.1"]).map_err(failed)?;
        let proxy =
            identities::client(known.layout.proxy.into(), known.layout.proxy.ip().into(), &tls);
        settings::with_login(&proxy, login::log_in(&known).await?.login, work).await
    }
}

#[async_trait(?Send)]
impl RehearsalAdmin for Local {
    async fn copy_from(
        &self,
        original: &Location,
        copy: &Document,
        progress: &Progress,
    ) -> Result<bool> {
        copy::copy(self, original, copy, progress).await
    }

    async fn recorded_reads(&self, original: &Location, _: &Progress) -> Result<Vec<Replayed>> {
        copy::recorded_reads(self, original).await
    }

    async fn discard_copy(&self, _: &Document, progress: &Progress) -> Result<()> {
        copy::discard(self, progress).await
    }
}
