//! Finds the server binary before anything is written, or fetches it.

use std::path::{Path, PathBuf};

use vaultyard_model::{Cluster, Software, Version};
use vaultyard_runtime::failure::{Advice, Failure, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system;
use vaultyard_target_local::binaries::fetch::{self, Fetch, FetchError};
use vaultyard_target_local::binaries::find::{SearchResult, Wanted, find};
use vaultyard_target_local::binaries::known;

use crate::error::DaemonError;

/// The availability of the server binary.
pub enum Program {
    /// It is installed at this path.
    Here(PathBuf),
    /// It has to be fetched.
    Fetch,
}

/// Looks for the binary. Fails if the document's version is neither installed nor fetchable.
pub async fn look(cluster: &Cluster, binaries: &Path) -> Result<Program, Failure> {
    let servers = &cluster.servers;
    let path = system::search_path();
    let wanted = Wanted {
        software: servers.software,
        version: &servers.version,
        named: servers.binary.as_deref(),
        binaries,
        search_path: Some(&path),
    };
    match find(&wanted).await.map_err(|unfit| DaemonError::WrongBinary(unfit).bad_input())? {
        SearchResult::Program { path, .. } => Ok(Program::Here(path)),
        SearchResult::Nothing { .. } if is_known(servers.software, &servers.version) => {
            Ok(Program::Fetch)
        }
        SearchResult::Nothing { passed_over } => {
            let passed_over = passed_over.iter().map(|unfit| format!("\n       {unfit}"));
            Err(DaemonError::NoProgram {
                software: servers.software,
                version: servers.version.clone(),
                passed_over: passed_over.collect(),
                fetched: known::versions(servers.software, std::env::consts::ARCH),
            }
            .bad_input())
        }
    }
}

fn is_known(software: Software, version: &Version) -> bool {
    known::package(software, version, std::env::consts::ARCH).is_some()
}

/// Fetches a version, reporting progress, and returns its path.
pub async fn fetch(
    software: Software,
    version: &Version,
    binaries: &Path,
    progress: &Progress,
) -> Result<PathBuf, Failure> {
    let path = system::search_path();
    let what = Fetch {
        software,
        version,
        architecture: std::env::consts::ARCH,
        binaries,
        search_path: Some(&path),
        pip_arguments: &[],
    };
    let name = format!("{software} {version}");
    progress.say(format!("  fetching {name}"));
    let mut show = |fetch::Progress { bytes, of }: fetch::Progress| {
        let megabytes = |bytes: u64| bytes / 1_000_000;
        progress.waiting(format!("{name}: {} of {} MB", megabytes(bytes), megabytes(of)));
    };
    let fetched = fetch::fetch(&what, &mut show).await.map_err(|error| match error {
        FetchError::Unknown { .. } => bad_input(error),
        error => failed(error),
    })?;
    progress.done(format!("downloaded {name} and verified its checksum"));
    Ok(fetched)
}
