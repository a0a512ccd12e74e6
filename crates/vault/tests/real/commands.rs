//! Checks that run a program.

use std::fs;
use std::os::unix::fs::symlink;
use std::time::{Duration, Instant};

use vaultyard_model::verification::{Check, Probe};
use vaultyard_testkit::openbao::program;

use crate::server::{HOST, RealServer, TIMEOUT, check};

/// Starts a background process that inherits the output pipe, and writes its PID to the file `child`.
const BACKGROUND: &str = "sleep 600 & echo $! > pid && mv pid child";

fn command(words: &[&str]) -> Check {
    check("", None, Probe::Command(words.iter().map(|word| (*word).to_owned()).collect()))
}

fn script(text: &str) -> Check {
    command(&["sh", "-c", text])
}

async fn wait_until(condition: impl Fn() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition() {
        assert!(Instant::now() < deadline, "the condition is still false");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Waits until the process that [`BACKGROUND`] started has exited.
async fn wait_for_exit(server: &RealServer) {
    let pid = fs::read_to_string(server.path("child")).unwrap();
    let stat = format!("/proc/{}/stat", pid.trim());
    wait_until(|| fs::read_to_string(&stat).ok().is_none_or(|it| it.contains(") Z "))).await;
}

#[tokio::test]
async fn the_cli_reaches_the_cluster_with_the_token_of_the_check() {
    let server = RealServer::leading().await;
    server.furnish().await;
    let (bao, name) = (program(), format!("-tls-server-name={HOST}"));
    let lookup = command(&[bao.to_str().unwrap(), "token", "lookup", name.as_str()]);
    let login = server.user("ada", "password");
    let checks = vec![
        Check { login: login.clone(), ..lookup.clone() },
        Check { login, ..script("echo $BAO_TOKEN $VAULT_TOKEN; echo broken >&2; exit 3") },
        lookup,
    ];
    let reasons = server.reasons(checks).await;
    assert_eq!(reasons[0], "");
    assert_eq!(
        reasons[1],
        r#""sh" failed (exit status: 3); last output: [token] [token] | broken"#
    );
    assert!(reasons[2].contains("Code: 403"), "{}", reasons[2]);
    let tokens = server.own.with_token(server.root()).accessors().await.unwrap();
    assert_eq!(tokens.len(), 1, "only the root token is left");
}

#[tokio::test]
async fn a_program_is_found_and_run_in_the_directory_of_the_pipeline() {
    let server = RealServer::start();
    symlink("/bin/sh", server.path("sh")).unwrap();
    let text = r#"cat && test "$(cat ca.pem)" = "$(cat "$VAULT_CACERT")" && echo $VAULTYARD_ENVIRONMENT $VAULT_ADDR > seen"#;
    let checks = vec![command(&["./sh", "-c", text]), command(&["./missing"])];
    let missing = r#"cannot run "./missing": No such file or directory (os error 2)"#;
    assert_eq!(server.reasons(checks).await, ["", missing]);
    let seen = fs::read_to_string(server.path("seen")).unwrap();
    assert_eq!(seen, format!("production https://{}\n", server.address));
}

#[tokio::test]
async fn a_background_process_does_not_delay_the_check_and_is_killed() {
    let server = RealServer::start();
    assert_eq!(server.reasons(vec![script(BACKGROUND)]).await, [""]);
    wait_for_exit(&server).await;
}

#[tokio::test]
async fn a_program_that_prints_endlessly_is_killed_with_its_children_at_the_time_limit() {
    let server = RealServer::start();
    let endless = script(&format!("{BACKGROUND}; yes"));
    let reasons = server.reasons(vec![Check { within: Duration::from_secs(3), ..endless }]).await;
    assert_eq!(reasons, [r#""sh" was killed (time limit: 3 s); last output: y | y | y | y | y"#]);
    wait_for_exit(&server).await;
}

#[tokio::test]
async fn cancelling_a_check_kills_the_children_of_its_program() {
    let server = RealServer::start();
    let checks = vec![script(&format!("{BACKGROUND}; wait"))];
    tokio::select! {
        reasons = server.reasons(checks) => panic!("the check has finished: {reasons:?}"),
        () = wait_until(|| server.path("child").exists()) => {}
    }
    wait_for_exit(&server).await;
}

#[tokio::test]
async fn each_attempt_has_its_own_time_limit_and_the_first_success_is_final() {
    let server = RealServer::start();
    let slow_once = script("echo >> attempts; test $(wc -l < attempts) -gt 1 || sleep 600");
    let checks = vec![Check { retries: 5, within: Duration::from_secs(3), ..slow_once }];
    assert_eq!(server.reasons(checks).await, [""]);
    assert_eq!(fs::read_to_string(server.path("attempts")).unwrap(), "\n\n");
}
