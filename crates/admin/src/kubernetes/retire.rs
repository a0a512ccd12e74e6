//! Deletes optional objects that the document no longer requires, such as an Ingress or monitors. The cluster
//! controller has lost its permissions for them, so the user's command deletes them.

use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::optional;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::apply::Owner;

use crate::kubernetes::check::observe;

/// Deletes the unwanted objects that exist and belong to this cluster.
pub(crate) async fn unwanted(
    api: &Api,
    cluster: &Cluster,
    progress: &Progress,
) -> Result<(), Failure> {
    delete(api, cluster, &optional::unwanted(cluster), progress).await
}

/// Deletes those of these objects that exist and belong to this cluster.
pub(super) async fn delete(
    api: &Api,
    cluster: &Cluster,
    objects: &[vaultyard_render::kubernetes::Object],
    progress: &Progress,
) -> Result<(), Failure> {
    let owner = Owner::Cluster(cluster.name.as_str());
    for reference in observe::ours(api, cluster, objects).await? {
        // Delete by UID, so that an object that has replaced ours is not affected.
        let found = api.get(&reference).await.map_err(failed)?;
        let Some(found) = found.filter(|found| owner.foreign(found).is_none()) else { continue };
        let uid = found["metadata"]["uid"].as_str().unwrap_or_default();
        if api.delete(&reference, uid).await.map_err(failed)? {
            progress.done(format!("deleted {reference}, which the document no longer requires"));
        }
    }
    Ok(())
}
