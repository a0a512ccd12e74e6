//! Looks up the ConfigMaps and Secrets of extra containers and volumes.

use std::collections::BTreeSet;

use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Extras, VariableValue, VolumeSource};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::kind::{CONFIG_MAP, SECRET};
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

/// Returns the objects that the servers' pods would wait for. One that we may not read is assumed to exist.
pub(super) async fn absent(api: &Api, cluster: &Cluster) -> Result<Vec<Reference>, Failure> {
    let (maps, secrets) = sources(&cluster.kubernetes.extras);
    let mut absent = Vec::new();
    for name in maps {
        let map = Reference::within(CONFIG_MAP, cluster.namespace.as_str(), name);
        absent.extend(is_absent(api.get(&map).await)?.then_some(map));
    }
    for name in secrets {
        let secret = Reference::within(SECRET, cluster.namespace.as_str(), name);
        absent.extend(is_absent(api.secret_entries(&secret).await)?.then_some(secret));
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

fn is_absent<T>(response: Result<Option<T>, ApiError>) -> Result<bool, Failure> {
    match response {
        Ok(object) => Ok(object.is_none()),
        Err(ApiError { reason: Reason::NoNamespace { .. }, .. }) => Ok(true),
        Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => Ok(false),
        Err(error) => Err(failed(error)),
    }
}
