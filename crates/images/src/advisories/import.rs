//! Imports advisories from a file or directory: an OSV ecosystem archive, JSON files, KEV and EPSS files, or an export.

mod expansion;
mod read;

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use vaultyard_durable as durable;

use super::build::{Build, Skipped, TooMany};
use super::merge::merge;
use super::source::Source;
use super::table::{About, Contents, Table, TableError};
use read::{ImportContent, read};

/// The result of an import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Imported {
    /// The sources that were written.
    pub sources: Vec<About>,
    /// The advisories that were skipped.
    pub skipped: Skipped,
}

/// An error importing advisories. The database is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// A file system operation failed.
    #[error("cannot read or write {path}")]
    Io {
        /// The path that could not be accessed.
        path: PathBuf,
        /// The OS error.
        source: io::Error,
    },
    /// The file cannot be read completely.
    #[error("{path} is truncated or damaged ({why}); download it again")]
    Damaged {
        /// The input file.
        path: PathBuf,
        /// A description of the damage.
        why: String,
    },
    /// The content exceeds the size limit.
    #[error("cannot import {path}: its uncompressed size exceeds the limit for advisories")]
    TooLarge {
        /// The input file.
        path: PathBuf,
    },
    /// The input has no supported content.
    #[error(
        "{path} contains no supported advisories; specify an OSV all.zip, a directory or tar archive of OSV JSON \
         files, CISA's known_exploited_vulnerabilities.json, FIRST's epss_scores-….csv.gz, or a Vaultyard export{first}"
    )]
    Nothing {
        /// The input file.
        path: PathBuf,
        /// The reason why the first advisory was skipped.
        first: String,
    },
    /// Another process holds the lock.
    #[error(
        "another process is changing the advisories in {folder}; try again when it has finished"
    )]
    Busy {
        /// The locked database directory.
        folder: PathBuf,
    },
    /// A database file cannot be read or written.
    #[error(transparent)]
    Table(#[from] TableError),
}

impl ImportError {
    pub(super) fn io(path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self::Io { path: path.to_owned(), source }
    }
}

/// The treatment of existing advisories from the same source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Existing {
    /// Existing advisories are retained, unless a new one has the same id.
    Keep,
    /// Existing advisories are deleted.
    Replace,
}

/// Merges the advisories from a file or directory into the database.
///
/// # Errors
/// Fails if the input is unreadable or unsupported, or the database is locked or cannot be written.
pub fn import(folder: &Path, file: &Path, now: Timestamp) -> Result<Imported, ImportError> {
    let _lock = lock(folder)?;
    take(folder, (file, Existing::Keep), None, None, now)
}

/// Imports a file or directory, and deletes all other advisories of the sources in it.
///
/// # Errors
/// Fails if the input is unreadable or unsupported, or the database is locked or cannot be written.
pub fn replace(folder: &Path, file: &Path, now: Timestamp) -> Result<Imported, ImportError> {
    let _lock = lock(folder)?;
    take(folder, (file, Existing::Replace), None, None, now)
}

/// Locks the directory until the returned file is closed.
pub(super) fn lock(folder: &Path) -> Result<File, ImportError> {
    let path = folder.join("lock");
    let io = ImportError::io(&path);
    fs::create_dir_all(folder).map_err(&io)?;
    let file = File::options().create(true).append(true).open(&path).map_err(&io)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(ImportError::Busy { folder: folder.to_owned() }),
        Err(TryLockError::Error(error)) => Err(io(error)),
    }
}

/// Imports a file into a locked directory. If `only` is set, advisories of other sources are ignored.
pub(super) fn take(
    folder: &Path,
    (file, existing): (&Path, Existing),
    only: Option<Source>,
    tag: Option<String>,
    now: Timestamp,
) -> Result<Imported, ImportError> {
    let mut build = Build::default();
    let brought = now.as_second();
    let (contents, skipped) = match read(file, folder, brought, &mut build)? {
        ImportContent::Exported(files) => return restore(folder, files, existing),
        ImportContent::Exploits(contents) => (vec![contents], Skipped::default()),
        ImportContent::Advisories => {
            let skipped = std::mem::take(&mut build.skipped);
            (build.finish(only, skipped.count, brought), skipped)
        }
    };
    let wanted = |it: &Contents| it.count > 0 && only.is_none_or(|only| it.source == only);
    let contents: Vec<_> = contents.into_iter().filter(wanted).collect();
    if contents.is_empty() {
        let first = skipped.first.first();
        let first = first.map_or_else(String::new, |(name, why)| format!(" ({name}: {why})"));
        return Err(ImportError::Nothing { path: file.to_owned(), first });
    }
    let mut sources = Vec::new();
    for mut contents in contents {
        contents.tag.clone_from(&tag);
        sources.push(store(folder, contents, existing)?);
    }
    Ok(Imported { sources, skipped })
}

fn store(folder: &Path, new: Contents, existing: Existing) -> Result<About, TableError> {
    let old = Table::open(&new.source.path(folder));
    let old = old.and_then(|old| {
        old.filter(|_| existing == Existing::Keep).map(Table::into_contents).transpose()
    });
    match old {
        Ok(Some(old)) => merge(old, new).write(folder),
        // An import is how a damaged file is repaired.
        Ok(None) | Err(TableError::Damaged { .. } | TableError::OtherFormat { .. }) => {
            new.write(folder)
        }
        Err(error @ TableError::Io { .. }) => Err(error),
    }
}

/// Imports the files of an export, once all of them are known to be complete.
fn restore(
    folder: &Path,
    files: Vec<(Source, PathBuf)>,
    existing: Existing,
) -> Result<Imported, ImportError> {
    let opened = files.iter().map(|(_, path)| Table::open(path)).collect::<Result<Vec<_>, _>>();
    let sources = opened.map_err(ImportError::from).and_then(|tables| {
        let tables = files.iter().zip(tables).filter_map(|(file, table)| Some((file, table?)));
        let take = |((source, path), table): (&(Source, PathBuf), Table)| {
            let to = source.path(folder);
            if existing == Existing::Keep && to.exists() {
                return Ok(store(folder, table.into_contents()?, existing)?);
            }
            durable::rename(path, &to).map(|()| table.about).map_err(ImportError::io(&to))
        };
        tables.map(take).collect()
    });
    for (_, path) in files {
        // A file that is left is overwritten by the next import.
        let _ = fs::remove_file(path);
    }
    Ok(Imported { sources: sources?, skipped: Skipped::default() })
}

impl From<TooMany> for io::Error {
    fn from(error: TooMany) -> Self {
        Self::new(io::ErrorKind::FileTooLarge, error)
    }
}
