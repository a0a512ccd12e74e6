//! Client-side checks and queries for plugins on Kubernetes. The pods fetch the plugins themselves.

use std::collections::BTreeMap;

use serde_json::Value;
use vaultyard_controllers::rollout::pods_of;
use vaultyard_manifest::Target;
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_render::kubernetes::stateful_set::PLUGINS;
use vaultyard_render::kubernetes::{Names, Release};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::{edit, plugins};
use vaultyard_target_kubernetes::Api;

use crate::kubernetes::check::observe::followed;
use crate::kubernetes::rehearsal::images;

/// Refuses a new plugin whose image lacks the declared binary, which would break a pod. A fetch error is only a
/// warning, because the pods may still be able to fetch the image.
pub async fn check(api: &Api, new: &Cluster, progress: &Progress) -> Result<(), Failure> {
    if new.servers.plugins.is_empty() {
        return Ok(());
    }
    let old = followed(api, new).await?.map(|it| it.cluster.servers.plugins).unwrap_or_default();
    for plugin in new.servers.plugins.iter().filter(|it| !old.contains(it)) {
        match plugins::check(plugin, progress).await {
            Err(why) if why.kind() != Kind::BadInput => {
                progress.say(format!(
                    "Note: {}; the pods will try with their own registry credentials",
                    why.message()
                ));
            }
            checked => checked?,
        }
    }
    Ok(())
}

/// Returns the document and release to apply first if the running servers need the plugins before the new version.
pub async fn first(
    api: &Api,
    new: &Document,
    release: &Release,
) -> Result<Option<(Document, Release)>, Failure> {
    if new.cluster.servers.plugins.is_empty() {
        return Ok(None);
    }
    let Some(old) = followed(api, &new.cluster).await? else { return Ok(None) };
    let Some(first) = edit::plugins_first(&old.cluster, new, Target::Kubernetes)? else {
        return Ok(None);
    };
    let Release { server, .. } = images(api, &Names::for_cluster(&new.cluster)).await?;
    Ok(Some((first, Release { server, ..release.clone() })))
}

/// Returns the plugin files that each server was started with.
pub async fn plugins_by_server(
    api: &Api,
    names: &Names,
) -> Result<BTreeMap<String, Vec<String>>, Failure> {
    let pods = pods_of(api, names, names.namespace(), Component::Server).await.map_err(failed)?;
    let files = |pod: &Value| {
        let files = pod["metadata"]["annotations"][PLUGINS].as_str()?.split(',');
        Some((pod["metadata"]["name"].as_str()?.to_owned(), files.map(str::to_owned).collect()))
    };
    // A pod that is still fetching them is pending.
    Ok(pods.iter().filter(|pod| pod["status"]["phase"] == "Running").filter_map(files).collect())
}
