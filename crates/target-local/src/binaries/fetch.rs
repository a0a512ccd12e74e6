//! Fetches the server binary. Its package is downloaded with pip, which knows this machine's mirrors and proxies, and
//! is trusted only by its checksum.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;
use std::{fs, io};

use tokio::process::Command;
use vaultyard_durable as durable;
use vaultyard_model::{Software, Version};

use super::known::{self, KnownPackage};
use super::wheel;
pub use super::wheel::WheelError;
use crate::lock::{Lock, LockError};

/// The interval between progress reports.
const PROGRESS_EVERY: Duration = Duration::from_millis(200);

/// The parameters of a download.
#[derive(Debug, Clone, Copy)]
pub struct Fetch<'a> {
    /// The server software to fetch.
    pub software: Software,
    /// The version to fetch.
    pub version: &'a Version,
    /// The architecture, as in `std::env::consts::ARCH`.
    pub architecture: &'a str,
    /// The directory of fetched binaries.
    pub binaries: &'a Path,
    /// The value of `PATH`, to find Python.
    pub search_path: Option<&'a OsStr>,
    /// More arguments for `pip download`, such as another index.
    pub pip_arguments: &'a [OsString],
}

/// The progress of a download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// The bytes received.
    pub bytes: u64,
    /// The total bytes.
    pub of: u64,
}

