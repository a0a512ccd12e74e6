//! The test commands: what each of them checks, builds and runs.

mod catalog;
mod job;
mod journal;
mod kubernetes;
mod phases;
mod report;
mod rotation;
mod runner;

use std::process::Command;
use std::time::{Duration, Instant};

use crate::{builds, cache, layering, parts, provision, shell, tidy};
use catalog::{Suite, Test};
use journal::Journal;
use phases::Phases;
use runner::Runner;

/// The parts that `make test` installs first. A contract test that requires any other is left to `make test-all`.
const CORE_PARTS: [&str; 2] = ["openbao-2.7.2", "openbao-2.7.1"];
/// The journal of `make test`.
const CORE: &str = "core";
/// The tests that install packages on a clean Debian.
const ON_DEBIAN: &str = "soak::clean_debian::";

/// Runs the lints, the unit tests, the quick contract tests and the core end-to-end tests.
pub(crate) fn core() -> Result<(), String> {
    Phases::timed(|phases| {
        static_checks(phases)?;
        let mut runner = Runner::new(Journal::empty(CORE)?)?;
        phases.run("OpenBao", || runner.allow_only(&CORE_PARTS))?;
        let tests = build(phases)?;
        runner.run_all(phases, tests.iter().filter(|it| it.is_core()));
        runner.finish(&tests)
    })
}

/// Runs the checks that start no server.
pub(crate) fn quick() -> Result<(), String> {
    Phases::timed(|phases| {
        static_checks(phases)?;
        let mut runner = Runner::new(Journal::empty("quick")?)?;
        runner.allow_only(&[])?;
        let tests = build(phases)?;
        runner.run_all(phases, tests.iter().filter(|it| it.suite == Suite::Crates));
        runner.finish(&tests)
    })
}

/// Runs every test whose name contains one of `names`. Without names, runs every test and the static checks.
pub(crate) fn all(names: &[&str]) -> Result<(), String> {
    Phases::timed(|phases| {
        if names.is_empty() {
            static_checks(phases)?;
        }
        let tests = catalog::named(build(phases)?, names)?;
        resume(phases, &tests, |_| {})
    })
}

/// Runs the static checks, and the tests that need no Kubernetes, except the soak tests.
pub(crate) fn local() -> Result<(), String> {
    Phases::timed(static_checks)?;
    selected(|it| matches!(it.suite, Suite::Crates | Suite::Local), |_| {})
}

/// Runs the Kubernetes tests, except the soak tests.
pub(crate) fn on_kubernetes() -> Result<(), String> {
    selected(|it| it.suite == Suite::Kubernetes, |_| {})
}

/// Runs the end-to-end soak tests on one machine.
pub(crate) fn soak() -> Result<(), String> {
    selected(|it| it.name.starts_with("e2e/local::soak::") && !it.name.contains(ON_DEBIAN), |_| {})
}

/// Runs the Kubernetes soak tests whose names contain `name`, on the newest Kubernetes.
pub(crate) fn soak_on_kubernetes(name: &str) -> Result<(), String> {
    let select = |it: &Test| it.suite == Suite::KubernetesSoak && it.name.contains(name);
    selected(select, |runner| runner.kubernetes_from_source = true)
}

/// Tests the packages in this directory, or the test packages, on a clean Debian.
pub(crate) fn packages(directory: Option<&str>) -> Result<(), String> {
    let variable = directory.map(|it| ("VAULTYARD_PACKAGES", shell::root().join(it).into()));
    selected(|it| it.name.contains(ON_DEBIAN), |runner| runner.environment.extend(variable))
}

/// Saves every page of the web console during its test, and copies those that the documentation shows.
pub(crate) fn screenshots() -> Result<(), String> {
    let [all, docs] = ["target/screenshots", "docs/images"].map(|it| shell::root().join(it));
    std::fs::create_dir_all(&all).map_err(|error| shell::fault(&all, &error))?;
    let variable = ("VAULTYARD_SCREENSHOTS", all.clone().into());
    selected(|it| it.name.starts_with("e2e/local::ui::"), |it| it.environment.push(variable))?;
    for name in ["overview.png", "release.png", "cluster.png"] {
        std::fs::copy(all.join(name), docs.join(name))
            .map_err(|error| format!("cannot copy {name}: {error}"))?;
    }
    Ok(())
}

/// Runs as many of the tests that `make test` has not passed as fit in this many seconds.
pub(crate) fn rotate(seconds: &str) -> Result<(), String> {
    let seconds: u32 =
        seconds.parse().map_err(|_| format!("cannot parse {seconds:?} as seconds"))?;
    let budget = Duration::from_secs(seconds.into());
    let deadline = Instant::now() + budget;
    let mut git = Command::new("git");
    let commit = shell::output(git.current_dir(shell::root()).args(["rev-parse", "HEAD"]))?;
    Phases::timed(|phases| {
        let (mut tests, core) = (build(phases)?, Journal::open(CORE)?);
        tests.retain(|it| !core.has_passed(&it.name));
        let mut runner = Runner::new(Journal::empty("rotation")?)?;
        let turns = rotation::turns(&tests, &commit);
        for (index, turn) in turns.iter().enumerate() {
            let window = rotation::window(&turns[index..], Instant::now(), deadline);
            runner.run(phases, turn, Some(window));
        }
        print!("{}", rotation::too_long(&tests, budget));
        runner.finish(&tests)
    })
}

fn selected(
    select: impl Fn(&Test) -> bool,
    configure: impl FnOnce(&mut Runner),
) -> Result<(), String> {
    Phases::timed(|phases| {
        let tests: Vec<_> = build(phases)?.into_iter().filter(select).collect();
        resume(phases, &tests, configure)
    })
}

/// Runs these tests, except those that an unfinished run of the same tests has passed on the same sources.
fn resume(
    phases: &mut Phases,
    tests: &[Test],
    configure: impl FnOnce(&mut Runner),
) -> Result<(), String> {
    let selection = cache::key(tests.iter().map(|it| &it.name));
    let mut runner = Runner::new(Journal::open(&selection)?)?;
    configure(&mut runner);
    runner.run_all(phases, tests.iter());
    let hint = "Run the same command to resume: tests that passed are skipped until a source file changes.";
    let has_run = runner.has_run();
    runner.finish(tests).map_err(|reason| format!("{reason}\n{hint}"))?;
    Journal::remove(&selection)?;
    if has_run { Ok(()) } else { Err("cannot run any of the selected tests".to_owned()) }
}

fn static_checks(phases: &mut Phases) -> Result<(), String> {
    phases.run("formatting, layering, rules and licences", || {
        shell::run(shell::cargo().args(["fmt", "--all", "--check"]))?;
        layering::check()?;
        tidy::check()?;
        deny()
    })
}

/// Builds and lints everything, and returns all tests.
fn build(phases: &mut Phases) -> Result<Vec<Test>, String> {
    phases.run("builds and lints", || {
        provision::basics()?;
        let messages = builds::lints()?;
        builds::binary_with_faults()?;
        cache::save_dependencies()?;
        catalog::list(&messages)
    })
}

/// Checks licences, bans and sources. Advisories are skipped, because their database is not in a package registry.
pub(crate) fn deny() -> Result<(), String> {
    let mut deny = Command::new(parts::cargo_deny()?);
    deny.current_dir(shell::root());
    shell::run(deny.args(["--log-level", "error", "check", "bans", "licenses", "sources"]))
}
