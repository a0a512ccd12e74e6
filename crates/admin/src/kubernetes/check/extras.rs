//! Looks up the ConfigMaps and Secrets of extra containers and volumes.

use std::collections::BTreeSet;

use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Extras, VariableValue, VolumeSource};
use vaultyard_runtime::failure::Failure;
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, SECRET};
use vaultyard_target_kubernetes::{Api, Reference};

use super::read::{Look, look};

/// Returns the objects that the servers' pods would wait for. One that we may not read is assumed to exist.
pub(super) async fn absent(api: &Api, cluster: &Cluster) -> Result<Vec<Reference>, Failure> {
    let (maps, secrets) = sources(&cluster.kubernetes.extras);
    let mut absent = Vec::new();
    for name in maps {
        let map = Reference::within(CONFIG_MAP, cluster.namespace.as_str(), name);
        if let Look::At(None) = look(api, &map).await? {
            absent.push(map);
        }
    }
    for name in secrets {
        let secret = Reference::within(SECRET, cluster.namespace.as_str(), name);
        if let Look::At(None) = Look::from_response(api.secret_entries(&secret).await)? {
            absent.push(secret);
        }
    }
    Ok(absent)
}

/// Returns the names of the ConfigMaps and those of the Secrets.
fn sources(extras: &Extras) -> (BTreeSet<&str>, BTreeSet<&str>) {
    let (mut maps, mut secrets) = (BTreeSet::new(), BTreeSet::new());
    for volume in &extras.volumes {
        match &volume.source {
            VolumeSource::ConfigMap(name) => maps.insert(name.as_str()),
            VolumeSource::Secret(name) => secrets.insert(name.as_str()),
            VolumeSource::EmptyDirectory(_) => continue,
        };
    }
    for (_, value) in extras.containers.iter().flat_map(|it| &it.environment) {
        if let VariableValue::Secret(name, _) = value {
            secrets.insert(name.as_str());
        }
    }
    (maps, secrets)
}
