//! Records the checksum of a file next to it, so that readers need not hash the file.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

const SUFFIX: &str = ".sha256";

/// Records the checksum of the file with this name in `folder`.
///
/// # Errors
/// Fails if the record cannot be written.
pub fn record(folder: &Path, name: &str, checksum: &str) -> io::Result<()> {
    crate::replace(&folder.join(format!("{name}{SUFFIX}")), checksum.as_bytes(), crate::PRIVATE)
}

/// Returns the readable checksums in `folder`, by file name.
pub fn recorded(folder: &Path) -> BTreeMap<String, String> {
    let read = |entry: std::fs::DirEntry| {
        let name = entry.file_name().to_str()?.strip_suffix(SUFFIX)?.to_owned();
        Some((name, std::fs::read_to_string(entry.path()).ok()?))
    };
    std::fs::read_dir(folder).into_iter().flatten().flatten().filter_map(read).collect()
}
