//! Records the release that a server was last started with, and later reloads. The record is stored with the server's
//! files, so that a restart uses the same release. Only a rollout changes the version or non-reloadable settings.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use vaultyard_durable as durable;
use vaultyard_model::Version;
use vaultyard_model::port::rollout::Stale;
use vaultyard_render::server_configuration::{plugin_files, takes_no_restart};

/// A binary and its configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Release {
    /// The version of the binary.
    pub version: Version,
    /// The path of the binary.
    pub program: PathBuf,
    /// The server configuration, as JSON.
    pub configuration: String,
    /// Its environment variables.
    pub environment: BTreeMap<String, String>,
}

/// Why a record cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum ReleaseError {
    /// A file system operation failed.
    #[error("cannot use {}", path.display())]
    Unusable {
        /// The path of the file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The record cannot be parsed.
    #[error(
        "{} is damaged: {why}; restore it from a backup, or remove it while every server runs the version \
         in the document",
        path.display()
    )]
    Damaged {
        /// The path of the file.
        path: PathBuf,
        /// The parse error.
        why: String,
    },
}

/// The release that a server was last started with, including configuration reloaded since.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The server's binary and configuration.
    pub release: Release,
    /// Whether the server was seen unsealed with this release.
    pub ran: bool,
    /// The previous version, if it differed.
    pub before: Option<Version>,
}

#[derive(Serialize, Deserialize)]
struct ReleaseFile {
    version: String,
    program: PathBuf,
    configuration: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    environment: BTreeMap<String, String>,
    #[serde(default)]
    ran: bool,
    before: Option<String>,
}

impl Record {
    /// Reads the record at this path, if there is one.
    ///
    /// # Errors
    /// [`ReleaseError`] if the file cannot be read or parsed.
    pub fn read(path: &Path) -> Result<Option<Self>, ReleaseError> {
        let bytes = durable::read(path).map_err(|source| unusable(path, source))?;
        let damaged = |why: String| ReleaseError::Damaged { path: path.to_owned(), why };
        let Some(bytes) = bytes else { return Ok(None) };
        let ReleaseFile { version, program, configuration, environment, ran, before } =
            serde_json::from_slice(&bytes).map_err(|error| damaged(error.to_string()))?;
        let read =
            |text: &str| Version::new(text).map_err(|error| damaged(format!("{text:?} {error}")));
        let version = read(&version)?;
        let before = before.as_deref().map(read).transpose()?;
        let release = Release { version, program, configuration, environment };
        Ok(Some(Self { release, ran, before }))
    }

    /// Returns the record of a server that starts with `release`, given its previous record.
    pub fn started_as(before: Option<Self>, release: Release) -> Self {
        let Some(earlier) = before else { return Self { release, ran: false, before: None } };
        let same_version = earlier.release.version == release.version;
        Self {
            ran: earlier.ran && earlier.release.takes_no_restart(&release),
            before: match (same_version, earlier.ran) {
                (false, true) => Some(earlier.release.version),
                _ => earlier.before,
            },
            release,
        }
    }

    /// Writes the record unless it is unchanged, so that a full disk does not prevent a restart.
    ///
    /// # Errors
    /// [`ReleaseError::Unusable`] if the file cannot be written.
    pub fn keep(&self, path: &Path) -> Result<(), ReleaseError> {
        let written = ReleaseFile {
            version: self.release.version.to_string(),
            program: self.release.program.clone(),
            configuration: self.release.configuration.clone(),
            environment: self.release.environment.clone(),
            ran: self.ran,
            before: self.before.as_ref().map(Version::to_string),
        };
        let bytes = serde_json::to_vec_pretty(&written).map_err(io::Error::other);
        bytes
            .and_then(|bytes| durable::keep(path, &bytes, durable::PRIVATE))
            .map_err(|source| unusable(path, source))
    }

