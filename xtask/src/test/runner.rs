//! Runs tests in parallel processes. A test that lacks a part exits and names it (`crates/testkit/src/parts.rs`); the
//! runner installs the part and starts the test again.

use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use super::catalog::{Suite, Test};
use super::job::Job;
use super::journal::Journal;
use super::kubernetes;
use super::phases::Phases;
use super::report::Report;
use super::rotation::Window;
use crate::{builds, cache, parts, provision, shell};

#[cfg(test)]
mod tests;

const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Tests that pass sooner are only counted.
const NOTABLE: Duration = Duration::from_secs(3);

pub(super) struct Runner {
    /// Variables for every test.
    pub(super) environment: Vec<(&'static str, OsString)>,
    pub(super) kubernetes_from_source: bool,
    /// The parts that were installed or verified in this run.
    installed: BTreeSet<String>,
    /// The program that installs further parts.
    installer: PathBuf,
    /// Whether contract tests that require further parts do not run.
    is_quick: bool,
    logs: PathBuf,
    journal: Journal,
    report: Report,
}

/// A test in progress.
struct Slot<'a> {
    test: &'a Test,
    job: Job,
    /// The part that `job` installs, if it is not the test itself.
    installing: Option<String>,
}

impl Runner {
    pub(super) fn new(journal: Journal) -> Result<Self, String> {
        Ok(Self {
            environment: vec![
                ("PATH", parts::path_with_go()?),
                ("VAULTYARD_BIN", builds::test_binary().into()),
            ],
            kubernetes_from_source: false,
            installed: provision::present_utilities(),
            installer: shell::xtask()?,
            is_quick: false,
            logs: shell::root().join("target/test-logs"),
            journal,
            report: Report::default(),
        })
    }

    /// Installs these parts. Contract tests that require any other do not run.
    pub(super) fn allow_only(&mut self, parts: &[&str]) -> Result<(), String> {
        self.is_quick = true;
        self.installed.extend(parts.iter().map(|it| (*it).to_owned()));
        parts.iter().try_for_each(|it| provision::install(it))
    }

    pub(super) fn has_run(&self) -> bool {
        self.report.passed > 0
    }

