//! Evaluates the affected version ranges of an advisory (<https://ossf.github.io/osv-schema/#evaluation>).
//!
//! Ranges are stored as text, because most are evaluated only once. `;` separates ranges, and a space separates their
//! sorted events, each of which starts with a letter for its kind. No version contains either separator.

use std::cmp::Ordering;

use super::osv;
use crate::inventory::Ecosystem;
use crate::versions::untagged_commit;

const INTRODUCED: char = 'i';
const FIXED: char = 'f';
const LAST: char = 'l';
const LIMIT: char = 'x';
/// The lowest version; `ENDLESS` is an infinite limit.
const ZERO: &str = "0";
const ENDLESS: &str = "*";

/// Encoded ranges, and the problems with the original ones.
#[derive(Default)]
pub(super) struct Encoded {
    pub(super) text: String,
    /// The reason why a range was omitted, so that affected versions may be missed.
    pub(super) omitted: Option<String>,
    /// The reason why a range is not evaluated as it was written.
    pub(super) corrected: Option<String>,
}

/// Encodes ranges as text, omitting commit ranges (`GIT`).
pub(super) fn write(ranges: &[osv::Range], rule: Ecosystem) -> Encoded {
    let mut encoded = Encoded::default();
    let mut written = Vec::new();
    'ranges: for range in ranges.iter().filter(|range| range.kind != "GIT") {
        let mut events = Vec::new();
        for event in &range.events {
            let kinds = [
                (INTRODUCED, &event.introduced),
                (FIXED, &event.fixed),
                (LAST, &event.last_affected),
                (LIMIT, &event.limit),
            ];
            for (kind, version) in kinds {
                let Some(mut version) = version.as_deref() else { continue };
                let is_special = version == ZERO || version == ENDLESS;
                if !is_special && let Err(error) = rule.check(version) {
                    if kind != INTRODUCED {
                        encoded.omitted = Some(error.to_string());
                        continue 'ranges;
                    }
                    version = lower_bound(version, rule);
                    encoded.corrected =
                        Some(format!("{error}; the range starts at {version} instead"));
                }
                events.push((kind, version));
            }
        }
        // The sort must be stable: `introduced 0, fixed 0` means that no version is affected.
        events.sort_by(|left, right| order(rule, left.1, right.1));
        let events: Vec<_> = events.into_iter().map(|(kind, it)| format!("{kind}{it}")).collect();
        if !events.is_empty() {
            written.push(events.join(" "));
        }
    }
    encoded.text = written.join(";");
    if let Some(why) = intervals(&encoded.text).find_map(|it| it.contradiction(rule)) {
        encoded.corrected = Some(why);
    }
    encoded
}

/// Returns the leading numbers of an invalid version. OSV copies Alpine's lower bounds from NVD, which uses upstream's
/// notation, such as `8.5p1` (google/osv.dev#5586).
fn lower_bound(version: &str, rule: Ecosystem) -> &str {
    let numbers = version.split(|it: char| !it.is_ascii_digit() && it != '.').next();
    let numbers = numbers.unwrap_or_default().trim_end_matches('.');
    if rule.check(numbers).is_ok() { numbers } else { ZERO }
}

fn order(rule: Ecosystem, left: &str, right: &str) -> Ordering {
    match (left == ZERO, right == ZERO) {
        (false, false) => rule.order(left, right),
        (left, right) => right.cmp(&left),
    }
}

fn events(range: &str) -> impl Iterator<Item = (char, &str)> {
    range.split(' ').filter_map(|event| {
        let mut rest = event.chars();
        rest.next().map(|kind| (kind, rest.as_str()))
    })
}

/// Consecutive affected versions.
#[derive(Clone, Copy)]
pub(super) struct Interval<'a> {
    pub(super) introduced: &'a str,
    pub(super) end: Option<End<'a>>,
}

/// The upper bound of an [`Interval`].
#[derive(Clone, Copy)]
pub(super) struct End<'a> {
    pub(super) version: &'a str,
    /// Whether this is the first fixed version, rather than the last affected one.
    pub(super) is_fix: bool,
}

impl End<'_> {
    /// Returns whether a version that compares like this with the bound is still affected.
    pub(super) fn includes(self, order: Ordering) -> bool {
        order.is_lt() || (order.is_eq() && !self.is_fix)
    }
}

impl Interval<'_> {
    fn contains(self, rule: Ecosystem, version: &str) -> bool {
        self.end.is_none_or(|end| end.includes(order(rule, version, end.version)))
            && order(rule, version, self.introduced).is_ge()
    }

    /// Describes an interval that ends before it starts. Alpine's `fixed 0` and a Go commit do so on purpose.
    fn contradiction(self, rule: Ecosystem) -> Option<String> {
        let (start, end) = (self.introduced, self.end?.version);
        (order(rule, end, start).is_lt() && end != ZERO && untagged_commit(end).is_none()).then(
            || format!("the range from {start} to {end} is impossible and matches no version"),
        )
    }
}

/// Returns the intervals of all ranges.
pub(super) fn intervals(ranges: &str) -> impl Iterator<Item = Interval<'_>> {
    ranges.split(';').flat_map(|range| {
        let mut events = events(range).filter(|it| it.0 != LIMIT);
        // An end that is lower than its start is sorted before it. Pairing them again prevents the start from opening
        // an interval that contains every later version.
        let mut unpaired = None;
        std::iter::from_fn(move || {
            let mut start = None;
            for (kind, version) in events.by_ref() {
                let end = Some(End { version, is_fix: kind == FIXED });
                match (kind, start) {
                    (INTRODUCED, _) => start = start.or(Some(version)),
                    (_, Some(introduced)) => return Some(Interval { introduced, end }),
                    (_, None) => unpaired = end,
                }
            }
            Some(Interval { introduced: start?, end: unpaired })
        })
    })
}

/// Returns whether any of the ranges contains the version.
pub(super) fn holds(ranges: &str, rule: Ecosystem, version: &str) -> bool {
    ranges.split(';').any(|range| {
        let mut limits = events(range).filter(|it| it.0 == LIMIT).peekable();
        intervals(range).any(|it| it.contains(rule, version))
            && (limits.peek().is_none()
                || limits.any(|(_, it)| it == ENDLESS || rule.order(version, it).is_lt()))
    })
}

/// Returns the lowest fixed version above this one.
pub(super) fn fixed<'a>(ranges: &'a str, rule: Ecosystem, version: &str) -> Option<&'a str> {
    let fixes = ranges.split(';').flat_map(events).filter(|(kind, _)| *kind == FIXED);
    fixes
        .map(|(_, fix)| fix)
        .filter(|fix| order(rule, fix, version) == Ordering::Greater && !holds(ranges, rule, fix))
        .min_by(|left, right| rule.order(left, right))
}
