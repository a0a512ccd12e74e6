//! Evaluates OSV records for a release of OpenBao.
//!
//! Before 2.7, OpenBao's module path lacks `/v2`, so its releases are not valid Go module versions. Advisories describe
//! the affected versions by releases, by commits (pseudo-versions), or by both, and under either path.

use std::cmp::Ordering;

use jiff::Timestamp;
use vaultyard_model::Version;

use super::group::Match;
use super::range::{self, End, Interval};
use super::record::Record;
use crate::inventory::Ecosystem;
use crate::versions::untagged_commit;

/// A build of an OpenBao release.
pub(super) struct Build {
    pub(super) release: Version,
    /// The time of its commit, if the binary records it.
    pub(super) committed: Option<Timestamp>,
    /// The date of an earlier or equal patch release, if one is known.
    pub(super) not_before: Option<Timestamp>,
}

/// A record's evidence that a build contains the fix, weakest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Evidence {
    /// The fix is in an earlier commit or minor version.
    EarlierFix,
    /// The fix was released for the build's own minor version.
    Patch,
}

/// The result of evaluating one record.
#[derive(Default)]
pub(super) struct Assessment {
    pub(super) found: Option<Match>,
    pub(super) evidence: Option<Evidence>,
    /// Whether the result depends on the build's commit time, which is unknown.
    pub(super) is_undecided: bool,
}

impl Build {
    /// Evaluates a record of the server, or of a module in its repository.
    pub(super) fn assess(&self, record: &Record) -> Assessment {
        let mut result = Assessment::default();
        let all = || range::intervals(&record.others).chain(range::intervals(&record.ranges));
        // Go leaves a range open if it cannot express the fix as a module version.
        let is_placeholder = |it: &Interval<'_>| {
            record.is_of_go() && it.end.is_none() && it.introduced.starts_with('0')
        };
        let is_specified = all().any(|it| !is_placeholder(&it));
        let mut containing = Vec::new();
        for interval in all().filter(|it| !(is_specified && is_placeholder(it))) {
            let ended =
                interval.end.and_then(|end| Some((end, !end.includes(self.compare(end.version)?))));
            match ended {
                Some((end, true)) => {
                    result.evidence = result.evidence.max(Some(self.evidence(end)))
                }
                _ if self.compare(interval.introduced).is_some_and(Ordering::is_lt) => {}
                None if interval.end.is_some() => result.is_undecided = true,
                _ => containing.push(interval),
            }
        }
        let is_listed = record.lists(&self.release.to_string(), Ecosystem::Go);
        if containing.is_empty() && !is_listed {
            return result;
        }
        let ends = containing.iter().filter_map(|it| it.end).filter(|end| end.is_fix);
        let fixed = ends.fold(None, |first, end| {
            Ecosystem::Go.first_fix([first, Some(end.version.to_owned())])
        });
        // A range that does not mention this minor version overlooks backports. So does a commit on the main branch.
        let is_exact = |it: &Interval<'_>| {
            self.is_own_minor(it.introduced)
                || it.end.is_some_and(|end| self.is_own_minor(end.version))
        };
        let refuted_by = match (is_listed || containing.iter().any(is_exact), is_specified) {
            (true, _) => None,
            (false, true) => Some(Evidence::Patch),
            (false, false) => Some(Evidence::EarlierFix),
        };
        result.found = Some(Match { refuted_by, ..Match::new(&record.id, fixed.as_deref()) });
        result
    }

    /// Compares the build with a release or a commit. Returns `None` if that needs the unknown commit time.
    fn compare(&self, bound: &str) -> Option<Ordering> {
        let Some(commit) = untagged_commit(bound) else {
            return Some(Ecosystem::Go.order(&self.release.to_string(), bound));
        };
        let estimate = self.not_before.filter(|it| *it > commit);
        Some(self.committed.or(estimate)?.cmp(&commit))
    }

    fn evidence(&self, end: End<'_>) -> Evidence {
        // A last affected version shows only that later releases did not exist yet.
        if end.is_fix && self.is_own_minor(end.version) {
            Evidence::Patch
        } else {
            Evidence::EarlierFix
        }
    }

    fn is_own_minor(&self, bound: &str) -> bool {
        untagged_commit(bound).is_none()
            && Version::new(bound).is_ok_and(|it| it.minor() == self.release.minor())
    }
}
