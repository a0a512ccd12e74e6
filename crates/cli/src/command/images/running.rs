//! `vaultyard images running`: finds vulnerabilities that were published after an image was admitted.

use std::process::ExitCode;

use vaultyard_admin::images::admission::Admission;
use vaultyard_model::cluster;
use vaultyard_runtime::failure::{Failure, Kind};

use crate::arguments::Common;
use crate::arguments::images::Running;
use crate::output::{self, progress};

/// Checks every image that the cluster runs against its policy. Changes nothing in the cluster.
pub(crate) async fn check(common: &Common, asked: Running) -> Result<ExitCode, Failure> {
    let found = common.cluster().await?;
    let policy = found.document().await?.cluster.images.policy.unwrap_or_default();
    // No mirror: read the images from where the pods pulled them.
    let wanted = cluster::Images { policy: Some(policy), ..Default::default() };
    let Running { registries, advisories } = asked;
    let images = registries.options(&advisories);
    let (progress, mut refused) = (progress(common.quiet), Vec::new());
    let mut admission = Admission::open(&images, &wanted, &progress)?;
    for image in found.running_images().await? {
        progress.waiting(format!("checking the image {image}"));
        match admission.admit(&image).await {
            Ok(_) => output::data(format!("allowed: {image}"))?,
            Err(failure) if failure.kind() == Kind::Refused => refused.push(failure),
            Err(failure) => return Err(failure),
        }
    }
    progress.end();
    let Some(last) = refused.pop() else { return Ok(ExitCode::SUCCESS) };
    for failure in refused {
        eprintln!("{}", failure.message());
    }
    Err(last)
}
