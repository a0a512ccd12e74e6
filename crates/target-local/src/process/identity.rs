//! Identifies a process uniquely, since process ids are reused.

use std::io;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The interval between checks for a process's exit.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// An identity that is unique among all processes that ever ran on this machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The process id.
    pub pid: u32,
    /// The start time in clock ticks since boot (proc_pid_stat(5), `starttime`).
    start: u64,
    /// The boot id (random(4), `boot_id`).
    boot: String,
}

impl Identity {
    /// Returns the identity of the live process with this id.
    ///
    /// # Errors
    /// Fails on a file system error, or with `NotFound` if there is no such process.
    pub fn for_pid(pid: u32) -> io::Result<Self> {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"))?;
        let start = living_start(&stat).ok_or(io::ErrorKind::NotFound)?;
        let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?.trim().to_owned();
        Ok(Self { pid, start, boot })
    }

    /// Waits for the process to exit. It is not a child, so this polls.
    pub(super) async fn ended(&self) {
        while Self::for_pid(self.pid).is_ok_and(|now| now == *self) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns whether this exact process is running with `folder` as its working directory.
    pub(super) fn runs_in(&self, folder: &Path) -> bool {
        let same = || {
            let at = std::fs::canonicalize(format!("/proc/{}/cwd", self.pid))?;
            Ok::<_, io::Error>(at == std::fs::canonicalize(folder)?)
        };
        Self::for_pid(self.pid).is_ok_and(|now| now == *self) && same().unwrap_or(false)
    }
}

/// Returns the start time in a line of `/proc/PID/stat`, or `None` for a zombie. The process name is in parentheses and
/// may contain anything.
fn living_start(stat: &str) -> Option<u64> {
    let (_, behind_name) = stat.rsplit_once(')')?;
    let mut fields = behind_name.split_ascii_whitespace();
    let state = fields.next()?;
    if matches!(state, "Z" | "X") {
        return None;
    }
    // `state` is the third field, `starttime` the twenty-second.
    fields.nth(18)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_start_time_is_parsed_after_any_process_name() {
        let stat = "7 (a) b) c) S 1 7 7 0 -1 4194304 1 2 3 4 5 6 7 8 20 0 1 0 4242 9 9";
        assert_eq!(living_start(stat), Some(4242));
        assert_eq!(living_start(&stat.replace(") S", ") Z")), None);
        assert_eq!(living_start("7 (a"), None);
    }

    #[test]
    fn a_process_matches_only_in_its_own_directory() {
        let own = Identity::for_pid(std::process::id()).unwrap();
        let folder = std::path::absolute(".").unwrap();
        assert!(own.runs_in(&folder));
        assert!(!own.runs_in(Path::new("/")));
        assert!(!Identity { start: own.start + 1, ..own.clone() }.runs_in(&folder));
        assert!(!Identity { boot: String::new(), ..own }.runs_in(&folder));
    }
}
