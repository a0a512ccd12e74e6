//! The runner, with shell scripts as tests.

use std::path::Path;

use super::*;

const NEEDS_BIND: &str =
    r#"[ "$VAULTYARD_TEST_PARTS" = bind ] || ! echo 'missing test part: bind'"#;

fn runner(directory: &Path, sources: &str, installer: Option<&str>) -> Runner {
    Runner {
        environment: Vec::new(),
        kubernetes_from_source: false,
        installed: BTreeSet::new(),
        installer: installer.unwrap_or("true").into(),
        is_quick: installer.is_none(),
        logs: directory.to_owned(),
        journal: Journal::at(&directory.join("journal"), sources).unwrap(),
        report: Report::default(),
    }
}

fn run(mut runner: Runner, scripts: &[(&str, &str)]) -> Report {
    let test = |(name, script): &(&str, &str)| {
        Test::new(name, "sh".as_ref(), &["-c", script], &runner.logs)
    };
    let tests: Vec<_> = scripts.iter().map(test).collect();
    runner.run_all(&mut Phases::default(), tests.iter());
    runner.report
}

#[test]
fn all_failures_are_reported_and_a_passed_test_runs_again_only_on_other_sources() {
    let directory = tempfile::tempdir().unwrap();
    let scripts =
        [("a::x", "echo broken; false"), ("a::y", "echo >> runs"), ("e2e/local::z", "false")];
    for (sources, runs) in [("1", 1), ("1", 1), ("2", 2)] {
        let report = run(runner(directory.path(), sources, None), &scripts);
        let (summary, error) = (report.summary(5), report.result().unwrap_err());
        for text in ["FAILED: a::x\nbroken\n", "\n1 passed, 2 failed\n", "\n2 did not run"] {
            assert!(summary.contains(text), "{summary}");
        }
        assert!(error.contains("ONLY=a::x\n") && error.ends_with("ONLY=e2e/local::z"), "{error}");
        assert_eq!(std::fs::read(directory.path().join("runs")).unwrap().len(), runs);
    }
}

#[test]
fn a_missing_part_is_installed_and_never_skips_a_core_end_to_end_test() {
    let cases = [
        ("dns/it::a", Some("true"), (1, 0)),
        ("dns/it::a", Some("false"), (0, 1)),
        ("dns/it::a", None, (0, 0)),
        ("e2e/local::a", None, (1, 0)),
    ];
    for (name, installer, expected) in cases {
        let directory = tempfile::tempdir().unwrap();
        let report = run(runner(directory.path(), "", installer), &[(name, NEEDS_BIND)]);
        assert_eq!((report.passed, report.failed.len()), expected, "{name} {installer:?}");
    }
}

#[test]
fn a_test_that_this_machine_cannot_run_is_listed_with_the_reason() {
    let directory = tempfile::tempdir().unwrap();
    let script = format!("! echo '{}no root'", provision::UNAVAILABLE);
    let report = run(runner(directory.path(), "", None), &[("a::x", &script)]);
    assert!(report.summary(1).contains("LEFT OUT: no root\n    a::x\n") && report.result().is_ok());
}
