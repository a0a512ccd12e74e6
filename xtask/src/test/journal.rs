//! Records the tests that have passed on the present sources, so that a run can be resumed.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::cache;
use crate::shell::{self, fault};

/// A file with the checksum of the sources, and then one test name per line.
pub(super) struct Journal {
    file: File,
    passed: BTreeSet<String>,
}

impl Journal {
    pub(super) fn open(name: &str) -> Result<Self, String> {
        Self::at(&path(name), &sources()?)
    }

    pub(super) fn empty(name: &str) -> Result<Self, String> {
        Self::remove(name).and_then(|()| Self::open(name))
    }

    pub(super) fn remove(name: &str) -> Result<(), String> {
        shell::remove(&path(name))
    }

    pub(super) fn at(path: &Path, sources: &str) -> Result<Self, String> {
        let (text, header) = (fs::read_to_string(path).unwrap_or_default(), format!("{sources}\n"));
        let names = text.strip_prefix(&header);
        if names.is_none() {
            shell::write(path, &header)?;
        }
        let file = File::options().append(true).open(path).map_err(|error| fault(path, &error))?;
        Ok(Self { file, passed: names.unwrap_or_default().lines().map(str::to_owned).collect() })
    }

    pub(super) fn has_passed(&self, test: &str) -> bool {
        self.passed.contains(test)
    }

    pub(super) fn record(&mut self, test: &str) -> Result<(), String> {
        let written = self.file.write_all(format!("{test}\n").as_bytes());
        written.map_err(|error| format!("cannot record the result of {test}: {error}"))
    }
}

fn path(name: &str) -> PathBuf {
    shell::root().join("target/test-journals").join(name)
}

/// Returns a checksum of all files that Git does not ignore.
fn sources() -> Result<String, String> {
    let mut git = Command::new("git");
    git.current_dir(shell::root()).args([
        "ls-files",
        "-z",
        "--cached",
        "--others",
        "--exclude-standard",
    ]);
    let names = String::from_utf8_lossy(&shell::output(&mut git)?).into_owned();
    let file = |name: &str| Some([name.into(), fs::read(shell::root().join(name)).ok()?]);
    Ok(cache::key(BTreeSet::from_iter(names.split('\0')).into_iter().filter_map(file).flatten()))
}
