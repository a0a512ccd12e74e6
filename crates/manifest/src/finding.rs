//! Validation errors, with their position and a hint.

use std::fmt;

use crate::Target;
use crate::rules::{DeliveryRule, Rule};
use crate::yaml::Unreadable;

/// The maximum width of an excerpt, in characters.
const WIDEST: usize = 100;
/// The maximum length of a line that gets an excerpt, in bytes.
const LONGEST_LINE: usize = 16 * 1024;
/// The maximum length of a value quoted in a message, in characters.
const LONGEST_VALUE: usize = 60;
/// The maximum number of findings to print. The rest are only counted.
const MOST_PRINTED: usize = 30;

/// A position in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct At {
    /// The 1-based line number.
    pub line: usize,
    /// The 1-based column, in characters.
    pub column: usize,
    /// The length of the span on this line, in characters. At least 1.
    pub(crate) width: usize,
}

impl At {
    /// Returns the position of the first character of a file.
    pub(crate) fn start() -> Self {
        Self { line: 1, column: 1, width: 1 }
    }
}

/// A validation error in a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The name of the file as it was given.
    pub file: String,
    /// The 1-based line number.
    pub line: usize,
    /// The 1-based column, in characters.
    pub column: usize,
    /// The 1-based document number; `None` if the file has only one document.
    pub document: Option<usize>,
    /// The field path, such as `spec.keys.threshold`. Empty if the error concerns the whole file.
    pub path: String,
    /// The kind of error.
    pub problem: Problem,
    /// The value found, formatted for display.
    pub found: Option<String>,
    /// The allowed values.
    pub allowed: Option<String>,
    /// How to fix the error.
    pub hint: Option<String>,
    /// The excerpt of the source line.
    pub excerpt: Option<Excerpt>,
}

/// The kind of a validation error.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// The file, or a part of it, cannot be read at all.
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    /// The file declares no cluster.
    #[error("declares no VaultCluster")]
    NoCluster,
    /// The file declares more than one cluster.
    #[error("declares a second VaultCluster (the first begins on line {first})")]
    SecondCluster {
        /// The line on which the first cluster starts.
        first: usize,
    },
    /// The file has no document of the requested kind.
    #[error("declares no {kind}")]
    NoDocument {
        /// The requested kind.
        kind: &'static str,
    },
    /// The file has more than one document of the requested kind.
    #[error("declares a second {kind} (the first begins on line {first})")]
    SecondDocument {
        /// The requested kind.
        kind: &'static str,
        /// The line on which the first document starts.
        first: usize,
    },
    /// No field has this name.
    #[error("unknown field")]
    UnknownField,
    /// A duplicate key or list entry.
    #[error("is a duplicate; first specified on line {first}")]
    GivenTwice {
        /// The line of the first occurrence.
        first: usize,
    },
    /// A required field is missing.
    #[error("is missing")]
    Missing,
    /// More than one of several mutually exclusive fields is set.
    #[error("cannot be used with {other:?} (line {line})")]
    Excludes {
        /// The other field.
        other: String,
        /// The line of the other field.
        line: usize,
    },
    /// The value has the wrong type or is not allowed.
    #[error("invalid value")]
    WrongValue,
    /// A known field or value that the target does not support.
    #[error("not supported by this version on target {target}")]
    NotSupported {
        /// The deployment target.
        target: Target,
    },
    /// A server setting that Vaultyard sets itself.
    #[error("is set by Vaultyard")]
    SetByVaultyard,
    /// A violated cross-field rule of a `VaultCluster`.
    #[error(transparent)]
    Rule(#[from] Rule),
    /// A violated cross-field rule of a `Pipeline` or `Verification`.
    #[error(transparent)]
    Delivery(#[from] DeliveryRule),
}

impl Problem {
    /// Subtracts `lines` from the line numbers that the problem refers to.
    pub(crate) fn moved_up(self, lines: usize) -> Self {
        match self {
            Self::GivenTwice { first } => Self::GivenTwice { first: first.saturating_sub(lines) },
            Self::Excludes { other, line } => {
                Self::Excludes { other, line: line.saturating_sub(lines) }
            }
            other => other,
        }
    }

    /// Returns the machine-readable code.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Unreadable(_) => "unreadable",
            Self::NoCluster => "no-cluster",
            Self::SecondCluster { .. } => "second-cluster",
            Self::NoDocument { .. } => "no-document",
            Self::SecondDocument { .. } => "second-document",
            Self::UnknownField => "unknown-field",
            Self::GivenTwice { .. } => "given-twice",
            Self::Missing => "missing",
            Self::Excludes { .. } => "excludes",
            Self::WrongValue => "wrong-value",
            Self::NotSupported { .. } => "not-supported",
            Self::SetByVaultyard => "set-by-vaultyard",
            Self::Rule(_) | Self::Delivery(_) => "rule",
        }
    }
}

