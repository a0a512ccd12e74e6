//! `vaultyard run -- COMMAND`, as used in a CI job.

use vaultyard_e2e::Home;

#[test]
fn the_command_gets_a_cluster_and_its_exit_code_is_returned() {
    let home = Home::new();
    let said = home.shell(
        "vaultyard run -- sh -c 'bao kv put secret/x a=1 && bao kv get -field=a secret/x; exit 7'",
    );
    assert_eq!(said.code, Some(7), "{said:#?}");
    assert!(said.stdout.trim_end().ends_with('1'), "{said:#?}");
    assert!(home.processes().servers().is_empty(), "servers were left behind");
}

#[test]
fn a_missing_command_is_a_usage_error() {
    let home = Home::new();
    let said = home.run(&["run", "--", "no-such-command"]);
    assert_eq!(said.code, Some(2), "{said:#?}");
    assert!(said.stderr.contains("no-such-command"), "{said:#?}");
    assert!(home.processes().servers().is_empty());
}

#[test]
fn a_fatal_signal_is_reported_as_a_shell_reports_it() {
    let said = Home::new().run(&["run", "--", "sh", "-c", "kill -9 $$"]);
    assert_eq!(said.code, Some(137), "{said:#?}");
}