/// A failed download. Existing binaries are unchanged.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// No checksum is known, so a download could not be verified.
    #[error(
        "cannot fetch {software} {version} for {architecture}: it is not a known version \
         ({known}); use one of those, or set spec.servers.binary to your own binary"
    )]
    Unknown {
        /// The requested software.
        software: Software,
        /// The requested version.
        version: Version,
        /// The machine's CPU architecture.
        architecture: String,
        /// The versions that can be fetched.
        known: String,
    },
    /// There is no Python to run pip with.
    #[error(
        "fetching requires Python 3 with pip, but python3 is not on PATH; install python3 and \
         python3-pip, or put the server binary on PATH"
    )]
    NoPython,
    /// Python has no pip.
    #[error(
        "fetching requires pip, but {} does not have it; install python3-pip, or put the server \
         binary on PATH",
        python.display()
    )]
    NoPip {
        /// The Python interpreter.
        python: PathBuf,
    },
    /// pip failed.
    #[error("pip could not download {package}: {why}")]
    Pip {
        /// The requested package.
        package: String,
        /// The error from pip.
        why: String,
    },
    /// The download failed verification or installation.
    #[error("cannot install the download of {package}")]
    Refused {
        /// The requested package.
        package: String,
        /// The underlying error.
        source: WheelError,
    },
    /// Another process is fetching.
    #[error("another Vaultyard is downloading binaries; try again when it is done")]
    Busy(#[source] LockError),
    /// A file system operation failed.
    #[error("cannot use {}", path.display())]
    Unusable {
        /// The path of the file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
}

/// Downloads, verifies and installs the binary, and returns its path.
///
/// # Errors
/// [`FetchError`] if the version is unknown, pip is missing, or the download or installation fails.
pub async fn fetch(
    what: &Fetch<'_>,
    progress: &mut (dyn FnMut(Progress) + Send),
) -> Result<PathBuf, FetchError> {
    let known = known::package(what.software, what.version, what.architecture)
        .ok_or_else(|| unknown(what))?;
    let python = python(what.search_path).ok_or(FetchError::NoPython)?;
    let workshop = Workshop::open(what.binaries)?;
    let package = format!("{}=={}", known::PACKAGE, known.version);
    let output = download(&python, &package, what.pip_arguments, &workshop, known, progress)
        .await
        .map_err(|source| FetchError::Unusable { path: python.clone(), source })?;
    if !output.status.success() {
        return Err(pip_failure(&output, python, package));
    }
    let wheel = workshop.wheel().ok_or_else(|| FetchError::Pip {
        package: package.clone(),
        why: "it reported success but produced no wheel".to_owned(),
    })?;
    let (version, binaries) = (what.version.clone(), what.binaries.to_owned());
    let installed = tokio::task::spawn_blocking(move || {
        let installed = wheel::install(&wheel, &known, &version, &binaries);
        drop(workshop);
        installed
    });
    match installed.await {
        Ok(installed) => installed.map_err(|source| FetchError::Refused { package, source }),
        Err(error) => Err(FetchError::Pip { package, why: error.to_string() }),
    }
}

fn unknown(what: &Fetch<'_>) -> FetchError {
    let known = known::versions(what.software, what.architecture);
    FetchError::Unknown {
        software: what.software,
        version: what.version.clone(),
        architecture: what.architecture.to_owned(),
        known: if known.is_empty() { "none".to_owned() } else { known.join(", ") },
    }
}

fn python(search_path: Option<&OsStr>) -> Option<PathBuf> {
    let mut folders = search_path.map(std::env::split_paths)?;
    folders.find_map(|folder| Some(folder.join("python3")).filter(|python| python.is_file()))
}

/// A directory for partial downloads, removed on drop. It is locked, so leftovers of a killed process can be deleted.
struct Workshop {
    folder: PathBuf,
    _lock: Lock,
}

impl Workshop {
    fn open(binaries: &Path) -> Result<Self, FetchError> {
        let folder = binaries.join(".fetching");
        let unusable = |path: &Path| {
            let path = path.to_owned();
            move |source| FetchError::Unusable { path, source }
        };
        durable::make_private_folder(binaries).map_err(unusable(binaries))?;
        let lock = match Lock::take(&binaries.join(".lock")) {
            Ok(lock) => lock,
            Err(LockError::Unusable { path, source }) => {
                return Err(FetchError::Unusable { path, source });
            }
            Err(held) => return Err(FetchError::Busy(held)),
        };
        durable::remove_folder(&folder).map_err(unusable(&folder))?;
        durable::make_private_folder(&folder).map_err(unusable(&folder))?;
        let workshop = Self { folder, _lock: lock };
        for path in [workshop.arrived(), workshop.arriving()] {
            durable::make_private_folder(&path).map_err(unusable(&path))?;
        }
        Ok(workshop)
    }

    /// Returns the directory for complete downloads.
    fn arrived(&self) -> PathBuf {
        self.folder.join("arrived")
    }

    /// Returns the directory for partial downloads.
    fn arriving(&self) -> PathBuf {
        self.folder.join("arriving")
    }

    fn wheel(&self) -> Option<PathBuf> {
        let files = fs::read_dir(self.arrived()).ok()?.flatten();
        let mut wheels = files.map(|file| file.path());
        wheels.find(|path| path.extension().is_some_and(|ending| ending == "whl"))
    }
}

impl Drop for Workshop {
    fn drop(&mut self) {
        if let Err(error) = durable::remove_folder(&self.folder) {
            tracing::warn!(%error, folder = %self.folder.display(), "cannot remove the download directory");
        }
    }
}

/// Runs pip with the inherited environment, which configures proxies, indexes and certificates. Its temporary files go
/// into the download directory, where they are measured and cleaned up.
async fn download(
    python: &Path,
    package: &str,
    more: &[OsString],
    workshop: &Workshop,
    known: KnownPackage,
    progress: &mut (dyn FnMut(Progress) + Send),
) -> io::Result<Output> {
    let pip = ["-m", "pip", "--disable-pip-version-check", "--no-input", "download"];
    let options = ["--no-deps", "--only-binary=:all:", "--no-cache-dir", "--progress-bar=off"];
    let running = Command::new(python)
        .args(pip)
        .args(options)
        .args(more)
        .arg("--dest")
        .arg(workshop.arrived())
        .arg(package)
        .env("TMPDIR", workshop.arriving())
        .env("LC_ALL", "C")
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();
    tokio::pin!(running);
    let mut ticks = tokio::time::interval(PROGRESS_EVERY);
    loop {
        tokio::select! {
            output = &mut running => return output,
            _ = ticks.tick() => {
                let bytes = size(&workshop.folder).min(known.bytes);
                progress(Progress { bytes, of: known.bytes });
            }
        }
    }
}

/// Returns the total size of a directory tree whose files may change meanwhile.
fn size(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let sizes = entries.filter_map(|entry| {
        let about = entry.metadata().ok()?;
        Some(if about.is_dir() { size(&entry.path()) } else { about.len() })
    });
    sizes.sum()
}

fn pip_failure(output: &Output, python: PathBuf, package: String) -> FetchError {
    let said = String::from_utf8_lossy(&output.stderr);
    if said.contains("No module named pip") {
        return FetchError::NoPip { python };
    }
    FetchError::Pip { package, why: complaint(&said) }
}

/// Returns pip's first error, which is the most informative. If pip found no version at all, its last warning explains
/// why.
fn complaint(said: &str) -> String {
    let marked = |mark: &'static str| said.lines().filter_map(move |line| line.strip_prefix(mark));
    let last_line = || said.lines().rfind(|line| !line.trim().is_empty());
    let error = marked("ERROR: ").next().or_else(last_line).unwrap_or("it gave no reason");
    match marked("WARNING: ").next_back() {
        Some(warning) if error.contains("(from versions: none)") => {
            format!("{} ({})", error.trim(), warning.trim())
        }
        _ => error.trim().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_error_of_pip_is_shown() {
        let said = "\
ERROR: Could not find a version that satisfies the requirement x==9 (from versions: 1, 2)
ERROR: No matching distribution found for x==9
";
        assert_eq!(
            complaint(said),
            "Could not find a version that satisfies the requirement x==9 (from versions: 1, 2)"
        );
    }

    #[test]
    fn without_a_network_the_warning_gives_the_reason() {
        let said = "\
WARNING: Retrying (Retry(total=0)) after connection broken by 'Connection refused'
ERROR: Could not find a version that satisfies the requirement x==9 (from versions: none)
";
        assert!(complaint(said).ends_with("broken by 'Connection refused')"));
    }

    #[test]
    fn arbitrary_pip_output_is_handled() {
        assert_eq!(complaint("Traceback\n  File\nOSError: no space\n\n"), "OSError: no space");
        assert_eq!(complaint(""), "it gave no reason");
    }
}
