//! Atomic creation of files that are written incrementally, of any size.

use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use crate::{PRIVATE, sync_folder_of, temporary};

/// A file with mode [`PRIVATE`] that gets its name when it is complete. It is removed if it is dropped earlier.
#[derive(Debug)]
pub struct Unnamed {
    file: NamedTempFile,
    path: PathBuf,
}

impl Unnamed {
    /// Creates an empty file in the directory of its final `path`.
    ///
    /// # Errors
    /// Fails if the temporary file cannot be created.
    pub fn beside(path: &Path) -> io::Result<Self> {
        Ok(Self { file: temporary(path, PRIVATE)?, path: path.to_owned() })
    }

    /// Syncs the file and gives it its name. Returns `false`, leaving the other file unchanged, if the name is taken.
    ///
    /// # Errors
    /// Fails if the file cannot be synced or moved into place.
    pub fn create(self) -> io::Result<bool> {
        self.file.as_file().sync_all()?;
        match self.file.persist_noclobber(&self.path) {
            Ok(_) => sync_folder_of(&self.path).map(|()| true),
            Err(refused) if refused.error.kind() == ErrorKind::AlreadyExists => Ok(false),
            Err(refused) => Err(refused.error),
        }
    }
}

impl Write for Unnamed {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}
