//! Stores keys and certificates by name, in a directory or in entries that are read and written as a whole.

mod entries;
mod folder;

use std::fmt;
use std::io;
use std::path::PathBuf;

use zeroize::Zeroizing;

pub use entries::Entries;
pub use folder::Folder;

/// A store of named PEM entries. A name is a plain file name, such as `root.crt`.
pub trait PemStore {
    /// Prepares the store for writing and restricts access to its owner.
    ///
    /// # Errors
    /// Fails if the directory cannot be created or its permissions cannot be set.
    fn prepare(&mut self) -> Result<(), FileError>;

    /// Returns an entry's content, or `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the entry exists but cannot be read.
    fn read(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, FileError>;

    /// Creates or replaces an entry.
    ///
    /// # Errors
    /// Returns [`FileError`], leaving the old entry unchanged.
    fn write(&mut self, name: &str, bytes: &[u8], access: Access) -> Result<(), FileError>;

    /// Writes a key and its certificate, minimizing the time in which a reader can see a mismatched pair.
    ///
    /// # Errors
    /// Returns [`FileError`], leaving both unchanged.
    fn write_pair(
        &mut self,
        key: (&str, &[u8]),
        certificate: (&str, &[u8]),
    ) -> Result<(), FileError>;

    /// Removes an entry, if it exists.
    ///
    /// # Errors
    /// Fails if the entry cannot be removed.
    fn remove(&mut self, name: &str) -> Result<(), FileError>;

    /// Returns an entry's location, for display.
    fn location(&self, name: &str) -> Location;
}

/// The visibility of an entry. Entries stored as a whole are as private as the most private one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Readable only by the owner. Used for keys.
    Private,
    /// Readable by anyone with access to the store. Used for certificates.
    Public,
}

/// Returns the entry name for the certificate of `name`.
pub(crate) fn certificate_name(name: &str) -> String {
    format!("{name}.crt")
}

/// Returns the entry name for the key of `name`.
pub(crate) fn key_name(name: &str) -> String {
    format!("{name}.key")
}

/// The store and name of an entry, for display.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location(Box<StoredAt>);

/// The fields of a location, boxed so that errors with two locations stay small.
#[derive(Debug, Clone, PartialEq, Eq)]
struct StoredAt {
    store: StoreName,
    name: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum StoreName {
    Folder(PathBuf),
    Entries(String),
}

impl Location {
    fn new(store: StoreName, name: &str) -> Self {
        Self(Box::new(StoredAt { store, name: name.to_owned() }))
    }

    /// Returns the entry's name, such as `root.crt`.
    pub fn name(&self) -> &str {
        &self.0.name
    }

    /// Returns the remedy for a missing or damaged CA entry.
    pub(crate) fn remedy(&self) -> String {
        let (restored, put_away) = match &self.0.store {
            StoreName::Folder(path) => {
                (format!("the directory {}", path.display()), "move it away")
            }
            StoreName::Entries(title) => {
                (format!("the {title}"), "save a copy of it elsewhere and delete it")
            }
        };
        format!(
            "restore {restored} from a backup, or {put_away} to create a new CA, whose root must \
             then be distributed to every client"
        )
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0.store {
            StoreName::Folder(path) => path.join(&self.0.name).display().fmt(f),
            StoreName::Entries(title) => write!(f, "{} of the {title}", self.0.name),
        }
    }
}

/// An error accessing a file or directory. In-memory entries never return it.
#[derive(Debug, thiserror::Error)]
#[error("cannot {action} {}", path.display())]
pub struct FileError {
    /// The operation, such as `read` or `write`.
    pub action: &'static str,
    /// The file or directory.
    pub path: PathBuf,
    /// The OS error.
    pub source: io::Error,
}
