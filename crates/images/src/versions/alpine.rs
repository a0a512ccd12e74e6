//! Compares apk versions, `NUMBER{.NUMBER}[LETTER]{_SUFFIX[NUMBER]}[~COMMIT][-rNUMBER]`, following apk-package(5), or
//! apk-tools 3 where that leaves the behavior open.

use std::cmp::Ordering;

use super::digits;

/// The pre-release suffixes, earliest first.
const BEFORE: [&str; 4] = ["alpha", "beta", "pre", "rc"];
/// The post-release suffixes.
const AFTER: [&str; 6] = ["", "cvs", "svn", "git", "hg", "p"];

/// A version token. If two versions have different kinds of token, the later variant is newer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Piece<'a> {
    Before(usize),
    End,
    Revision(Number<'a>),
    Commit(&'a str),
    SuffixNumber(Number<'a>),
    After(usize),
    Letter(u8),
    Further(Further<'a>),
    First(Number<'a>),
}

/// A number after a dot. With a leading zero, it is compared as a decimal fraction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Further<'a> {
    Fraction(&'a str),
    Whole(Number<'a>),
}

#[derive(Debug, Clone, Copy)]
struct Number<'a>(&'a str);

impl PartialEq for Number<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for Number<'_> {}

impl PartialOrd for Number<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Number<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        digits::order(self.0, other.0)
    }
}

/// The tokenizer's state: the remaining input and the previous token.
struct Pieces<'a> {
    rest: &'a str,
    last: Option<Piece<'a>>,
}

impl<'a> Pieces<'a> {
    fn new(version: &'a str) -> Self {
        Self { rest: version, last: None }
    }

    fn number(&mut self) -> Option<&'a str> {
        let (number, rest) = digits::split(self.rest);
        self.rest = rest;
        (!number.is_empty()).then_some(number)
    }

    /// Returns the next token, or `None` if the rest is invalid.
    fn piece(&mut self) -> Option<Piece<'a>> {
        use Piece::{
            After, Before, Commit, End, First, Further as Next, Letter, Revision, SuffixNumber,
        };
        let Some(last) = self.last else {
            return self.number().map(|it| First(Number(it)));
        };
        let Some(first) = self.rest.bytes().next() else {
            return Some(End);
        };
        if first.is_ascii_digit() {
            return match last {
                Before(_) | After(_) => self.number().map(|it| SuffixNumber(Number(it))),
                _ => None,
            };
        }
        let is_number = matches!(last, First(_) | Next(_));
        if first.is_ascii_lowercase() && is_number {
            self.rest = self.rest.get(1..)?;
            return Some(Letter(first));
        }
        let is_late = matches!(last, Commit(_) | Revision(_));
        if let Some(rest) = self.rest.strip_prefix('.').filter(|_| is_number) {
            self.rest = rest;
            return self.number().map(|it| match it.starts_with('0') {
                true => Next(Further::Fraction(it)),
                false => Next(Further::Whole(Number(it))),
            });
        }
        if let Some(rest) = self.rest.strip_prefix('_').filter(|_| !is_late) {
            let end = rest.find(|it: char| !it.is_ascii_lowercase()).unwrap_or(rest.len());
            let (word, rest) = rest.split_at_checked(end)?;
            self.rest = rest;
            let place = |suffixes: &[&str]| {
                suffixes.iter().position(|it| *it == word).filter(|_| !word.is_empty())
            };
            return place(&BEFORE).map(Before).or_else(|| place(&AFTER).map(After));
        }
        if let Some(rest) = self.rest.strip_prefix('~').filter(|_| !is_late) {
            let is_hex = |it: char| matches!(it, '0'..='9' | 'a'..='f');
            let end = rest.find(|it| !is_hex(it)).unwrap_or(rest.len());
            let (commit, rest) = rest.split_at_checked(end)?;
            self.rest = rest;
            return (!commit.is_empty()).then_some(Commit(commit));
        }
        self.rest = self.rest.strip_prefix("-r").filter(|_| !matches!(last, Revision(_)))?;
        self.number().map(|it| Revision(Number(it)))
    }
}

impl<'a> Iterator for Pieces<'a> {
    /// A token, or `None` if the rest is invalid. The last token is `End`.
    type Item = Option<Piece<'a>>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.last == Some(Piece::End) {
            return None;
        }
        let piece = self.piece();
        // Stop after an invalid token.
        self.last = piece.or(Some(Piece::End));
        Some(piece)
    }
}

pub(super) fn is_version(version: &str) -> bool {
    Pieces::new(version).all(|it| it.is_some())
}

pub(super) fn order(left: &str, right: &str) -> Ordering {
    Pieces::new(left).cmp(Pieces::new(right))
}
