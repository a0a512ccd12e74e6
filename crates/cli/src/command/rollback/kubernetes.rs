//! `vaultyard rollback --restore --target kubernetes`. Every step can be repeated, so the same command
//! continues an interrupted rollback. See [`vaultyard_controllers::rollback`] for the other side.

use std::process::ExitCode;
use std::time::Duration;

use serde_json::Value;
use tokio::time::{sleep, timeout};
use vaultyard_api::operation::Work;
use vaultyard_controllers::declared::{self, STOPPED};
use vaultyard_controllers::rollback::{self, ROLLBACK};
use vaultyard_controllers::{rollout, version_change};
use vaultyard_daemon as local;
use vaultyard_installer::{install, protection};
use vaultyard_manifest::{KIND, Target};
use vaultyard_render::kubernetes::config_map::ROLLBACK_FILE;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::{self, Decision, Restore};
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, STATEFUL_SET};

use crate::arguments::{Common, Rollback};
use crate::command::up::kubernetes::{self as up, Wish};
use crate::command::{apply, destroy};
use crate::kubernetes::find_cluster::Found;
use crate::kubernetes::images;
use crate::kubernetes::operations::OperationTarget;
use crate::output;

const PAUSE: Duration = Duration::from_millis(250);
/// How long the cluster controller may take to accept the old version.
const ACCEPTS: Duration = Duration::from_secs(60);
const CONTINUE: &str = "the rollback is not complete; run the same command again to continue it";

pub(crate) async fn run(common: &Common, arguments: &Rollback) -> Result<ExitCode, Failure> {
    let (found, object) = apply::kubernetes::declared_there(common).await?;
    let current = declared::read(&object, &found.names)?;
    let restore = match restore::decide(version_change::read(&object).as_ref(), &current.cluster)? {
        Decision::Restore(restore) | Decision::Unfinished(restore) => restore,
        Decision::KeepData { snapshot } => {
            super::note_data_kept(snapshot.as_deref());
            if arguments.dry_run {
                return Ok(ExitCode::SUCCESS);
            }
            return apply::kubernetes::rollback(common, &arguments.change).await;
        }
        Decision::Done => {
            super::note_done(&current.cluster);
            if !arguments.dry_run {
                annotate(&found, ROLLBACK, None).await?;
            }
            return Ok(ExitCode::SUCCESS);
        }
    };
    let file = local::document::named_or_default(arguments.change.file.as_deref());
    let (edit, document) =
        restore.document(file, &current, declared::former(&object), Target::Kubernetes)?;
    let progress = output::progress(common.quiet);
    let release = images::admitted(&arguments.change.images, &document.cluster, &progress).await;
    progress.end();
    let timeout = arguments.change.timeout;
    let wish = Wish { document, release: release?, adopt: false, snapshot: true, timeout };
    let steps =
        Steps { common, found: &found, restore: &restore, wish: &wish, progress: &progress };
    let is_begun = rollback::annotated(&object) == Some(&restore.snapshot);
    if !is_begun {
        steps.check().await?;
    }
    if !super::confirmed(&restore, &current.cluster, arguments)? {
        return Ok(ExitCode::SUCCESS);
    }
    protection::by_hand(&found.api, &found.names).await?;
    progress.resume();
    let work = async {
        if !is_begun {
            steps.back_up().await?;
        }
        steps.declare(&object, &current).await?;
        if let Some(edit) = edit {
            edit.make(&wish.document.text)?;
        }
        steps.restore().await.map_err(|failure| failure.hint(CONTINUE))
    };
    up::attended(&progress, work).await.map_err(|failure| match failure.kind() {
        Kind::Interrupted => failure.hint(CONTINUE),
        _ => failure,
    })
}

async fn annotate(found: &Found, name: &str, value: Option<&str>) -> Result<(), Failure> {
    let object = ClusterObject::new(found.api.clone(), &found.names);
    object.annotate(install::MANAGER, name, value).await.map(drop).map_err(failed)
}

struct Steps<'a> {
    common: &'a Common,
    found: &'a Found,
    restore: &'a Restore,
    wish: &'a Wish,
    progress: &'a Progress,
}

