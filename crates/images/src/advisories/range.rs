//! Evaluates the affected version ranges of an advisory (<https://ossf.github.io/osv-schema/#evaluation>).
//!
//! Ranges are stored as text, because most are evaluated only once. `;` separates ranges, and a space separates their
//! sorted events, each of which starts with a letter for its kind. No version contains either separator.

use std::cmp::Ordering;

use super::osv;
use crate::inventory::Ecosystem;
use crate::versions::NoVersion;

const INTRODUCED: char = 'i';
const FIXED: char = 'f';
const LAST: char = 'l';
const LIMIT: char = 'x';
/// The lowest version; `ENDLESS` is an infinite limit.
const ZERO: &str = "0";
const ENDLESS: &str = "*";

/// Encodes ranges as text, omitting commit ranges (`GIT`).
///
/// # Errors
/// Fails if a range contains an invalid version.
pub(super) fn write(ranges: &[osv::Range], rule: Ecosystem) -> Result<String, NoVersion> {
    let mut written = Vec::new();
    for range in ranges.iter().filter(|range| range.kind != "GIT") {
        let mut events = Vec::new();
        for event in &range.events {
            let kinds = [
                (INTRODUCED, &event.introduced),
                (FIXED, &event.fixed),
                (LAST, &event.last_affected),
                (LIMIT, &event.limit),
            ];
            for (kind, version) in kinds {
                let Some(version) = version else { continue };
                if version != ZERO && version != ENDLESS {
                    rule.check(version)?;
                }
                events.push((kind, version.as_str()));
            }
        }
        // The sort must be stable: `introduced 0, fixed 0` means that no version is affected.
        events.sort_by(|left, right| order(rule, left.1, right.1));
        let events: Vec<_> = events.into_iter().map(|(kind, it)| format!("{kind}{it}")).collect();
        if !events.is_empty() {
            written.push(events.join(" "));
        }
    }
    Ok(written.join(";"))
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

/// Returns whether any of the ranges contains the version.
pub(super) fn holds(ranges: &str, rule: Ecosystem, version: &str) -> bool {
    ranges.split(';').any(|range| {
        let mut is_affected = false;
        let mut limits = events(range).filter(|it| it.0 == LIMIT).peekable();
        let is_within = limits.peek().is_none()
            || limits.any(|(_, it)| it == ENDLESS || rule.order(version, it) == Ordering::Less);
        for (kind, event) in events(range) {
            let since = order(rule, version, event);
            match kind {
                INTRODUCED if since != Ordering::Less => is_affected = true,
                FIXED if since != Ordering::Less => is_affected = false,
                LAST if since == Ordering::Greater => is_affected = false,
                _ => {}
            }
        }
        is_affected && is_within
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
