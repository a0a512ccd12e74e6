//! The operations on a cluster on Kubernetes, through the API server and with the caller's permissions.
//!
//! `apply` runs preflight checks and installs RBAC rules, controllers and the `VaultCluster`. The controllers do the rest.

mod apply;
mod certificates;
pub mod check;
pub mod connect;
mod copy;
mod destroy;
mod document_check;
mod empty_fields;
pub(crate) mod environment;
mod exact_spec;
pub mod exec;
mod guard;
pub mod held_requests;
mod holds;
mod import;
mod inspection;
pub mod install;
mod keys;
mod lock;
pub mod login;
mod logs;
mod observe;
pub(crate) mod open_snapshot;
pub mod operations;
mod plan;
pub mod plugins;
pub mod port_forward;
mod ports;
mod prerequisites;
pub mod protection;
mod proxies;
mod recreate;
mod rehearsal;
pub mod removed_plugins;
mod repair;
mod restore;
pub(crate) mod restore_ca;
mod retire;
mod rollback;
mod rotation;
mod sealed_restore;
mod services;
mod snapshots;
mod transfer;
mod waiting;

use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::OnceCell;
use vaultyard_api::Status;
use vaultyard_controllers::{declared, version_change};
use vaultyard_delivery::release::Policy;
use vaultyard_manifest::Target;
use vaultyard_model::{Cluster, Secret};
use vaultyard_plan::operation::Operation;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_runtime::settings::ServerApi;
use vaultyard_settings::SettingsError;
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::{Api, Reference};
use vaultyard_vault::verification::replay::Replayed;

use self::connect::ClusterHandle;
use crate::guard::{lock, perform};
use crate::{
    AdminSession, Applied, ApplyRequest, Caller, ClusterAdmin, Declared, DestroyOptions,
    DestroyPlan, Endpoint, Guarded, KubernetesLocation, Location, Observation, Plan, Protection,
    ProxyStatus, RehearsalAdmin, Result, settings,
};

/// A cluster on Kubernetes.
pub struct Kubernetes {
    location: KubernetesLocation,
    caller: Caller,
    api: OnceCell<Api>,
    cluster: OnceCell<ClusterHandle>,
}

impl Kubernetes {
    /// Returns the cluster at this location. The kubeconfig is read on first use.
    pub fn new(location: KubernetesLocation) -> Self {
        Self { location, caller: Caller::User, api: OnceCell::new(), cluster: OnceCell::new() }
    }

    /// Sets the caller. Only settings operations check it, because they bypass the controllers that enforce approvals.
    pub(crate) fn for_caller(self, caller: Caller) -> Self {
        Self { caller, ..self }
    }

    /// Returns the name of the kubeconfig context, unless the configuration is that of a pod.
    pub fn context(&self) -> Option<String> {
        self.location
            .context
            .clone()
            .or_else(|| Api::current_context(&connect::paths(&self.location)))
    }

    /// Returns the API client.
    pub async fn api(&self) -> Result<&Api> {
        self.api.get_or_try_init(|| connect::api(&self.location)).await
    }

    /// Finds the only cluster in the location's namespace, or in all namespaces.
    pub async fn cluster(&self) -> Result<&ClusterHandle> {
        let find =
            async || connect::find(self.api().await?, self.location.namespace.as_deref()).await;
        self.cluster.get_or_try_init(find).await
    }
}

#[async_trait(?Send)]
impl ClusterAdmin for Kubernetes {
    async fn locate(&self) -> Result<()> {
        self.cluster().await.map(drop)
    }

    async fn exists(&self) -> Result<bool> {
        connect::any(self.api().await?, self.location.namespace.as_deref()).await
    }

    async fn status(&self) -> Result<Status> {
        self.cluster().await?.status().await
    }

    async fn observe(&self, cluster: &Cluster) -> Result<Observation> {
        observe::observe(self, cluster).await
    }

    async fn proxies(&self, status: &Status) -> Result<Vec<ProxyStatus>> {
        proxies::list(self.cluster().await?, status).await
    }

    async fn declared(&self) -> Result<Declared> {
        let cluster = self.cluster().await?;
        let object = cluster.read().await?;
        Ok(Declared {
            target: Target::Kubernetes,
            document: declared::read(&object, &cluster.names)?,
            former: declared::former(&object),
            version_change: version_change::read(&object),
        })
    }

    async fn endpoint(&self) -> Result<Endpoint> {
        login::endpoint(self.cluster().await?).await
    }

    async fn log_in(&self) -> Result<AdminSession> {
        self.permit(Operation::LogIn).await?;
        login::log_in(self.cluster().await?).await
    }

