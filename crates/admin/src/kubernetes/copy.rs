//! Creates and deletes the rehearsal copy of a cluster on Kubernetes.

use vaultyard_controllers::declared;
use vaultyard_manifest::Target;
use vaultyard_model::{ClusterName, Namespace};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rehearsal::{copy_of, data};
use vaultyard_target_kubernetes::Api;
use vaultyard_vault::verification::replay::Replayed;

use super::connect::ClusterHandle;
use super::{apply, destroy, exec, import, install, login, rehearsal};
use crate::location::{not_a_copy, other_target};
use crate::wait::until_leader;
use crate::{ApplyRequest, DestroyOptions, KubernetesLocation, Location};

/// Returns the original of a copy, which has the same name in another namespace.
pub(super) fn original(
    api: &Api,
    location: &Location,
    name: &str,
) -> Result<ClusterHandle, Failure> {
    let Location::Kubernetes(KubernetesLocation { namespace: Some(namespace), .. }) = location
    else {
        return Err(other_target());
    };
    let (name, namespace) =
        (ClusterName::new(name).map_err(bad_input)?, Namespace::new(namespace).map_err(bad_input)?);
    Ok(ClusterHandle { api: api.clone(), names: Names::new(&name, &namespace) })
}

/// Copies the original in its current state. `wanted` is the document that is applied to the copy afterwards.
pub(super) async fn copy(
    original: &ClusterHandle,
    wanted: &Document,
    progress: &Progress,
) -> Result<bool, Failure> {
    let ClusterHandle { api, names } = original;
    rehearsal::claim(api, wanted).await?;
    rehearsal::copy_secrets(api, names, &wanted.cluster).await?;
    let Some(followed) = declared::followed(api, names).await.map_err(failed)? else {
        return Ok(false);
    };
    let document = copy_of(&followed, wanted.cluster.namespace.as_str(), Target::Kubernetes)?;
    let archive = login::as_administrator(original, async |client, login| {
        data(client.with_token(&login.token), progress).await
    });
    let (archive, release) = (archive.await??, rehearsal::images(api, names).await?);
    let request = ApplyRequest::admitted(document, release, import::TIMEOUT);
    let cluster = &request.document.cluster;
    rehearsal::copy_secrets(api, names, cluster).await?;
    let (_, objects) = apply::checked(api, &request, progress).await?;
    // An unsealer that finds keys and no data initialises nothing.
    rehearsal::copy_keys(api, &followed.cluster, cluster).await?;
    install::apply(api, cluster, &objects, crate::Takeover::Nothing, progress).await?;
    import::fill(api, &request, archive, progress).await.map(|_| true)
}

pub(super) async fn recorded_reads(
    copy: &ClusterHandle,
    original: &ClusterHandle,
    progress: &Progress,
) -> Result<Vec<Replayed>, Failure> {
    let ClusterHandle { api, names } = original;
    if !rehearsal::is_marked(api, &copy.names).await? {
        return Err(not_a_copy(copy.names.namespace()));
    }
    let leader = &until_leader(async || original.written_status().await).await?;
    let reads =
        match exec::run_if_supported(api, (names, leader.as_str()), &["reads"], None).await? {
            // Do not block the release that upgrades Vaultyard.
            None => {
                progress.done("no reads are replayed: the original runs an older Vaultyard");
                Vec::new()
            }
            Some(output) => serde_json::from_slice(output.expose()).map_err(failed)?,
        };
    let load = login::as_administrator(copy, async |client, login| {
        vaultyard_runtime::rehearsal::load(client.with_token(&login.token), reads).await
    });
    load.await?
}

pub(super) async fn discard(
    api: &Api,
    document: &Document,
    progress: &Progress,
) -> Result<(), Failure> {
    let names = &Names::for_cluster(&document.cluster);
    if !rehearsal::is_marked(api, names).await? {
        return Ok(());
    }
    let followed = declared::followed(api, names).await.map_err(failed)?;
    if followed.is_some_and(|it| !it.cluster.is_rehearsal()) {
        return Err(not_a_copy(names.namespace()));
    }
    let all = DestroyOptions { volumes: true, keys: true, ignore_not_found: true };
    destroy::remove(api, names, document, all, progress).await?;
    rehearsal::give_up(api, names).await
}
