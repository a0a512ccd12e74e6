//! Versions of Debian packages, `[EPOCH:]UPSTREAM[-REVISION]` (deb-version(7); Debian Policy, section 5.6.12).

use std::cmp::Ordering;

use super::digits;

fn parts(version: &str) -> (&str, &str, &str) {
    let (epoch, rest) = version.split_once(':').unwrap_or(("", version));
    let (upstream, revision) = rest.rsplit_once('-').unwrap_or((rest, ""));
    (epoch, upstream, revision)
}

pub(super) fn is_version(version: &str) -> bool {
    let (epoch, upstream, revision) = parts(version);
    epoch.bytes().all(|it| it.is_ascii_digit())
        && !upstream.is_empty()
        && upstream.bytes().all(|it| it.is_ascii_alphanumeric() || b".+-~:".contains(&it))
        && revision.bytes().all(|it| it.is_ascii_alphanumeric() || b".+~".contains(&it))
}

pub(super) fn order(left: &str, right: &str) -> Ordering {
    let (left, right) = (parts(left), parts(right));
    digits::order(left.0, right.0)
        .then_with(|| order_part(left.1, right.1))
        .then_with(|| order_part(left.2, right.2))
}

/// Compares alternating runs of non-digits and digits.
fn order_part(mut left: &str, mut right: &str) -> Ordering {
    while !left.is_empty() || !right.is_empty() {
        let (words, numbers);
        (words, (left, right)) = {
            let (left, right) = (word(left), word(right));
            (order_words(left.0, right.0), (left.1, right.1))
        };
        (numbers, (left, right)) = {
            let (left, right) = (digits::split(left), digits::split(right));
            (digits::order(left.0, right.0), (left.1, right.1))
        };
        if words.then(numbers) != Ordering::Equal {
            return words.then(numbers);
        }
    }
    Ordering::Equal
}

fn word(text: &str) -> (&str, &str) {
    let end = text.find(|it: char| it.is_ascii_digit()).unwrap_or(text.len());
    text.split_at_checked(end).unwrap_or((text, ""))
}

/// Compares runs of non-digits. A tilde sorts first, even before the end, and letters sort before other characters.
fn order_words(left: &str, right: &str) -> Ordering {
    let weight = |byte: u8| match byte {
        b'~' => (0, 0),
        it if it.is_ascii_alphabetic() => (2, it),
        it => (3, it),
    };
    let ended = |text: &str| text.bytes().map(weight).chain([(1, 0)]).collect::<Vec<_>>();
    ended(left).cmp(&ended(right))
}
