//! Checks whether a cluster on Kubernetes uses features that the new version has removed.

use vaultyard_daemon::removed::refuse_lost;
use vaultyard_model::Cluster;
use vaultyard_plan::versions;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::Api;

use super::check::observe;
use super::connect::ClusterHandle;
use super::login;

/// Refuses a version that no longer supports some of the cluster's mounts. If any could be affected, lists the mounts
/// as the administrator, using the user's permissions to log in.
pub async fn refuse(api: &Api, new: &Cluster) -> Result<(), Failure> {
    let Some(old) = observe::followed(api, new).await? else { return Ok(()) };
    let (before, after) = (&old.cluster.servers, &new.servers);
    if !versions::removes_any(after.software, &before.version, &after.version) {
        return Ok(());
    }
    let found = ClusterHandle { api: api.clone(), names: Names::for_cluster(new) };
    let mounts = login::as_administrator(&found, async |client, login| {
        let authorised = client.with_token(&login.token);
        authorised.revoke_after(authorised.every_mount()).await
    });
    refuse_lost(versions::lost(before, after, mounts.await?.map_err(failed)?))
}