    async fn authorize(&self, request: &ApplyRequest, progress: &Progress) -> Result<()> {
        let release = request.release(progress).await?;
        let (api, names) =
            (self.api().await?.clone(), Names::for_cluster(&request.document.cluster));
        ClusterHandle { api, names }.permit(Operation::Apply).await?;
        protection::change(self.api().await?, &request.document.cluster, release).await
    }

    async fn plan(&self, request: &ApplyRequest, progress: &Progress) -> Result<Plan> {
        let release = crate::images::planned(&request.images, &request.document.cluster).await?;
        plan::plan(self.api().await?, request, &release, progress).await
    }

    async fn apply(&self, request: &ApplyRequest, progress: &Progress) -> Result<Applied> {
        request.release(progress).await?;
        let api = self.api().await?;
        let version = connect::version(api).await?;
        progress.done(format!("connected to Kubernetes {version} at {}", api.address()));
        self.authorize(request, progress).await?;
        let cluster = ClusterHandle {
            api: api.clone(),
            names: Names::for_cluster(&request.document.cluster),
        };
        lock(&cluster, Operation::Apply, self.caller).await?.release().await;
        request.edit_file()?;
        apply::apply(api, request, progress).await
    }

    async fn down(&self, progress: &Progress) -> Result<()> {
        destroy::down(self.cluster().await?, progress).await
    }

    async fn check_rollback(
        &self,
        restore: &Restore,
        request: &ApplyRequest,
        progress: &Progress,
    ) -> Result<()> {
        crate::holds::refuse_sealed(&self.holds().await?)?;
        rollback::Steps::new(self, restore, request, progress).await?.check().await
    }

    async fn roll_back(
        &self,
        restore: &Restore,
        request: &ApplyRequest,
        progress: &Progress,
    ) -> Result<()> {
        let steps = rollback::Steps::new(self, restore, request, progress).await?;
        perform(self, Operation::RollBack, steps.run()).await
    }

    async fn finish_rollback(&self, _: Duration, _: &Progress) -> Result<()> {
        self.cluster().await?.annotate(vaultyard_controllers::rollback::ROLLBACK, None).await
    }

    async fn plan_destroy(&self, options: DestroyOptions) -> Result<Option<DestroyPlan>> {
        Ok(destroy::find(self, options)
            .await?
            .map(|(names, document)| destroy::plan(&names, &document.cluster, options)))
    }

    async fn destroy(&self, options: DestroyOptions, progress: &Progress) -> Result<()> {
        let Some((names, document)) = destroy::find(self, options).await? else { return Ok(()) };
        destroy::remove(self.api().await?, &names, &document, options, progress).await
    }

    async fn reset_approvers(
        &self,
        cluster: &Cluster,
        policy: &Policy,
        progress: &Progress,
    ) -> Result<()> {
        protection::reset_approvers(
            self.api().await?,
            &Names::for_cluster(cluster),
            policy,
            progress,
        )
        .await
    }

    async fn protect(&self, cluster: &Cluster, protection: &Protection) -> Result<()> {
        let permit = serde_json::to_string_pretty(&protection.permit).map_err(failed)?;
        let api = self.api().await?;
        environment::mark(api, cluster, protection).await?;
        protection::show(api, &Names::for_cluster(cluster), &permit).await
    }
}

impl settings::SettingsAccess for Kubernetes {
    async fn with_api<T>(
        &self,
        work: impl AsyncFnOnce(&ServerApi) -> Result<T, SettingsError>,
    ) -> Result<T> {
        self.permit(Operation::LogIn).await?;
        let run = async |client: &_, login| settings::with_login(client, login, work).await;
        login::as_administrator(self.cluster().await?, run).await?
    }

    async fn secret(&self, cluster: &Cluster, name: &str, key: &str) -> Result<Option<Secret>> {
        let secret = Reference::within(SECRET, cluster.namespace.as_str(), name);
        self.api().await?.secret_value(&secret, key).await.map_err(failed)
    }
}

#[async_trait(?Send)]
impl RehearsalAdmin for Kubernetes {
    async fn copy_from(
        &self,
        original: &Location,
        copy: &Document,
        progress: &Progress,
    ) -> Result<bool> {
        let original = copy::original(self.api().await?, original, copy.cluster.name.as_str())?;
        copy::copy(&original, copy, progress).await
    }

    async fn recorded_reads(
        &self,
        original: &Location,
        progress: &Progress,
    ) -> Result<Vec<Replayed>> {
        let copy = self.cluster().await?;
        copy::recorded_reads(
            copy,
            &copy::original(&copy.api, original, copy.names.cluster())?,
            progress,
        )
        .await
    }

    async fn discard_copy(&self, copy: &Document, progress: &Progress) -> Result<()> {
        copy::discard(self.api().await?, copy, progress).await
    }
}
