//! Resource usage from `/proc`, and child processes that are killed on drop.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// `/proc` reports CPU time in hundredths of a second on every Linux that OpenBao supports. Totals are exact apart from
/// this rounding.
const TICKS_PER_SECOND: f64 = 100.0;

/// Returns the CPU time of a process, including all threads.
pub(crate) fn cpu(id: u32) -> Duration {
    times(id, 11)
}

/// Returns the CPU time of all descendants of this process that have exited and were waited for.
pub(crate) fn cpu_of_children() -> Duration {
    times(std::process::id(), 13)
}

/// Adds the user time in a field of `stat`, counted after the command name, to the system time that follows it.
fn times(id: u32, user: usize) -> Duration {
    let stat = fs::read_to_string(format!("/proc/{id}/stat")).unwrap();
    // The command name, in parentheses, may contain spaces.
    let (_, fields) = stat.rsplit_once(')').unwrap();
    let field =
        |number: usize| -> f64 { fields.split_whitespace().nth(number).unwrap().parse().unwrap() };
    Duration::from_secs_f64((field(user) + field(user + 1)) / TICKS_PER_SECOND)
}

/// The resident memory of a process, in MiB.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Memory {
    /// The total, including touched pages of the executable.
    pub(crate) resident: f64,
    /// The anonymous part: heap and stacks.
    pub(crate) anonymous: f64,
}

pub(crate) fn memory(id: u32) -> Memory {
    let status = fs::read_to_string(format!("/proc/{id}/status")).unwrap();
    let field = |name: &str| -> f64 {
        let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap();
        line.split_whitespace().next().unwrap().parse::<f64>().unwrap() / 1024.0
    };
    Memory { resident: field("VmRSS:"), anonymous: field("RssAnon:") }
}

/// Returns the peak resident memory of a process in MiB, or `None` if it has exited.
pub(crate) fn peak(id: u32) -> Option<f64> {
    let status = fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some(line.split_whitespace().next()?.parse::<f64>().ok()? / 1024.0)
}

/// A process that is killed when it is dropped.
#[derive(Debug)]
pub(crate) struct Owned(Child);

impl Owned {
    /// Starts a process in `folder` and writes its output to a file there.
    #[track_caller]
    pub(crate) fn start(command: &mut Command, folder: &Path, log: &str) -> Self {
        let talk = File::create(folder.join(log)).unwrap();
        command.current_dir(folder).stdout(talk.try_clone().unwrap()).stderr(talk);
        Self::spawn(command.stdin(Stdio::null()))
    }

    /// Starts a process with the input and output that `command` specifies.
    #[track_caller]
    pub(crate) fn spawn(command: &mut Command) -> Self {
        let started = command.spawn();
        Self(started.unwrap_or_else(|error| panic!("{}: {error}", command.get_program().display())))
    }

    pub(crate) fn id(&self) -> u32 {
        self.0.id()
    }

    pub(crate) fn child(&mut self) -> &mut Child {
        &mut self.0
    }

    /// Waits until the process exits.
    pub(crate) fn wait(&mut self) {
        self.0.wait().unwrap();
    }
}

impl Drop for Owned {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
