//! The record of generated root tokens that are not known to be revoked. It stores accessors, never tokens.

use std::io;
use std::path::PathBuf;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::record::{self, FORMAT};
use vaultyard_durable::{self as durable, PRIVATE};

/// The record file. Writers must hold the state lock, or run in the process that holds it.
#[derive(Debug, Clone)]
pub struct RootRecord {
    path: PathBuf,
}

/// The root tokens that may be valid.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct RootTokens {
    /// The start of the oldest attempt with an unknown outcome.
    pub begun: Option<Timestamp>,
    /// The generated tokens.
    pub made: Vec<MadeRoot>,
}

/// A root token generated from the shares.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct MadeRoot {
    /// Its accessor.
    pub accessor: String,
    /// When it was generated.
    pub at: Timestamp,
}

#[derive(Serialize, Deserialize)]
struct Document {
    format: u32,
    tokens: RootTokens,
}

/// An attempt whose start has been recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Begun {
    /// Whether no earlier attempt with an unknown outcome was on record.
    alone: bool,
}

impl Begun {
    /// Clears the start time, unless an earlier attempt recorded it.
    fn end(self, tokens: &mut RootTokens) {
        if self.alone {
            tokens.begun = None;
        }
    }
}

impl RootTokens {
    /// Returns whether no token or attempt is on record.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl RootRecord {
    /// Uses the file at `path`, whose directory must exist.
    pub fn new(path: PathBuf) -> Self {
        Self { path }
    }

    /// Returns the root tokens that may be valid.
    ///
    /// # Errors
    /// An I/O error, or `InvalidData` if the file is corrupt.
    pub fn tokens(&self) -> io::Result<RootTokens> {
        let Some(bytes) = durable::read_in_existing_dir(&self.path)? else {
            return Ok(RootTokens::default());
        };
        let document = record::read::<Document>(&bytes).map_err(|wrong| {
            io::Error::new(io::ErrorKind::InvalidData, format!("{} {wrong}", self.path.display()))
        });
        Ok(document?.tokens)
    }

    /// Records the start of an attempt.
    ///
    /// # Errors
    /// Fails if the record cannot be read or written.
    pub fn begin(&self, now: Timestamp) -> io::Result<Begun> {
        let mut begun = Begun { alone: true };
        self.change(|tokens| {
            begun.alone = tokens.begun.is_none();
            tokens.begun = tokens.begun.or(Some(now));
        })?;
        Ok(begun)
    }

    /// Records that the attempt certainly left no token.
    ///
    /// # Errors
    /// Fails if the record cannot be read or written.
    pub fn abandon(&self, begun: Begun) -> io::Result<()> {
        self.change(|tokens| begun.end(tokens))
    }

    /// Records the token that the attempt generated.
    ///
    /// # Errors
    /// Fails if the record cannot be read or written.
    pub fn made(&self, begun: Begun, accessor: &str, now: Timestamp) -> io::Result<()> {
        self.change(|tokens| {
            begun.end(tokens);
            tokens.made.push(MadeRoot { accessor: accessor.to_owned(), at: now });
        })
    }

    /// Records that a token was revoked.
    ///
    /// # Errors
    /// Fails if the record cannot be read or written.
    pub fn revoked(&self, accessor: &str) -> io::Result<()> {
        self.change(|tokens| tokens.made.retain(|made| made.accessor != accessor))
    }

    /// Clears the record after a sweep found no root token, unless it has changed since `known` was read.
    ///
    /// # Errors
    /// Fails if the record cannot be read or written.
    pub fn swept(&self, known: &RootTokens) -> io::Result<()> {
        if self.tokens()? == *known { durable::remove(&self.path) } else { Ok(()) }
    }

    fn change(&self, change: impl FnOnce(&mut RootTokens)) -> io::Result<()> {
        let mut tokens = self.tokens()?;
        change(&mut tokens);
        durable::replace(&self.path, &record::write(&Document { format: FORMAT, tokens })?, PRIVATE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_stays_on_record_until_it_is_revoked() {
        let folder = tempfile::tempdir().unwrap();
        let record = RootRecord::new(folder.path().join("root-tokens.json"));
        assert!(record.tokens().unwrap().is_empty());
        let now = Timestamp::from_second(5).unwrap();
        let begun = record.begin(now).unwrap();
        assert_eq!(record.tokens().unwrap().begun, Some(now));
        record.made(begun, "accessor", now).unwrap();
        let made = MadeRoot { accessor: "accessor".to_owned(), at: now };
        assert_eq!(record.tokens().unwrap(), RootTokens { begun: None, made: vec![made] });
        record.revoked("accessor").unwrap();
        assert!(record.tokens().unwrap().is_empty());
    }

    #[test]
    fn an_attempt_with_an_unknown_outcome_stays_recorded_after_later_ones() {
        let folder = tempfile::tempdir().unwrap();
        let record = RootRecord::new(folder.path().join("root-tokens.json"));
        let at = |second| Timestamp::from_second(second).unwrap();
        record.begin(at(1)).unwrap();
        let second = record.begin(at(2)).unwrap();
        record.abandon(second).unwrap();
        assert_eq!(record.tokens().unwrap().begun, Some(at(1)));
        let third = record.begin(at(3)).unwrap();
        record.made(third, "accessor", at(3)).unwrap();
        assert_eq!(record.tokens().unwrap().begun, Some(at(1)));
    }

    #[test]
    fn a_sweep_removes_only_records_that_existed_when_it_began() {
        let folder = tempfile::tempdir().unwrap();
        let record = RootRecord::new(folder.path().join("root-tokens.json"));
        let now = Timestamp::from_second(5).unwrap();
        let begun = record.begin(now).unwrap();
        let known = record.tokens().unwrap();
        record.made(begun, "accessor", now).unwrap();
        record.swept(&known).unwrap();
        assert_eq!(record.tokens().unwrap().made.len(), 1);
        record.swept(&record.tokens().unwrap()).unwrap();
        assert!(record.tokens().unwrap().is_empty());
    }
}
