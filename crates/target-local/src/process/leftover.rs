//! Servers that outlived a killed Vaultyard. The kernel normally kills them with it, but not if the binary has file
//! capabilities or runs as another user.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use vaultyard_durable as durable;

use super::ARGUMENTS;
use super::identity::Identity;
use crate::Paths;
use crate::state::paths::ServerFolder;

/// An unsupervised running server of this state directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leftover {
    /// Its process.
    pub identity: Identity,
    /// Its directory.
    pub folder: PathBuf,
}

/// Finds leftover servers by their process records, and by scanning all processes for those without one. Includes
/// servers that are not declared. The caller must hold the state directory's lock.
///
/// # Errors
/// Fails on a file system error. Records that cannot be parsed are skipped.
pub fn leftovers(paths: &Paths) -> io::Result<Vec<Leftover>> {
    let entries = match std::fs::read_dir(paths.servers()) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let servers =
        started(|words| words.get(1..3).is_some_and(|it| it == ARGUMENTS.map(str::as_bytes)))?;
    let mut found = Vec::new();
    for entry in entries {
        let folder = entry?.path();
        if !folder.is_dir() {
            continue;
        }
        let recorded = durable::read(&folder.join("process.json"))?
            .and_then(|record| serde_json::from_slice::<Identity>(&record).ok());
        let unrecorded = servers.iter().filter(|server| Some(*server) != recorded.as_ref());
        let all = recorded.iter().chain(unrecorded).filter(|identity| identity.runs_in(&folder));
        found.extend(all.cloned().map(|identity| Leftover { identity, folder: folder.clone() }));
    }
    Ok(found)
}

/// Kills the plugins of an exited server. A killed server leaves them running with all their credentials.
///
/// # Errors
/// Fails on an OS error.
pub async fn end_plugins(server: &ServerFolder) -> io::Result<()> {
    let Some(plugins) = server.plugins() else { return Ok(()) };
    let is_there = |program: &&[u8]| Path::new(OsStr::from_bytes(program)).starts_with(&plugins);
    for identity in started(|words| words.first().is_some_and(is_there))? {
        // Other servers' plugins run in other directories and are left alone.
        Leftover { identity, folder: server.path().to_owned() }.end().await?;
    }
    Ok(())
}

/// Returns every process whose command line matches.
fn started(with: impl Fn(&[&[u8]]) -> bool) -> io::Result<Vec<Identity>> {
    let mut all = Vec::new();
    for entry in std::fs::read_dir("/proc")? {
        let name = entry?.file_name();
        let Some(pid) = name.to_str().and_then(|name| name.parse().ok()) else { continue };
        // Skip processes that exit during the scan.
        let Ok(command) = std::fs::read(format!("/proc/{pid}/cmdline")) else { continue };
        let arguments: Vec<&[u8]> = command.split(|byte| *byte == 0).collect();
        if with(&arguments) {
            all.extend(Identity::for_pid(pid).ok());
        }
    }
    Ok(all)
}

impl Leftover {
    /// Sends SIGKILL, as the kernel should have, and waits for the exit. SIGTERM would not help: there is no proxy left
    /// with requests to finish, and a server that gets it while joining can never join again, whereas a killed one can.
    ///
    /// # Errors
    /// Fails if the process may not be signalled.
    pub async fn end(self) -> io::Result<()> {
        let Some(pid) = i32::try_from(self.identity.pid).ok().and_then(Pid::from_raw) else {
            return Ok(());
        };
        let process = match pidfd_open(pid, PidfdFlags::empty()) {
            Err(error) if error == rustix::io::Errno::SRCH => return Ok(()),
            opened => opened?,
        };
        // The descriptor refers to the process that has the id now, so check its identity again.
        if !self.identity.runs_in(&self.folder) {
            return Ok(());
        }
        pidfd_send_signal(&process, Signal::KILL)?;
        self.identity.ended().await;
        Ok(())
    }
}
