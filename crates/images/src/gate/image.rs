//! Evaluates the policy rules other than vulnerabilities: signatures, age, and completeness of the scan.

use std::collections::BTreeSet;

use jiff::Timestamp;
use vaultyard_model::cluster::ImagePolicy;

use super::{Facts, Note, Refusal, Verdict};
use crate::advisories::Source;

/// The directories of package databases.
const PACKAGE_LISTS: [&str; 5] =
    ["lib/apk/", "usr/lib/apk/", "var/lib/dpkg/", "var/lib/rpm/", "usr/lib/sysimage/rpm/"];

/// The date of Docker's first release. Reproducible builds report a creation time in 1970 or 1980.
const FIRST_IMAGES: Timestamp = Timestamp::constant(1_363_737_600, 0);

/// Adds the violations to the verdict, and their deadlines to `moments`.
pub(super) fn judge(
    policy: &ImagePolicy,
    facts: &Facts<'_>,
    now: Timestamp,
    verdict: &mut Verdict,
    moments: &mut BTreeSet<Timestamp>,
) {
    let refusals = &mut verdict.refusals;
    if !policy.signers.is_empty() && !facts.signed_by.iter().any(|it| policy.signers.contains(it)) {
        refusals.push(Refusal::NotSigned { signers: policy.signers.clone() });
    }
    for (path, why) in &facts.inventory.unread {
        let (path, why) = (path.clone(), why.clone());
        let plain = path.trim_start_matches(['.', '/']);
        // A layer has no path.
        if plain.is_empty() || PACKAGE_LISTS.iter().any(|it| plain.starts_with(it)) {
            refusals.push(Refusal::PackagesUnread { path, why });
        } else {
            verdict.notes.push(Note::Unread { path, why });
        }
    }
    let ecosystems: BTreeSet<_> = facts.inventory.packages.iter().map(|it| it.ecosystem).collect();
    for ecosystem in ecosystems {
        let source = Source::for_packages(ecosystem, facts.inventory.distribution.as_ref())
            .map(|(source, _)| source);
        let Some(&updated) = facts.advisories.get(&ecosystem) else {
            refusals.push(Refusal::NoAdvisories { ecosystem, source });
            continue;
        };
        let limit = policy.oldest_advisories;
        let end = updated.saturating_add(limit).unwrap_or(Timestamp::MAX);
        moments.insert(end);
        if end <= now {
            refusals.push(Refusal::OldAdvisories { ecosystem, source, updated, limit });
        }
    }
    if let Some(limit) = policy.oldest_image {
        match facts.created.filter(|it| *it >= FIRST_IMAGES) {
            None => refusals.push(Refusal::AgeUnknown { limit }),
            Some(created) => {
                let end = created.saturating_add(limit).unwrap_or(Timestamp::MAX);
                moments.insert(end);
                if end <= now {
                    refusals.push(Refusal::OldImage { created, limit });
                }
            }
        }
    }
}