    /// Runs these tests, one suite after the other.
    pub(super) fn run_all<'a>(
        &mut self,
        phases: &mut Phases,
        tests: impl Iterator<Item = &'a Test> + Clone,
    ) {
        for suite in Suite::ALL {
            self.run(phases, &Vec::from_iter(tests.clone().filter(|it| it.suite == suite)), None);
        }
    }

    /// Runs tests of one suite, in this order.
    pub(super) fn run(&mut self, phases: &mut Phases, tests: &[&Test], window: Option<Window>) {
        let mut queue = VecDeque::from_iter(tests.iter().copied());
        queue.retain(|it| !self.journal.has_passed(&it.name));
        self.report.passed += tests.len() - queue.len();
        self.report.resumed += tests.len() - queue.len();
        queue.retain(|test| window.is_none_or(|it| it.admits(test, Instant::now())));
        let Some(suite) = queue.front().map(|it| it.suite).filter(|_| !shell::is_interrupted())
        else {
            return;
        };
        if let Some(reason) = suite.needs_kubernetes().then(kubernetes::unavailable).flatten() {
            return queue.iter().for_each(|it| self.report.leave_out(&it.name, &reason));
        }
        let from_source = self.kubernetes_from_source;
        let work = || self.drain(suite, queue, window);
        let result = phases.run(suite.heading(), || {
            if suite.needs_kubernetes() {
                kubernetes::with_cluster(from_source, work)
            } else {
                work()
            }
        });
        self.report.errors.extend(result.err());
    }

    /// Prints the results. `tests` are all that the command could have run.
    pub(super) fn finish(mut self, tests: &[Test]) -> Result<(), String> {
        self.report.errors.extend(cache::prune().err());
        self.report.errors.extend(shell::is_interrupted().then(|| "interrupted".to_owned()));
        print!("{}", self.report.summary(tests.len()));
        self.report.result()
    }

    fn drain(
        &mut self,
        suite: Suite,
        mut queue: VecDeque<&Test>,
        window: Option<Window>,
    ) -> Result<(), String> {
        let cores = std::thread::available_parallelism().map_or(2, usize::from);
        let mut slots: Vec<Slot> = Vec::new();
        while !(queue.is_empty() && slots.is_empty() || shell::is_interrupted()) {
            if window.is_some_and(|it| Instant::now() > it.deadline) {
                slots
                    .iter()
                    .for_each(|it| self.report.leave_out(&it.test.name, "stopped at the deadline"));
                break;
            }
            while slots.len() < suite.concurrency(cores)
                && let Some(test) = queue.pop_front()
            {
                if window.is_none_or(|it| it.admits(test, Instant::now())) {
                    slots.push(self.start(test)?);
                }
            }
            std::thread::sleep(POLL_INTERVAL);
            for slot in std::mem::take(&mut slots) {
                slots.extend(self.advance(slot)?);
            }
        }
        Ok(())
    }

    /// Records the result of a job that has exited. Returns what runs in its slot afterwards.
    fn advance<'a>(&mut self, mut slot: Slot<'a>) -> Result<Option<Slot<'a>>, String> {
        let (test, elapsed) = (slot.test, slot.job.elapsed());
        let output = match slot.job.succeeded() {
            None if elapsed < test.timeout() || slot.installing.is_some() => return Ok(Some(slot)),
            None => format!("{}\ntimed out after {elapsed:.0?}", slot.job.output()),
            Some(true) if let Some(part) = slot.installing.take() => {
                if self.installed.insert(part.clone()) && elapsed > NOTABLE {
                    println!("{:>5} s  installed {part}", elapsed.as_secs());
                }
                return self.start(test).map(Some);
            }
            Some(true) => {
                if elapsed > NOTABLE {
                    println!("{:>5} s  ok {}", elapsed.as_secs(), test.name);
                }
                self.report.passed += 1;
                return self.journal.record(&test.name).map(|()| None);
            }
            Some(false) => slot.job.output(),
        };
        let after = |prefix| output.lines().find_map(|line| line.strip_prefix(prefix));
        match (after(provision::UNAVAILABLE), after("missing test part: ")) {
            (Some(reason), _) => self.report.leave_out(&test.name, reason),
            (_, Some(_)) if self.is_quick && !test.name.starts_with("e2e/") => {}
            (_, Some(part)) => {
                // A build must not starve the servers of the tests that are running.
                let mut install = Command::new("nice");
                install.arg(&self.installer).args(["parts", part]);
                let job = Job::start(&mut install, slot.job.log.clone())?;
                return Ok(Some(Slot { test, job, installing: Some(part.to_owned()) }));
            }
            _ => {
                println!("{:>5} s  FAILED {}", elapsed.as_secs(), test.name);
                self.report.fail(&test.name, &output, &slot.job.log);
            }
        }
        Ok(None)
    }

    fn start<'a>(&self, test: &'a Test) -> Result<Slot<'a>, String> {
        let mut command = match test.suite.needs_kubernetes() {
            true => kubernetes::command(&test.program)?,
            false => Command::new(&test.program),
        };
        command.args(&test.arguments).current_dir(&test.directory).envs(self.environment.clone());
        command.env("VAULTYARD_TEST_PARTS", Vec::from_iter(self.installed.clone()).join(","));
        if test.name.starts_with("e2e/local::") {
            // There are more servers than cores, mostly idle. This cuts their CPU time by a third.
            command.env("GOMAXPROCS", "1").env("GOGC", "300");
        }
        let log = self.logs.join(format!("{}.log", test.name.replace("::", "/")));
        Ok(Slot { test, job: Job::start(&mut command, log)?, installing: None })
    }
}
