//! The results of a test run.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

/// The number of lines to repeat from each end of a failure. A CI system may show only the end of the output.
const EXCERPT_LINES: usize = 30;
/// The number of tests to name for each reason that they were left out.
const MAX_NAMED: usize = 10;

#[derive(Default)]
pub(super) struct Report {
    pub(super) passed: usize,
    /// How many of the passed tests are from the run that this one resumes.
    pub(super) resumed: usize,
    /// The name of each failed test, and an excerpt of its log.
    pub(super) failed: Vec<(String, String)>,
    /// The tests that could not run or finish, by reason.
    pub(super) left_out: BTreeMap<String, Vec<String>>,
    /// Failures that belong to no test.
    pub(super) errors: Vec<String>,
}

impl Report {
    pub(super) fn fail(&mut self, test: &str, output: &str, log: &Path) {
        let lines: Vec<_> = output.lines().collect();
        let panic = lines.iter().position(|line| line.contains(" panicked at "));
        let mut lines = lines[panic.unwrap_or(0)..].to_vec();
        if lines.len() > 2 * EXCERPT_LINES {
            lines.splice(EXCERPT_LINES..lines.len() - EXCERPT_LINES, ["..."]);
        }
        let excerpt: String = lines.iter().map(|line| format!("{line:.2000}\n")).collect();
        self.failed.push((test.to_owned(), format!("{excerpt}full output: {}", log.display())));
    }

    pub(super) fn leave_out(&mut self, test: &str, reason: &str) {
        self.left_out.entry(reason.trim().to_owned()).or_default().push(test.to_owned());
    }

    /// Describes the results of a run that could have included `total` tests.
    pub(super) fn summary(&self, total: usize) -> String {
        let mut text = String::new();
        for (reason, tests) in &self.left_out {
            let _ = writeln!(text, "\n== LEFT OUT: {reason}");
            text.extend(tests.iter().take(MAX_NAMED).map(|test| format!("    {test}\n")));
            if tests.len() > MAX_NAMED {
                let _ = writeln!(text, "    and {} more", tests.len() - MAX_NAMED);
            }
        }
        text.extend(self.failed.iter().map(|(test, log)| format!("\n== FAILED: {test}\n{log}\n")));
        let (passed, failed) = (self.passed, self.failed.len());
        let _ = writeln!(text, "\n{passed} passed, {failed} failed");
        if self.resumed > 0 {
            let _ = writeln!(text, "{} of them passed before this run was resumed", self.resumed);
        }
        if let skipped @ 1.. = total - passed - failed {
            let _ =
                writeln!(text, "{skipped} did not run (see `make test-all` in CONTRIBUTING.md)");
        }
        text
    }

    /// Fails with the command that repeats each failed test.
    pub(super) fn result(&self) -> Result<(), String> {
        let repeat = self
            .failed
            .iter()
            .map(|(test, _)| format!("FAILED; to repeat it: make test-all ONLY={test}"));
        let lines: Vec<_> = self.errors.iter().cloned().chain(repeat).collect();
        if lines.is_empty() { Ok(()) } else { Err(lines.join("\n")) }
    }
}
