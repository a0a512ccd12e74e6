//! Returns a cluster to the old version and the snapshot from before the upgrade. Every step can be repeated, so the
//! same call continues an interrupted rollback. See [`vaultyard_controllers::rollback`] for the other side.

use std::time::Duration;

use serde_json::Value;
use tokio::time::{sleep, timeout};
use vaultyard_api::Role;
use vaultyard_api::operation::Work;
use vaultyard_controllers::declared::{self, STOPPED};
use vaultyard_controllers::rollback::{self, ROLLBACK};
use vaultyard_controllers::rollout;
use vaultyard_manifest::KIND;
use vaultyard_plan::operation::Operation;
use vaultyard_render::kubernetes::Release;
use vaultyard_render::kubernetes::config_map::ROLLBACK_FILE;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, STATEFUL_SET};

use super::connect::ClusterHandle;
use super::destroy::until_terminated;
use super::restore::back_up;
use super::{Kubernetes, apply, install};
use crate::rollback::refuse_other_version;
use crate::{ApplyRequest, Guarded};

const PAUSE: Duration = Duration::from_millis(250);
/// How long the cluster controller may take to accept the old version.
const ACCEPTS: Duration = Duration::from_secs(60);
const CONTINUE: &str = "the rollback is not complete; run the same command again to continue it";

/// The steps of one rollback.
pub(super) struct Steps<'a> {
    found: &'a ClusterHandle,
    restore: &'a Restore,
    request: &'a ApplyRequest,
    release: &'a Release,
    progress: &'a Progress,
}

impl<'a> Steps<'a> {
    pub(super) async fn new(
        kubernetes: &'a Kubernetes,
        restore: &'a Restore,
        request: &'a ApplyRequest,
        progress: &'a Progress,
    ) -> Result<Self, Failure> {
        refuse_other_version(restore, request)?;
        let (found, release) = (kubernetes.cluster().await?, request.release(progress).await?);
        Ok(Self { found, restore, request, release, progress })
    }

    pub(super) async fn run(&self) -> Result<(), Failure> {
        self.found.permit(Operation::RollBack).await?;
        let object = self.found.read().await?;
        if !self.is_begun(&object) {
            back_up(self.found, self.progress).await?;
        }
        self.declare(&object, &declared::read(&object, &self.found.names)?).await?;
        self.request.edit_file()?;
        self.restore().await.map_err(|failure| failure.hint(CONTINUE))
    }

    fn is_begun(&self, object: &Value) -> bool {
        rollback::annotated(object) == Some(&self.restore.snapshot)
    }

    /// Checks the image and the snapshot while the cluster still serves.
    pub(super) async fn check(&self) -> Result<(), Failure> {
        if self.is_begun(&self.found.read().await?) {
            return Ok(());
        }
        let (ClusterHandle { api, names }, Restore { from, to, .. }) = (self.found, self.restore);
        let set = Reference::within(STATEFUL_SET, names.namespace(), names.stateful_set());
        let set = api.get(&set).await.map_err(failed)?.unwrap_or_default();
        if rollout::server_image(&set["spec"]["template"]) == Some(&self.release.server) {
            let what = format!("cannot roll back: the server image is still the one for {from}");
            return Err(Failure::text(Kind::BadInput, what)
                .hint(format!("pass the image for {to} with --server-image")));
        }
        let name = self.found.snapshot(Some(self.restore.snapshot_name())).await?.name;
        self.found
            .request(Work::VerifySnapshot { name }, "is verifying the snapshot", self.progress)
            .await
            .map(drop)
    }

    /// Stops the servers and declares the old version. No data is discarded yet, so a failure
    /// starts the cluster again as it was.
    async fn declare(&self, object: &Value, current: &Document) -> Result<(), Failure> {
        let ClusterHandle { api, names } = self.found;
        self.found.annotate(ROLLBACK, Some(&self.restore.snapshot)).await?;
        self.found.annotate(STOPPED, Some("true")).await?;
        let accepted = async {
            apply::checked(api, self.request, self.progress).await?;
            let servers = Component::Server;
            until_terminated(api, names, names.namespace(), servers, self.progress, CONTINUE)
                .await?;
            let cluster = ClusterObject::new(api.clone(), names);
            declared::keep_former(&cluster, object, names, &self.request.document).await?;
            self.apply_spec(&self.request.document).await?;
            let map = Reference::within(CONFIG_MAP, names.namespace(), &names.document());
            let is_accepted = async || {
                let map = api.get(&map).await.map_err(failed)?.unwrap_or_default();
                Ok(map["data"][ROLLBACK_FILE] == *self.restore.snapshot)
            };
            self.until("the cluster controller to accept the rollback", ACCEPTS, is_accepted).await
        };
        let accepted = accepted.await;
        if accepted.is_err() && current.cluster.servers.version == self.restore.from {
            self.found.annotate(ROLLBACK, None).await?;
            self.apply_spec(current).await?;
            self.found.annotate(STOPPED, None).await?;
            self.progress.say("No data was changed, and the servers start again.");
        }
        accepted
    }

    /// Applies only the `VaultCluster` of a document.
    async fn apply_spec(&self, document: &Document) -> Result<(), Failure> {
        let mut objects = install::objects(document, self.release)?;
        objects.retain(|object| object.kind == KIND);
        install::apply(
            &self.found.api,
            &document.cluster,
            &objects,
            self.request.takeover,
            &Progress::quiet(),
        )
        .await
    }

    /// Starts empty servers of the old version, restores the snapshot, and waits until the cluster is ready.
    async fn restore(&self) -> Result<(), Failure> {
        let (ClusterHandle { api, names }, within) = (self.found, self.request.timeout);
        let cluster = &self.request.document.cluster;
        let (release, objects) = apply::checked(api, self.request, &Progress::quiet()).await?;
        install::apply(api, cluster, &objects, self.request.takeover, self.progress).await?;
        let has_image = async || {
            let pending = rollout::pending_servers(api, names, &release.server).await;
            Ok(pending.map_err(failed)?.is_none())
        };
        self.until("the old server image", within, has_image).await?;
        self.found.annotate(STOPPED, None).await?;
        let are_up = async || {
            let servers = self.found.status().await?.servers;
            let are_empty = servers.iter().all(|server| server.initialized == Some(false));
            Ok(are_empty && !servers.is_empty() || servers.iter().any(|it| it.role == Role::Leader))
        };
        self.until("the servers to start", within, are_up).await?;
        let name = self.restore.snapshot_name().to_owned();
        self.found
            .request(Work::RestoreSnapshot { name }, "is restoring the snapshot", self.progress)
            .await?;
        self.progress.done(format!("{} has the data of {:.0}", cluster.name, self.restore.taken));
        apply::apply(api, self.request, self.progress).await?;
        self.found.annotate(ROLLBACK, None).await
    }

    async fn until(
        &self,
        what: &str,
        within: Duration,
        holds: impl AsyncFn() -> Result<bool, Failure>,
    ) -> Result<(), Failure> {
        self.progress.waiting(format!("waiting for {what}"));
        let held = async {
            while !holds().await? {
                sleep(PAUSE).await;
            }
            Ok(())
        };
        if let Ok(held) = timeout(within, held).await {
            return held;
        }
        let reason = self.found.status().await?.reason;
        let late = format!("cannot roll back: waited {within:?} for {what}: {reason}");
        Err(Failure::text(Kind::NotInTime, late))
    }
}
