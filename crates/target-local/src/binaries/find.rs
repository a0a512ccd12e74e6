//! Searches for the server binary, and checks the version of each candidate.

use std::ffi::OsStr;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use tokio::process::Command;
use vaultyard_model::{Software, Version};

/// The timeout for a binary to print its version.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The parameters of a search.
#[derive(Debug, Clone, Copy)]
pub struct Wanted<'a> {
    /// The server software to find.
    pub software: Software,
    /// The exact version.
    pub version: &'a Version,
    /// `spec.servers.binary`. If set, it is the only candidate.
    pub named: Option<&'a Path>,
    /// The directory of fetched binaries.
    pub binaries: &'a Path,
    /// The value of `PATH`.
    pub search_path: Option<&'a OsStr>,
}

/// The result of a search.
#[derive(Debug)]
pub enum SearchResult {
    /// The binary was found.
    Program {
        /// Its path.
        path: PathBuf,
        /// How it was found.
        origin: Origin,
    },
    /// No binary matched.
    Nothing {
        /// The candidates that did not match.
        passed_over: Vec<Unfit>,
    },
}

/// The source of a binary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// The document names it.
    Named,
    /// It was fetched.
    Fetched,
    /// It is on `PATH`.
    SearchPath,
}

/// The reason why a candidate does not match.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    /// It is missing or not executable.
    #[error("cannot execute {}: {why}", path.display())]
    NotExecutable {
        /// The path of the binary.
        path: PathBuf,
        /// The underlying I/O error.
        why: String,
    },
    /// It does not print a recognisable version.
    #[error("{} is not {wanted}: its `version` command printed {said:?}", path.display())]
    Silent {
        /// The path of the binary.
        path: PathBuf,
        /// The expected software.
        wanted: Software,
        /// The first line of its output.
        said: String,
    },
    /// It is other software or another version.
    #[error("{} is {found_software} {found_version}, not {software} {version}", path.display())]
    Other {
        /// The path of the binary.
        path: PathBuf,
        /// The software that it reports.
        found_software: Software,
        /// The version that it reports.
        found_version: Version,
        /// The expected software.
        software: Software,
        /// The expected version.
        version: Version,
    },
}

/// Searches in this order: the document's binary, the fetched one, `PATH`.
///
/// # Errors
/// [`Unfit`] if the document specifies a binary that does not match.
pub async fn find(wanted: &Wanted<'_>) -> Result<SearchResult, Unfit> {
    if let Some(path) = wanted.named {
        ask(path, wanted).await?;
        return Ok(SearchResult::Program { path: path.to_owned(), origin: Origin::Named });
    }
    let fetched = fetched(wanted.binaries, wanted.software, wanted.version);
    let mut candidates = vec![(fetched, Origin::Fetched)];
    let folders = wanted.search_path.map(std::env::split_paths).into_iter().flatten();
    // A relative entry of PATH would mean something else in a server's working directory.
    candidates.extend(
        folders
            .filter(|folder| folder.is_absolute())
            .map(|folder| (folder.join(wanted.software.program()), Origin::SearchPath)),
    );
    let mut passed_over = Vec::new();
    for (path, origin) in candidates.into_iter().filter(|(path, _)| is_executable(path)) {
        match ask(&path, wanted).await {
            Ok(()) => return Ok(SearchResult::Program { path, origin }),
            Err(unfit) => passed_over.push(unfit),
        }
    }
    Ok(SearchResult::Nothing { passed_over })
}

/// Returns the path of a fetched binary.
pub(super) fn fetched(binaries: &Path, software: Software, version: &Version) -> PathBuf {
    binaries.join(version.to_string()).join(software.program())
}

/// Returns whether the file has any execute permission.
pub fn is_executable(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}

async fn ask(path: &Path, wanted: &Wanted<'_>) -> Result<(), Unfit> {
    let not_executable = |why: String| Unfit::NotExecutable { path: path.to_owned(), why };
    let output = tokio::time::timeout(TIMEOUT, version_output(path))
        .await
        .map_err(|_| not_executable(format!("timed out after {} s", TIMEOUT.as_secs())))?
        .map_err(|error| not_executable(error.to_string()))?;
    let said = String::from_utf8_lossy(&output.stdout);
    match parse(&said) {
        Some((software, version)) if software == wanted.software && version == *wanted.version => {
            Ok(())
        }
        Some((found_software, found_version)) => Err(Unfit::Other {
            path: path.to_owned(),
            found_software,
            found_version,
            software: wanted.software,
            version: wanted.version.clone(),
        }),
        None => {
            let errors = String::from_utf8_lossy(&output.stderr);
            let line = said.lines().chain(errors.lines()).next().unwrap_or_default();
            Err(Unfit::Silent {
                path: path.to_owned(),
                wanted: wanted.software,
                said: line.chars().take(120).collect(),
            })
        }
    }
}

