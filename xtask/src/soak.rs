//! Prepares the binary and test dependencies, then runs the soak tests.

use crate::{builds, parts, shell, test};

/// How many times each property of the planner is tried.
const HISTORIES: &str = "100000";

/// Runs the selected soak test. `--kills N`, `--lanes N` and `--seed N` are passed to the random-kill test.
pub(crate) fn run(options: &[&str]) -> Result<(), String> {
    if let ["--kubernetes", name @ ..] = options {
        return test::soak_on_kubernetes(name.first().copied().unwrap_or_default());
    }
    if options == ["--plans"] {
        let mut tests = shell::cargo();
        tests.args(["test", "--release", "--package", "vaultyard-plan"]);
        return shell::run(tests.env("PROPTEST_CASES", HISTORIES));
    }
    if options == ["--images"] {
        parts::scanners::for_comparison()?;
        return start("yardsticks", &[]);
    }
    parts::for_tests()?;
    if options == ["--faults"] {
        return test::soak();
    }
    start("soak", options)
}

fn start(program: &str, options: &[&str]) -> Result<(), String> {
    let mut soak = shell::cargo();
    soak.args(["run", "--quiet", "--package", "vaultyard-e2e", "--bin", program, "--"]);
    shell::run(soak.args(options).env("VAULTYARD_BIN", builds::binary_with_faults()?))
}
