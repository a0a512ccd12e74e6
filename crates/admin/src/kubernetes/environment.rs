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
use crate::{KubernetesLocation, Protection, Result};

/// The annotation with the name of the environment.
const ENVIRONMENT: &str = "vaultyard.dev/environment";
/// The annotation with the name of its pipeline.
const PIPELINE: &str = "vaultyard.dev/pipeline";

fn annotation<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    object["metadata"]["annotations"][key].as_str()
}

/// Returns the name of the pipeline that delivers to a `VaultCluster`.
pub(super) fn pipeline(object: &Value) -> Option<String> {
    annotation(object, PIPELINE).map(str::to_owned)
}

/// Annotates a cluster, if it exists, with the names of its pipeline and its environment.
pub(super) async fn mark(api: &Api, cluster: &Cluster, protection: &Protection) -> Result<()> {
    let object = ClusterObject::new(api.clone(), &Names::for_cluster(cluster));
    let Some(found) = seen(object.read().await)?.flatten() else { return Ok(()) };
    let Protection { pipeline, permit, .. } = protection;
    for (key, name) in [(ENVIRONMENT, permit.environment.as_str()), (PIPELINE, pipeline.as_str())] {
        if annotation(&found, key) != Some(name) {
            object.annotate(install::MANAGER, key, Some(name)).await.map_err(failed)?;
        }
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
    all.retain(|object| annotation(object, ENVIRONMENT).is_some());
    let Some(object) = all.first() else { return Ok(None) };
    let names = &connect::only(connect::names(&all)?, Some(namespace))?;
    Ok(Some((declared::read(object, names)?, rehearsal::images(api, names).await.ok())))
}
