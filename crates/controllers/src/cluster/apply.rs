//! Reconciles every declared object, and reverts external changes immediately.

use std::convert::Infallible;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::stream::{SelectAll, StreamExt};
use serde_json::Value;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use tracing::{info, warn};
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::{Role, Status};
use vaultyard_render::kubernetes::{Object, optional};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::faults;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::apply::{Applied, ApplyError, Options, Owner};
use vaultyard_target_kubernetes::event::{Recorder, Severity};
use vaultyard_target_kubernetes::kind::STATEFUL_SET;
use vaultyard_target_kubernetes::{ApiError, Reason, Reference};

use super::MANAGER;
use crate::leader_election::Context;
use crate::{autopilot, volumes};

/// The delay after a failed attempt.
const TRY_AGAIN: Duration = Duration::from_secs(2);
/// The maximum time to wait for a leader before creating the proxies.
const FIRST_LEADER: Duration = Duration::from_secs(15);

/// A managed object and its reconcile state.
struct ManagedObject {
    object: Object,
    reference: Reference,
    /// Whether the cluster serves without it.
    optional: bool,
    /// The version that was last observed.
    seen: Option<ObjectVersion>,
    /// The version that the last apply produced, after any changes by admission webhooks.
    written: Option<ObjectVersion>,
    /// Why it could not be applied, and when to retry.
    failed: Option<(String, Instant)>,
}

impl ManagedObject {
    fn new(cluster: &Cluster, object: Object) -> Result<Self, Failure> {
        let reference = Reference::try_from(&object).map_err(failed)?;
        let optional = optional::includes(cluster, &object);
        Ok(Self { object, reference, optional, seen: None, written: None, failed: None })
    }

    /// Returns whether this is the servers' StatefulSet or the proxies' Deployment, which are applied in that order.
    fn makes_pods(&self) -> bool {
        ["StatefulSet", "Deployment"].contains(&self.reference.kind().kind)
    }
}

/// Returns the apply errors of either the optional or the required objects.
fn refusals(all: &[ManagedObject], optional: bool) -> impl Iterator<Item = &String> {
    let these = all.iter().filter(move |kept| kept.optional == optional);
    these.filter_map(|kept| kept.failed.as_ref().map(|(why, _)| why))
}

/// The metadata that changes when an object is edited, but not when its status is updated.
#[derive(PartialEq)]
struct ObjectVersion {
    uid: Value,
    version: Value,
    labels: Value,
    annotations: Value,
}

impl ObjectVersion {
    fn from_object(object: &Value) -> Self {
        let metadata = &object["metadata"];
        // Objects without a status have no generation.
        let generation = &metadata["generation"];
        let version = if generation.is_null() { &metadata["resourceVersion"] } else { generation };
        Self {
            uid: metadata["uid"].clone(),
            version: version.clone(),
            labels: metadata["labels"].clone(),
            annotations: metadata["annotations"].clone(),
        }
    }
}

/// The channels that report apply results.
#[derive(Clone, Copy)]
pub(super) struct Outcomes<'a> {
    /// The last drift correction, for the status.
    pub(super) drift: &'a watch::Sender<Option<String>>,
    /// Records drift corrections for `kubectl describe`.
    pub(super) events: &'a Recorder,
    /// Why optional objects cannot be applied, or `None` if the document declares none.
    pub(super) optional: &'a watch::Sender<Option<Vec<String>>>,
    /// The StatefulSet generation that matches the document, or `None` before it exists.
    pub(super) servers: &'a watch::Sender<Option<i64>>,
}

