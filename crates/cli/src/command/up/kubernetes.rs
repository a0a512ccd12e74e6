//! `vaultyard up --target kubernetes`

use std::future::Future;
use std::pin::pin;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use serde_json::Value;
use tokio::time::{sleep, timeout};
use vaultyard_api as api;
use vaultyard_controllers::declared::{self, LEAVES, RESUMED, STOPPED};
use vaultyard_controllers::rollback::{self, ROLLBACK};
use vaultyard_controllers::{rollout, volumes};
use vaultyard_installer::check::Wanted;
use vaultyard_installer::{install, plugins, protection};
use vaultyard_model::Cluster;
use vaultyard_model::duration::Short;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::Phase;
use vaultyard_render::kubernetes::{Names, Object, Release, workload};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::milestones::Told;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::CLUSTER_ROLE_BINDING;
use vaultyard_target_kubernetes::{Api, Reference};

use crate::arguments::{Common, Up};
use crate::command::{check, destroy};
use crate::kubernetes::find_cluster;
use crate::kubernetes::images;
use crate::output;
use crate::shell::SameCluster;
use vaultyard_console::following::Following;
use vaultyard_installer::ports;
use vaultyard_installer::retire;
use vaultyard_installer::waiting;
use vaultyard_installer::waits;

/// The interval for polling the pods while the status does not change.
const LOOK: Duration = Duration::from_secs(1);

/// A document and images to apply, with options.
pub(crate) struct Wish {
    pub(crate) document: Document,
    pub(crate) release: Release,
    /// Whether to adopt objects that have another owner.
    pub(crate) adopt: bool,
    /// Whether to take a snapshot before a version change.
    pub(crate) snapshot: bool,
    /// How long to wait until the cluster is ready.
    pub(crate) timeout: Duration,
}

/// Installs the cluster and waits until it is ready. The controllers continue even if this process exits.
pub(crate) async fn run(common: &Common, arguments: &Up) -> Result<ExitCode, Failure> {
    refuse_what_is_local(arguments)?;
    let file = arguments.document.file.as_deref();
    let document = check::kubernetes::document(&common.kubernetes, file)?;
    let names = Names::of(&document.cluster);
    let progress = output::progress(common.quiet);
    progress.say(format!("{} in the namespace {}", document.headline(), names.namespace()));
    let work = async {
        let wish = Wish {
            release: images::admitted(&arguments.images, &document.cluster, &progress).await?,
            document,
            adopt: arguments.adopt,
            snapshot: true,
            timeout: arguments.timeout,
        };
        let api = find_cluster::api(&common.kubernetes).await?;
        let version = find_cluster::version(&api).await?;
        progress.done(format!("connected to Kubernetes {version} at {}", api.address()));
        let ready = bring(common, &api, &wish, &progress).await?;
        if let Some(binding) = &arguments.delete_binding {
            give_back(&api, binding).await?;
        }
        Ok(ready)
    };
    attended(&progress, work).await
}

/// Deletes the binding that grants our permissions. This must be the last API request.
async fn give_back(api: &Api, binding: &str) -> Result<(), Failure> {
    destroy::kubernetes::delete_whoever(api, &Reference::within(CLUSTER_ROLE_BINDING, "", binding))
        .await
}

/// Runs `work` and prints its summary, unless the user interrupts it.
pub(crate) async fn attended(
    progress: &Progress,
    work: impl Future<Output = Result<String, Failure>>,
) -> Result<ExitCode, Failure> {
    let mut stops = Stops::listen()?;
    let outcome = tokio::select! {
        outcome = work => outcome,
        _ = stops.next() => Err(Failure::text(Kind::Interrupted, "stopped waiting")
            .hint("the applied changes continue in the cluster; run `vaultyard up` again to resume")),
    };
    progress.end();
    progress.say(outcome?);
    Ok(ExitCode::SUCCESS)
}

/// Runs the preflight checks. Returns the release with the ports for this Kubernetes cluster, and the objects to apply.
pub(crate) async fn checked(
    api: &Api,
    wish: &Wish,
    progress: &Progress,
) -> Result<(Release, Vec<Object>), Failure> {
    let Wish { document, release, adopt, .. } = wish;
    let cluster = &document.cluster;
    let names = Names::of(cluster);
    protection::change(api, cluster, release).await?;
    let release = ports::placed(api, cluster, release, progress).await?;
    let objects = install::objects(document, &release)?;
    let objects = install::beside_others(api, &names, objects).await?;
    let workload = workload(cluster, &release, &document.text);
    let plan = Wanted { cluster, installation: &objects, workload: &workload, adopt: *adopt };
    check::kubernetes::before_up(api, &plan).await?.iter().for_each(|note| progress.say(note));
    if *adopt {
        check::kubernetes::adopt(api, &plan, progress).await?;
    }
    Ok((release, objects))
}

