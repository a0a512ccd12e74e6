//! Scans a standalone binary, outside any image.

use std::io::{self, Read};

use super::file_findings::FileFindings;
use super::{Inventory, file};

/// Lists the dependencies of a binary of `size` bytes, as if it were the only file in an image, at `path`.
///
/// # Errors
/// Fails if the input cannot be read completely.
pub fn read_program(path: &str, size: u64, input: impl Read) -> io::Result<Inventory> {
    // An empty path never matches a package database.
    let FileFindings { mut packages, unread, .. } = file::read("", size, false, input)?;
    for package in &mut packages {
        path.clone_into(&mut package.path);
    }
    packages.sort_unstable();
    packages.dedup();
    let unread = unread.into_iter().map(|why| (path.to_owned(), why)).collect();
    Ok(Inventory { packages, unread, ..Inventory::default() })
}
