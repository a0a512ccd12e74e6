//! Client-side checks for a protected environment: commands refuse what its controllers would, before writing anything.

use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_controllers::declared;
use vaultyard_controllers::protection::{Allowed, PERMIT, kept};
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_render::kubernetes::{Names, Release};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use crate::kubernetes::check::observe::seen;
use crate::kubernetes::install::MANAGER;

/// How long to wait for the controller to accept a permit. An older controller never does.
const ACCEPTED: Duration = Duration::from_secs(15);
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
