//! `vaultyard render --target kubernetes`

use std::path::Path;

use serde_json::Value;
use vaultyard_admin::kubernetes::install;
use vaultyard_controllers::declared;
use vaultyard_render::kubernetes::{shared, workload, yaml};
use vaultyard_runtime::failure::{Failure, failed};

use crate::arguments::{Common, Images};

/// Renders all objects in the order for `kubectl apply`. They are exactly what `up` installs and the cluster controller
/// reconciles, so applying them again changes nothing. The CRDs are excluded because all clusters share them.
pub(crate) fn objects(
    common: &Common,
    file: Option<&Path>,
    images: &Images,
) -> Result<String, Failure> {
    let document = common.kubernetes_location().document(file)?;
    let release = vaultyard_admin::images::release(&images.options())?;
    let declared = &document.cluster.images;
    if declared.mirror.is_some() || declared.policy.is_some() {
        eprintln!(
            "warning: `render` neither mirrors nor checks images; run `vaultyard images mirror` and `vaultyard images \
             check`, and pass the copies as --image and --server-image"
        );
    }
    let mut all = install::objects(&document, &release)?;
    all.retain(|object| !object.is_shared());
    let text = declared::text_of(&all);
    all.extend(workload(&document.cluster, &release, &text));
    Ok(yaml(&all))
}

/// Renders the objects that all clusters share: the CRDs and the user roles for them.
pub(crate) fn definition() -> Result<String, Failure> {
    let definition: Value = serde_saphyr::from_str(&vaultyard_manifest::crd()).map_err(failed)?;
    Ok(yaml(&shared(&definition)))
}

/// Renders the cluster-scoped objects that must exist before the cluster is started.
pub(crate) fn prerequisites(
    common: &Common,
    file: Option<&Path>,
    images: &Images,
) -> Result<String, Failure> {
    let document = common.kubernetes_location().document(file)?;
    let release = vaultyard_admin::images::release(&images.options())?;
    let mut all = install::objects(&document, &release)?;
    all.retain(|object| object.namespace.is_none() && !object.is_shared());
    Ok(yaml(&all))
}
