//! The namespaces of a rehearsal copy. Their contents, including keys, are destroyed without confirmation, so they are
//! marked first, and only while they contain no cluster.

use serde_json::{Value, json};
use vaultyard_controllers::key_store;
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::labels::labels;
use vaultyard_render::kubernetes::{Names, Release, server_pod};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_kubernetes::apply::{Options, Owner};
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, DEPLOYMENT, NAMESPACE, SECRET, VAULT_CLUSTER};
use vaultyard_target_kubernetes::{Api, Reference};

use crate::kubernetes::check::observe::seen;
use crate::kubernetes::install::{self, MANAGER};
use crate::kubernetes::ports::variable;

/// An error creating a rehearsal copy.
#[derive(Debug, thiserror::Error)]
enum RehearsalError {
    #[error(
        "cannot create the copy: {0} already exists and was not created by a rehearsal; give the rehearsal another name"
    )]
    Taken(Reference),
    #[error(
        "cannot determine the cluster's images: {0} is missing or lacks VAULTYARD_IMAGE or VAULTYARD_SERVER_IMAGE"
    )]
    NoImages(Reference),
}

fn mark(names: &Names) -> Reference {
    Reference::within(CONFIG_MAP, names.namespace(), &format!("{}-rehearsal", names.cluster()))
}

/// Returns whether this cluster is marked as a rehearsal copy.
pub(crate) async fn is_marked(api: &Api, names: &Names) -> Result<bool, Failure> {
    Ok(api.get(&mark(names)).await.map_err(failed)?.is_some())
}

/// Creates and marks the namespaces of a copy.
pub(crate) async fn claim(api: &Api, copy: &Document) -> Result<(), Failure> {
    let names = Names::for_cluster(&copy.cluster);
    let traces = [
        Reference::within(VAULT_CLUSTER, names.namespace(), names.cluster()),
        Reference::within(SECRET, names.namespace(), &names.intent(1)),
        Reference::within(SECRET, names.operations(), &names.authority()),
    ];
    for trace in traces {
        if seen(api.get(&trace).await)?.flatten().is_some() {
            return Err(bad_input(RehearsalError::Taken(trace)));
        }
    }
    let mut objects = install::objects(copy, &Release::default())?;
    objects.retain(|object| object.kind == NAMESPACE.kind);
    let objects = install::beside_others(api, &names, objects).await?;
    install::apply(api, &copy.cluster, &objects, crate::Takeover::Nothing, &Progress::quiet())
        .await?;
    create(api, &names, &mark(&names), json!({})).await
}

/// Copies the original's user-provided Secrets, except those that the copy already has.
pub(crate) async fn copy_secrets(
    api: &Api,
    original: &Names,
    copy: &Cluster,
) -> Result<(), Failure> {
    let names = Names::for_cluster(copy);
    for (from, to) in given(copy, original).iter().zip(given(copy, &names)) {
        copy_secret(api, &names, from, &to).await?;
    }
    Ok(())
}

/// Copies the unseal keys without re-encrypting them.
pub(crate) async fn copy_keys(
    api: &Api,
    original: &Cluster,
    copy: &Cluster,
) -> Result<(), Failure> {
    let (theirs, ours) = (Names::for_cluster(original), Names::for_cluster(copy));
    let key = |of: &Names| Reference::within(SECRET, of.namespace(), &of.key_encryption());
    copy_secret(api, &ours, &key(&theirs), &key(&ours)).await?;
    let from = key_store::store(api, &theirs, &original.keys.store).await?;
    let to = key_store::store(api, &ours, &copy.keys.store).await?;
    vaultyard_keys::copy::copy(&*from, &*to, &SystemRandom).await.map(drop).map_err(failed)
}

/// Deletes the copied Secrets from namespaces that remain, and then the marker.
pub(crate) async fn give_up(api: &Api, names: &Names) -> Result<(), Failure> {
    let mut left = Vec::new();
    for namespace in [names.namespace(), names.operations()] {
        let copied =
            api.list(SECRET, Some(namespace), &[("labelSelector", Cluster::REHEARSAL)]).await;
        let named = |it: &Value| {
            Some(Reference::within(SECRET, namespace, it["metadata"]["name"].as_str()?))
        };
        left.extend(copied.map_err(failed)?.iter().filter_map(named));
    }
    for object in left.into_iter().chain([mark(names)]) {
        let found = api.get(&object).await.map_err(failed)?;
        let Some(found) = found.filter(|it| Owner::Cluster(names.cluster()).foreign(it).is_none())
        else {
            continue;
        };
        api.delete(&object, found["metadata"]["uid"].as_str().unwrap_or_default())
            .await
            .map_err(failed)?;
    }
    Ok(())
}

/// Returns the images that were last applied to a cluster.
pub(crate) async fn images(api: &Api, names: &Names) -> Result<Release, Failure> {
    let object = Reference::within(DEPLOYMENT, names.operations(), &names.cluster_controller());
    let found = api.get(&object).await.map_err(failed)?.unwrap_or_default();
    let both = variable(&found, "VAULTYARD_IMAGE").zip(variable(&found, "VAULTYARD_SERVER_IMAGE"));
    let (vaultyard, server) = both.ok_or_else(|| failed(RehearsalError::NoImages(object)))?;
    Ok(Release { vaultyard, server, ..Release::default() })
}

/// Returns the Secrets that the document refers to, in the namespaces of `names`.
fn given(cluster: &Cluster, names: &Names) -> Vec<Reference> {
    let files = server_pod::entries(cluster, server_pod::files(cluster));
    let files = files.map(|it| (names.namespace(), it.secret));
    let logins = cluster.kubernetes.pull_secrets.iter();
    let logins = logins.flat_map(|it| {
        [names.namespace(), names.operations()].map(|place| (place, it.to_string()))
    });
    logins.chain(files).map(|(place, name)| Reference::within(SECRET, place, &name)).collect()
}

async fn copy_secret(
    api: &Api,
    names: &Names,
    from: &Reference,
    to: &Reference,
) -> Result<(), Failure> {
    let Some(mut secret) = api.get(from).await.map_err(failed)? else { return Ok(()) };
    create(api, names, to, json!({"type": secret["type"].take(), "data": secret["data"].take()}))
        .await
}

/// Creates an object for the copy, unless it exists.
async fn create(
    api: &Api,
    names: &Names,
    object: &Reference,
    mut body: Value,
) -> Result<(), Failure> {
    if api.get(object).await.map_err(failed)?.is_some() {
        return Ok(());
    }
    (body["apiVersion"], body["kind"]) = ("v1".into(), object.kind().kind.into());
    body["metadata"] = json!({"name": object.name(), "labels": labels(names, None)});
    let owner = Owner::Cluster(names.cluster());
    let options = Options { manager: MANAGER, force: false, dry_run: false, owner };
    api.apply(object, &body, options).await.map(drop).map_err(failed)
}
