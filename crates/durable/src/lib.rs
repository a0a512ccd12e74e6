//! Atomic, durable writes of small files. They survive a kill or a power loss, and are on disk when the call returns.
//!
//! A file is written under a temporary name in the same directory, synced and renamed. The directory is then synced
//! too, so that the new name is not lost. A process killed before the rename leaves the temporary file behind, which
//! [`is_temporary_of`] recognises.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::Path;

use tempfile::NamedTempFile;

pub mod checksums;
pub mod growing;
mod unnamed;

pub use unnamed::Unnamed;

/// The owner-only mode for secrets and related files.
pub const PRIVATE: u32 = 0o600;
/// The mode for files that are not secret, such as certificates.
pub const PUBLIC: u32 = 0o644;

/// The suffix of temporary files.
const TEMPORARY: &str = ".new";

/// Creates a directory and any missing parents with mode 0700. Each is synced before the next is created, because a
/// file is only as durable as its path.
///
/// # Errors
/// Fails if a directory cannot be created or synced.
pub fn make_private_folder(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    if let Some(above) = path.parent().filter(|above| !above.as_os_str().is_empty()) {
        make_private_folder(above)?;
    }
    match DirBuilder::new().mode(0o700).create(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists && path.is_dir() => Ok(()),
        Err(error) => Err(error),
        Ok(()) => sync_folder_of(path),
    }
}

/// Creates a file with mode [`PRIVATE`]. Returns `false`, leaving the file unchanged, if it already exists.
///
/// # Errors
/// Fails if the file cannot be written or synced.
pub fn create(path: &Path, bytes: &[u8]) -> io::Result<bool> {
    let mut file = Unnamed::beside(path)?;
    file.write_all(bytes)?;
    file.create()
}

/// Atomically creates or replaces a file with this mode.
///
/// # Errors
/// Fails on an I/O error. The old file is unchanged.
pub fn replace(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    replace_together(&[(path, bytes, mode)])
}

/// Like [`replace`], but skips the write if the file already has this content, so that it works on a full disk.
///
/// # Errors
/// Fails under the same conditions as [`replace`].
pub fn keep(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    match read(path) {
        Ok(Some(present)) if present == bytes => Ok(()),
        _ => replace(path, bytes, mode),
    }
}

/// Replaces related files in one directory, each with its own mode. All are written before the first rename, so a
/// reader sees a mix of old and new files only between the renames.
///
/// # Errors
/// Fails on an I/O error. If one file cannot be written, all are unchanged.
pub fn replace_together(files: &[(&Path, &[u8], u32)]) -> io::Result<()> {
    let staged = files.iter().map(|(path, bytes, mode)| stage(path, bytes, *mode));
    let staged = staged.collect::<io::Result<Vec<_>>>()?;
    for (file, (path, ..)) in staged.into_iter().zip(files) {
        file.persist(path)?;
    }
    files.first().map_or(Ok(()), |(path, ..)| sync_folder_of(path))
}

/// Durably renames a complete file, replacing any file at `to`.
///
/// # Errors
/// Fails if the rename or a sync fails.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_folder_of(to)
}

/// Removes a file if it exists.
///
/// # Errors
/// Fails if the file exists but cannot be removed.
pub fn remove(path: &Path) -> io::Result<()> {
    match absent(fs::remove_file(path))? {
        Some(()) => sync_folder_of(path),
        None => Ok(()),
    }
}

/// Removes a directory and its contents, if it exists.
///
/// # Errors
/// Fails if the directory exists but cannot be removed.
pub fn remove_folder(path: &Path) -> io::Result<()> {
    absent(fs::remove_dir_all(path)).map(drop)
}

/// Reads a file. Returns `None` if it does not exist.
///
/// # Errors
/// Fails if the file exists but cannot be read.
pub fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    absent(fs::read(path))
}

/// Reads a file. Returns `None` if it does not exist, but fails if its directory is missing: the directory was created
/// earlier, so its contents were lost.
///
/// # Errors
/// Fails if the directory is missing or the file cannot be read.
pub fn read_in_existing_dir(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let found = read(path)?;
    match path.parent() {
        Some(folder) if found.is_none() && !folder.is_dir() => Err(io::Error::new(
            ErrorKind::NotFound,
            format!("the directory {} does not exist", folder.display()),
        )),
        _ => Ok(found),
    }
}

/// Maps a `NotFound` error to `None`.
///
/// # Errors
/// Returns any other error unchanged.
pub fn absent<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(found) => Ok(Some(found)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Returns whether `name` is a temporary file for a target whose name starts with `prefix`.
pub fn is_temporary_of(prefix: &str, name: &str) -> bool {
    let inner = name.strip_prefix('.').and_then(|rest| rest.strip_suffix(TEMPORARY));
    inner.is_some_and(|inner| inner.starts_with(prefix))
}

/// Writes and syncs a temporary file, which is removed on drop.
fn stage(path: &Path, bytes: &[u8], mode: u32) -> io::Result<NamedTempFile> {
    let mut file = temporary(path, mode)?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    Ok(file)
}

/// Creates an empty temporary file in the directory of `path`.
fn temporary(path: &Path, mode: u32) -> io::Result<NamedTempFile> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let file = tempfile::Builder::new()
        .prefix(&format!(".{name}."))
        .suffix(TEMPORARY)
        .tempfile_in(folder_of(path))?;
    // Set the mode explicitly, because the umask may clear bits.
    file.as_file().set_permissions(Permissions::from_mode(mode))?;
    Ok(file)
}

fn folder_of(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if !folder.as_os_str().is_empty() => folder,
        _ => Path::new("."),
    }
}

fn sync_folder_of(path: &Path) -> io::Result<()> {
    File::open(folder_of(path))?.sync_all()
}

#[cfg(test)]
mod tests;