/// Applies the request, waits until the cluster is ready, and returns a summary.
pub(crate) async fn bring(
    common: &Common,
    api: &Api,
    wish: &Wish,
    progress: &Progress,
) -> Result<String, Failure> {
    plugins::check(api, &wish.document.cluster, progress).await?;
    if let Some((document, release)) = plugins::first(api, &wish.document, &wish.release).await? {
        // Do not start the first rollout unless the second can succeed.
        checked(api, wish, &Progress::quiet()).await?;
        protection::change(api, &document.cluster, &release).await.map_err(|why| {
            why.hint("deliver the plugins in a separate release before the version change")
        })?;
        progress
            .say(format!("Installing the plugins first, on {}:", document.cluster.servers.version));
        apply(common, api, &Wish { document, release, ..*wish }, progress).await?;
        progress.say(format!(
            "The plugins are running. Upgrading to {}:",
            wish.document.cluster.servers.version
        ));
    }
    apply(common, api, wish, progress).await
}

/// Applies the request in a single rollout.
async fn apply(
    common: &Common,
    api: &Api,
    wish: &Wish,
    progress: &Progress,
) -> Result<String, Failure> {
    let began = Instant::now();
    let Wish { document, adopt, snapshot, timeout: patience, .. } = wish;
    let cluster = &document.cluster;
    let names = Names::of(cluster);
    let (release, objects) = checked(api, wish, progress).await?;
    let object = ClusterObject::new(api.clone(), &names);
    // These annotations must be set before the new version is declared. A new cluster needs none.
    if let Ok(Some(standing)) = object.read().await {
        let version = &cluster.servers.version;
        declared::want_snapshot(&object, &standing, version, *snapshot).await?;
        declared::keep_former(&object, &standing, &names, document).await?;
    }
    install::apply(api, cluster, &objects, *adopt, progress).await?;
    let standing = object.read().await.map_err(failed)?;
    if standing.as_ref().is_some_and(declared::is_stopped) {
        object.annotate(install::MANAGER, STOPPED, None).await.map_err(failed)?;
        progress.done("starting the stopped cluster");
    }
    // The confirmation of a rollback that was abandoned must not count for a later change.
    let is_stale = |it: &Value| {
        rollback::annotated(it).is_some() && rollback::requested(it, cluster).is_none()
    };
    if standing.as_ref().is_some_and(is_stale) {
        object.annotate(install::MANAGER, ROLLBACK, None).await.map_err(failed)?;
    }
    // An interrupted `destroy` may have removed the DNS records.
    if standing.as_ref().is_some_and(|it| !it["metadata"]["annotations"][LEAVES].is_null()) {
        object.annotate(install::MANAGER, LEAVES, None).await.map_err(failed)?;
    }
    if standing.as_ref().and_then(find_cluster::status).is_some_and(|status| status.is_frozen()) {
        let now = SystemClock.now().to_string();
        object.annotate(install::MANAGER, RESUMED, Some(&now)).await.map_err(failed)?;
        progress.done("resuming the frozen rollout");
    }
    // The status of a stopped cluster is out of date.
    let ran = standing.as_ref().filter(|object| !declared::is_stopped(object));
    let mut following = Following::new(progress, ran.and_then(find_cluster::status));
    let held = match standing {
        Some(_) => waits::ask(api, &names, Duration::ZERO).await,
        None => None,
    };
    let ready = async {
        let status = until_ready(api, cluster, &release, &mut following, progress).await?;
        // Not earlier: pods that still run the previous document need these objects.
        retire::unwanted(api, cluster, progress).await?;
        Ok::<_, Failure>(status)
    };
    let Ok(ready) = timeout(*patience, ready).await else {
        let why = last_words(api, &names).await;
        let what = format!("not ready within {patience:?}: {why}");
        return Err(Failure::text(Kind::NotInTime, what)
            .hint("the controllers continue; run `vaultyard status --target kubernetes` to see the progress"));
    };
    let ready = ready?;
    let timeline = following.timeline().to_string();
    let same = SameCluster::of(common, system::variable);
    // Clients were affected only if servers were replaced.
    let waits = match held.filter(|_| !timeline.is_empty()) {
        Some(before) => waits::ask(api, &names, began.elapsed())
            .await
            .and_then(|now| waits::said(&before, &now)),
        None => None,
    };
    Ok(format!(
        "{timeline}{}{}",
        waits.unwrap_or_default(),
        summary(&same, &names, &ready, began.elapsed())
    ))
}

