//! `vaultyard up`

pub(super) mod kubernetes;
pub(super) mod local;
pub(super) mod summary;

use std::time::Duration;

use vaultyard_admin::{ClusterAdmin, WaitLimits, until_published};
use vaultyard_model::Cluster;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

use super::interruptible;
use super::settings::included::Included;
use crate::arguments::{Common, Up};

/// Returns the settings to apply once the cluster is ready. With `--detach`, the parent process applies them instead of
/// the background process, so that its exit code reflects the result.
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

/// Waits for the DNS record and the certificate while they make progress. The cluster is ready without them, so a
/// timeout is only a warning.
async fn published(
    admin: &dyn ClusterAdmin,
    cluster: &Cluster,
    total: Duration,
    progress: &Progress,
) -> Result<(), Failure> {
    let (stalled, short) = (Duration::from_secs(120), Duration::from_secs(10));
    let limits = WaitLimits { total, stalled, refused: short, reachable: short };
    match interruptible(until_published(admin, cluster, limits, progress)).await {
        Err(failure) if failure.kind() == Kind::NotInTime => {
            let hint = failure.what_to_do().unwrap_or_default();
            progress.warn(format!("warning: {}\n{hint}", failure.message()));
            Ok(())
        }
        result => result,
    }
}
