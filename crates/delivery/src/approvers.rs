//! The approvers file, in the allowed signers format of git and `ssh-keygen -Y verify`.
//!
//! Each line names a person and one of their keys; ssh-keygen(1) describes it in its section ALLOWED SIGNERS:
//!
//! ```text
//! ann@example.com ssh-ed25519 AAAA...
//! bob@example.com,robert valid-before="20270101Z" ssh-rsa AAAA... Bob's laptop
//! ```
//!
//! Parsing follows OpenSSH, with these differences. A time without `Z` is UTC, not local time. An impossible date is an
//! error. Names are case-insensitive. Certificate authorities are rejected. A key whose line has only patterns such as
//! `*@example.com` approves nothing, because it identifies no person.

mod author;
mod fault;
mod line;
mod patterns;

use std::collections::HashMap;

use jiff::Timestamp;
use ssh_key::public::KeyData;

pub use fault::{LineError, LineFault};
use line::Line;
use patterns::Patterns;

/// The maximum file size, enough for 300 approvers with the largest common keys.
pub const MOST_BYTES: usize = 256 * 1024;

/// The approvers' keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approvers {
    keys: Vec<Approver>,
}

/// One line of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Approver {
    /// The line number, starting at 1.
    pub(crate) line: usize,
    /// The principals that are not patterns.
    pub(crate) names: Vec<String>,
    /// The index of the key's owner, shared by all their keys.
    pub(crate) person: usize,
    /// The principal patterns, in lowercase.
    patterns: Patterns,
    namespaces: Option<Patterns>,
    valid_after: Option<Timestamp>,
    valid_before: Option<Timestamp>,
    key: KeyData,
}

/// An invalid approvers file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApproversError {
    /// The file exceeds the size limit.
    #[error("the approvers file has {bytes} bytes; at most {MOST_BYTES} are allowed")]
    TooLong {
        /// The actual size, in bytes.
        bytes: usize,
    },
    /// One or more lines are invalid.
    #[error("the approvers file is invalid at {}", list(.0))]
    Lines(Vec<LineError>),
}

fn list(faults: &[LineError]) -> String {
    faults.iter().map(LineError::to_string).collect::<Vec<_>>().join("\n       and ")
}

impl Approvers {
    /// Parses an approvers file.
    ///
    /// # Errors
    /// Fails if the file is too large or has invalid lines. The error lists all of them.
    pub fn read(text: &str) -> Result<Self, ApproversError> {
        if text.len() > MOST_BYTES {
            return Err(ApproversError::TooLong { bytes: text.len() });
        }
        let (mut keys, mut faults) = (Vec::new(), Vec::new());
        for (line, content) in (1..).zip(text.lines()) {
            let content = content.trim_start_matches([' ', '\t']).trim_end();
            if content.is_empty() || content.starts_with('#') {
                continue;
            }
            match line::read(content) {
                Ok(read) => keys.push(Approver::new(line, read)),
                Err(found) => faults.extend(found.into_iter().map(|what| LineError { line, what })),
            }
        }
        if !faults.is_empty() {
            return Err(ApproversError::Lines(faults));
        }
        number_persons(&mut keys);
        Ok(Self { keys })
    }

    /// Returns the first name listed for this key.
    #[must_use]
    pub fn name_of(&self, key: &KeyData) -> Option<&str> {
        self.lines_of(key).find_map(|it| it.names.first()).map(String::as_str)
    }

    /// Returns all entries.
    pub(crate) fn lines(&self) -> impl Iterator<Item = &Approver> {
        self.keys.iter()
    }

    /// Returns the lines with this key. They all belong to one person.
    pub(crate) fn lines_of(&self, key: &KeyData) -> impl Iterator<Item = &Approver> {
        self.keys.iter().filter(move |it| it.key == *key)
    }
}

impl Approver {
    fn new(line: usize, read: Line) -> Self {
        let Line { principals, namespaces, valid_after, valid_before, key } = read;
        let patterns = Patterns::new(&principals.to_lowercase());
        let written = Patterns::new(&principals);
        let is_meant = |name: &&str| patterns.match_text(&name.to_lowercase());
        let names = written.texts().filter(is_meant).map(str::to_owned).collect();
        Self { line, names, person: 0, patterns, namespaces, valid_after, valid_before, key }
    }

    /// Returns whether the key may sign as this principal.
    pub(crate) fn is_of(&self, name: &str) -> bool {
        self.patterns.match_text(&name.to_lowercase())
    }

    /// Returns whether this approver is the author, in any form in which Git or a CI system writes the name.
    pub(crate) fn is_author(&self, written: &str) -> bool {
        let author = author::Name::new(written);
        self.is_of(written)
            || author.address.as_deref().is_some_and(|address| self.is_of(address))
            || self.names.iter().any(|name| author.is(&author::Name::new(name)))
    }

    /// Returns whether the key may sign in this namespace.
    pub(crate) fn is_for(&self, namespace: &str) -> bool {
        self.namespaces.as_ref().is_none_or(|it| it.match_text(namespace))
    }

    /// Returns whether the key's validity period has started by this time.
    pub(crate) fn has_begun(&self, at: Timestamp) -> bool {
        self.valid_after.is_none_or(|begin| begin <= at)
    }

    /// Returns the last moment at which the key is valid, if it expires.
    pub(crate) fn valid_before(&self) -> Option<Timestamp> {
        self.valid_before
    }

    /// Returns whether the key has not expired at this time.
    pub(crate) fn has_not_ended(&self, at: Timestamp) -> bool {
        self.valid_before.is_none_or(|end| at <= end)
    }
}

/// Groups lines into people: lines that share a key or a name, directly or transitively, belong to the same person.
fn number_persons(keys: &mut [Approver]) {
    let mut parents: Vec<usize> = (0..keys.len()).collect();
    let (mut by_key, mut by_name) = (HashMap::new(), HashMap::new());
    for (at, approver) in keys.iter().enumerate() {
        join(&mut parents, at, *by_key.entry(&approver.key).or_insert(at));
        for name in &approver.names {
            join(&mut parents, at, *by_name.entry(name.to_lowercase()).or_insert(at));
        }
    }
    let persons: Vec<usize> = (0..parents.len()).map(|at| first_of(&mut parents, at)).collect();
    for (approver, person) in keys.iter_mut().zip(persons) {
        approver.person = person;
    }
}

/// Returns the first line of the person to whom the line `at` belongs.
fn first_of(parents: &mut [usize], mut at: usize) -> usize {
    while parents[at] != at {
        // Path compression.
        parents[at] = parents[parents[at]];
        at = parents[at];
    }
    at
}

fn join(parents: &mut [usize], one: usize, other: usize) {
    let (one, other) = (first_of(parents, one), first_of(parents, other));
    parents[one.max(other)] = one.min(other);
}

#[cfg(test)]
mod tests;