    /// Returns why the server needs a restart to match `declared`, if it does. The binary's path does not count. A
    /// version that was never unsealed has written nothing, so returning to the previous one is not a version change.
    pub fn stale(&self, declared: &Release) -> Option<Stale> {
        if self.release.takes_no_restart(declared) {
            return None;
        }
        let untouched = !self.ran && self.before.as_ref() == Some(&declared.version);
        match self.release.version == declared.version || untouched {
            true => Some(Stale::Configuration),
            false => Some(Stale::Version),
        }
    }
}

impl Release {
    /// Returns the files of its plugins.
    pub fn plugins(&self) -> Vec<String> {
        plugin_files(&self.configuration)
    }

    /// Returns whether a server can move from this release to `other` without a restart.
    pub(crate) fn takes_no_restart(&self, other: &Self) -> bool {
        (&self.version, &self.environment) == (&other.version, &other.environment)
            && takes_no_restart(&self.configuration, &other.configuration)
    }
}

fn unusable(path: &Path, source: io::Error) -> ReleaseError {
    ReleaseError::Unusable { path: path.to_owned(), source }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn release(version: &str, configuration: &str) -> Release {
        Release {
            version: Version::new(version).unwrap(),
            program: "/programs/bao".into(),
            configuration: configuration.to_owned(),
            environment: BTreeMap::new(),
        }
    }

    fn record(version: &str, configuration: &str) -> Record {
        Record::started_as(None, release(version, configuration))
    }

    #[test]
    fn a_stored_release_round_trips_and_a_damaged_one_reports_a_remedy() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("release.json");
        assert_eq!(Record::read(&path).unwrap(), None);
        let old = Record { ran: true, ..record("2.7.1", "{}") };
        let record = Record::started_as(Some(old), release("2.7.2", "{}"));
        record.keep(&path).unwrap();
        assert_eq!(Record::read(&path).unwrap().as_ref(), Some(&record));
        std::fs::write(&path, "{").unwrap();
        let damaged = Record::read(&path).unwrap_err().to_string();
        assert!(damaged.contains("restore it from a backup"), "{damaged}");
        record.keep(&path).unwrap();
        assert_eq!(Record::read(&path).unwrap(), Some(record));
    }

    #[test]
    fn a_release_is_stale_in_its_version_or_else_in_its_configuration() {
        let declared = release("2.7.2", "{}");
        let elsewhere = Release { program: "/other/bao".into(), ..declared.clone() };
        assert_eq!(Record::started_as(None, elsewhere).stale(&declared), None);
        assert_eq!(record("2.7.2", "{1}").stale(&declared), Some(Stale::Configuration));
        let mut told = declared.clone();
        told.environment.insert("HTTPS_PROXY".to_owned(), "https://out.example".to_owned());
        assert_eq!(Record::started_as(None, told).stale(&declared), Some(Stale::Configuration));
        assert_eq!(record("2.7.1", "{}").stale(&declared), Some(Stale::Version));
        assert_eq!(record("2.7.1", "{1}").stale(&declared), Some(Stale::Version));
    }

    #[test]
    fn a_version_that_never_ran_is_rolled_back_like_a_configuration() {
        let old = Record { ran: true, ..record("2.7.1", "{}") };
        let broken = Record::started_as(Some(old.clone()), release("2.7.2", "{}"));
        assert_eq!(broken.stale(&release("2.7.1", "{}")), Some(Stale::Configuration));
        // Its configuration was changed meanwhile, and it still does not run.
        let again = Record::started_as(Some(broken.clone()), release("2.7.2", "{1}"));
        assert_eq!(again.stale(&release("2.7.1", "{}")), Some(Stale::Configuration));
        assert_eq!(again.stale(&release("2.7.0", "{}")), Some(Stale::Version));
        let ran = Record { ran: true, ..broken };
        assert_eq!(ran.stale(&release("2.7.1", "{}")), Some(Stale::Version));
        assert!(Record::started_as(Some(ran.clone()), release("2.7.2", "{}")).ran);
        assert_eq!(Record::started_as(Some(old), release("2.7.1", "{1}")).before, None);
    }
}
