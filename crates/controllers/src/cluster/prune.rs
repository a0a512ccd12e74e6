//! Deletes the optional objects that a synced document has dropped, such as an Ingress that still exposes the cluster.

use std::convert::Infallible;
use std::time::Duration;

use serde_json::Value;
use vaultyard_model::Cluster;
use vaultyard_model::status::Phase;
use vaultyard_render::kubernetes::optional;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::apply::Owner;
use vaultyard_target_kubernetes::{ApiError, Reason};

use crate::leader_election::Context;

/// Pods that still run the previous document may need the objects. This is also the delay after an error.
const DELAY: Duration = Duration::from_secs(10);

/// Returns whether another tool than Vaultyard wrote the document.
pub(super) fn is_synced(object: &Value) -> bool {
    let mut entries = object["metadata"]["managedFields"].as_array().into_iter().flatten();
    entries
        .any(|it| it["manager"] != crate::declared::MANAGER && it["fieldsV1"]["f:spec"].is_object())
}

pub(super) async fn run(context: &Context, cluster: &Cluster) -> Infallible {
    loop {
        tokio::time::sleep(DELAY).await;
        if context.status.borrow().as_ref().is_some_and(|it| it.phase == Phase::Ready) {
            match delete(context, cluster).await {
                // A cluster from `up` has no such permission, and `up` deletes them.
                Ok(()) | Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => {
                    return std::future::pending().await;
                }
                Err(error) => tracing::warn!("{error}"),
            }
        }
    }
}

async fn delete(Context { api, .. }: &Context, cluster: &Cluster) -> Result<(), ApiError> {
    for reference in optional::prunable(cluster).iter().flat_map(Reference::try_from) {
        let object = match api.get(&reference).await {
            Err(ApiError { reason: Reason::UnknownKind { .. }, .. }) => None,
            object => object?,
        };
        if let Some(object) =
            object.filter(|it| Owner::Cluster(cluster.name.as_str()).foreign(it).is_none())
        {
            api.delete(&reference, object["metadata"]["uid"].as_str().unwrap_or_default()).await?;
            tracing::info!("deleted {reference}, which the document no longer requires");
        }
    }
    Ok(())
}