/// Applies all objects, and reapplies each when it changes. A failing object does not block the others.
pub(super) async fn keep(
    context: &Context,
    cluster: &Cluster,
    workload: Vec<Object>,
    outcomes: Outcomes<'_>,
) -> Result<Infallible, Failure> {
    let all = workload.into_iter().map(|object| ManagedObject::new(cluster, object));
    let mut all = all.collect::<Result<Vec<_>, Failure>>()?;
    // Apply the objects that pods depend on first.
    let (pods, others): (Vec<_>, Vec<_>) = all.iter_mut().partition(|kept| kept.makes_pods());
    join_all(others.into_iter().map(|kept| settle(context, cluster, kept, outcomes.servers))).await;
    for kept in pods {
        if kept.reference.kind() != STATEFUL_SET && is_missing(context, kept).await {
            first_leader(context).await;
        }
        settle(context, cluster, kept, outcomes.servers).await;
    }
    let watched = |(index, kept): (usize, &ManagedObject)| {
        let changes =
            vaultyard_target_kubernetes::watch::watch(context.api.clone(), kept.reference.clone());
        Box::pin(changes.map(move |change| (index, change)))
    };
    let mut changes: SelectAll<_> = all.iter().enumerate().map(watched).collect();
    loop {
        context.blocking_error.set(refusals(&all, false).next().cloned());
        let optional = all.iter().any(|kept| kept.optional);
        outcomes.optional.send_replace(optional.then(|| refusals(&all, true).cloned().collect()));
        let again = all.iter().filter_map(|kept| kept.failed.as_ref());
        let again = again.map(|(_, again)| *again).min();
        let due = tokio::select! {
            Some((index, change)) = changes.next() => changed(&mut all, index, change),
            () = until(again) => {
                all.iter_mut().find(|kept| kept.failed.as_ref().map(|(_, at)| *at) == again)
            }
        };
        let Some(kept) = due else { continue };
        if is_as_written(context, kept).await {
            continue;
        }
        if let Some(what) = settle(context, cluster, kept, outcomes.servers).await {
            warn!("{what}");
            context.corrected.inc();
            let (severity, now) = (Severity::Warning, SystemClock.now());
            outcomes.events.publish(severity, "DriftCorrected", &what, now).await;
            outcomes.drift.send_replace(Some(what));
        }
    }
}

/// Applies each object until that has succeeded once, and then leaves it alone.
pub(super) async fn once(
    context: &Context,
    cluster: &Cluster,
    objects: Vec<Object>,
    servers: &watch::Sender<Option<i64>>,
) -> Result<Infallible, Failure> {
    for object in objects {
        let mut kept = ManagedObject::new(cluster, object)?;
        settle(context, cluster, &mut kept, servers).await;
        while let Some((why, again)) = kept.failed.take() {
            context.blocking_error.set(Some(why));
            until(Some(again)).await;
            settle(context, cluster, &mut kept, servers).await;
        }
    }
    context.blocking_error.set(None);
    std::future::pending().await
}

/// Waits a limited time for a leader before the proxies are created. Until then they have nothing to forward to, and
/// would only slow down the starting servers.
async fn first_leader(context: &Context) {
    let leads = |status: &Option<Status>| {
        status.iter().flat_map(|it| &it.servers).any(|server| server.role == Role::Leader)
    };
    timeout(FIRST_LEADER, context.status.subscribe().wait_for(leads)).await.ok();
}

async fn is_missing(context: &Context, kept: &ManagedObject) -> bool {
    matches!(context.api.get(&kept.reference).await, Ok(None))
}

/// Returns whether the object is unchanged since the last apply. This prevents an endless apply loop with a webhook
/// that mutates every write. Reads the object directly, because the watch may lag.
async fn is_as_written(context: &Context, kept: &ManagedObject) -> bool {
    let Some(written) = &kept.written else { return false };
    let now = context.api.get(&kept.reference).await;
    matches!(now, Ok(Some(now)) if ObjectVersion::from_object(&now) == *written)
}

async fn until(moment: Option<Instant>) {
    match moment {
        Some(moment) => tokio::time::sleep_until(moment).await,
        None => std::future::pending().await,
    }
}

/// Returns the object if it has changed since it was last observed.
fn changed(
    all: &mut [ManagedObject],
    index: usize,
    change: Result<Option<Value>, ApiError>,
) -> Option<&mut ManagedObject> {
    let kept = all.get_mut(index)?;
    let now = match change {
        Ok(now) => now.as_ref().map(ObjectVersion::from_object),
        Err(error) => {
            warn!("{error}");
            return None;
        }
    };
    if now.is_some() && now == kept.seen {
        return None;
    }
    kept.seen = now;
    Some(kept)
}

