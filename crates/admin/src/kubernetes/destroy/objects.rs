//! Deletes single objects, and waits until pods have terminated.

use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use vaultyard_controllers::declared::STOPPED;
use vaultyard_controllers::rollout;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::deletion_policy::MAY_BE_DELETED;
use vaultyard_render::kubernetes::labels::{COMPONENT, Component, INSTANCE, MANAGED_BY, VAULTYARD};
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::kind::POD;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use super::{DEADLINE, PAUSE};
use crate::kubernetes::connect::{self, ClusterHandle};

/// Returns the object if it exists. A kind that the API server does not know has no objects.
async fn present(api: &Api, object: &Reference) -> Result<Option<Value>, Failure> {
    match api.get(object).await {
        Err(ApiError { reason: Reason::UnknownKind { .. }, .. }) => Ok(None),
        found => found.map_err(failed),
    }
}

/// Deletes an object that Vaultyard manages. Any other object is skipped and reported.
pub(crate) async fn delete(
    api: &Api,
    object: &Reference,
    progress: &Progress,
) -> Result<(), Failure> {
    let Some(now) = present(api, object).await? else { return Ok(()) };
    if now["metadata"]["labels"][MANAGED_BY] != VAULTYARD {
        progress.warn(format!("skipped {object}: not managed by Vaultyard"));
        return Ok(());
    }
    delete_this(api, object, &now).await
}

/// Deletes a Secret that an admission policy protects unless it is annotated as deletable.
pub(super) async fn delete_kept(
    api: &Api,
    secret: &Reference,
    progress: &Progress,
) -> Result<(), Failure> {
    let Some(now) = present(api, secret).await? else { return Ok(()) };
    if now["metadata"]["labels"][MANAGED_BY] == VAULTYARD {
        let meant = json!({"metadata": {"annotations": {MAY_BE_DELETED: "true"}}});
        api.change(secret, VAULTYARD, &meant).await.map_err(failed)?;
    }
    delete(api, secret, progress).await
}

/// Deletes a server's PersistentVolumeClaim. Other installations use the same names, so this checks the labels that the
/// claim inherits from the StatefulSet.
pub(super) async fn delete_claim(
    api: &Api,
    names: &Names,
    claim: &Reference,
    progress: &Progress,
) -> Result<(), Failure> {
    let Some(now) = present(api, claim).await? else { return Ok(()) };
    let labels = &now["metadata"]["labels"];
    if labels[INSTANCE] != names.cluster() || labels[COMPONENT] != Component::Server.as_str() {
        progress.warn(format!("skipped {claim}: not used by a server of this cluster"));
        return Ok(());
    }
    delete_this(api, claim, &now).await
}

/// Deletes server pods orphaned by `kubectl delete --cascade=orphan` on the StatefulSet. Nothing else would delete
/// them.
pub(super) async fn delete_orphans(
    api: &Api,
    namespace: &str,
    pods: &[Value],
) -> Result<(), Failure> {
    let orphan = |pod: &&Value| {
        let metadata = &pod["metadata"];
        metadata["ownerReferences"].is_null()
            && metadata["deletionTimestamp"].is_null()
            && metadata["labels"][MANAGED_BY] == VAULTYARD
    };
    for pod in pods.iter().filter(orphan) {
        let object = Reference::within(POD, namespace, &rollout::name(pod));
        delete_this(api, &object, pod).await?;
    }
    Ok(())
}

/// Deletes an object regardless of its owner.
pub(crate) async fn delete_any(api: &Api, object: &Reference) -> Result<(), Failure> {
    match present(api, object).await? {
        Some(now) => delete_this(api, object, &now).await,
        None => Ok(()),
    }
}

async fn delete_this(api: &Api, object: &Reference, now: &Value) -> Result<(), Failure> {
    let uid = now["metadata"]["uid"].as_str().unwrap_or_default();
    api.delete(object, uid).await.map(drop).map_err(failed)
}

/// Waits until all pods of a component have terminated.
pub(crate) async fn until_terminated(
    api: &Api,
    names: &Names,
    namespace: &str,
    component: Component,
    progress: &Progress,
    hint: &str,
) -> Result<(), Failure> {
    let deadline = Instant::now() + DEADLINE;
    loop {
        let pods = rollout::pods_of(api, names, namespace, component).await.map_err(failed)?;
        let left: Vec<_> = pods.iter().map(rollout::name).collect();
        if left.is_empty() {
            return Ok(());
        }
        if Instant::now() > deadline {
            let what = format!("pods still exist after {DEADLINE:?}: {}", left.join(", "));
            return Err(Failure::text(Kind::NotInTime, what).hint(hint));
        }
        progress.waiting(format!("waiting for {} to terminate", left.join(", ")));
        sleep(PAUSE).await;
    }
}

/// Stops the servers and proxies. All other objects remain, and the controllers keep reconciling them.
pub(crate) async fn down(cluster: &ClusterHandle, progress: &Progress) -> Result<(), Failure> {
    let ClusterHandle { api, names } = cluster;
    cluster.annotate(STOPPED, Some("true")).await?;
    // The controller stops them, so warn if it is not running.
    connect::silence(api, names).await.inspect(|why| progress.say(why));
    let hint = "the request is stored and takes effect once a cluster controller is running; see `vaultyard status --target kubernetes`";
    for component in [Component::Proxy, Component::Server] {
        until_terminated(api, names, names.namespace(), component, progress, hint).await?;
    }
    Ok(())
}
