//! Rotates log files that another process writes. A file that is too large is renamed, and the writer then reopens the
//! path. No line is lost, because the writer keeps using the renamed file until then.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::{absent, remove};

/// When to rotate a file, and how many rotated files to keep.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limit {
    /// The size above which a file is rotated, in bytes.
    pub bytes: u64,
    /// The number of rotated files to keep.
    pub keep: u32,
}

/// Rotates the file if it is too large: `audit.log` becomes `audit.log.1`, which becomes `audit.log.2` and so on, and
/// the oldest is dropped. Returns whether the writer must reopen the file, which is also the case if it has not done so
/// since the last rotation.
///
/// # Errors
/// Fails on an I/O error. The writer keeps using its current file.
pub fn set_aside(path: &Path, limit: Limit) -> io::Result<bool> {
    match length(path)? {
        Some(length) if length > limit.bytes => {}
        Some(_) => return Ok(false),
        None => return beside(path, 1).try_exists(),
    }
    // These remain from a higher limit.
    for number in limit.keep + 1.. {
        if absent(std::fs::remove_file(beside(path, number)))?.is_none() {
            break;
        }
    }
    for number in (1..limit.keep).rev() {
        absent(std::fs::rename(beside(path, number), beside(path, number + 1)))?;
    }
    if limit.keep == 0 { remove(path) } else { std::fs::rename(path, beside(path, 1)) }?;
    Ok(true)
}

/// Returns whether the process still writes to this file although it was deleted, or renamed as logrotate does.
pub fn is_detached(path: &Path, writer: u32) -> bool {
    let inode = |path: &Path| std::fs::metadata(path).ok().map(|file| file.ino());
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    let is_named =
        |link: PathBuf| link.file_name().is_some_and(|it| it.as_encoded_bytes().starts_with(name));
    let open = std::fs::read_dir(format!("/proc/{writer}/fd")).into_iter().flatten().flatten();
    let logs = open.map(|it| it.path()).filter(|it| it.read_link().is_ok_and(is_named));
    logs.filter_map(|it| inode(&it)).any(|written| Some(written) != inode(path))
}

/// Returns a reader over the last rotated file followed by the current one, which may be nearly empty.
///
/// # Errors
/// Fails on an I/O error. A missing file counts as empty.
pub fn recent(path: &Path) -> io::Result<impl Read + use<>> {
    let open = |path: &Path| -> io::Result<Box<dyn Read>> {
        Ok(match absent(File::open(path))? {
            Some(file) => Box::new(file),
            None => Box::new(io::empty()),
        })
    };
    Ok(open(&beside(path, 1))?.chain(open(path)?))
}

/// Returns the size of a file in bytes, or `None` if it does not exist.
fn length(path: &Path) -> io::Result<Option<u64>> {
    Ok(absent(std::fs::metadata(path))?.map(|file| file.len()))
}

/// Returns the path of the rotated file with this number.
pub fn beside(path: &Path, number: u32) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{number}"));
    PathBuf::from(name)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const LIMIT: Limit = Limit { bytes: 3, keep: 3 };

    #[test]
    fn the_oldest_rotated_file_is_deleted() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log");
        for text in ["aaaa", "bbbb", "cccc", "dddd"] {
            fs::write(&path, text).unwrap();
            assert!(set_aside(&path, LIMIT).unwrap());
        }
        let kept = |number| fs::read_to_string(beside(&path, number));
        assert_eq!(kept(1).unwrap(), "dddd");
        assert_eq!(kept(3).unwrap(), "bbbb");
        assert!(kept(4).is_err());
        fs::write(&path, "eeee").unwrap();
        assert!(set_aside(&path, Limit { keep: 1, ..LIMIT }).unwrap());
        assert!(kept(1).unwrap() == "eeee" && kept(2).is_err() && kept(3).is_err());
    }

    #[test]
    fn a_writer_is_detached_from_a_renamed_or_deleted_file_until_it_reopens_it() {
        let folder = tempfile::tempdir().unwrap();
        let (path, own) = (folder.path().join("detached.log"), std::process::id());
        let renamed = folder.path().join("detached.log-20270101");
        let writer = File::create(&path).unwrap();
        assert!(!is_detached(&path, own));
        fs::rename(&path, &renamed).unwrap();
        fs::write(&path, "").unwrap();
        assert!(is_detached(&path, own));
        drop(writer);
        let _writer = File::create(&path).unwrap();
        assert!(!is_detached(&path, own));
        fs::remove_file(&path).unwrap();
        assert!(is_detached(&path, own));
    }

    #[test]
    fn a_failed_notification_is_retried_and_a_small_file_is_not_rotated() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log");
        assert!(!set_aside(&path, LIMIT).unwrap(), "there never was one");
        fs::write(&path, "aaa").unwrap();
        assert!(!set_aside(&path, LIMIT).unwrap());
        fs::write(&path, "aaaa").unwrap();
        assert!(set_aside(&path, LIMIT).unwrap());
        assert!(set_aside(&path, LIMIT).unwrap(), "the writer has not reopened it");
        assert_eq!(fs::read_to_string(beside(&path, 1)).unwrap(), "aaaa");
    }
}