/// Applies one object. Returns a description of the drift it corrected, if any.
async fn settle(
    context: &Context,
    cluster: &Cluster,
    kept: &mut ManagedObject,
    servers: &watch::Sender<Option<i64>>,
) -> Option<String> {
    let owner = Owner::Cluster(cluster.name.as_str());
    // Only this controller may set these fields, so force ownership of them.
    let options = Options { manager: MANAGER, force: true, dry_run: false, owner };
    let reference = &kept.reference;
    let body = &kept.object.body;
    let apply = || async {
        let applied = context.api.apply_alone(reference, body, options).await;
        match applied.as_ref().err().and_then(|error| autopilot::admissible(body, error)) {
            Some(body) => context.api.apply_alone(reference, &body, options).await,
            None => applied,
        }
    };
    let mut applied = apply().await;
    let mut recreated = false;
    if reference.kind() == STATEFUL_SET && applied.as_ref().is_err_and(is_immutable) {
        match volumes::make_way(&context.api, &context.names, body, MANAGER).await {
            Ok(false) => {}
            Ok(true) => (applied, recreated) = (apply().await, true),
            Err(error) => applied = Err(error.into()),
        }
    }
    kept.written = applied.as_ref().ok().map(|(_, object)| ObjectVersion::from_object(object));
    let (applied, object) = match applied {
        Ok(applied) => applied,
        Err(error) => {
            kept.failed = Some((error.to_string(), Instant::now() + pause(&error)));
            return None;
        }
    };
    kept.failed = None;
    if reference.kind() == STATEFUL_SET {
        servers.send_replace(object["metadata"]["generation"].as_i64());
    }
    if applied != Applied::Unchanged {
        faults::hook().reached(&format!("cluster/{}/after", reference.kind().kind));
    }
    match applied {
        Applied::Unchanged => None,
        Applied::Created if recreated => {
            info!("recreated {reference} to expand the volumes, without restarting its pods");
            None
        }
        Applied::Created => {
            info!("created {reference}");
            Some(format!("{reference} was missing and was recreated"))
        }
        Applied::Changed(fields) => {
            info!(?fields, "changed {reference}");
            let fields = fields.join(", ");
            Some(format!("{reference} was changed externally ({fields}) and was reverted"))
        }
    }
}

/// Returns whether the apply would change an immutable field.
fn is_immutable(error: &ApplyError) -> bool {
    matches!(error, ApplyError::Api(ApiError { reason: Reason::Invalid { .. }, .. }))
}

fn pause(error: &ApplyError) -> Duration {
    match error {
        ApplyError::Api(error) => error.again_after().unwrap_or(TRY_AGAIN).max(TRY_AGAIN),
        _ => TRY_AGAIN,
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_render::kubernetes::{Release, workload};
    use vaultyard_testkit::matrix::{PLAIN, behind, ingress};

    use super::*;

    #[test]
    fn a_refused_optional_object_does_not_block_the_cluster() {
        let tls = vaultyard_model::cluster::FrontTls::OwnCertificate;
        let cluster = behind(3, ingress("gce"), tls, Some(PLAIN));
        let refused = |object: Object| ManagedObject {
            reference: Reference::try_from(&object).unwrap(),
            optional: optional::includes(&cluster, &object),
            failed: Some((object.kind.clone(), Instant::now())),
            seen: None,
            written: None,
            object,
        };
        let all = workload(&cluster, &Release::default(), "").into_iter().map(refused);
        let all: Vec<_> = all.collect();
        let optional: Vec<_> = refusals(&all, true).collect();
        assert_eq!(optional, ["BackendConfig", "FrontendConfig", "Ingress"]);
        assert!(refusals(&all, false).any(|kind| kind == "StatefulSet"));
    }
}