fn refuse_what_is_local(arguments: &Up) -> Result<(), Failure> {
    let local =
        [("--address", arguments.document.address.is_some()), ("--detach", arguments.detach)];
    match local.into_iter().find(|(_, given)| *given) {
        None => Ok(()),
        Some((flag, _)) => {
            let what = format!("{flag} does not apply to Kubernetes");
            Err(Failure::text(Kind::BadInput, what).hint("omit it, or omit --target"))
        }
    }
}

/// Reports progress until the cluster is ready.
async fn until_ready(
    api: &Api,
    cluster: &Cluster,
    release: &Release,
    following: &mut Following<'_>,
    progress: &Progress,
) -> Result<api::Status, Failure> {
    let names = &Names::of(cluster);
    let object = ClusterObject::new(api.clone(), names);
    let mut changes = pin!(object.watch());
    let mut told = Told::default();
    let mut ready: Option<api::Status> = None;
    loop {
        if let Some(ready) = &ready {
            match not_followed(api, cluster, release).await? {
                None => return Ok(ready.clone()),
                Some(why) => progress.waiting(why),
            }
        }
        let now = tokio::select! {
            Some(change) = changes.next() => change,
            () = sleep(LOOK) => {
                let why = waiting::first(api, names).await;
                why.into_iter().for_each(|why| progress.waiting(why));
                continue;
            }
        };
        let now = match now {
            Ok(Some(now)) => now,
            Ok(None) => return Err(Failure::text(Kind::Failed, "the VaultCluster was deleted")),
            Err(error) => {
                progress.waiting(error.to_string());
                continue;
            }
        };
        let Some(status) = current(&now) else { continue };
        for milestone in told.news(&status) {
            progress.done(milestone);
        }
        progress.waiting(&status.reason);
        if status.phase == Phase::Failed.as_str() {
            return Err(Failure::text(Kind::Failed, status.reason));
        }
        following.note(status.clone())?;
        ready = (status.phase == Phase::Ready.as_str()).then_some(status);
    }
}

/// Returns why a `Ready` status does not yet describe what was applied. The status may be stale because no controller
/// is running, and it does not cover images.
async fn not_followed(
    api: &Api,
    cluster: &Cluster,
    release: &Release,
) -> Result<Option<String>, Failure> {
    let names = &Names::of(cluster);
    if let Some(why) = rollout::pending(api, cluster, &release.vaultyard).await.map_err(failed)? {
        return Ok(Some(why));
    }
    if let Some(why) =
        rollout::pending_servers(api, names, &release.server).await.map_err(failed)?
    {
        return Ok(Some(why));
    }
    if let Some(why) = volumes::pending(api, names).await.map_err(failed)? {
        return Ok(Some(why));
    }
    Ok(find_cluster::silence(api, names).await)
}

/// Returns the status if it describes the current generation.
fn current(object: &Value) -> Option<api::Status> {
    let observed = &object["status"]["observedGeneration"];
    (*observed == object["metadata"]["generation"]).then(|| find_cluster::status(object)).flatten()
}

async fn last_words(api: &Api, names: &Names) -> String {
    let object = ClusterObject::new(api.clone(), names).read().await;
    let status = object.ok().flatten().as_ref().and_then(find_cluster::status);
    let more = match waiting::first(api, names).await {
        None => volumes::pending(api, names).await.ok().flatten(),
        pods => pods,
    };
    match (status.map(|status| status.reason), more) {
        (Some(reason), Some(more)) => format!("{reason} ({more})"),
        (Some(reason), None) | (None, Some(reason)) => reason,
        (None, None) => "the cluster controller has not reported a status yet".to_owned(),
    }
}

fn summary(same: &SameCluster, names: &Names, status: &api::Status, took: Duration) -> String {
    let keys = status.conditions.iter().find(|condition| condition.kind == "KeyBesideData");
    let namespace = names.namespace();
    let mut lines = vec![
        String::new(),
        format!("{} is ready after {}.", status.name, Short(took)),
        String::new(),
        format!("  Address    {} (within Kubernetes)", status.address),
        format!("  Namespace  {namespace}, and {} for its operations", names.operations()),
    ];
    lines.extend(keys.map(|condition| format!("  Keys       {}", condition.message)));
    let ours = |command: &str| {
        same.command(&format!("{command} --target kubernetes --namespace {namespace}"))
    };
    lines.extend([
        String::new(),
        "To try it:".to_owned(),
        format!("  {}", ours("status")),
        format!("  {}", ours("login")),
        format!("  eval \"$({})\"", ours("env")),
        format!("  {}", same.kubectl(&format!("get vaultclusters,pods --namespace {namespace}"))),
    ]);
    lines.join("\n")
}
