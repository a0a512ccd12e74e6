//! Compares numbers of any length within versions.

use std::cmp::Ordering;

/// Compares two digit strings numerically. An empty string is zero.
pub(super) fn order(left: &str, right: &str) -> Ordering {
    let (left, right) = (left.trim_start_matches('0'), right.trim_start_matches('0'));
    left.len().cmp(&right.len()).then_with(|| left.cmp(right))
}

/// Splits off the leading digits.
pub(super) fn split(text: &str) -> (&str, &str) {
    let end = text.bytes().position(|it| !it.is_ascii_digit()).unwrap_or(text.len());
    // `end` is a character boundary, because everything before it is ASCII.
    text.split_at_checked(end).unwrap_or((text, ""))
}
