//! Checks where one thing is wrong.

use std::fs;

use serde_json::json;
use vaultyard_model::verification::{Check, CheckLogin, KvVersion, Probe};

use crate::server::{RealServer, check, engine, key_value, request, transit};

#[tokio::test]
async fn each_check_says_what_was_wrong_and_the_next_one_runs() {
    let server = RealServer::leading().await;
    server.furnish().await;
    let kept = ("PUT", "old/data/kept", json!({"password": "precious"}));
    server.administer(&[("PUT", "sys/mounts/old", json!({"type": "kv"})), kept]).await;
    let ada = server.user("ada", "password");
    fs::write(server.path("open"), "right").unwrap();
    let stranger = CheckLogin::Certificate {
        mount: engine("cert"),
        role: None,
        certificate_file: server.path("client.pem"),
        key_file: server.path("server.key"),
    };
    let root = Some(CheckLogin::Token { file: server.path("root") });
    let answer = |path: &str, status, error| Probe::Request(request("GET", path, status, error));
    let old = |path: &str, version| Probe::KeyValue {
        mount: engine("old"),
        path: path.to_owned(),
        version,
    };
    let denied = "403 (1 error occurred: * permission denied)";
    let file = |name: &str| server.path(name).display().to_string();
    let table = [
        (
            server.user("ada", "wrong-password"),
            Probe::Login,
            "PUT /v1/auth/userpass/login/ada: expected success, got 400 (invalid username or password)"
                .to_owned(),
        ),
        (
            server.user("ada", "open"),
            Probe::Login,
            format!("cannot log in: everybody may read {}", file("open")),
        ),
        (
            server.user("ada", "missing"),
            Probe::Login,
            format!("cannot log in: {}: No such file or directory (os error 2)", file("missing")),
        ),
        (Some(stranger), Probe::Login, format!("cannot log in: {}: does not match the key in {}", file("client.pem"), file("server.key"))),
        (
            ada.clone(),
            key_value("elsewhere"),
            format!("GET /v1/secret/data/elsewhere: expected success, got {denied}"),
        ),
        (
            ada.clone(),
            transit("other"),
            format!("PUT /v1/transit/encrypt/other: expected success, got {denied}"),
        ),
        (
            ada.clone(),
            answer("auth/token/lookup-self", 403, None),
            "GET /v1/auth/token/lookup-self: expected 403, got 200".to_owned(),
        ),
        (
            ada.clone(),
            answer("sys/mounts", 403, Some("quota")),
            format!("GET /v1/sys/mounts: expected 403 (quota), got {denied}"),
        ),
        (None, Probe::Login, "GET /v1/auth/token/lookup-self: expected success, got 403 (permission denied)".to_owned()),
        (
            root.clone(),
            old("x", Some(KvVersion::V2)),
            "PUT /v1/old/data/x: expected a version number, as KV version 2 returns, \
             got a response without it"
                .to_owned(),
        ),
        (root.clone(), answer("old/data/x", 404, None), String::new()),
        (
            root.clone(),
            old("kept", Some(KvVersion::V2)),
            "PUT /v1/old/data/kept: the path holds a secret (possibly a deleted one) that no check wrote. \
             It was not modified; give the check a path of its own"
                .to_owned(),
        ),
        (
            root.clone(),
            old("data/kept", None),
            "PUT /v1/old/data/kept: the path holds a secret (possibly a deleted one) that no check wrote. \
             It was not modified; give the check a path of its own"
                .to_owned(),
        ),
        (root, answer("old/data/kept", 200, None), String::new()),
        (ada, key_value("checks/last"), String::new()),
    ];
    let checks = table.iter().map(|(login, probe, _)| check("", login.clone(), probe.clone()));
    let reasons = server.reasons(checks.collect()).await;
    assert_eq!(reasons, table.map(|(.., reason)| reason));
    assert!(!reasons.concat().contains("hunter2"));
    let tokens = server.own.with_token(server.root()).accessors().await.unwrap();
    assert_eq!(tokens.len(), 1, "a check that fails revokes its token too");
}

#[tokio::test]
async fn a_check_with_retries_reports_the_number_of_attempts() {
    let server = RealServer::start();
    let health = check("", None, Probe::Request(request("GET", "sys/health", 200, None)));
    assert_eq!(
        server.reasons(vec![Check { retries: 1, ..health }]).await,
        ["2 attempts failed; the last one: GET /v1/sys/health: expected 200, got 501"]
    );
}
