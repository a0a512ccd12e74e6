//! Measures whether a process makes progress, from the resources that it uses.
//!
//! A server that restores a snapshot, opens a large database or migrates its seal does not answer
//! for as long as that takes. A deadlocked server does not answer either, but it also does no work,
//! except that a deadlocked follower still replicates the writes of clients.

use std::time::{Duration, SystemTime};

/// The window over which progress is measured, so that idle activity never accumulates to a threshold.
const WINDOW: Duration = Duration::from_secs(5);
/// The I/O per window that counts as progress, in bytes. Health checks, heartbeats and logs use far less.
const IO_PROGRESS: u64 = 4 << 20;
/// The CPU time per window that counts as progress, in milliseconds: a tenth of one core.
const CPU_PROGRESS: u64 = 500;
/// How long CPU time without I/O counts as progress. The limit catches a process that spins forever.
const CPU_ONLY_LIMIT: Duration = Duration::from_mins(30);
/// The length of a clock tick in `/proc`, which Linux fixes at 100 Hz.
const TICK: Duration = Duration::from_millis(10);

/// The cumulative resource usage of a process.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Usage {
    /// CPU time, in user and kernel mode.
    pub cpu: Duration,
    /// Bytes read and written, on disks and sockets.
    pub io_bytes: u64,
    /// When it last appended to its raft log, which it does not while it installs a snapshot or starts.
    pub log_written: Option<SystemTime>,
}

impl Usage {
    /// Parses proc_pid_stat(5) and proc_pid_io(5). `read` returns the content of the file with the
    /// given name. Without access to `io`, only CPU time is known.
    pub fn from_proc(
        read: impl Fn(&str) -> Option<String>,
        log_written: Option<SystemTime>,
    ) -> Option<Self> {
        let stat = read("stat")?;
        // The name of the program is in parentheses and can contain anything.
        let (_, after_name) = stat.rsplit_once(')')?;
        let mut ticks = after_name.split_ascii_whitespace().skip(11).map(str::parse::<u32>);
        let (user, kernel) = (ticks.next()?.ok()?, ticks.next()?.ok()?);
        let io = read("io").unwrap_or_default();
        let counters = io.lines().filter_map(|line| line.split_once(": "));
        // `read_bytes` adds what is read through a memory mapping.
        let io_bytes = counters
            .filter(|(name, _)| ["rchar", "wchar", "read_bytes"].contains(name))
            .filter_map(|(_, bytes)| bytes.parse().ok())
            .fold(0, u64::saturating_add);
        Some(Self { cpu: TICK * user + TICK * kernel, io_bytes, log_written })
    }
}

/// Tracks when one process last made progress. The caller must use one clock for all times.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Meter {
    started: Duration,
    io: Counter,
    cpu: Counter,
    log_written: Option<SystemTime>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Counter {
    window_start: Duration,
    value_at_start: u64,
    last_progress: Option<Duration>,
}

impl Meter {
    /// Starts to measure. Work done before `now` does not count.
    pub fn start(now: Duration, usage: Usage) -> Self {
        let counter =
            |value_at_start| Counter { window_start: now, value_at_start, last_progress: None };
        let (io, cpu) = (counter(usage.io_bytes), counter(milliseconds(usage)));
        Self { started: now, io, cpu, log_written: usage.log_written }
    }

    /// Adds a sample. Work done while the raft log grew is replication, and does not count.
    #[must_use]
    pub fn after(mut self, now: Duration, usage: Usage) -> Self {
        if std::mem::replace(&mut self.log_written, usage.log_written) != usage.log_written {
            self.io.start_window(now, usage.io_bytes);
            self.cpu.start_window(now, milliseconds(usage));
            return self;
        }
        self.io.add(now, usage.io_bytes, IO_PROGRESS);
        if now.saturating_sub(self.last_io().unwrap_or(self.started)) < CPU_ONLY_LIMIT {
            self.cpu.add(now, milliseconds(usage), CPU_PROGRESS);
        }
        self
    }

    /// Returns when the process last transferred a significant amount of data.
    pub fn last_io(&self) -> Option<Duration> {
        self.io.last_progress
    }

    /// Returns when the process last transferred data or computed.
    pub fn last_work(&self) -> Option<Duration> {
        self.io.last_progress.max(self.cpu.last_progress)
    }
}

impl Counter {
    fn add(&mut self, now: Duration, value: u64, enough: u64) {
        let progressed = value.saturating_sub(self.value_at_start) >= enough;
        if progressed {
            self.last_progress = Some(now);
        }
        if progressed || now.saturating_sub(self.window_start) >= WINDOW {
            self.start_window(now, value);
        }
    }

    fn start_window(&mut self, now: Duration, value: u64) {
        (self.window_start, self.value_at_start) = (now, value);
    }
}

fn milliseconds(usage: Usage) -> u64 {
    u64::try_from(usage.cpu.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Samples a process once a second that uses this much each second.
    fn measured(seconds: u32, cpu_ms: u64, io_bytes: u64) -> Meter {
        (1..=seconds).fold(Meter::start(Duration::ZERO, Usage::default()), |meter, second| {
            let cpu = Duration::from_millis(cpu_ms) * second;
            let usage = Usage { cpu, io_bytes: io_bytes * u64::from(second), log_written: None };
            meter.after(Duration::from_secs(second.into()), usage)
        })
    }

    #[test]
    fn idle_noise_never_adds_up_to_progress() {
        assert_eq!(measured(3_600, 50, 200_000).last_work(), None);
    }

    #[test]
    fn slow_io_is_progress_for_as_long_as_it_lasts() {
        assert_eq!(measured(7_200, 0, 1 << 20).last_io(), Some(Duration::from_secs(7_200)));
    }

    #[test]
    fn a_spinning_process_stops_counting_as_busy() {
        let meter = measured(3_600, 1_000, 0);
        assert_eq!((meter.last_io(), meter.last_work()), (None, Some(Duration::from_secs(1_799))));
    }

    #[test]
    fn usage_is_parsed_regardless_of_the_process_name() {
        let stat = "7 (a) b) S 1 7 7 0 -1 4194560 9 0 0 0 120 30 0 0 20 0 9 0 55 1 2";
        let io = "rchar: 100\nwchar: 20\nsyscr: 9\nread_bytes: 3\nwrite_bytes: 4096\n";
        let both = |file: &str| Some(if file == "stat" { stat } else { io }.to_owned());
        let cpu = Duration::from_millis(1_500);
        assert_eq!(
            Usage::from_proc(both, None),
            Some(Usage { cpu, io_bytes: 123, log_written: None })
        );
        let only_stat = |file: &str| (file == "stat").then(|| stat.to_owned());
        assert_eq!(
            Usage::from_proc(only_stat, None),
            Some(Usage { cpu, io_bytes: 0, log_written: None })
        );
        assert_eq!(Usage::from_proc(|_| None, None), None);
    }

    #[test]
    fn replication_writes_do_not_count_as_progress() {
        let meter =
            (1..100).fold(Meter::start(Duration::ZERO, Usage::default()), |meter, second| {
                let now = Duration::from_secs(second);
                let log_written = Some(SystemTime::UNIX_EPOCH + now);
                meter.after(now, Usage { cpu: now, io_bytes: second << 30, log_written })
            });
        assert_eq!(meter.last_work(), None);
    }
}
