//! Checks that pass, and what they leave behind.

use std::time::Duration;

use serde_json::json;
use vaultyard_model::verification::{CheckLogin, KvVersion, Probe};

use crate::server::{RealServer, check, engine, key_value, request, transit};

#[tokio::test]
async fn each_kind_of_check_passes_twice_and_leaves_no_token_and_no_secret() {
    let server = RealServer::leading().await;
    server.furnish().await;
    let ada = server.user("ada", "password");
    let role = CheckLogin::AppRole {
        mount: engine("approle"),
        role_id_file: server.path("role-id"),
        secret_id_file: server.path("secret-id"),
    };
    let certificate = CheckLogin::Certificate {
        mount: engine("cert"),
        role: Some("ops".to_owned()),
        certificate_file: server.path("client.pem"),
        key_file: server.path("client.key"),
    };
    let root = CheckLogin::Token { file: server.path("root") };
    let denied = request("GET", "sys/mounts", 403, Some("permission denied"));
    let empty = request("LIST", "secret/metadata/checks", 404, None);
    let month = Duration::from_secs(30 * 24 * 3600);
    let checks = vec![
        check("a user logs in", ada.clone(), Probe::Login),
        check("a machine encrypts", Some(role), transit("app")),
        check("a certificate is a login", Some(certificate), key_value("checks/by certificate")),
        check("a user keeps a secret", ada.clone(), key_value("checks/one")),
        check("a user sees no mounts", ada, Probe::Request(denied.clone())),
        check("nobody sees the mounts", None, Probe::Request(denied)),
        check("a token is known", Some(root.clone()), Probe::Login),
        check("no secret is left", Some(root), Probe::Request(empty)),
        check("the certificate holds", None, Probe::ServedCertificate { valid_for: month }),
    ];
    let all_pass = vec![""; checks.len()];
    for _ in 0..2 {
        assert_eq!(server.reasons(checks.clone()).await, all_pass);
    }
    let tokens = server.own.with_token(server.root()).accessors().await.unwrap();
    assert_eq!(tokens.len(), 1, "only the root token is left");
}

#[tokio::test]
async fn a_secret_that_may_not_be_deleted_is_used_again_and_those_of_others_are_not_touched() {
    let server = RealServer::leading().await;
    server.furnish().await;
    let own = vec![check("", server.user("ben", "password"), key_value("checks/kept"))];
    for _ in 0..2 {
        assert_eq!(server.reasons(own.clone()).await, [""]);
    }
    let secret = json!({"data": {"password": "precious"}});
    server
        .administer(&[
            ("PUT", "secret/data/checks/taken", secret.clone()),
            ("PUT", "secret/data/checks/deleted", secret),
            ("DELETE", "secret/data/checks/deleted", json!({})),
        ])
        .await;
    for path in ["checks/taken", "checks/deleted"] {
        let others = check("", server.user("ada", "password"), key_value(path));
        let expected = format!(
            "PUT /v1/secret/data/{path}: the path holds a secret (possibly a deleted one) that no check wrote. \
             It was not modified; give the check a path of its own"
        );
        assert_eq!(server.reasons(vec![others]).await, [expected]);
    }
    server.administer(&[("PUT", "secret/undelete/checks/deleted", json!({"versions": [1]}))]).await;
    let root = server.own.with_token(server.root());
    for path in ["checks/taken", "checks/deleted"] {
        assert_eq!(root.read_kv("secret", path).await.unwrap().unwrap()["password"], "precious");
    }
}

/// The policy does not mention `sys/internal/ui/mounts`: access to a path below the mount is enough
/// (<https://openbao.org/api-docs/system/internal-ui-mounts>, "Get single mount details").
#[tokio::test]
async fn kv_version_1_is_detected_or_specified_and_no_secret_is_left() {
    let server = RealServer::leading().await;
    server.furnish().await;
    let policy = r#"path "old/smoke" {capabilities = ["create", "read", "update", "delete"]}"#;
    server
        .administer(&[
            ("PUT", "sys/mounts/old", json!({"type": "kv"})),
            ("PUT", "sys/policies/acl/all", json!({"policy": policy})),
        ])
        .await;
    let ada = server.user("ada", "password");
    let old = |version| Probe::KeyValue { mount: engine("old"), path: "smoke".to_owned(), version };
    let absent = Probe::Request(request("GET", "old/smoke", 404, None));
    let checks = [old(None), old(Some(KvVersion::V1)), absent].map(|it| check("", ada.clone(), it));
    assert_eq!(server.reasons(checks.to_vec()).await, ["", "", ""]);
}
