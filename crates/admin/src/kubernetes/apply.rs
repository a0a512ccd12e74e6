//! Installs or changes a cluster, and waits until it is ready. The controllers continue even if this process exits.

use std::pin::pin;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use serde_json::Value;
use tokio::time::{sleep, timeout};
use vaultyard_api as api;
use vaultyard_api::object::VaultCluster;
use vaultyard_controllers::declared::{self, LEAVES, RESUMED, STOPPED};
use vaultyard_controllers::rollback::{self, ROLLBACK};
use vaultyard_controllers::{rollout, volumes};
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_render::kubernetes::{Names, Object, Release, workload};
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::milestones::MilestoneTracker;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::{CLUSTER_ROLE_BINDING, SECRET};
use vaultyard_target_kubernetes::{Api, Reference};

use super::check::{self, Wanted};
use super::connect::{self, ClusterHandle};
use super::{held_requests, install, plugins, ports, protection, retire, waiting};
use crate::rollout_progress::RolloutProgress;
use crate::{Applied, ApplyRequest, ServerChange, Takeover, wait};

/// The interval for polling the pods while the status does not change.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const CONTINUES: &str =
    "the controllers continue; run `vaultyard status --target kubernetes` to see the progress";

/// Runs the preflight checks. Returns the release with the ports for this Kubernetes cluster, and the objects to apply.
pub(super) async fn checked(
    api: &Api,
    request: &ApplyRequest,
    progress: &Progress,
) -> Result<(Release, Vec<Object>), Failure> {
    let (ApplyRequest { document, takeover, .. }, release) =
        (request, request.release(progress).await?);
    let cluster = &document.cluster;
    protection::change(api, cluster, release).await?;
    let release = ports::placed(api, cluster, release, progress).await?;
    let objects = install::objects(document, &release)?;
    let objects = install::beside_others(api, &Names::for_cluster(cluster), objects).await?;
    let workload = workload(cluster, &release, &document.text);
    let wanted =
        Wanted { cluster, installation: &objects, workload: &workload, takeover: *takeover };
    check::preflight(api, &wanted).await?.iter().for_each(|note| progress.say(note));
    if *takeover == Takeover::Objects {
        check::adopt(api, &wanted, progress).await?;
    }
    Ok((release, objects))
}

/// Runs the rollout, preceded by a separate one if the servers need their plugins before the version changes.
pub(super) async fn apply(
    api: &Api,
    request: &ApplyRequest,
    progress: &Progress,
) -> Result<Applied, Failure> {
    let (cluster, release) = (&request.document.cluster, request.release(progress).await?);
    plugins::check(api, cluster, progress).await?;
    if let Some((document, release)) = plugins::first(api, &request.document, release).await? {
        // Do not start the first rollout unless the second can succeed.
        checked(api, request, &Progress::quiet()).await?;
        protection::change(api, &document.cluster, &release).await.map_err(|why| {
            why.hint("deliver the plugins in a separate release before the version change")
        })?;
        progress
            .say(format!("Installing the plugins first, on {}:", document.cluster.servers.version));
        let mut first = ApplyRequest::admitted(document, release, request.timeout);
        (first.takeover, first.snapshot) = (request.takeover, request.snapshot);
        roll_out(api, &first, progress).await?;
        progress.say(format!("The plugins are running. Upgrading to {}:", cluster.servers.version));
    }
    roll_out(api, request, progress).await
}

async fn roll_out(
    api: &Api,
    request: &ApplyRequest,
    progress: &Progress,
) -> Result<Applied, Failure> {
    let (began, cluster) = (Instant::now(), &request.document.cluster);
    let handle = ClusterHandle { api: api.clone(), names: Names::for_cluster(cluster) };
    let (object, names) = (handle.object(), &handle.names);
    let (release, objects) = checked(api, request, progress).await?;
    // These annotations must be set before the new version is declared. A new cluster needs none.
    let mut is_revived = false;
    if let Ok(Some(existing)) = object.read().await {
        is_revived = connect::silence(api, names).await.is_some();
        declared::want_snapshot(&object, &existing, &cluster.servers.version, request.snapshot)
            .await?;
        declared::keep_former(&object, &existing, names, &request.document).await?;
    }
    install::apply(api, cluster, &objects, request.takeover, progress).await?;
    let applied = handle.read().await?;
    resume(&handle, &applied, cluster, progress).await?;

    // The status of a stopped cluster is out of date.
    let before = declared::status(&applied).filter(|_| !declared::is_stopped(&applied));
    let mut rollout = RolloutProgress::new(progress, before);
    let held = held_requests::ask(api, names, Duration::ZERO).await;
    let status = match until_ready(&handle, request, &release, &mut rollout, progress).await {
        Err(late) if late.kind() == Kind::NotInTime => {
            let hint = late.what_to_do().unwrap_or_default();
            Err(wait::not_ready(request.timeout, &why_not_ready(api, cluster).await).hint(hint))
        }
        ready => ready,
    }?;
    // The servers are ready before new controllers notice that their CA was lost with their namespace.
    let authority = Reference::within(SECRET, names.operations(), &names.authority());
    if is_revived && matches!(api.get(&authority).await, Ok(None)) {
        return Err(Failure::text(Kind::Failed, format!("the controllers are running, but cannot renew any certificate: {authority} is missing"))
            .hint("run `vaultyard certificates restore-ca`, or restore the Secret from your backup"));
    }
    // Not earlier: pods that still run the previous document need these objects.
    retire::unwanted(api, cluster, progress).await?;
    let timeline = rollout.timeline();
    // Clients were affected only if servers were replaced.
    let held_requests = match held.filter(|_| !timeline.to_string().is_empty()) {
        Some(before) => held_requests::ask(api, names, began.elapsed())
            .await
            .and_then(|now| held_requests::said(&before, &now)),
        None => None,
    };
    Ok(Applied {
        status,
        servers: ServerChange::Rollout,
        timeline,
        held_requests,
        took: began.elapsed(),
    })
}

