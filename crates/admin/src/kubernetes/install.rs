//! Applies the objects that `up` installs: RBAC rules, controllers, and the `VaultCluster`.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
pub use vaultyard_controllers::declared::MANAGER;
use vaultyard_manifest::KIND;
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::labels::{MANAGED_BY, VAULTYARD};
use vaultyard_render::kubernetes::names::DEFINITION;
use vaultyard_render::kubernetes::{Names, Object, Release, installation};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::apply::{Applied, ApplyError, Options, Owner};
use vaultyard_target_kubernetes::kind::NAMESPACE;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use crate::Takeover;
use crate::kubernetes::{empty_fields, exact_spec, prerequisites, recreate};

/// How long the API server may take to establish a new CRD.
const DEFINITION_LASTS: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(100);

/// The CRD was not established in time.
#[derive(Debug, thiserror::Error)]
#[error("{0} is not established after {DEFINITION_LASTS:?}")]
struct NotServed(Reference);

/// Returns the objects to install, in the order in which they are applied.
pub fn objects(document: &Document, release: &Release) -> Result<Vec<Object>, Failure> {
    let definition: Value = serde_saphyr::from_str(&vaultyard_manifest::crd()).map_err(failed)?;
    let mut declared: Value = serde_saphyr::from_str(&document.text).map_err(bad_input)?;
    empty_fields::omit(&mut declared, &document.cluster);
    Ok(installation(&document.cluster, release, &definition, &declared))
}

/// Removes the objects that an administrator has prepared, and the namespaces that Vaultyard did not create. Our
/// namespace rules would block other pods in those, and they must outlive the cluster. A namespace that the user may
/// not read is assumed to be provided.
pub async fn beside_others(
    api: &Api,
    names: &Names,
    mut objects: Vec<Object>,
) -> Result<Vec<Object>, Failure> {
    if prerequisites::by_an_administrator(api, names).await? {
        objects.retain(|object| object.namespace.is_some());
    }
    let mut all = Vec::new();
    for object in objects {
        let found = object.kind == NAMESPACE.kind
            && match api.get(&Reference::try_from(&object).map_err(failed)?).await {
                Ok(found) => {
                    found.is_some_and(|it| it["metadata"]["labels"][MANAGED_BY] != VAULTYARD)
                }
                Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => true,
                Err(error) => return Err(failed(error)),
            };
        if !found {
            all.push(object);
        }
    }
    Ok(all)
}

/// Applies the objects. Those that are up to date are not changed.
pub async fn apply(
    api: &Api,
    cluster: &Cluster,
    objects: &[Object],
    takeover: Takeover,
    progress: &Progress,
) -> Result<(), Failure> {
    let (mut created, mut changed) = (0, 0);
    let mut defines = false;
    for object in objects {
        let reference = Reference::try_from(object).map_err(failed)?;
        progress.waiting(format!("applying {reference}"));
        let options = Options { dry_run: false, ..dry_run(object, cluster, takeover) };
        let applied = if object.kind == KIND {
            defined(api).await?;
            exact_spec::apply(api, &reference, &object.body, options).await?
        } else {
            api.apply(&reference, &object.body, options).await.map_err(failed)?
        };
        match applied {
            Applied::Created => {
                defines |= object.name == DEFINITION;
                created += 1;
            }
            Applied::Changed(_) => changed += 1,
            Applied::Unchanged => {}
        }
    }
    progress.done(match (created, changed) {
        (0, 0) => format!("{} objects are up to date", objects.len()),
        (0, changed) => format!("{changed} of {} objects changed", objects.len()),
        (created, 0) => format!("{created} of {} objects created", objects.len()),
        (created, changed) => {
            format!("{created} of {} objects created, {changed} changed", objects.len())
        }
    });
    if defines {
        recreate::others(api, objects, progress).await?;
    }
    Ok(())
}

/// Returns the options for a dry run of this object.
pub fn dry_run<'a>(object: &Object, cluster: &'a Cluster, takeover: Takeover) -> Options<'a> {
    let owner = owner(object, cluster, takeover);
    Options { manager: MANAGER, force: takeover != Takeover::Nothing, dry_run: true, owner }
}

/// Returns the owner that an existing object with this name must have.
pub fn owner<'a>(object: &Object, cluster: &'a Cluster, takeover: Takeover) -> Owner<'a> {
    match object.kind.as_str() {
        _ if takeover == Takeover::Objects => Owner::Anybody,
        // Any creator is accepted, because only Vaultyard reads this kind.
        KIND => Owner::Anybody,
        _ if object.is_shared() => Owner::Vaultyard,
        _ => Owner::Cluster(cluster.name.as_str()),
    }
}

/// Applies only the labels of `object` to the existing object.
pub async fn label(
    api: &Api,
    reference: &Reference,
    object: &Object,
) -> Result<Applied, ApplyError> {
    let Object { api_version, kind, namespace, name, body } = object;
    let labels = &body["metadata"]["labels"];
    let body = json!({
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {"name": name, "namespace": namespace, "labels": labels},
    });
    let options = Options { manager: MANAGER, force: true, dry_run: false, owner: Owner::Anybody };
    api.apply(reference, &body, options).await
}

/// Waits until the `VaultCluster` CRD is established.
async fn defined(api: &Api) -> Result<(), Failure> {
    let definition =
        Reference::find("apiextensions.k8s.io/v1", "CustomResourceDefinition", None, DEFINITION);
    let definition = definition.map_err(failed)?;
    let deadline = Instant::now() + DEFINITION_LASTS;
    loop {
        let now = match api.get(&definition).await {
            // Without permission to read the CRD, assume that an administrator installed it.
            Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => return Ok(()),
            now => now.map_err(failed)?.unwrap_or_default(),
        };
        let conditions = now["status"]["conditions"].as_array().into_iter().flatten();
        let established = |it: &Value| it["type"] == "Established" && it["status"] == "True";
        if conditions.into_iter().any(established) {
            return Ok(());
        }
        if Instant::now() > deadline {
            return Err(Failure::new(Kind::NotInTime, NotServed(definition)));
        }
        sleep(PAUSE).await;
    }
}
