//! Publishes the proxies' root certificate in a ConfigMap, so that clients, Gateways and `vaultyard env` can read it
//! without access to Secrets.

use vaultyard_render::kubernetes::config_map::{TRUST_KEY, trust};
use vaultyard_render::kubernetes::{Names, Object};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::apply::{Options, Owner};
use vaultyard_target_kubernetes::kind::CONFIG_MAP;
use vaultyard_target_kubernetes::{Api, Reference};

use crate::error::ControllerError;

/// Returns a reference to the ConfigMap.
pub fn object(names: &Names) -> Reference {
    Reference::within(CONFIG_MAP, names.namespace(), &names.trust())
}

/// Ensures that the ConfigMap holds this root.
pub(crate) async fn publish(
    api: &Api,
    names: &Names,
    manager: &str,
    root: &str,
) -> Result<(), Failure> {
    if find(api, names).await?.as_deref() == Some(root) {
        return Ok(());
    }
    let Object { body, .. } = trust(names, root);
    let owner = Owner::Cluster(names.cluster());
    let options = Options { manager, force: true, dry_run: false, owner };
    api.apply(&object(names), &body, options).await.map(drop).map_err(failed)
}

/// Returns the root as PEM, or `None` if it has not been published.
pub async fn find(api: &Api, names: &Names) -> Result<Option<String>, Failure> {
    let now = api.get(&object(names)).await.map_err(failed)?.unwrap_or_default();
    Ok(now["data"][TRUST_KEY].as_str().map(str::to_owned))
}

/// Returns the root as PEM, or fails if it has not been published.
pub async fn read(api: &Api, names: &Names) -> Result<String, Failure> {
    let absent = || failed(ControllerError::NoTrust(object(names)));
    find(api, names).await?.ok_or_else(absent)
}