/// Clears the state that `down`, a frozen rollout, or an interrupted rollback or `destroy` left on the `VaultCluster`.
async fn resume(
    handle: &ClusterHandle,
    object: &Value,
    cluster: &Cluster,
    progress: &Progress,
) -> Result<(), Failure> {
    if declared::is_stopped(object) {
        handle.annotate(STOPPED, None).await?;
        progress.done("starting the stopped cluster");
    }
    // The confirmation of an abandoned rollback must not count for a later change.
    if rollback::annotated(object).is_some() && rollback::requested(object, cluster).is_none() {
        handle.annotate(ROLLBACK, None).await?;
    }
    if VaultCluster::new(object).annotations.leaves {
        handle.annotate(LEAVES, None).await?;
    }
    if declared::status(object).is_some_and(|status| status.is_frozen()) {
        handle.annotate(RESUMED, Some(&SystemClock.now().to_string())).await?;
        progress.done("resuming the frozen rollout");
    }
    Ok(())
}

/// Watches the `VaultCluster` until it is ready with what was applied.
async fn until_ready(
    handle: &ClusterHandle,
    request: &ApplyRequest,
    release: &Release,
    rollout: &mut RolloutProgress<'_>,
    progress: &Progress,
) -> Result<api::Status, Failure> {
    let (ClusterHandle { api, names }, object) = (handle, handle.object());
    let (mut changes, mut milestones, mut ready) =
        (pin!(object.watch()), MilestoneTracker::default(), None);
    let next = async || {
        match timeout(POLL_INTERVAL, changes.next()).await {
            Ok(Some(Ok(Some(object)))) => {
                let Some(status) = current(&object) else { return Ok(ready.clone()) };
                milestones.news(&status).into_iter().for_each(|milestone| progress.done(milestone));
                if status.phase == api::Phase::Failed {
                    return Err(Failure::text(Kind::Failed, status.reason));
                }
                rollout.note(status.clone())?;
                ready = status.is_ready().then(|| status.clone());
                return Ok(Some(status));
            }
            Ok(Some(Ok(None))) => {
                return Err(Failure::text(Kind::Failed, "the VaultCluster was deleted"));
            }
            Ok(Some(Err(error))) => progress.waiting(error),
            Ok(None) => sleep(POLL_INTERVAL).await,
            Err(_) => {
                waiting::first(api, names).await.into_iter().for_each(|why| progress.waiting(why))
            }
        }
        // Pods can catch up without a change of the status.
        Ok(ready.clone())
    };
    let is_current = async |status: &api::Status| {
        if !status.is_ready() {
            return Ok(false);
        }
        let pending = not_followed(api, &request.document.cluster, release).await;
        // A failed poll is repeated.
        let pending = pending.unwrap_or_else(|it| Some(it.to_string()));
        Ok(pending.inspect(|why| progress.waiting(why)).is_none())
    };
    wait::until_ready((request.timeout, CONTINUES), progress, next, is_current).await
}

/// Returns why a `Ready` status does not yet describe what was applied. The status may be stale because no controller
/// is running, and it does not cover images.
async fn not_followed(
    api: &Api,
    cluster: &Cluster,
    release: &Release,
) -> Result<Option<String>, Failure> {
    let names = &Names::for_cluster(cluster);
    if let Some(why) = rollout::pending(api, cluster, &release.vaultyard).await.map_err(failed)? {
        return Ok(Some(why));
    }
    if let Some(why) =
        rollout::pending_servers(api, names, &release.server).await.map_err(failed)?
    {
        return Ok(Some(why));
    }
    if let Some(why) = volumes::pending(api, cluster).await.map_err(failed)? {
        return Ok(Some(why));
    }
    Ok(connect::silence(api, names).await)
}

/// Returns the status if it describes the current generation.
fn current(object: &Value) -> Option<api::Status> {
    VaultCluster::new(object).is_observed().then(|| declared::status(object)).flatten()
}

async fn why_not_ready(api: &Api, cluster: &Cluster) -> String {
    let names = &Names::for_cluster(cluster);
    let object = ClusterObject::new(api.clone(), names).read().await;
    let status = object.ok().flatten().as_ref().and_then(declared::status);
    let more = match waiting::first(api, names).await {
        None => volumes::pending(api, cluster).await.ok().flatten(),
        pods => pods,
    };
    match (status.map(|status| status.reason), more) {
        (Some(reason), Some(more)) => format!("{reason} ({more})"),
        (Some(reason), None) | (None, Some(reason)) => reason,
        (None, None) => "the cluster controller has not reported a status yet".to_owned(),
    }
}

impl super::Kubernetes {
    /// Deletes a ClusterRoleBinding, such as the one that grants an installer Job its permissions.
    pub async fn delete_binding(&self, name: &str) -> Result<(), Failure> {
        super::destroy::delete_any(
            self.api().await?,
            &Reference::within(CLUSTER_ROLE_BINDING, "", name),
        )
        .await
    }
}
