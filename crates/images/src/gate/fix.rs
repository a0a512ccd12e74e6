//! Finds releases of an image's software that may fix the vulnerabilities for which it is refused.

use std::collections::BTreeMap;

use jiff::Timestamp;
use vaultyard_model::Version;

use super::{Refusal, Verdict};
use crate::inventory::{Ecosystem, Inventory, Package};
use crate::servers::software;
use crate::versions::{commit_time, untagged_commit};

/// The crate of the Vaultyard binary.
const VAULTYARD: &str = "vaultyard-cli";
/// The maximum number of candidate tags. Each one requires a full scan.
const MOST_CANDIDATES: usize = 3;

/// The requirements for a release that fixes every fixable blocking vulnerability in the server module.
pub struct ServerFix<'a> {
    /// The refusal that requires the highest version.
    pub refusal: &'a Refusal,
    /// The vulnerable server.
    pub package: &'a Package,
    /// The highest of the fixes that are releases.
    pub least: Option<Version>,
    /// The time of the latest fix that is known only as a commit.
    pub committed: Option<Timestamp>,
}

/// Returns `None` if the server module has no fixable blocking vulnerability.
pub fn server_fix(verdict: &Verdict) -> Option<ServerFix<'_>> {
    let fixes = verdict.refusals.iter().filter_map(|refusal| {
        let Refusal::Vulnerable { finding, .. } = refusal else { return None };
        software(&finding.package)?;
        Some((refusal, &finding.package, finding.fixed.as_deref()?))
    });
    // Of equal fixes, the last one is selected, and refusals are sorted worst first.
    let (refusal, package, _) =
        fixes.clone().rev().max_by(|one, other| Ecosystem::Go.order(one.2, other.2))?;
    let fixes = fixes.map(|(_, _, fixed)| fixed);
    let least = fixes.clone().filter_map(first_release).max();
    Some(ServerFix { refusal, package, least, committed: fixes.filter_map(untagged_commit).max() })
}

/// Returns the first release with a fix. For the pseudo-version `2.7.3-0.20261026193227-9e0a0d3c3504`, that is 2.7.3.
fn first_release(fixed: &str) -> Option<Version> {
    let separators: &[_] = if commit_time(fixed).is_some() { &['-'] } else { &['+'] };
    Version::new(fixed.split(separators).next()?).ok().filter(|_| untagged_commit(fixed).is_none())
}

/// Returns the lowest version that may pass, which can be the current one, because images get rebuilt. Returns `None`
/// if no other image would help, or if the software's tag scheme is unknown.
pub fn least(inventory: &Inventory, verdict: &Verdict) -> Option<Version> {
    verdict.refusals.iter().find(|it| it.is_vulnerability())?;
    let own =
        inventory.packages.iter().find(|it| software(it).is_some() || it.name == VAULTYARD)?;
    let least = server_fix(verdict).and_then(|fix| fix.least);
    least.or_else(|| Version::new(own.version.split('+').next()?).ok())
}

/// Returns the tags to try, smallest upgrade first: the latest patch release of each minor version.
pub fn candidates(tags: Vec<String>, least: &Version) -> Vec<(Version, String)> {
    // Neither betas nor variants such as `2.7.2-arm64`.
    let releases = tags.into_iter().filter(|tag| !tag.contains('-'));
    let releases = releases.filter_map(|tag| Some((Version::new(&tag).ok()?, tag)));
    let mut releases: Vec<_> = releases.filter(|(version, _)| version >= least).collect();
    releases.sort_unstable();
    let last: BTreeMap<_, _> = releases.into_iter().map(|it| (it.0.minor(), it)).collect();
    last.into_values().take(MOST_CANDIDATES).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_upgrade_is_tried_first_and_never_a_downgrade() {
        let tags = "latest 2.7 2.9.0 2.6.10 2.6.9 2.5.9 v2.7.2 2.7.3-beta1 2.8.0 sha256-1.sig";
        let tags = tags.split(' ').map(str::to_owned).collect();
        let found = candidates(tags, &Version::new("2.6.3").unwrap());
        let found: Vec<_> = found.into_iter().map(|(_, tag)| tag).collect();
        assert_eq!(found, ["2.6.10", "v2.7.2", "2.8.0"]);
    }
}
