//! Mounts the pull secrets as files, for our containers that access a registry directly.

use std::path::PathBuf;

use k8s_openapi::api::core::v1::{Volume, VolumeMount};
use vaultyard_model::Cluster;

use super::pod;

/// The directory with one subdirectory per pull secret, named after it.
const FOLDER: &str = "/vaultyard/pull-secrets";

/// Returns a volume and a mount for each pull secret.
pub(super) fn mounted(cluster: &Cluster) -> impl Iterator<Item = (Volume, VolumeMount)> {
    cluster.kubernetes.pull_secrets.iter().enumerate().map(|(number, secret)| {
        let name = format!("pull-secret-{number}");
        let mount = pod::read(&name, &format!("{FOLDER}/{secret}"));
        (pod::optional_secret(&name, secret.to_string()), mount)
    })
}

/// Like [`mounted`], but for an unsealer, which needs them only to download plugins.
pub(super) fn for_plugins(cluster: &Cluster) -> impl Iterator<Item = (Volume, VolumeMount)> {
    mounted(cluster).filter(|_| !cluster.servers.plugins.is_empty())
}

/// Returns the paths of the registry credential files.
pub fn files(cluster: &Cluster) -> Vec<PathBuf> {
    let secrets = cluster.kubernetes.pull_secrets.iter();
    secrets.map(|secret| format!("{FOLDER}/{secret}/.dockerconfigjson").into()).collect()
}
