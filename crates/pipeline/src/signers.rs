//! Makes the keys that may sign the logs part of a release, so that a change to them needs approvals.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::Release;
use vaultyard_runtime::failure::{Failure, bad_input};

use crate::files::signers;
use crate::{DeliveryContext, verdicts};

/// The field next to the pipeline's `spec`. Clusters of earlier versions would refuse one in the release itself.
pub(crate) const SIGNERS: &str = "signers";

/// Returns `context.release` with its signers, unless an earlier version has stored it without them.
pub(crate) fn add(context: &DeliveryContext<'_>) -> Result<(Digest, Release), Failure> {
    let Some(signing) = &context.pipeline.signing else { return Ok(context.release.clone()) };
    if !verdicts::stored(context)?.is_empty() {
        return Ok(context.release.clone());
    }
    let (mut release, (_, text)) =
        (context.release.1.clone(), signers(&context.folder.checkout.join(&signing.signers))?);
    release.definition.iter_mut().for_each(|it| it[SIGNERS] = text.lines().collect());
    Ok((release.digest().map_err(bad_input)?, release))
}

/// Returns the text of a release's pipeline document.
pub(crate) fn definition(release: &Release) -> Option<String> {
    let mut definition = release.definition.clone()?;
    definition.as_object_mut()?.remove(SIGNERS);
    Some(definition.to_string())
}
