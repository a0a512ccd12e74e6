//! Known vulnerabilities, kept on this machine: advisories in the format of OSV (<https://ossf.github.io/osv-schema/>), which
//! vulnerabilities are exploited (CISA's KEV), and how likely that is of the others (FIRST's EPSS).
//!
//! A folder holds one file for each [`Source`]. It is a zip archive with an entry for each package, so a look-up reads a few
//! kilobytes, both ends are checked by sums, and anybody can look into it with `unzip`. A database in which one can also write was
//! not needed: a file is written as a whole and then takes the place of the old one, which whoever reads it keeps.

mod age;
mod build;
mod exploits;
mod export;
mod group;
mod import;
mod matching;
mod merge;
mod opinion;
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
pub use export::export;
pub use import::{ImportError, Imported, import, replace};
pub use matching::Findings;
pub use source::{NoSource, Source};
pub use table::{About, TableError};
pub use update::{Feed, UpdateError, Updated, update, update_from_export};

use table::Table;

/// The advisories of one folder.
#[derive(Debug, Clone)]
pub struct Database {
    folder: PathBuf,
}

impl Database {
    /// Those in this folder. Nothing is read yet.
    pub fn at(folder: &Path) -> Self {
        Self { folder: folder.to_owned() }
    }

    /// What there is, and how old it is.
    ///
    /// # Errors
    /// [`TableError`]: a file cannot be used.
    pub fn sources(&self) -> Result<Vec<About>, TableError> {
        let tables = Source::ALL.into_iter().map(|source| self.table(source));
        let found = tables.filter_map(Result::transpose);
        found.map(|table| table.map(|table| table.about)).collect()
    }

    /// `None`: it was never brought here.
    fn table(&self, source: Source) -> Result<Option<Table>, TableError> {
        Table::open(&source.path(&self.folder))
    }
}
