//! Reads the files that a document names, and checks their content before anything uses it.

pub mod check;

use std::io::{self, Read};
use std::path::Path;

use vaultyard_certificates::supplied::{LARGEST_FILE, SuppliedFile};
use vaultyard_keys::encryption::read_private;
use zeroize::Zeroizing;

use crate::failure::{Failure, Kind, bad_input};

/// Reads a file with certificates. It stops one byte past the limit, which parsers then report.
pub fn read(path: &Path) -> Result<SuppliedFile, Failure> {
    let size = regular_file(path)?.min(LARGEST_FILE as u64) + 1;
    let mut content = Zeroizing::new(Vec::with_capacity(usize::try_from(size).unwrap_or_default()));
    let read = std::fs::File::open(path)
        .and_then(|file| file.take(LARGEST_FILE as u64 + 1).read_to_end(&mut content));
    read.map_err(|error| unreadable(path, error))?;
    Ok(SuppliedFile { name: path.display().to_string(), content })
}

/// Reads a file that must not be world-readable.
pub fn read_secret(path: &Path) -> Result<SuppliedFile, Failure> {
    if regular_file(path)? > LARGEST_FILE as u64 {
        return Err(unreadable(path, "it is larger than the limit of 1 MiB"));
    }
    let content = read_private(path).map_err(bad_input)?;
    Ok(SuppliedFile { name: path.display().to_string(), content })
}

/// Returns the size of a file. Anything but a regular file is refused, because opening a pipe would block.
fn regular_file(path: &Path) -> Result<u64, Failure> {
    let metadata = path.metadata().map_err(|error: io::Error| unreadable(path, error))?;
    let size = metadata.is_file().then_some(metadata.len());
    size.ok_or_else(|| unreadable(path, "it is not a regular file"))
}

fn unreadable(path: &Path, why: impl std::fmt::Display) -> Failure {
    Failure::text(Kind::BadInput, format!("cannot read {}: {why}", path.display()))
}
