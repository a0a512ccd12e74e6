//! The error and hint for an image that the policy refuses.

use std::path::Path;

use vaultyard_images::gate::{Refusal, Verdict};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::images::gate::Fixed;
use vaultyard_runtime::images::remedies::update_hint;

/// Returns an error if the policy refuses the image. `more` is the hint to use if no fixed image is known.
pub fn allowed(
    verdict: &Verdict,
    image: &str,
    advisories: &Path,
    fixed: Option<Fixed>,
    more: Option<&str>,
) -> Result<(), Failure> {
    let Some(why) = verdict.sentence(image) else { return Ok(()) };
    let refused = Failure::text(Kind::Refused, why);
    let is_old = verdict.refusals.iter().any(Refusal::is_about_advisories);
    let update = update_hint(verdict, advisories).filter(|_| is_old);
    Err(match (fixed, update.as_deref().or(more)) {
        (Some(fixed), _) => refused.hint(fixed),
        (None, Some(hint)) => refused.hint(hint),
        (None, None) => refused,
    })
}
