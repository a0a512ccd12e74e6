//! Marks and recognises the cluster of a pipeline environment, whose document is its base file plus an overlay.

use serde_json::Value;
use vaultyard_controllers::declared;
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::{Names, Release};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::failed;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::VAULT_CLUSTER;
use vaultyard_target_kubernetes::{Api, ApiError, Reason};

use super::check::observe::seen;
use super::{connect, install, rehearsal};
use crate::{KubernetesLocation, Result};

/// The annotation with the name of the environment.
const ENVIRONMENT: &str = "vaultyard.dev/environment";

fn name(object: &Value) -> Option<&str> {
    object["metadata"]["annotations"][ENVIRONMENT].as_str()
}

/// Annotates a cluster, if it exists, with the name of its environment.
pub(super) async fn mark(api: &Api, cluster: &Cluster, environment: &str) -> Result<()> {
    let object = ClusterObject::new(api.clone(), &Names::for_cluster(cluster));
    if seen(object.read().await)?.flatten().is_some_and(|it| name(&it) != Some(environment)) {
        object.annotate(install::MANAGER, ENVIRONMENT, Some(environment)).await.map_err(failed)?;
    }
    Ok(())
}

/// Returns the document and the images of the environment in a namespace, if there is one.
pub(crate) async fn find(
    location: &KubernetesLocation,
    namespace: &str,
) -> Result<Option<(Document, Option<Release>)>> {
    let api = &connect::api(location).await?;
    let mut all = match api.list(VAULT_CLUSTER, Some(namespace), &[]).await {
        // The CRD is not installed yet, or the preflight checks will report the missing permissions.
        Err(ApiError { reason: Reason::UnknownKind { .. } | Reason::Forbidden { .. }, .. }) => {
            return Ok(None);
        }
        listed => listed.map_err(connect::refused)?,
    };
    all.retain(|object| name(object).is_some());
    let Some(object) = all.first() else { return Ok(None) };
    let names = &connect::only(connect::names(&all)?, Some(namespace))?;
    Ok(Some((declared::read(object, names)?, rehearsal::images(api, names).await.ok())))
}
