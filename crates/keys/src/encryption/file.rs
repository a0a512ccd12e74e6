//! Reads secrets from externally managed files.

use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

/// Why a secret file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// The file cannot be read.
    #[error("{}: {error}", path.display())]
    File {
        /// The path of the file.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// The file is world-readable.
    #[error("{} is world-readable (mode {mode:03o}); if the secret has not leaked, run `chmod o-rwx` on it", path.display())]
    Open {
        /// The path of the file.
        path: PathBuf,
        /// Its permissions.
        mode: u32,
    },
}

impl FileError {
    /// Returns whether the error may be transient, as when the file is being replaced.
    pub(crate) fn passes(&self) -> bool {
        matches!(self, Self::File { error, .. } if error.kind() == io::ErrorKind::NotFound)
    }
}

/// Reads a file that may be world-readable, such as a short-lived Kubernetes token.
pub(crate) fn read(path: &Path) -> Result<Zeroizing<Vec<u8>>, FileError> {
    let read = std::fs::read(path).map(Zeroizing::new);
    read.map_err(|error| FileError::File { path: path.to_owned(), error })
}

/// Reads a file that must not be world-readable. Group access is allowed, because pods mount Secrets that way.
///
/// # Errors
/// [`FileError`] if the file cannot be read or is world-readable.
pub fn read_private(path: &Path) -> Result<Zeroizing<Vec<u8>>, FileError> {
    let metadata = path.metadata();
    let metadata = metadata.map_err(|error| FileError::File { path: path.to_owned(), error })?;
    let mode = metadata.permissions().mode() & 0o777;
    if mode & 0o007 != 0 {
        return Err(FileError::Open { path: path.to_owned(), mode });
    }
    read(path)
}
