//! Finds releases of an image's software that may fix the vulnerabilities for which it is refused.

use std::collections::BTreeMap;

use vaultyard_model::Version;

use super::{Refusal, Verdict};
use crate::inventory::{Ecosystem, Inventory, Package};

/// The Go modules of OpenBao and Vault.
const SERVERS: [&str; 2] = ["github.com/openbao/openbao", "github.com/hashicorp/vault"];
/// The crate of the Vaultyard binary.
const VAULTYARD: &str = "vaultyard-cli";
/// The maximum number of candidate tags. Each one requires a full scan.
const MOST_CANDIDATES: usize = 3;

/// Returns the lowest server version that fixes every fixable blocking vulnerability in the server module, and the
/// refusal that requires it.
pub fn server_fix(verdict: &Verdict) -> Option<(&Refusal, &str)> {
    let fixes = verdict.refusals.iter().filter_map(|refusal| {
        let Refusal::Vulnerable { finding, .. } = refusal else { return None };
        is_server(&finding.package).then_some((refusal, finding.fixed.as_deref()?))
    });
    fixes.max_by(|(_, one), (_, other)| Ecosystem::Go.order(one, other))
}

/// Returns the lowest version that may pass, which can be the current one, because images get rebuilt. Returns `None`
/// if no other image would help, or if the software's tag scheme is unknown.
pub fn least(inventory: &Inventory, verdict: &Verdict) -> Option<Version> {
    verdict.refusals.iter().find(|it| it.is_vulnerability())?;
    let own = inventory.packages.iter().find(|it| is_server(it) || it.name == VAULTYARD)?;
    let least = server_fix(verdict).map_or(own.version.as_str(), |(_, fixed)| fixed);
    Version::new(least.split('+').next()?).ok()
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

fn is_server(package: &Package) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    let mut rests = SERVERS.into_iter().filter_map(|own| package.name.strip_prefix(own));
    rests.any(|rest| rest.is_empty() || rest.strip_prefix("/v").is_some_and(is_number))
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
