//! `vaultyard render --target kubernetes`

use std::path::Path;

use serde_json::Value;
use vaultyard_admin::kubernetes::install;
use vaultyard_controllers::declared;
use vaultyard_render::kubernetes::{gitops, shared, workload, yaml};
use vaultyard_runtime::failure::{Failure, failed};

use crate::arguments::{Common, Images};

/// Renders what `up` installs, in the order for `kubectl apply`. The CRDs are excluded because all clusters share them.
pub(crate) fn objects(
    common: &Common,
    file: Option<&Path>,
    images: &Images,
    with_workloads: bool,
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
    // They follow the namespaces.
    all.splice(2..2, gitops::objects(&document.cluster));
    if with_workloads {
        all.extend(workload(&document.cluster, &release, &text));
    } else if !common.quiet {
        eprintln!(
            "Note: if you sync a file that has the StatefulSet, sync the output of --with-workloads once before this, so that the servers are not pruned"
        );
    }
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
