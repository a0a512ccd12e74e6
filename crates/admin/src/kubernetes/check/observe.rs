//! Reads the existing objects, our permissions, the nodes and the StorageClasses. Writes nothing.

use futures_util::stream::{self, StreamExt, TryStreamExt};
use serde_json::Value;
use vaultyard_controllers::declared;
use vaultyard_controllers::volumes;
use vaultyard_model::Cluster;
use vaultyard_plan::change::{self, Violation};
use vaultyard_render::kubernetes::names::DEFINITION;
use vaultyard_render::kubernetes::{Names, Object, optional, server_pod};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::access_review::Act;
use vaultyard_target_kubernetes::apply::ApplyError;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::{NODE, SECRET, STORAGE_CLASS};
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use super::facts::{self, Class, ExistingObject, Facts, KeyFilesSeen, Node, ObjectOwnership};
use super::read::{Look, list, look, look_at_definition};
use super::rights::{self, HandingOn};
use super::{Wanted, autoscaling, extras, service};
use crate::kubernetes::install;

/// The maximum number of concurrent requests.
pub const AT_ONCE: usize = 16;

/// Collects the inputs of the preflight checks.
pub async fn facts(api: &Api, plan: &Wanted<'_>) -> Result<Facts, Failure> {
    let Wanted { cluster, installation, workload, takeover } = *plan;
    let mut existing = self::existing(api, cluster, installation, takeover).await?;
    let missing = missing(api, &existing, plan).await?;
    let held = held(api, &existing, plan).await;
    existing.extend(self::existing(api, cluster, workload, takeover).await?);
    let versions = match look_at_definition(api, DEFINITION).await? {
        Look::At(definition) => Some(facts::versions(&definition.unwrap_or_default())),
        Look::NoSuchKind | Look::Hidden => None,
    };
    let nodes = list(api, NODE).await?;
    let autoscales = match &nodes {
        Some(nodes) => autoscaling::detect(api, nodes).await?,
        None => false,
    };
    let classes = list(api, STORAGE_CLASS).await?;
    let key_files = key_files(api, cluster).await?;
    let servers_exist = existing.iter().any(|seen| {
        seen.reference.kind().kind == "StatefulSet" && seen.ownership == ObjectOwnership::Ours
    });
    let followed = match servers_exist {
        true => followed(api, cluster).await?.map(|document| document.cluster),
        false => None,
    };
    let servers_take = |node: &Value| Node::read(node, &cluster.kubernetes.servers);
    Ok(Facts {
        missing,
        existing,
        held,
        versions,
        nodes: nodes.map(|nodes| nodes.iter().filter_map(servers_take).collect()),
        autoscales,
        classes: classes.map(|classes| classes.iter().map(Class::read).collect()),
        key_files,
        absent_extras: extras::absent(api, cluster).await?,
        service_conflicts: service::conflicts(api, cluster, followed.as_ref()).await?,
        servers_exist,
        unfollowed: unfollowed(api, cluster, followed.as_ref()).await?,
        grown: followed.is_some_and(|followed| change::grown(&followed, cluster)),
    })
}

/// Returns the changes that cannot be applied to the cluster. If we may not read its current document, the cluster
/// controller refuses them instead.
async fn unfollowed(
    api: &Api,
    cluster: &Cluster,
    followed: Option<&Cluster>,
) -> Result<Vec<Violation>, Failure> {
    let Some(followed) = followed else { return Ok(Vec::new()) };
    let object = ClusterObject::new(api.clone(), &Names::for_cluster(cluster)).read().await;
    let object = seen(object)?.flatten();
    let granted = seen(volumes::as_granted(api, followed, cluster).await)?;
    if change::grown(followed, cluster) {
        super::quota::refuse_expansion(api, cluster).await?;
    }
    Ok(declared::unfollowed(granted.as_ref().unwrap_or(followed), cluster, object.as_ref()))
}

/// Returns the document that is in effect, if we may read it.
pub async fn followed(api: &Api, cluster: &Cluster) -> Result<Option<Document>, Failure> {
    Ok(seen(declared::followed(api, &Names::for_cluster(cluster)).await)?.flatten())
}

/// Maps a forbidden request, or one for a deleted kind, to `None`.
pub(crate) fn seen<T>(answer: Result<T, ApiError>) -> Result<Option<T>, Failure> {
    match answer {
        Ok(answer) => Ok(Some(answer)),
        Err(ApiError { reason: Reason::Forbidden { .. } | Reason::UnknownKind { .. }, .. }) => {
            Ok(None)
        }
        Err(error) => Err(failed(error)),
    }
}

