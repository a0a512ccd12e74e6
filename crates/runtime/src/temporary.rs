//! Temporary directories that last for one command.

use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, SystemTime};

use rustix::process::geteuid;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, cannot};
use crate::system;

/// The name prefix of temporary directories.
const PREFIX: &str = "vaultyard.";
/// The age below which a directory may not have been locked yet.
const YOUNG: Duration = Duration::from_secs(60);

/// A directory that is removed on drop. One left by a killed process is removed when the next is created.
pub struct TemporaryFolder {
    folder: TempDir,
    /// The lock that marks it as in use.
    _held: File,
    /// The process that removes it if this one is killed.
    _remover: Option<Child>,
}

impl TemporaryFolder {
    /// Creates a temporary directory.
    ///
    /// # Errors
    /// Fails on a file system error.
    pub fn make() -> Result<Self, Failure> {
        // An empty variable would mean the current directory.
        let place = system::variable("TMPDIR").map_or_else(|| PathBuf::from("/tmp"), PathBuf::from);
        Self::make_in(&place, SystemTime::now())
    }

    fn make_in(place: &Path, now: SystemTime) -> Result<Self, Failure> {
        remove_left(place, now);
        let made = tempfile::Builder::new().prefix(PREFIX).tempdir_in(place).and_then(|folder| {
            let held = File::open(folder.path())?;
            held.lock()?;
            Ok(Self { folder, _held: held, _remover: None })
        });
        let place = place.to_owned();
        made.map_err(|error| RuntimeError::NoTemporaryFolder { place, error }.failed())
    }

    /// Also removes the directory at once if this process is killed. A shell in its own process group waits for the
    /// kernel to close its input. If there is no shell, the next command removes the directory.
    #[must_use]
    pub fn removed_after_kill(self) -> Self {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", r#"read -r line; exec rm -rf -- "$0""#]).arg(self.path());
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        Self { _remover: shell.spawn().ok(), ..self }
    }

    /// Returns its path.
    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Removes it recursively.
    ///
    /// # Errors
    /// Fails on a file system error.
    pub fn remove(self) -> Result<(), Failure> {
        let place = self.path().to_owned();
        self.folder.close().map_err(cannot("remove", place))
    }
}

/// Removes the directories left by this user's killed processes, ignoring errors.
fn remove_left(place: &Path, now: SystemTime) {
    for entry in std::fs::read_dir(place).into_iter().flatten().flatten() {
        let ours = entry.file_name().to_str().is_some_and(|name| name.starts_with(PREFIX));
        let left = || {
            let seen = entry.metadata().ok()?;
            let old = now.duration_since(seen.modified().ok()?).is_ok_and(|age| age >= YOUNG);
            let left = seen.is_dir() && seen.uid() == geteuid().as_raw() && old;
            // Hold the lock during removal, so that two processes do not remove it at once.
            let held = File::open(entry.path()).ok().filter(|_| left)?;
            held.try_lock().ok().map(|()| held)
        };
        if ours && let Some(_held) = left() {
            std::fs::remove_dir_all(entry.path()).ok();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leftovers_of_a_killed_process_are_removed_and_directories_in_use_stay() {
        let place = tempfile::tempdir().unwrap();
        let (now, later) = (SystemTime::now(), SystemTime::now() + YOUNG * 2);
        let in_use = TemporaryFolder::make_in(place.path(), now).unwrap();
        let [left, other] =
            ["vaultyard.left", "another.program"].map(|name| place.path().join(name));
        [&left, &other].iter().for_each(|folder| std::fs::create_dir(folder).unwrap());
        TemporaryFolder::make_in(place.path(), now).unwrap().remove().unwrap();
        assert!(left.exists(), "it may be about to be used");
        TemporaryFolder::make_in(place.path(), later).unwrap().remove().unwrap();
        assert!(!left.exists() && other.exists() && in_use.path().exists());
    }
}
