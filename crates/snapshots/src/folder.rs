//! The local snapshot directory, with one file per snapshot.

use std::fmt;
use std::fs::File;
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use vaultyard_durable::{self as durable, Unnamed};

use crate::file::{self, FileError, Header};

/// The extension of snapshot files and bucket objects.
pub(crate) const EXTENSION: &str = "snapshot";
/// The format of a snapshot's name, in UTC.
const FORM: &str = "%Y%m%dT%H%M%SZ";
/// The age at which an unfinished file must have been left by a killed process. No snapshot takes this long.
const ABANDONED: Duration = Duration::from_secs(24 * 3600);

/// A snapshot's name: its start time to the second, such as `20261129T225620Z`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Name(String);

impl Name {
    /// Returns the name of a snapshot started at `now`.
    pub fn at(now: Timestamp) -> Self {
        Self(now.strftime(FORM).to_string())
    }

    /// Parses a name. Returns `None` if the text is not a valid snapshot name.
    pub fn parse(text: &str) -> Option<Self> {
        let name = Self(text.to_owned());
        (Self::at(name.time()?) == name).then_some(name)
    }

    /// Returns the start time.
    pub(crate) fn time(&self) -> Option<Timestamp> {
        let time = jiff::civil::DateTime::strptime(FORM, &self.0).ok()?;
        TimeZone::UTC.to_timestamp(time).ok()
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A stored snapshot.
#[derive(Debug)]
pub struct StoredSnapshot {
    /// The snapshot's name.
    pub name: Name,
    /// Its size, in bytes.
    pub bytes: u64,
    /// Its header, not authenticated.
    pub header: Result<Header, FileError>,
    /// When it last passed a restore test.
    pub verified_at: Option<Timestamp>,
    /// Its location, if it is not in the local directory.
    pub elsewhere: Option<String>,
}

/// The local snapshot directory.
#[derive(Debug, Clone)]
pub struct Folder {
    path: PathBuf,
}

impl Folder {
    /// Uses the directory at `path`, which is created with the first snapshot.
    pub fn at(path: PathBuf) -> Self {
        Self { path }
    }

    /// Returns the directory's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Creates the file for a new snapshot.
    ///
    /// # Errors
    /// Fails if the directory or the file cannot be created.
    pub fn begin(&self, name: &Name, now: Timestamp) -> io::Result<Unnamed> {
        durable::make_private_folder(&self.path)?;
        self.tidy(now)?;
        Unnamed::beside(&self.file(name))
    }

    /// Lists the snapshots, oldest first. Other files are ignored.
    ///
    /// # Errors
    /// Fails if the directory cannot be read.
    pub fn list(&self) -> io::Result<Vec<StoredSnapshot>> {
        let mut all = Vec::new();
        for entry in durable::absent(std::fs::read_dir(&self.path))?.into_iter().flatten() {
            let path = entry?.path();
            let stem = path.file_stem().and_then(|stem| stem.to_str());
            let ours = path.extension().is_some_and(|extension| extension == EXTENSION);
            if let (true, Some(name)) = (ours, stem.and_then(Name::parse)) {
                // A snapshot may be removed during the listing.
                let Some(metadata) = durable::absent(std::fs::metadata(&path))? else { continue };
                let bytes = metadata.len();
                let opened = File::open(&path).map_err(FileError::Read).map(BufReader::new);
                let header = opened.and_then(file::open).map(|opened| opened.header().clone());
                let verified_at = self.verified_at(&name)?;
                all.push(StoredSnapshot { name, bytes, header, verified_at, elsewhere: None });
            }
        }
        all.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(all)
    }

    /// Opens a snapshot and returns its file and size, or `None` if it does not exist.
    pub(crate) fn open(&self, name: &Name) -> io::Result<Option<(File, u64)>> {
        let Some(file) = durable::absent(File::open(self.file(name)))? else { return Ok(None) };
        let length = file.metadata()?.len();
        Ok(Some((file, length)))
    }

    /// Creates an anonymous file that is deleted when it is closed.
    pub(crate) fn nameless(&self) -> io::Result<File> {
        durable::make_private_folder(&self.path)?;
        tempfile::tempfile_in(&self.path)
    }

    /// Removes a snapshot and the record of its restore test.
    ///
    /// # Errors
    /// Fails on an I/O error. The call can be repeated.
    pub fn remove(&self, name: &Name) -> io::Result<()> {
        durable::remove(&self.file(name))?;
        durable::remove(&self.proof(name))
    }

    /// Records that a snapshot passed a restore test.
    ///
    /// # Errors
    /// Fails if the record cannot be written.
    pub fn record_verified(&self, name: &Name, at: Timestamp) -> io::Result<()> {
        durable::replace(&self.proof(name), format!("{at}\n").as_bytes(), durable::PRIVATE)
    }

    /// Returns the time of the last restore test. A damaged record counts as none, and the next test replaces it.
    fn verified_at(&self, name: &Name) -> io::Result<Option<Timestamp>> {
        let note = durable::read(&self.proof(name))?;
        let text = note.and_then(|note| String::from_utf8(note).ok());
        Ok(text.and_then(|text| text.trim().parse().ok()))
    }

    fn proof(&self, name: &Name) -> PathBuf {
        self.path.join(format!("{name}.proven"))
    }

    fn file(&self, name: &Name) -> PathBuf {
        self.path.join(format!("{name}.{EXTENSION}"))
    }

    /// Removes abandoned temporary files.
    fn tidy(&self, now: Timestamp) -> io::Result<()> {
        for entry in std::fs::read_dir(&self.path)? {
            let entry = entry?;
            let unfinished =
                entry.file_name().to_str().is_some_and(|name| durable::is_temporary_of("", name));
            let changed = Timestamp::try_from(entry.metadata()?.modified()?).ok();
            let age = changed.and_then(|then| Duration::try_from(now.duration_since(then)).ok());
            if unfinished && age.is_some_and(|age| age > ABANDONED) {
                durable::remove(&entry.path())?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_named_after_its_start_time() {
        let at = "2026-11-29T22:56:20.9Z".parse().unwrap();
        assert_eq!(Name::at(at).to_string(), "20261129T225620Z");
        assert_eq!(Name::parse("20261129T225620Z"), Some(Name::at(at)));
        for wrong in ["", "latest", "20261129T225620", "20261331T225620Z", "../20261129T225620Z"] {
            assert_eq!(Name::parse(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn only_unfinished_files_are_removed_after_a_day() {
        let home = tempfile::tempdir().unwrap();
        let folder = Folder::at(home.path().join("snapshots"));
        let now = Timestamp::now();
        assert!(folder.list().unwrap().is_empty(), "there is no directory yet");
        let name = Name::at(now);
        std::mem::forget(folder.begin(&name, now).unwrap());
        std::fs::write(folder.path().join("notes.txt"), "mine").unwrap();
        let files = || std::fs::read_dir(folder.path()).unwrap().count();
        drop(folder.begin(&name, now).unwrap());
        assert_eq!(files(), 2);
        drop(folder.begin(&name, now + 2 * ABANDONED).unwrap());
        assert_eq!(files(), 1);
        assert!(folder.list().unwrap().is_empty());
        assert!(folder.open(&name).unwrap().is_none());
    }
}
