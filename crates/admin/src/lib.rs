//! The operations of an administrator on a cluster: plan, apply, roll back, restore, copy, destroy and log in.
//!
//! [`open`] returns an [`Admin`] for either target: [`local`] or [`kubernetes`]. Nothing here reads arguments or
//! prompts. An operation that needs confirmation has one method that describes it and one that performs it.

pub mod audit;
pub mod certificates;
pub mod changes;
mod endpoint;
mod file_check;
mod guard;
mod holds;
pub mod images;
mod inspection;
pub mod keys;
pub mod kubernetes;
pub mod local;
mod location;
mod observation;
mod plan;
mod published;
mod record;
mod rehearsal;
pub mod repair;
mod request;
mod restore;
mod rollback;
mod rollout_progress;
mod saved_plan;
mod servers;
mod settings;
mod snapshot_admin;
pub mod support;
mod table;
mod timeline;
mod wait;

use std::time::Duration;

use async_trait::async_trait;
use vaultyard_api::Status;
use vaultyard_delivery::release::Policy;
use vaultyard_model::Cluster;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;

pub use endpoint::{AdminSession, Endpoint};
pub use guard::{Guarded, OperationLock};
pub use holds::{HoldAdmin, HoldKind, HoldOperator};
pub use inspection::{IdentityChecks, InspectionAdmin, LogRequest, Print};
pub use location::{Caller, DELIVERY_VARIABLE, KubernetesLocation, Location};
pub use observation::{Activity, Observation, ProxyStatus};
pub use plan::{DestroyPlan, Plan, RestorePlan};
pub use published::{WaitLimits, until_published, until_resolved};
pub use record::record_action;
pub use rehearsal::RehearsalAdmin;
pub use request::{Applied, ApplyRequest, DestroyOptions, Protection, ServerChange, Takeover};
pub use rollback::Declared;
pub use saved_plan::SavedPlan;
pub use servers::refuse_unknown_server;
pub use settings::SettingsAdmin;
pub use snapshot_admin::{OpenSnapshot, SnapshotAdmin, SnapshotSession};
pub use table::table;
pub use vaultyard_runtime::secret_restore::SecretRestorePlan;

/// The result of an operation.
pub type Result<T, E = Failure> = std::result::Result<T, E>;

/// Returns the admin interface for the cluster at `location`, which need not exist yet. Sends no request.
pub fn open(location: &Location, caller: Caller) -> Box<dyn Admin> {
    match location {
        Location::Local(state) => Box::new(local::Local::new(state.clone(), caller)),
        Location::Kubernetes(at) => {
            Box::new(kubernetes::Kubernetes::new(at.clone()).for_caller(caller))
        }
    }
}

/// All operations on one cluster. Each subject is a trait, which each target implements in a module of that name.
pub trait Admin:
    ClusterAdmin
    + repair::ServerAdmin
    + SnapshotAdmin
    + keys::KeyAdmin
    + certificates::CertificateAdmin
    + HoldAdmin
    + InspectionAdmin
{
}

impl Admin for local::Local {}
impl Admin for kubernetes::Kubernetes {}

/// The lifecycle of a cluster, and everything else that a pipeline needs.
#[async_trait(?Send)]
pub trait ClusterAdmin: SettingsAdmin + RehearsalAdmin {
    /// Fails unless there is exactly one cluster at the location.
    async fn locate(&self) -> Result<()>;

    /// Returns whether there is any cluster at the location, running or not.
    async fn exists(&self) -> Result<bool>;

    /// Returns the status.
    async fn status(&self) -> Result<Status>;

    /// Returns the status, including the snapshots if they can be listed.
    async fn status_with_snapshots(&self) -> Result<Status> {
        self.status().await
    }

    /// Returns the identity and the state of the cluster with this name and namespace, which need not exist.
    async fn observe(&self, cluster: &Cluster) -> Result<Observation>;

    /// Returns the proxies of the cluster that reported `status`.
    async fn proxies(&self, status: &Status) -> Result<Vec<ProxyStatus>> {
        let proxies = status.controllers.iter().filter(|it| it.name == "proxy");
        Ok(proxies
            .map(|it| ProxyStatus { name: it.name.clone(), zone: None, is_ready: it.ready })
            .collect())
    }

    /// Returns the current document, and what is needed to undo the last change.
    async fn declared(&self) -> Result<Declared>;

    /// Returns the endpoint that clients connect to.
    async fn endpoint(&self) -> Result<Endpoint>;

    /// Logs in as the administrator.
    async fn log_in(&self) -> Result<AdminSession>;

    /// Fails if protection or the image policy forbids the request. Lets a caller fail before it prompts.
    async fn authorize(&self, request: &ApplyRequest, progress: &Progress) -> Result<()>;

    /// Returns what [`apply`](Self::apply) would change.
    async fn plan(&self, request: &ApplyRequest, progress: &Progress) -> Result<Plan>;

    /// Applies a document to a running cluster, and waits until it is rolled out.
    async fn apply(&self, request: &ApplyRequest, progress: &Progress) -> Result<Applied>;

    /// Returns whether this document requires a full restart, which [`apply`](Self::apply) refuses.
    fn needs_restart(&self, _: &Document) -> bool {
        false
    }

    /// Creates, starts, restarts or changes the cluster until it matches the document.
    async fn up(&self, request: &ApplyRequest, progress: &Progress) -> Result<()> {
        self.apply(request, progress).await.map(drop)
    }

    /// Stops the servers, and keeps their data.
    async fn down(&self, progress: &Progress) -> Result<()>;

    /// Verifies that a rollback with a restore can succeed. `request` has the document of the old version.
    async fn check_rollback(
        &self,
        restore: &Restore,
        request: &ApplyRequest,
        progress: &Progress,
    ) -> Result<()>;

    /// Returns to the old version and the snapshot from before the upgrade. Everything written since is lost.
    async fn roll_back(
        &self,
        restore: &Restore,
        request: &ApplyRequest,
        progress: &Progress,
    ) -> Result<()>;

    /// Completes a rollback that was interrupted after it restored the data.
    async fn finish_rollback(&self, timeout: Duration, progress: &Progress) -> Result<()>;

    /// Describes what [`destroy`](Self::destroy) would delete; `None` if there is nothing and that is allowed.
    async fn plan_destroy(&self, options: DestroyOptions) -> Result<Option<DestroyPlan>>;

    /// Deletes the cluster.
    async fn destroy(&self, options: DestroyOptions, progress: &Progress) -> Result<()>;

    /// Records on the cluster, if it exists, which changes are allowed.
    async fn protect(&self, cluster: &Cluster, protection: &Protection) -> Result<()>;

    /// Replaces the approvers without their consent, on a target where the cluster itself verifies approvals.
    async fn reset_approvers(&self, _: &Cluster, _: &Policy, _: &Progress) -> Result<()> {
        Ok(())
    }
}
