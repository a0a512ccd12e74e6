//! Publishes the proxies' root certificate in a ConfigMap, so that clients, Gateways and `vaultyard env` can read it
//! without access to Secrets.

use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::config_map::{TRUST_KEY, trust};
use vaultyard_render::kubernetes::optional::openshift;
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_target_kubernetes::apply::{Options, Owner};
use vaultyard_target_kubernetes::kind::CONFIG_MAP;
use vaultyard_target_kubernetes::{Api, Reference};

use crate::error::ControllerError;

/// Returns a reference to the ConfigMap.
pub fn object(names: &Names) -> Reference {
    Reference::within(CONFIG_MAP, names.namespace(), &names.trust())
}

/// Ensures that the ConfigMap holds this root, and also the Secret that OpenShift's Routes need.
pub(crate) async fn publish(
    api: &Api,
    cluster: &Cluster,
    names: &Names,
    manager: &str,
    root: &str,
) -> Result<(), Failure> {
    let for_routes = openshift::has_routes(cluster).then(|| openshift::destination_ca(names, root));
    for wanted in [trust(names, root)].iter().chain(&for_routes) {
        let object = Reference::try_from(wanted).map_err(failed)?;
        if api
            .get(&object)
            .await
            .map_err(failed)?
            .is_none_or(|it| it["data"] != wanted.body["data"])
        {
            let owner = Owner::Cluster(names.cluster());
            let options = Options { manager, force: true, dry_run: false, owner };
            api.apply(&object, &wanted.body, options).await.map_err(failed)?;
        }
    }
    Ok(())
}

/// Returns the root as PEM, or `None` if it has not been published.
pub async fn find(api: &Api, names: &Names) -> Result<Option<String>, Failure> {
    let now = api.get(&object(names)).await.map_err(failed)?.unwrap_or_default();
    Ok(now["data"][TRUST_KEY].as_str().map(str::to_owned))
}

/// Returns the root as PEM, or fails if it has not been published.
pub async fn read(api: &Api, names: &Names) -> Result<String, Failure> {
    let absent = || ControllerError::NoTrust(object(names)).failed();
    find(api, names).await?.ok_or_else(absent)
}
