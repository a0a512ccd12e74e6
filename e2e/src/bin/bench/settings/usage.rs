//! The resources that a command and its child processes use, and the requests that they send.

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::process::Command;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use serde_json::Value;
use vaultyard_e2e::Home;

use crate::process::{Owned, cpu_of_children, peak};

/// The interval between samples of the memory, which the kernel reports only while a process runs.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Times are in seconds, and memory is in MiB.
#[derive(Debug, Default)]
pub(super) struct Usage {
    pub(super) wall: f64,
    pub(super) cpu: f64,
    pub(super) memory: f64,
    pub(super) requests: f64,
    pub(super) writes: f64,
}

impl Usage {
    /// Runs a command against the one-server cluster of `home`. The command must succeed.
    pub(super) fn measure(command: &mut Command, home: &Home) -> Self {
        let (since, cpu_before, began) = (Timestamp::now(), cpu_of_children(), Instant::now());
        let (mut process, mut memory) = (Owned::start(command, home.folder(), "log"), 0.0);
        let status = loop {
            memory = peak_with_children(process.id()).max(memory);
            if let Some(status) = process.child().try_wait().unwrap() {
                break status;
            }
            std::thread::sleep(POLL_INTERVAL);
        };
        let (wall, cpu) =
            (began.elapsed().as_secs_f64(), (cpu_of_children() - cpu_before).as_secs_f64());
        let log = fs::read_to_string(home.folder().join("log")).unwrap();
        assert!(status.success(), "{:?} {status}: {log}", command.get_args());
        let mut usage = Self { wall, cpu, memory, ..Self::default() };
        usage.count_requests(home, since);
        assert!(usage.requests > 0.0, "the audit log has no requests");
        usage
    }

    fn count_requests(&mut self, home: &Home, since: Timestamp) {
        let files =
            fs::read_dir(home.processes().folder_of("vault-0")).unwrap().map(Result::unwrap);
        // The log may have been rotated.
        let logs = files.filter(|file| file.file_name().to_string_lossy().starts_with("audit.log"));
        let lines = logs.flat_map(|log| {
            BufReader::new(File::open(log.path()).unwrap()).lines().map(Result::unwrap)
        });
        let requests = lines.filter(|line| line.contains(r#""type":"request""#));
        for entry in requests.filter_map(|line| serde_json::from_str::<Value>(&line).ok()) {
            if entry["time"].as_str().unwrap().parse::<Timestamp>().unwrap() >= since {
                let [operation, path] = ["operation", "path"]
                    .map(|it| entry["request"][it].as_str().unwrap_or_default());
                let is_login = path.starts_with("auth/token/") || path.ends_with("/login");
                self.requests += 1.0;
                self.writes += f64::from(
                    !is_login && ["create", "update", "patch", "delete"].contains(&operation),
                );
            }
        }
    }
}

/// Returns the sum of the peak memory of a process and its running descendants.
fn peak_with_children(id: u32) -> f64 {
    let threads = fs::read_dir(format!("/proc/{id}/task")).into_iter().flatten().flatten();
    let children: String =
        threads.filter_map(|it| fs::read_to_string(it.path().join("children")).ok()).collect();
    let children =
        children.split_whitespace().map(|child| peak_with_children(child.parse().unwrap()));
    peak(id).unwrap_or_default() + children.sum::<f64>()
}
