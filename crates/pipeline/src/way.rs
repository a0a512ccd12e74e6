//! The context shared by all steps of a delivery.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::Release;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::progress::Progress;

use crate::{Folder, Place};

/// The context for delivering one release.
pub struct Way<'a> {
    /// The pipeline's state directory.
    pub folder: &'a Folder,
    /// The environments.
    pub pipeline: &'a Pipeline,
    /// Where their clusters run.
    pub place: &'a Place,
    /// The release.
    pub release: (Digest, Release),
    /// The progress reporter.
    pub progress: &'a Progress,
    /// The clock.
    pub clock: &'a dyn Clock,
}

/// Returns the display name of a release.
pub(crate) fn name(way: &Way<'_>, digest: &Digest) -> String {
    format!("{}-{}", way.pipeline.name, digest.short())
}
