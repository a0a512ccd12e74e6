//! Adds the verdicts on its images to a release, so that approvers sign them too.
//!
//! Advisories change daily, and approvals must outlast that. The same documents therefore yield the same release,
//! unless a refusal in it has been lifted. The policy is evaluated again before each environment.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::Release;
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_runtime::images::gate::Inventories;

use crate::documents::declared;
use crate::{DeliveryContext, vulnerabilities};

/// Returns the release for the current files, with verdicts.
pub(crate) async fn add(
    context: &DeliveryContext<'_>,
    inventories: &mut Inventories,
) -> Result<(Digest, Release), Failure> {
    let (digest, written) = &context.release;
    let mut gated = Vec::new();
    for environment in context.pipeline.environments.iter().filter(|it| it.rehearsal.is_none()) {
        let cluster = declared(written, &environment.name)?;
        gated.extend(
            cluster.images.policy.is_some().then_some((environment.name.to_string(), cluster)),
        );
    }
    if gated.is_empty() {
        return Ok(context.release.clone());
    }
    let same = context
        .folder
        .releases()?
        .filter(|(_, it)| without_verdicts(it.clone()).digest().is_ok_and(|it| it == *digest));
    let kept = same.min_by_key(|(digest, it)| (refusals(it), digest.clone()));
    if let Some(kept) = kept.as_ref().filter(|(_, it)| refusals(it) == 0) {
        return Ok(kept.clone());
    }
    let mut new = written.clone();
    for (environment, cluster) in gated {
        let verdicts = vulnerabilities::verdicts(context, &cluster, inventories).await?;
        new.environments.entry(environment).and_modify(|it| it.verdicts = verdicts);
    }
    match kept.filter(|(_, it)| refusals(it) <= refusals(&new)) {
        Some(kept) => Ok(kept),
        None => Ok((new.digest().map_err(bad_input)?, new)),
    }
}

fn without_verdicts(mut release: Release) -> Release {
    release.environments.values_mut().for_each(|it| it.verdicts.clear());
    release
}

fn refusals(release: &Release) -> usize {
    release
        .environments
        .values()
        .flat_map(|it| &it.verdicts)
        .filter(|it| it.refused.is_some())
        .count()
}
