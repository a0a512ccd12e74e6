//! Asks the API server whether a ResourceQuota allows larger volumes.

use serde_json::json;
use vaultyard_controllers::volumes;
use vaultyard_model::Cluster;
use vaultyard_model::bytes::Binary;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_target_kubernetes::{Api, Reason, Refused};

use crate::Result;

/// Fails if expanding any one claim exceeds a quota. The cluster controller reports other errors.
pub(super) async fn refuse_expansion(api: &Api, cluster: &Cluster) -> Result<()> {
    let (names, size) =
        (Names::for_cluster(cluster), Binary(cluster.servers.volume_bytes).to_string());
    let patch = json!({"spec": {"resources": {"requests": {"storage": size}}}});
    for server in cluster.wanted() {
        let result = api.dry_run_change(&volumes::claim(&names, server.as_str()), &patch).await;
        if let Err(Reason::Forbidden { message, refused: Refused::Quota }) =
            result.map_err(|it| it.reason)
        {
            return Err(Failure::text(
                Kind::BadInput,
                format!("cannot expand the volumes to {size}: {message}"),
            )
            .hint("nothing was changed; raise the quota, or choose a smaller size"));
        }
    }
    Ok(())
}
