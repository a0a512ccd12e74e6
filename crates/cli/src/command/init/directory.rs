//! Creates all files in a directory, or none.

use std::fs::{self, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use vaultyard_runtime::failure::{Failure, Kind, cannot};

use super::files::{File, PASSWORD};

/// Returns the closest ancestor of the directory that exists, and the directory itself, as absolute paths.
pub(super) fn resolve(directory: &Path) -> Result<(PathBuf, PathBuf), Failure> {
    let absolute = std::path::absolute(directory).map_err(cannot("find", directory))?;
    let resolved = absolute.ancestors().find_map(|above| {
        let (existing, rest) = (above.canonicalize().ok()?, absolute.strip_prefix(above).ok()?);
        let root = existing.components().chain(rest.components()).collect();
        Some((existing, root))
    });
    resolved.filter(|(existing, _)| existing.is_dir()).ok_or_else(|| {
        let what = format!("cannot write to {}: it is not a directory", directory.display());
        Failure::text(Kind::BadInput, what).hint("choose another directory")
    })
}

/// Fails if one of the paths exists, even as a dangling symlink.
pub(super) fn refuse_existing<'a>(
    root: &Path,
    paths: impl Iterator<Item = &'a str>,
) -> Result<(), Failure> {
    let existing: Vec<_> = paths.filter(|it| root.join(it).symlink_metadata().is_ok()).collect();
    if existing.is_empty() {
        return Ok(());
    }
    let what =
        format!("cannot write to {}: it already contains {}", root.display(), existing.join(", "));
    Err(Failure::text(Kind::BadInput, what)
        .hint("nothing was written; move these files away, or choose another directory"))
}

/// Creates the files and their directories. After an error, it removes what it has created.
pub(super) fn create(root: &Path, files: &[File]) -> Result<(), Failure> {
    let mut created = Vec::new();
    let result = files.iter().try_for_each(|file| {
        let path = root.join(file.path);
        create_file(&path, file, &mut created).map_err(cannot("create", &path))
    });
    if result.is_err() {
        for path in created.iter().rev() {
            fs::remove_file(path).or_else(|_| fs::remove_dir(path)).ok();
        }
    }
    result
}

fn create_file(path: &Path, file: &File, created: &mut Vec<PathBuf>) -> std::io::Result<()> {
    let missing: Vec<_> = path.ancestors().skip(1).take_while(|it| !it.exists()).collect();
    for directory in missing.into_iter().rev() {
        fs::create_dir(directory)?;
        created.push(directory.to_owned());
    }
    let mode = if [PASSWORD, super::backup::IDENTITY].contains(&file.path) { 0o600 } else { 0o666 };
    let mut new = OpenOptions::new().write(true).create_new(true).mode(mode).open(path)?;
    created.push(path.to_owned());
    new.write_all(file.content.expose())
}
