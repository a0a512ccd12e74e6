//! Runs all checks, ordered to fail as early as possible.

use std::time::Instant;

use crate::builds::{binary_with_faults, lints, tests};
use crate::{layering, parts, release, released, shell, tidy};

mod kubernetes;
mod programs;
mod slowest;

/// The tests that install packages on a clean Debian.
const ON_DEBIAN: &str = "soak::clean_debian::";

/// A step has a heading and is timed.
type Step = (&'static str, fn() -> Result<(), String>);

const WITHOUT_SERVERS: &[Step] = &[
    ("formatting", formatting),
    ("layering", layering::check),
    ("rules of this project", tidy::check),
    ("licences, bans and sources of dependencies", deny),
    ("builds and lints", lints),
];

const QUICK: &[Step] = &[("unit tests, generated files", quick_tests)];

const VAULT: Step = (
    "HashiCorp Vault, built from source unless cached",
    parts::vault::for_tests,
);

const WITH_SERVERS: &[Step] = &[
    ("test dependencies", parts::for_tests),
    VAULT,
    ("unit and integration tests, generated files", all_tests),
    ("end-to-end tests", end_to_end),
];

const ON_KUBERNETES: &[Step] = &[
    ("Kubernetes, built from source unless cached", kubernetes::build),
    ("tests on Kubernetes", kubernetes::run),
];

/// Runs all checks.
pub(crate) fn everything() -> Result<(), String> {
    kubernetes::require()?;
    walk(&[WITHOUT_SERVERS, WITH_SERVERS, ON_KUBERNETES].concat())
}

/// Runs the checks that need no Kubernetes.
pub(crate) fn local() -> Result<(), String> {
    walk(&[WITHOUT_SERVERS, WITH_SERVERS].concat())
}

/// Runs only the Kubernetes tests.
pub(crate) fn on_kubernetes() -> Result<(), String> {
    kubernetes::require()?;
    walk(ON_KUBERNETES)
}

/// Runs the slow Kubernetes tests whose names contain `name`.
pub(crate) fn soak_on_kubernetes(name: &str) -> Result<(), String> {
    kubernetes::require()?;
    parts::vault::build()?;
    kubernetes::soak(name)
}

/// Runs the checks that start no server.
pub(crate) fn quick() -> Result<(), String> {
    walk(&[WITHOUT_SERVERS, QUICK].concat())
}

/// Checks licences, bans and sources. Advisories are skipped, because their database is not in a package registry.
pub(crate) fn deny() -> Result<(), String> {
    let mut deny = std::process::Command::new(parts::cargo_deny()?);
    deny.current_dir(shell::root());
    shell::run(deny.args(["--log-level", "error", "check", "bans", "licenses", "sources"]))
}

fn walk(steps: &[Step]) -> Result<(), String> {
    let began = Instant::now();
    for (heading, step) in steps {
        println!("\n== {heading}");
        let began = Instant::now();
        step().map_err(|reason| format!("{reason}\n\n== FAILED: {heading}"))?;
        println!("== {heading}: {:.1} s", began.elapsed().as_secs_f64());
    }
    println!("\n== all checks passed in {:.0} s", began.elapsed().as_secs_f64());
    Ok(())
}

fn formatting() -> Result<(), String> {
    shell::run(shell::cargo().args(["fmt", "--all", "--check"]))
}

/// Runs the unit tests, and all tests of the crates without I/O, mainly golden files.
fn quick_tests() -> Result<(), String> {
    let mut test = tests(&["--quiet", "--lib", "--bins"]);
    for folder in layering::pure_crates() {
        let programs = shell::root().join("crates").join(folder).join("tests");
        // Not every crate has some.
        for program in std::fs::read_dir(programs).into_iter().flatten().flatten() {
            let path = program.path();
            if let (Some("rs"), Some(name)) = (ending(&path), path.file_stem()) {
                test.arg("--test").arg(name);
            }
        }
    }
    shell::run(&mut test)
}

fn ending(path: &std::path::Path) -> Option<&str> {
    path.extension()?.to_str()
}

fn all_tests() -> Result<(), String> {
    programs::run(tests(&["--quiet"]), processors())?;
    shell::run(&mut tests(&["--quiet", "--doc"]))
}

fn processors() -> usize {
    std::thread::available_parallelism().map_or(2, usize::from)
}

fn end_to_end() -> Result<(), String> {
    let packages = release::for_tests()?;
    // Clusters mostly wait for elections and for each other, so more can run than there are cores.
    let at_once = format!("--test-threads={}", processors() + 2);
    let mut tests = end_to_end_tests()?;
    tests.args(slowest::TIMED).args(["--skip", "soak::", &at_once]);
    slowest::run(tests.env("VAULTYARD_PACKAGES", packages))
}

/// Tests the packages in this directory, or the test packages, on a clean Debian.
pub(crate) fn packages(folder: Option<&str>) -> Result<(), String> {
    parts::debian_root::make()?;
    let packages = match folder {
        Some(folder) => shell::root().join(folder),
        None => release::for_tests()?,
    };
    let mut tests = tests(&["--test", "local", "--", ON_DEBIAN]);
    shell::run(tests.env("VAULTYARD_PACKAGES", packages))
}

/// Runs the slow tests that the end-to-end suite skips.
pub(crate) fn soak() -> Result<(), String> {
    parts::vault::build()?;
    let released = released::binary()?;
    let mut tests = end_to_end_tests()?;
    shell::run(tests.args(["soak::", "--skip", ON_DEBIAN]).env("VAULTYARD_RELEASED_BIN", released))
}

fn end_to_end_tests() -> Result<std::process::Command, String> {
    let program = binary_with_faults()?;
    let mut test = tests(&slowest::RUNNER);
    test.args(["--test", "local", "--"]);
    // There are more servers than cores, mostly idle. This cuts their CPU time by a third.
    test.env("VAULTYARD_BIN", program).env("GOMAXPROCS", "1").env("GOGC", "300");
    Ok(test)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_walk_stops_at_the_first_failing_step_and_names_it() {
        fn fails() -> Result<(), String> {
            Err("broken".to_owned())
        }
        let outcome = walk(&[("one", || Ok(())), ("two", fails), ("three", || panic!("reached"))]);
        assert_eq!(outcome.unwrap_err(), "broken\n\n== FAILED: two");
    }
}
