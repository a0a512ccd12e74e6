//! Compares the semantic versions (<https://semver.org/spec/v2.0.0.html>, section 11) of Go modules and crates. Go's
//! pseudo-versions (<https://go.dev/ref/mod#pseudo-versions>) are pre-releases that start with a date. A leading `v`
//! and omitted components are handled as in Go (golang.org/x/mod/semver).

use std::borrow::Cow;
use std::cmp::Ordering;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use super::digits;

struct Parts<'a> {
    numbers: [&'a str; 3],
    before: Option<&'a str>,
}

fn parts(version: &str) -> Option<Parts<'_>> {
    let version = version.strip_prefix('v').unwrap_or(version);
    let (version, build) = match version.split_once('+') {
        Some((version, build)) => (version, Some(build)),
        None => (version, None),
    };
    let (release, before) = match version.split_once('-') {
        Some((release, before)) => (release, Some(before)),
        None => (version, None),
    };
    let mut numbers = ["0"; 3];
    let mut given = release.split('.');
    for (place, number) in numbers.iter_mut().zip(given.by_ref()) {
        if number.is_empty() || !number.bytes().all(|it| it.is_ascii_digit()) {
            return None;
        }
        *place = number;
    }
    let is_word =
        |it: &str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-');
    let are_words = |it: Option<&str>| it.is_none_or(|it| it.split('.').all(is_word));
    (given.next().is_none() && are_words(before) && are_words(build))
        .then_some(Parts { numbers, before })
}

pub(super) fn is_version(version: &str) -> bool {
    parts(version).is_some()
}

/// Compares two versions. An invalid version sorts before all valid ones.
pub(super) fn order(left: &str, right: &str) -> Ordering {
    let (left, right) = match (parts(left), parts(right)) {
        (Some(left), Some(right)) => (left, right),
        (None, None) => return left.cmp(right),
        (left, right) => return left.is_some().cmp(&right.is_some()),
    };
    let numbers = left.numbers.iter().zip(right.numbers);
    let numbers = numbers.map(|(left, right)| digits::order(left, right));
    numbers.fold(Ordering::Equal, Ordering::then).then_with(|| match (left.before, right.before) {
        (Some(left), Some(right)) => order_before(left, right),
        (left, right) => left.is_none().cmp(&right.is_none()),
    })
}

fn order_before(left: &str, right: &str) -> Ordering {
    let (mut left, mut right) = (left.split('.'), right.split('.'));
    loop {
        let (left, right) = match (left.next(), right.next()) {
            (Some(left), Some(right)) => (left, right),
            (left, right) => return left.is_some().cmp(&right.is_some()),
        };
        let is_number = |it: &str| it.bytes().all(|it| it.is_ascii_digit());
        let found = match (is_number(left), is_number(right)) {
            (true, true) => digits::order(left, right),
            (false, false) => left.cmp(right),
            (left, right) => right.cmp(&left),
        };
        if found != Ordering::Equal {
            return found;
        }
    }
}

/// Returns the commit time in a pseudo-version, which ends like `20261026193227-9e0a0d3c3504`.
pub fn commit_time(version: &str) -> Option<Timestamp> {
    let (time, hash) = parts(version)?.before?.rsplit('.').next()?.split_once('-')?;
    if time.len() != 14 || hash.len() < 12 || !hash.bytes().all(|it| it.is_ascii_hexdigit()) {
        return None;
    }
    TimeZone::UTC.to_timestamp(DateTime::strptime("%Y%m%d%H%M%S", time).ok()?).ok()
}

/// Returns the commit time in a pseudo-version that follows no release, such as `v0.0.0-20261026193227-9e0a0d3c3504`.
/// Comparing it with a release is meaningless.
pub fn untagged_commit(version: &str) -> Option<Timestamp> {
    commit_time(version)
        .filter(|_| parts(version).is_some_and(|it| it.before.is_some_and(|it| !it.contains('.'))))
}

/// Converts a Go version to the form in advisories: `go1.27rc1` is `1.27.0-rc.1`, and `go1.26.4 X:boringcrypto`
/// is `1.26.4`. A vendor suffix (`go1.26.4-acme`) is not a pre-release. Returns an empty string if there is no release.
pub fn go_release(named: &str) -> Cow<'_, str> {
    let word = named.split_whitespace().next().unwrap_or_default();
    let word = word.strip_prefix("go").or(word.strip_prefix('v')).unwrap_or(word);
    if ["-rc.", "-beta."].iter().any(|it| word.contains(it)) {
        return word.into();
    }
    let end = word.bytes().position(|it| !it.is_ascii_digit() && it != b'.').unwrap_or(word.len());
    let (release, rest) = word.split_at_checked(end).unwrap_or((word, ""));
    for kind in ["rc", "beta"] {
        let number = rest.strip_prefix(kind).map(|it| digits::split(it).0);
        if let Some(number) = number.filter(|it| !it.is_empty()) {
            let patch = if release.matches('.').count() < 2 { ".0" } else { "" };
            return format!("{release}{patch}-{kind}.{number}").into();
        }
    }
    release.into()
}
