//! `vaultyard up`

pub(super) mod kubernetes;
pub(super) mod local;
pub(super) mod summary;

use vaultyard_model::Cluster;
use vaultyard_runtime::failure::Failure;

use super::settings::included::Included;
use crate::arguments::{Common, Up};

/// Returns the settings that this process applies once the cluster is ready. The command that has started a background
/// process does that itself, so that its exit code includes the result.
async fn settings(
    common: &Common,
    arguments: &Up,
    cluster: &Cluster,
) -> Result<Option<Included>, Failure> {
    if arguments.without_settings || arguments.in_background {
        return Ok(None);
    }
    Included::read(common, arguments.document.file.as_deref(), cluster).await
}
