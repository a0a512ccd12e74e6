//! The local vulnerability database: OSV advisories (<https://ossf.github.io/osv-schema/>), known exploited
//! vulnerabilities (CISA's KEV), and exploit probabilities (FIRST's EPSS).
//!
//! A directory holds one file for each [`Source`]. Each is a zip archive with one entry for each package, so a lookup
//! reads a few kilobytes, names and contents are checksummed, and `unzip` can inspect it. No writable database is
//! needed: a file is written as a whole and replaces the old one atomically, without affecting open readers.

mod age;
mod build;
mod built_in;
mod exploits;
mod export;
mod group;
mod import;
mod matching;
mod merge;
mod missing_severity;
mod openbao;
mod osv;
mod range;
mod reach;
mod record;
mod severity;
mod source;
mod table;
#[cfg(test)]
mod tests;
mod update;

use std::path::{Path, PathBuf};

pub use build::Skipped;
pub use built_in::BuiltInAdvisory;
pub use export::export;
pub use import::{ImportError, Imported, import, replace};
pub use matching::Findings;
pub use source::{NoSource, Source};
pub use table::{About, TableError};
pub use update::{Feed, UpdateError, Updated, update, update_from_export};

use table::Table;

/// The advisories in one directory.
#[derive(Debug, Clone)]
pub struct Database {
    folder: PathBuf,
}

impl Database {
    /// Refers to the database in this directory, without reading it.
    pub fn at(folder: &Path) -> Self {
        Self { folder: folder.to_owned() }
    }

    /// Returns the metadata of each available source, including its age.
    ///
    /// # Errors
    /// Returns [`TableError`] if a file cannot be used.
    pub fn sources(&self) -> Result<Vec<About>, TableError> {
        let tables = Source::ALL.into_iter().map(|source| self.table(source));
        let found = tables.filter_map(Result::transpose);
        found.map(|table| table.map(|table| table.about)).collect()
    }

    /// Returns the sources that an update fetches unless others are named: KEV, and every source that is stored or
    /// whose first download has failed. If none of them has advisories, adds [`Source::DEFAULT`].
    pub fn sources_to_update(&self) -> Vec<Source> {
        let is_known =
            |it: &Source| it.path(&self.folder).exists() || it.pending(&self.folder).exists();
        let is_new = !Source::ALL.iter().any(|it| it.is_of_osv() && is_known(it));
        let is_wanted = |it: &Source| {
            *it == Source::Exploited || is_known(it) || (is_new && Source::DEFAULT.contains(it))
        };
        Source::ALL.into_iter().filter(is_wanted).collect()
    }

    /// Opens a source's file. Returns `None` if it was never fetched or imported.
    fn table(&self, source: Source) -> Result<Option<Table>, TableError> {
        Table::open(&source.path(&self.folder))
    }
}
