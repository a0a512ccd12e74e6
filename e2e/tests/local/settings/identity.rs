//! Aliases, login MFA, moves and the ranking of `list` rules, on each supported server.

use http::Method;
use serde_json::{Value, json};
use vaultyard_e2e::Home;

use super::judged::server::Server;

const SPEC: &str = "
engines: {old-kv: {type: kv-v2, paths: {data/shop/a: {data: {key: $(secret a)}}}}}
auth:
  old-login: {type: userpass, paths: {users/ann: {password: $(secret a)}}}
  strong: {type: userpass, paths: {users/bob: {password: $(secret a)}}}
policies: {shop: {old-kv/*: read, old-kv/metadata/shop/*: [deny]}}
entities: {old-ann: {aliases: {old-login: ann}}}
groups: {old-staff: {policies: [shop], entities: [old-ann]}}
paths:
  identity/mfa/method/totp/phone: {issuer: old-issuer}
  identity/mfa/login-enforcement/a: {mfa_method_ids: [$(mfa totp/phone)], auth_method_accessors: [$(accessor strong)]}
access: [{who: auth/old-login/users/ann, may: [read old-kv/data/*]}]";
const MOVED: &str = "
moved:
- {from: engines/old-kv, to: engines/new-kv}
- {from: auth/old-login, to: auth/new-login}
- {from: groups/old-staff, to: groups/new-staff}
- {from: entities/old-ann, to: entities/new-ann}";

fn identities_are_declared_moved_and_exported(server: &Server) {
    let login =
        |path: &str, password| server.write(path, &json!({"password": password}))["auth"].take();
    let _ = server.settings("apply --yes", SPEC).done();
    let challenge = login("auth/strong/login/bob", "declared-0");
    assert!(
        challenge["client_token"] == "" && challenge["mfa_requirement"].is_object(),
        "{challenge}"
    );
    let before = login("auth/old-login/login/ann", "declared-0");
    server.write("auth/old-login/users/ann/password", &json!({"password": "chosen"}));
    server.write("old-kv/data/shop/a", &json!({"data": {"key": "rotated"}}));

    let spec = SPEC.replace("old-", "new-") + MOVED;
    let plan = server.settings("apply --yes", &spec).done();
    assert!(plan.contains("0 to create, 2 to update, 0 to delete, 4 to move"), "{plan}");
    assert_eq!(server.settings("plan", &spec).done().trim(), "No changes to the settings.");
    let after = login("auth/new-login/login/ann", "chosen");
    assert_eq!(after["entity_id"], before["entity_id"]);
    let get = |path| {
        server.send_as(after["client_token"].as_str().unwrap(), Method::GET, path, &Value::Null)
    };
    assert_eq!(get("new-kv/data/shop/a").body["data"]["data"]["key"], "rotated");

    let home = server.cluster.home();
    let holders = home.shell("vaultyard settings who-can list new-kv/metadata/shop/").done();
    assert_eq!(
        holders.contains("users/ann"),
        get("new-kv/metadata/shop?list=true").status == 200,
        "{holders}"
    );
    assert!(!holders.contains("possibly"), "{holders}");

    server.send(Method::DELETE, "sys/mounts/vaultyard-settings", &Value::Null);
    let export = home.shell("vaultyard settings export -f all.yaml 2>&1; cat all.yaml; vaultyard settings plan -f all.yaml --detailed-exitcode").done();
    for text in [
        "$(mfa totp/phone)",
        "entity-alias/new-ann/new-login",
        "password of auth/strong/users/bob is not exported",
    ] {
        assert!(export.contains(text), "{text}: {export}");
    }
}

#[test]
fn on_openbao() {
    identities_are_declared_moved_and_exported(&Server::openbao(0));
}

#[test]
fn on_openbao_2_6() {
    let home = Home::new();
    home.has_fetched("2.6.2");
    identities_are_declared_moved_and_exported(&Server::start(home, "version: 2.6.2", 0));
}

#[test]
fn on_vault() {
    identities_are_declared_moved_and_exported(&Server::vault(0));
}

#[test]
fn on_vault_2() {
    let home = Home::new();
    home.has_vault("2.0.1");
    identities_are_declared_moved_and_exported(&Server::start(
        home,
        "software: vault, version: 2.0.1",
        0,
    ));
}