/// Inspects the user-provided Secret with the key files.
async fn key_files(api: &Api, cluster: &Cluster) -> Result<KeyFilesSeen, Failure> {
    let Some(wanted) = server_pod::entries(cluster, server_pod::files(cluster)) else {
        return Ok(KeyFilesSeen::NotNeeded);
    };
    let names = Names::for_cluster(cluster);
    let secret = Reference::within(SECRET, names.namespace(), &wanted.secret);
    Ok(match Look::from_response(api.secret_entries(&secret).await)? {
        Look::At(entries) => entries.map_or(KeyFilesSeen::Absent, KeyFilesSeen::Entries),
        Look::NoSuchKind | Look::Hidden => KeyFilesSeen::Hidden,
    })
}

/// Returns the state of each of these objects, in the same order.
pub async fn existing(
    api: &Api,
    cluster: &Cluster,
    objects: &[Object],
    takeover: crate::Takeover,
) -> Result<Vec<ExistingObject>, Failure> {
    let each = objects.iter().map(|object| async move {
        let reference = Reference::try_from(object).map_err(failed)?;
        let ownership = match look(api, &reference).await? {
            Look::At(found) => ObjectOwnership::from_object(
                found.as_ref(),
                install::owner(object, cluster, takeover),
            ),
            Look::NoSuchKind => ObjectOwnership::NoSuchKind,
            Look::Hidden => ObjectOwnership::Hidden,
        };
        Ok(ExistingObject { reference, ownership })
    });
    stream::iter(each).buffered(AT_ONCE).try_collect().await
}

/// Finds field manager conflicts with a dry run. Other errors are reported when the object is applied, because they may
/// be due to an earlier object that does not exist yet.
async fn held(api: &Api, installed: &[ExistingObject], plan: &Wanted<'_>) -> Vec<ApplyError> {
    let owned = installed.iter().zip(plan.installation);
    let owned = owned.filter(|(seen, _)| seen.ownership == ObjectOwnership::Ours);
    let each = owned.map(|(seen, object)| async move {
        let options = install::dry_run(object, plan.cluster, plan.takeover);
        match api.apply(&seen.reference, &object.body, options).await {
            Err(held @ ApplyError::Conflict { .. }) => Some(held),
            _ => None,
        }
    });
    let all: Vec<_> = stream::iter(each).buffered(AT_ONCE).collect().await;
    all.into_iter().flatten().collect()
}

/// Returns the permissions that `up` needs and lacks. Skips the individual checks for a user who may do everything.
async fn missing(
    api: &Api,
    installed: &[ExistingObject],
    plan: &Wanted<'_>,
) -> Result<Vec<Act>, Failure> {
    if api.may(&Act::everything()).await.map_err(failed)? {
        return Ok(Vec::new());
    }
    let mut acts = rights::required_for_up(installed.iter(), &Names::for_cluster(plan.cluster));
    let unwanted = optional::unwanted(plan.cluster);
    let unwanted = existing(api, plan.cluster, &unwanted, crate::Takeover::Nothing).await?;
    acts.extend(rights::to_retire(unwanted.iter()));
    let mut missing = denied(api, acts).await?;
    for HandingOn { licence, rights } in plan.installation.iter().filter_map(rights::to_hand_on) {
        let licence = denied(api, licence).await?;
        if !licence.is_empty() && !denied(api, rights).await?.is_empty() {
            missing.extend(licence);
        }
    }
    Ok(missing)
}

/// Returns the actions that are denied.
async fn denied(api: &Api, acts: Vec<Act>) -> Result<Vec<Act>, Failure> {
    let each = acts.into_iter().map(|act| async move {
        let may = api.may(&act).await.map_err(failed)?;
        Ok::<_, Failure>((!may).then_some(act))
    });
    let all: Vec<_> = stream::iter(each).buffered(AT_ONCE).try_collect().await?;
    Ok(all.into_iter().flatten().collect())
}

/// Returns the objects that exist and belong to this cluster.
pub async fn ours(
    api: &Api,
    cluster: &Cluster,
    objects: &[Object],
) -> Result<Vec<Reference>, Failure> {
    let seen = existing(api, cluster, objects, crate::Takeover::Nothing).await?;
    let ours = seen.into_iter().filter(|seen| seen.ownership == ObjectOwnership::Ours);
    Ok(ours.map(|seen| seen.reference).collect())
}
