//! A child process with its own log and temporary directory, which leaves nothing running.

use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tempfile::TempDir;

use crate::shell::{self, fault};

/// A running test or installation. Dropping it kills it.
pub(super) struct Job {
    child: Child,
    scratch: TempDir,
    started: Instant,
    pub(super) log: PathBuf,
}

impl Job {
    pub(super) fn start(command: &mut Command, log: PathBuf) -> Result<Self, String> {
        shell::write(&log, "")?;
        let mut start = || {
            // The path of a Unix socket is limited to 108 bytes, and some tests switch to another user.
            let mut scratch = tempfile::Builder::new();
            scratch.prefix("vy").permissions(PermissionsExt::from_mode(0o755));
            let (scratch, output) = (scratch.tempdir()?, File::options().append(true).open(&log)?);
            command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
            Ok((command.env("TMPDIR", scratch.path()).process_group(0).spawn()?, scratch))
        };
        let (child, scratch) =
            start().map_err(|error| fault(command.get_program().as_ref(), &error))?;
        Ok(Self { child, scratch, started: Instant::now(), log })
    }

    /// Returns whether the process succeeded, once it has exited.
    pub(super) fn succeeded(&mut self) -> Option<bool> {
        self.child.try_wait().map_or(Some(false), |status| Some(status?.success()))
    }

    pub(super) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    pub(super) fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.log).unwrap_or_default()).into_owned()
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if self.succeeded().is_none() {
            let _ = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
            let _ = self.child.wait();
        }
        if self.succeeded() == Some(false) {
            release(self.scratch.path());
            self.scratch.disable_cleanup(std::env::var_os("VAULTYARD_E2E_KEEP").is_some());
        }
    }
}

/// Kills the processes that work in this directory, and unmounts the file systems below it. A detached `vaultyard up`
/// is not in its test's process group.
fn release(directory: &Path) {
    for process in fs::read_dir("/proc").into_iter().flatten().flatten() {
        let id = process.file_name().to_str().and_then(|it| Pid::from_raw(it.parse().ok()?));
        if let (Some(id), Ok(current)) = (id, fs::read_link(process.path().join("cwd")))
            && current.starts_with(directory)
        {
            let _ = kill_process(id, Signal::KILL);
        }
    }
    let mounts = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
    let points = mounts.lines().rev().filter_map(|line| line.split(' ').nth(1));
    for point in points.filter(|it| Path::new(it).starts_with(directory)) {
        let _ = shell::output(Command::new("umount").args(["--lazy", point]));
    }
}