impl Steps<'_> {
    /// Checks the image and the snapshot while the cluster still serves.
    async fn check(&self) -> Result<(), Failure> {
        let (Found { api, names }, Restore { from, to, .. }) = (self.found, self.restore);
        let set = Reference::within(STATEFUL_SET, names.namespace(), names.stateful_set());
        let set = api.get(&set).await.map_err(failed)?.unwrap_or_default();
        if rollout::server_image(&set["spec"]["template"]) == Some(&self.wish.release.server) {
            let what = format!("cannot roll back: the server image is still the one for {from}");
            return Err(Failure::text(Kind::BadInput, what)
                .hint(format!("pass the image for {to} with --server-image")));
        }
        let target = OperationTarget::of(self.common).await?;
        let name = target.existing(Some(self.restore.snapshot_name())).await?.name;
        target.ask(Work::VerifySnapshot { name }, "is verifying the snapshot").await.map(drop)
    }

    async fn back_up(&self) -> Result<(), Failure> {
        if self.found.status().await?.servers.iter().any(|server| server.role == "leader") {
            let target = OperationTarget::of(self.common).await?;
            let taken = target.ask(Work::TakeSnapshot, "is saving the current data").await;
            let name = |(taken, _): (Value, _)| taken["name"].as_str().unwrap_or("").to_owned();
            super::note_backup(taken.map(name), self.progress);
        }
        Ok(())
    }

    /// Stops the servers and declares the old version. No data is discarded yet, so a failure
    /// starts the cluster again as it was.
    async fn declare(&self, object: &Value, current: &Document) -> Result<(), Failure> {
        let Found { api, names } = self.found;
        annotate(self.found, ROLLBACK, Some(&self.restore.snapshot)).await?;
        annotate(self.found, STOPPED, Some("true")).await?;
        let accepted = async {
            up::checked(api, self.wish, self.progress).await?;
            let servers = Component::Server;
            destroy::kubernetes::ended(
                api,
                names,
                names.namespace(),
                servers,
                self.progress,
                CONTINUE,
            )
            .await?;
            let cluster = ClusterObject::new(api.clone(), names);
            declared::keep_former(&cluster, object, names, &self.wish.document).await?;
            self.apply_spec(&self.wish.document).await?;
            let map = Reference::within(CONFIG_MAP, names.namespace(), &names.document());
            let is_accepted = async || {
                let map = api.get(&map).await.map_err(failed)?.unwrap_or_default();
                Ok(map["data"][ROLLBACK_FILE] == *self.restore.snapshot)
            };
            self.until("the cluster controller to accept the rollback", ACCEPTS, is_accepted).await
        };
        let accepted = accepted.await;
        if accepted.is_err() && current.cluster.servers.version == self.restore.from {
            annotate(self.found, ROLLBACK, None).await?;
            self.apply_spec(current).await?;
            annotate(self.found, STOPPED, None).await?;
            self.progress.say("No data was changed, and the servers start again.");
        }
        accepted
    }

    /// Applies only the `VaultCluster` of a document.
    async fn apply_spec(&self, document: &Document) -> Result<(), Failure> {
        let mut objects = install::objects(document, &self.wish.release)?;
        objects.retain(|object| object.kind == KIND);
        install::apply(&self.found.api, &document.cluster, &objects, false, &Progress::quiet())
            .await
    }

    /// Starts empty servers of the old version, restores the snapshot, and waits until the cluster is ready.
    async fn restore(&self) -> Result<String, Failure> {
        let (Found { api, names }, within) = (self.found, self.wish.timeout);
        let cluster = &self.wish.document.cluster;
        let (release, objects) = up::checked(api, self.wish, &Progress::quiet()).await?;
        install::apply(api, cluster, &objects, false, self.progress).await?;
        let has_image = async || {
            let pending = rollout::pending_servers(api, names, &release.server).await;
            Ok(pending.map_err(failed)?.is_none())
        };
        self.until("the old server image", within, has_image).await?;
        annotate(self.found, STOPPED, None).await?;
        let are_up = async || {
            let servers = self.found.status().await?.servers;
            let are_empty = servers.iter().all(|server| server.initialized == Some(false));
            Ok(are_empty && !servers.is_empty() || servers.iter().any(|it| it.role == "leader"))
        };
        self.until("the servers to start", within, are_up).await?;
        let name = self.restore.snapshot_name().to_owned();
        let target = OperationTarget::of(self.common).await?;
        target.ask(Work::RestoreSnapshot { name }, "is restoring the snapshot").await?;
        self.progress.done(format!("{} has the data of {:.0}", cluster.name, self.restore.taken));
        let ready = up::bring(self.common, api, self.wish, self.progress).await?;
        annotate(self.found, ROLLBACK, None).await?;
        Ok(ready)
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
