//! Versions of rpm packages, `[EPOCH:]VERSION[-RELEASE]` (rpm-version(7)).

use std::cmp::Ordering;

use super::digits;

fn parts(version: &str) -> (&str, &str, Option<&str>) {
    let (epoch, rest) = version.split_once(':').unwrap_or(("", version));
    let (version, release) = match rest.split_once('-') {
        Some((version, release)) => (version, Some(release)),
        None => (rest, None),
    };
    (epoch, version, release)
}

pub(super) fn is_version(version: &str) -> bool {
    let (epoch, version, release) = parts(version);
    let is_part = |it: &str| {
        it.bytes().any(|it| it.is_ascii_alphanumeric())
            && it.bytes().all(|it| it.is_ascii_alphanumeric() || b"._+~^".contains(&it))
    };
    epoch.bytes().all(|it| it.is_ascii_digit()) && is_part(version) && release.is_none_or(is_part)
}

pub(super) fn order(left: &str, right: &str) -> Ordering {
    let (left, right) = (parts(left), parts(right));
    digits::order(left.0, right.0).then_with(|| order_part(left.1, right.1)).then_with(|| {
        match (left.2, right.2) {
            (Some(left), Some(right)) => order_part(left, right),
            (left, right) => left.is_some().cmp(&right.is_some()),
        }
    })
}

/// A version token. The variants are in ascending order: `1.0~rc1`, `1.0`, `1.0^git1`, `1.0a`, `1.0.1`.
#[derive(PartialEq, Eq)]
enum Piece<'a> {
    Tilde,
    End,
    Caret,
    Letters(&'a str),
    Number(&'a str),
}

impl Piece<'_> {
    fn weight(&self) -> u8 {
        match self {
            Self::Tilde => 0,
            Self::End => 1,
            Self::Caret => 2,
            Self::Letters(_) => 3,
            Self::Number(_) => 4,
        }
    }
}

fn next<'a>(text: &mut &'a str) -> Piece<'a> {
    let rest =
        text.trim_start_matches(|it: char| !it.is_ascii_alphanumeric() && it != '~' && it != '^');
    let Some(first) = rest.bytes().next() else {
        *text = "";
        return Piece::End;
    };
    let is_same = |it: char| match first {
        b'~' | b'^' => false,
        first if first.is_ascii_digit() => it.is_ascii_digit(),
        _ => it.is_ascii_alphabetic(),
    };
    let end = rest.find(|it| !is_same(it)).unwrap_or(rest.len()).max(1);
    let (piece, rest) = rest.split_at_checked(end).unwrap_or((rest, ""));
    *text = rest;
    match first {
        b'~' => Piece::Tilde,
        b'^' => Piece::Caret,
        first if first.is_ascii_digit() => Piece::Number(piece),
        _ => Piece::Letters(piece),
    }
}

fn order_part(mut left: &str, mut right: &str) -> Ordering {
    loop {
        let found = match (next(&mut left), next(&mut right)) {
            (Piece::End, Piece::End) => return Ordering::Equal,
            (Piece::Number(left), Piece::Number(right)) => digits::order(left, right),
            (Piece::Letters(left), Piece::Letters(right)) => left.cmp(right),
            (left, right) => left.weight().cmp(&right.weight()),
        };
        if found != Ordering::Equal {
            return found;
        }
    }
}