/// Runs `version`, retrying while the file is busy. That happens just after it is written, if a child that another
/// thread is spawning holds a copy of the writer's descriptor.
async fn version_output(path: &Path) -> io::Result<Output> {
    loop {
        let output = Command::new(path)
            .arg("version")
            .env_clear()
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output()
            .await;
        match output {
            Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            other => return other,
        }
    }
}

/// Reads `OpenBao v2.7.2 (9e0a…), committed …` and `Vault v1.21.1 (…), built …`.
fn parse(said: &str) -> Option<(Software, Version)> {
    let mut words = said.split_whitespace();
    let software = match words.next()? {
        "OpenBao" => Software::OpenBao,
        "Vault" => Software::Vault,
        _ => return None,
    };
    // Vault prints a comma after the version if it does not know its commit.
    Some((software, Version::new(words.next()?.trim_end_matches(',')).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_of_both_binaries_is_parsed() {
        let version = |text| Version::new(text).unwrap();
        assert_eq!(
            parse("OpenBao v2.7.2 (9e0a0d3c), committed 2026-10-26T20:32:27Z\n"),
            Some((Software::OpenBao, version("2.7.2")))
        );
        assert_eq!(
            parse("Vault v1.21.1 ('2453aac'), built 2025-11-18\n"),
            Some((Software::Vault, version("1.21.1")))
        );
        assert_eq!(
            parse("Vault v1.21.0, built 2025-11-18T13:55:23Z\n"),
            Some((Software::Vault, version("1.21.0")))
        );
        assert_eq!(parse("GNU bash, version 5.2"), None);
        assert_eq!(parse(""), None);
    }

    /// Writes a fake `bao` that always prints `says`.
    fn program(folder: &Path, says: &str) {
        let path = folder.join("bao");
        std::fs::write(&path, format!("#!/bin/sh\necho '{says}'\n")).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    async fn search(
        binaries: &Path,
        path: &str,
        named: Option<&Path>,
    ) -> Result<SearchResult, Unfit> {
        let version = Version::new("2.7.2").unwrap();
        find(&Wanted {
            software: Software::OpenBao,
            version: &version,
            named,
            binaries,
            search_path: Some(OsStr::new(path)),
        })
        .await
    }

    #[tokio::test]
    async fn a_wrong_binary_on_the_path_is_skipped() {
        let folder = tempfile::tempdir().unwrap();
        let (old, new) = (folder.path().join("old"), folder.path().join("new"));
        for path in [&old, &new] {
            std::fs::create_dir(path).unwrap();
        }
        program(&old, "OpenBao v2.6.2 (x)");
        program(&new, "OpenBao v2.7.2 (x)");
        let path = format!("relative:{}:{}", old.display(), new.display());
        let Ok(SearchResult::Program { path, origin }) = search(folder.path(), &path, None).await
        else {
            panic!("not found");
        };
        assert_eq!((path, origin), (new.join("bao"), Origin::SearchPath));
        let only = old.display().to_string();
        let Ok(SearchResult::Nothing { passed_over }) = search(folder.path(), &only, None).await
        else {
            panic!("found");
        };
        let why = passed_over[0].to_string();
        assert!(why.ends_with("old/bao is openbao 2.6.2, not openbao 2.7.2"), "{why}");
    }

    #[tokio::test]
    async fn an_explicitly_specified_binary_must_match() {
        let folder = tempfile::tempdir().unwrap();
        let named = folder.path().join("bao");
        let missing = search(folder.path(), "", Some(&named)).await.unwrap_err();
        assert!(matches!(missing, Unfit::NotExecutable { .. }));
        program(folder.path(), "hello");
        let other = search(folder.path(), "", Some(&named)).await.unwrap_err().to_string();
        assert!(
            other.ends_with(r#"is not openbao: its `version` command printed "hello""#),
            "{other}"
        );
        program(folder.path(), "OpenBao v2.7.2 (x)");
        search(folder.path(), "", Some(&named)).await.unwrap();
    }
}
