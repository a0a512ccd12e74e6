//! Finds or creates the release for the current files. It includes the verdicts on its images, so that approvers sign
//! them too.
//!
//! Advisories change daily, and approvals must outlast that. The same documents therefore yield the same release,
//! unless a refusal in it has been lifted. The policy is evaluated again before each environment.

use std::cmp::Reverse;

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::Event;
use vaultyard_delivery::release::Release;
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_runtime::images::gate::Inventories;

use crate::documents::declared;
use crate::{DeliveryContext, vulnerabilities};

/// Returns the stored releases with the content of `context.release`, the preferred one first.
pub(crate) fn stored(context: &DeliveryContext<'_>) -> Result<Vec<(Digest, Release)>, Failure> {
    let DeliveryContext { folder, release: (content, written), .. } = context;
    let (entries, newest) = (folder.all_entries()?, folder.last_proposal()?.map(|it| it.0));
    let about =
        |digest: Digest| entries.iter().filter(move |it| it.release.as_ref() == Some(&digest));
    let is_same = |(digest, release): &(Digest, Release)| {
        let proposed = about(digest.clone()).find_map(|entry| match &entry.event {
            Event::Proposed(proposal) => Some(proposal.content == *content),
            _ => None,
        });
        proposed.unwrap_or_else(|| is_built_from(release.clone(), written))
    };
    let mut same: Vec<_> = folder.releases()?.filter(is_same).collect();
    same.sort_by_cached_key(|(digest, release)| {
        let last_seen = about(digest.clone()).map(|entry| entry.at).max();
        let preference = (newest.as_ref() == Some(digest), last_seen, folder.has_votes(digest));
        (refusals(release), Reverse(preference), digest.clone())
    });
    Ok(same)
}

/// Compares a never-proposed release with the files. Earlier versions stored the author, and no file digests.
fn is_built_from(mut release: Release, written: &Release) -> bool {
    release.author = None;
    for (name, content) in &mut release.environments {
        content.verdicts.clear();
        if let Some(now) = written.environments.get(name).filter(|_| content.files.is_empty()) {
            content.files.clone_from(&now.files);
        }
    }
    release.text().ok() == written.text().ok()
}

/// Returns the release for the current files, with verdicts.
pub(crate) async fn add(
    context: &DeliveryContext<'_>,
    inventories: &mut Inventories,
) -> Result<(Digest, Release), Failure> {
    let written = &context.release.1;
    let kept = stored(context)?.into_iter().next();
    if let Some(kept) = kept.as_ref().filter(|(_, it)| refusals(it) == 0) {
        return Ok(kept.clone());
    }
    let mut new = written.clone();
    for environment in context.permanent() {
        let cluster = declared(written, environment)?;
        if cluster.images.policy.is_some() {
            let verdicts =
                vulnerabilities::verdicts(context, environment, &cluster, inventories).await?;
            new.environments.entry(environment.to_string()).and_modify(|it| it.verdicts = verdicts);
        }
    }
    match kept.filter(|(_, it)| refusals(it) <= refusals(&new)) {
        Some(kept) => Ok(kept),
        None => Ok((new.digest().map_err(bad_input)?, new)),
    }
}

fn refusals(release: &Release) -> usize {
    release
        .environments
        .values()
        .flat_map(|it| &it.verdicts)
        .filter(|it| it.refused.is_some())
        .count()
}
