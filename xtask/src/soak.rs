//! Prepares the binary and test dependencies, then runs the soak tests.

use std::process::Command;

use crate::{builds, provision, shell, test};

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
        provision::install("scanners")?;
        return start("yardsticks", &[]);
    }
    if options == ["--faults"] {
        return test::soak();
    }
    provision::install("openbao-2.7.2")?;
    start("soak", options)
}

fn start(program: &str, options: &[&str]) -> Result<(), String> {
    // `cargo run` would compile the dependencies again, with other features.
    builds::lints()?;
    let mut soak = Command::new(shell::xtask()?.with_file_name(program));
    soak.env_remove("VAULTYARD_TEST_PARTS");
    shell::run(soak.args(options).env("VAULTYARD_BIN", builds::binary_with_faults()?))
}
