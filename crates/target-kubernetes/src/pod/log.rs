//! Reads the copy of its log that the server writes for the unsealer.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;

use rustix::fs::{Mode, OFlags};
use vaultyard_render::server_log;

/// The number of bytes read from the end of the log.
const TAIL: u64 = 64 << 10;

/// Returns the last error at the end of the log.
pub fn last_error(path: &Path) -> Option<String> {
    // The server can replace the file, and must not be able to make the unsealer read its own files through a symlink.
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let mut file = File::from(rustix::fs::open(path, flags, Mode::empty()).ok()?);
    let length = file.metadata().ok().filter(std::fs::Metadata::is_file)?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(TAIL))).ok()?;
    let mut tail = Vec::new();
    file.take(TAIL).read_to_end(&mut tail).ok()?;
    server_log::last_error(&String::from_utf8_lossy(&tail))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_in_place_of_the_log_is_not_followed() {
        let directory = tempfile::tempdir().unwrap();
        let (log, link) = (directory.path().join("log"), directory.path().join("link"));
        std::fs::write(&log, r#"{"@level":"error","@message":"failed to audit"}"#).unwrap();
        std::os::unix::fs::symlink(&log, &link).unwrap();
        assert_eq!(last_error(&log).as_deref(), Some("failed to audit"));
        assert_eq!(last_error(&link), None);
    }
}