impl Finding {
    /// Returns the message without position and path: the problem, the value found, the allowed values and the hint.
    pub fn message(&self) -> String {
        let mut parts = match (&self.problem, &self.found) {
            (Problem::WrongValue, Some(found)) => vec![format!("found {found}")],
            (Problem::NotSupported { .. }, Some(found)) => {
                vec![format!("{found} is {}", self.problem)]
            }
            (problem, _) => vec![problem.to_string()],
        };
        let nearest_says_it = self.problem == Problem::UnknownField && self.hint.is_some();
        if let Some(allowed) = self.allowed.as_ref().filter(|_| !nearest_says_it) {
            parts.push(format!("allowed: {allowed}"));
        }
        parts.extend(self.hint.clone());
        parts.join("; ")
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: ", self.file, self.line, self.column)?;
        if let Some(document) = self.document {
            write!(f, "document {document}: ")?;
        }
        if !self.path.is_empty() {
            write!(f, "{}: ", self.path)?;
        }
        f.write_str(&self.message())?;
        match &self.excerpt {
            Some(excerpt) => {
                let number = self.line.to_string();
                let margin = " ".repeat(number.len());
                write!(f, "\n  {number} | {}", excerpt.text)?;
                let gap = " ".repeat(excerpt.start);
                write!(f, "\n  {margin} | {gap}{}", "^".repeat(excerpt.width))
            }
            None => Ok(()),
        }
    }
}

/// The part of a line around a finding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Excerpt {
    /// The text, with each tab shown as one space so that the marker lines up.
    pub text: String,
    /// The 0-based start of the marked span, in characters.
    pub start: usize,
    /// The length of the marked span, in characters. At least 1.
    pub width: usize,
}

impl Excerpt {
    /// Returns at most [`WIDEST`] characters of the line around the position, or `None` if the line is too long to be
    /// hand-written.
    pub(crate) fn new(line: &str, at: At) -> Option<Self> {
        if line.len() > LONGEST_LINE {
            return None;
        }
        let column = at.column.saturating_sub(1);
        let skipped = column.saturating_sub(WIDEST / 2);
        let skipped = if column < WIDEST { 0 } else { skipped };
        let shown = line.chars().skip(skipped).take(WIDEST);
        let text: String = shown.map(printable).collect();
        let start = column - skipped;
        let room = text.chars().count().saturating_sub(start).max(1);
        Some(Self { text: text.trim_end().to_owned(), start, width: at.width.clamp(1, room) })
    }
}

/// Replaces whitespace and control characters so that they cannot affect the terminal.
fn printable(c: char) -> char {
    match c {
        c if c.is_whitespace() => ' ',
        c if c.is_control() => char::REPLACEMENT_CHARACTER,
        c => c,
    }
}

/// All errors in a file, in line order. Never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Findings(Vec<Finding>);

impl Findings {
    /// Sorts the findings by position.
    pub(crate) fn new(mut findings: Vec<Finding>) -> Self {
        findings.sort_by(|one, other| {
            let place = |finding: &Finding| (finding.line, finding.column);
            one.file.cmp(&other.file).then(place(one).cmp(&place(other)))
        });
        Self(findings)
    }

    /// Iterates over the findings.
    pub fn iter(&self) -> std::slice::Iter<'_, Finding> {
        self.0.iter()
    }
}

impl<'a> IntoIterator for &'a Findings {
    type Item = &'a Finding;
    type IntoIter = std::slice::Iter<'a, Finding>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl fmt::Display for Findings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, finding) in self.0.iter().take(MOST_PRINTED).enumerate() {
            let gap = if index == 0 { "" } else { "\n" };
            write!(f, "{gap}{finding}")?;
        }
        match self.0.len().saturating_sub(MOST_PRINTED) {
            0 => Ok(()),
            more => write!(f, "\nand {more} more"),
        }
    }
}

impl std::error::Error for Findings {}

/// Quotes a value, truncating it if it is long.
pub(crate) fn quoted(text: &str) -> String {
    format!("{:?}", shortened(text))
}

/// Truncates a long text.
pub(crate) fn shortened(text: &str) -> String {
    match text.char_indices().nth(LONGEST_VALUE) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    }
}

/// Joins the words as `a, b or c`.
pub(crate) fn alternatives(words: &[String]) -> String {
    match words {
        [] => String::new(),
        [one] => one.clone(),
        [first @ .., last] => format!("{} or {last}", first.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_excerpt_of_a_long_line_is_cut_around_the_place() {
        let line = "x".repeat(1_000);
        let excerpt = Excerpt::new(&line, At { line: 1, column: 501, width: 5_000 }).unwrap();
        assert_eq!((excerpt.text.len(), excerpt.start, excerpt.width), (100, 50, 50));
    }

    #[test]
    fn a_place_behind_the_end_of_a_line_is_still_marked() {
        let excerpt = Excerpt::new("ab\t", At { line: 1, column: 4, width: 1 }).unwrap();
        assert_eq!((excerpt.text.as_str(), excerpt.start, excerpt.width), ("ab", 3, 1));
    }

    #[test]
    fn alternatives_read_like_a_sentence() {
        let words = ["1", "3", "5"].map(str::to_owned);
        assert_eq!(alternatives(&words), "1, 3 or 5");
        assert_eq!(alternatives(&words[..1]), "1");
    }
}
