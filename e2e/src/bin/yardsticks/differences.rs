//! Computes the differences between two scanners' results.

use std::collections::BTreeSet;

use vaultyard_e2e::images::answers::{Depth, Findings, Package};

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Peer {
    Syft,
    Grype,
    Trivy,
    Govulncheck(Depth),
}

#[derive(Debug, PartialEq)]
pub(crate) enum Kind {
    OnlyOurs,
    OnlyTheirs,
    /// Reported only by Vaultyard, for a package that the other scanner considers third-party.
    OfThirdParty,
    /// Both report the finding, with different fixed versions.
    Fix {
        ours: Vec<String>,
        theirs: Vec<String>,
    },
}

#[derive(Debug)]
pub(crate) struct Difference {
    pub(crate) peer: Peer,
    pub(crate) kind: Kind,
    pub(crate) package: Package,
    /// `None` for a difference between package lists.
    pub(crate) advisory: Option<String>,
}

pub(crate) fn package_differences(
    peer: Peer,
    ours: &BTreeSet<Package>,
    theirs: &BTreeSet<Package>,
) -> Vec<Difference> {
    let difference = |package: &Package| {
        let kind = if ours.contains(package) { Kind::OnlyOurs } else { Kind::OnlyTheirs };
        Difference { peer, kind, package: package.clone(), advisory: None }
    };
    ours.symmetric_difference(theirs).map(difference).collect()
}

pub(crate) fn finding_differences(
    peer: Peer,
    ours: &Findings,
    theirs: &Findings,
) -> Vec<Difference> {
    let mut differences = Vec::new();
    for finding in ours.keys().chain(theirs.keys()).collect::<BTreeSet<_>>() {
        let kind = match (ours.get(finding), theirs.get(finding)) {
            (_, None) => Kind::OnlyOurs,
            (None, _) => Kind::OnlyTheirs,
            (Some(ours), Some(theirs)) => {
                // The others report the fix of each branch; Vaultyard reports the next one.
                if ours.first().map_or(theirs.is_empty(), |fix| theirs.contains(fix)) {
                    continue;
                }
                Kind::Fix { ours: ours.clone(), theirs: theirs.clone() }
            }
        };
        let (package, advisory) = finding.clone();
        differences.push(Difference { peer, kind, package, advisory: Some(advisory) });
    }
    differences
}
