//! Client-side checks for a protected environment: commands refuse what its controllers would, before writing anything.

use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_controllers::declared;
use vaultyard_controllers::protection::{Allowed, PERMIT, kept};
use vaultyard_controllers::rollout::pods_of;
use vaultyard_delivery::release::Policy;
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_render::kubernetes::config_map::PROTECTION_FILE;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_render::kubernetes::{Names, Release};
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, DEPLOYMENT};
use vaultyard_target_kubernetes::{Api, Reference};

use crate::kubernetes::check::observe::seen;
use crate::kubernetes::install::MANAGER;

/// How long to wait for the controller to accept a permit. An older controller never does.
const ACCEPTED: Duration = Duration::from_secs(15);
const STOP_TIMEOUT: Duration = Duration::from_secs(120);
const PAUSE: Duration = Duration::from_millis(100);

async fn object(api: &Api, names: &Names) -> Result<Option<Value>, Failure> {
    Ok(seen(ClusterObject::new(api.clone(), names).read().await)?.flatten())
}

/// Refuses an action that requires an approved maintenance.
pub(super) async fn require_maintenance(api: &Api, names: &Names) -> Result<(), Failure> {
    // If the user may not read the document, the controllers enforce this.
    if seen(declared::followed(api, names).await)?.is_none() {
        return Ok(());
    }
    let object = object(api, names).await?.unwrap_or_default();
    Allowed::new(kept(api, names).await?, &object, SystemClock.now()).by_hand()
}

/// Refuses a document or images that differ from those of the release.
pub async fn change(api: &Api, wanted: &Cluster, images: &Release) -> Result<(), Failure> {
    let names = &Names::for_cluster(wanted);
    let Some(Some(followed)) = seen(declared::followed(api, names).await)? else { return Ok(()) };
    let object = object(api, names).await?.unwrap_or_default();
    let allowed = Allowed::new(kept(api, names).await?, &object, SystemClock.now());
    allowed.document(Some(&followed.cluster), wanted)?;
    // A deleted `VaultCluster` may be recreated unchanged.
    if object.is_null() { Ok(()) } else { allowed.images(images) }
}

/// Stores a permit on the cluster, if the cluster exists and is protected or about to be.
pub async fn show(api: &Api, names: &Names, permit: &str) -> Result<(), Failure> {
    if object(api, names).await?.is_none() {
        return Ok(());
    }
    let shown = json!({"metadata": {"annotations": {PERMIT: permit}}});
    let after = |before| Allowed::new(before, &shown, SystemClock.now()).protection;
    if kept(api, names).await?.is_none() && after(None).is_none() {
        return Ok(());
    }
    let object = ClusterObject::new(api.clone(), names);
    object.annotate(MANAGER, PERMIT, Some(permit)).await.map_err(failed)?;
    // The next permit is checked against this one's approvers, so the controller must not miss this one.
    let accepted = async {
        while !kept(api, names).await.is_ok_and(|kept| after(kept.clone()) == kept) {
            tokio::time::sleep(PAUSE).await;
        }
    };
    tokio::time::timeout(ACCEPTED, accepted).await.ok();
    Ok(())
}

/// Replaces the stored approvers. The cluster controller is stopped meanwhile, because it would restore them.
pub(super) async fn reset_approvers(
    api: &Api,
    names: &Names,
    policy: &Policy,
    progress: &Progress,
) -> Result<(), Failure> {
    let Some(mut protection) = kept(api, names).await? else { return Ok(()) };
    protection.policy = policy.clone();
    let patch = json!({"data": {PROTECTION_FILE: json!(protection).to_string()}});
    let map = Reference::within(CONFIG_MAP, names.namespace(), &names.document());
    api.dry_run_change(&map, &patch).await.map_err(failed)?;

    let controller = Reference::within(DEPLOYMENT, names.operations(), &names.cluster_controller());
    let deployment = api.get(&controller).await.map_err(failed)?.unwrap_or_default();
    // An interrupted attempt leaves no replica.
    let replicas = deployment["spec"]["replicas"].as_u64().unwrap_or_default().max(1);
    let scale = async |replicas| {
        api.change(&controller, MANAGER, &json!({"spec": {"replicas": replicas}}))
            .await
            .map(drop)
            .map_err(failed)
    };
    scale(0).await?;
    progress.done("stopping the cluster controller; if this is interrupted, run the command again");
    let replace = async {
        while !pods_of(api, names, names.operations(), Component::ClusterController)
            .await?
            .is_empty()
        {
            tokio::time::sleep(PAUSE).await;
        }
        api.change(&map, MANAGER, &patch).await
    };
    let replaced = tokio::time::timeout(STOP_TIMEOUT, replace).await;
    scale(replicas).await?;
    let late =
        |_| Failure::text(Kind::NotInTime, format!("cannot stop {controller}: its pods remain"));
    replaced.map_err(late)?.map(drop).map_err(failed)
}
