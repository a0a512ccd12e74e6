//! Plans and applies on a fake server.

mod fake;
mod faults;
mod neighbours;

use jiff::Timestamp;
use serde_json::{Value, json};

use self::fake::Server;
use crate::{Options, Outcome, Plan, Secrets, Settings, SettingsError, document, drift};

const ROLE: &str = "auth/approle/role/ci";
const CONNECTION: &str = "database/config/main";
const SPEC: &str = r#"
policies: {ci: {secret/ci/*: read}}
auth: {approle: {type: approle, paths: {role/ci: {token_policies: [ci], token_ttl: 15m}}}}
engines:
  secret: {type: kv-v2}
  database:
    type: database
    paths: {config/main: {plugin_name: postgresql-database-plugin, username: vault, password: $(secret first)}}
    once: [rotate-root/main]
"#;

pub(crate) fn settings(spec: &str) -> Settings {
    let head = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultSettings\nmetadata: {name: vault}\nspec:\n  ";
    let text = format!("{head}{}", spec.replace('\n', "\n  "));
    let loaded =
        document::load(&["settings.yaml".into()], None, &|_| Ok(text.clone().into_bytes()));
    loaded.map_err(|it| it.to_string()).unwrap().settings
}

fn secrets(password: &str) -> Secrets {
    Secrets([("first".to_owned(), password.to_owned().into())].into())
}

async fn plan(server: &Server, spec: &str) -> Result<Plan, SettingsError> {
    crate::plan(server, &settings(spec), &secrets("hunter2"), Options::default()).await
}

async fn apply(server: &Server, spec: &str) -> Result<Outcome, SettingsError> {
    crate::apply(server, plan(server, spec).await?, &secrets("hunter2"), Timestamp::UNIX_EPOCH)
        .await
}

async fn applied(spec: &str) -> Server {
    let server = Server::default();
    apply(&server, spec).await.unwrap();
    server
}

async fn shown(server: &Server, spec: &str) -> String {
    plan(server, spec).await.map_or_else(|error| error.to_string(), |plan| plan.summary.to_string())
}

#[tokio::test]
async fn a_second_apply_writes_nothing_although_the_server_respells_values() {
    let server = applied(SPEC).await;
    assert_eq!(server.get(ROLE)["token_ttl"], 900);
    server.state().writes.clear();
    assert_eq!(shown(&server, SPEC).await, "No changes to the settings.");
    apply(&server, SPEC).await.unwrap();
    assert_eq!(server.state().writes, []);
}

#[tokio::test]
async fn a_field_that_leaves_the_document_is_reset() {
    let server = applied(SPEC).await;
    apply(&server, &SPEC.replace(", token_ttl: 15m", "")).await.unwrap();
    assert_eq!(server.get(ROLE)["token_ttl"], 0);
}

#[tokio::test]
async fn an_ignored_write_is_reported_until_the_field_changes() {
    let (server, spec) =
        (applied(SPEC).await, SPEC.replace("token_ttl", "token_num_uses: 3, token_ttl"));
    let warnings = apply(&server, &spec).await.unwrap().warnings;
    assert_eq!(warnings, [format!("the server ignored the write of token_num_uses in {ROLE}")]);
    assert!(shown(&server, &spec).await.contains("ignored the last write of token_num_uses"));
    assert!(!shown(&server, SPEC).await.contains("ignored"));
}

#[tokio::test]
async fn a_typo_is_refused_with_its_line_before_the_mount_exists() {
    let error = shown(&Server::default(), &SPEC.replace("token_ttl", "token_tll")).await;
    assert!(
        error.contains("settings.yaml:7:") && error.contains(r#"did you mean "token_ttl"?"#),
        "{error}"
    );
}

#[tokio::test]
async fn a_password_is_sent_only_when_it_changes_and_is_never_stored_or_shown() {
    let server = applied(SPEC).await;
    let spec = SPEC.replace("username: vault", "username: other");
    apply(&server, &spec).await.unwrap();
    let plan = crate::plan(&server, &settings(&spec), &secrets("hunter3"), Options::default())
        .await
        .unwrap();
    let text = plan.summary.to_string();
    crate::apply(&server, plan, &secrets("hunter3"), Timestamp::UNIX_EPOCH).await.unwrap();
    let sent: Vec<_> =
        server.writes_to(CONNECTION).iter().map(|it| it["password"].clone()).collect();
    assert_eq!(sent, [json!("hunter2"), Value::Null, json!("hunter3")]);
    assert!(
        text.contains("password")
            && !format!("{text}{:?}", server.state().objects).contains("hunter")
    );
    assert_eq!(server.writes_to("database/rotate-root/main").len(), 1);
}

#[tokio::test]
async fn only_our_items_are_pruned_and_a_mount_only_on_request() {
    let server = applied(SPEC).await;
    server.state().objects.insert("auth/approle/role/theirs".into(), json!({}));
    apply(&server, "drift: report").await.unwrap();
    let exists = |path| !server.get(path).is_null();
    assert_eq!(
        [ROLE, "auth/approle/role/theirs", "sys/mounts/secret", CONNECTION].map(exists),
        [false, true, true, true]
    );

    let removal = "remove: [engines/secret]";
    let rollback = Options { rollback: true, ..Options::default() };
    assert!(
        !crate::plan(&server, &settings(removal), &Secrets::default(), rollback)
            .await
            .unwrap()
            .has_changes()
    );
    assert!(shown(&server, removal).await.contains("sys/mounts/secret: deletes its data"));
    apply(&server, removal).await.unwrap();
    assert!(!exists("sys/mounts/secret"));
}

#[tokio::test]
async fn an_existing_mount_is_adopted_but_never_replaced() {
    let server = Server::default();
    server
        .state()
        .objects
        .insert("sys/mounts/a".into(), json!({"type": "pki", "accessor": "pki_1"}));
    let refusal = shown(&server, "engines: {a: {type: transit}}").await;
    assert!(refusal.contains("cannot change type of the existing sys/mounts/a"), "{refusal}");
    assert_eq!(apply(&server, "engines: {a: {type: pki}}").await.unwrap().changed, 0);
    assert!(server.writes_to("sys/mounts/a").is_empty());
}

#[tokio::test]
async fn drift_is_found_and_reverted_but_a_lost_mount_is_not_recreated() {
    let server = applied(&format!("drift: enforce{SPEC}")).await;
    server.state().objects.get_mut(ROLE).unwrap()["token_policies"] = json!(["root"]);
    server.state().objects.remove("sys/mounts/secret");
    let drifted = async || {
        drift::find(&server).await.unwrap().into_iter().map(|it| it.path).collect::<Vec<_>>()
    };
    assert_eq!(drifted().await, [ROLE, "sys/mounts/secret"]);
    drift::revert(&server, &Secrets::default(), Timestamp::UNIX_EPOCH).await.unwrap();
    assert_eq!(drifted().await, ["sys/mounts/secret"]);
    assert_eq!(server.get(ROLE)["token_policies"], json!(["ci"]));
}

#[tokio::test]
async fn a_rehearsal_runs_no_action() {
    let (server, options) = (Server::default(), Options { rehearsal: true, ..Options::default() });
    let plan = crate::plan(&server, &settings(SPEC), &secrets("a"), options).await.unwrap();
    let outcome = crate::apply(&server, plan, &secrets("a"), Timestamp::UNIX_EPOCH).await.unwrap();
    assert!(outcome.warnings[0].starts_with("database/rotate-root/main is not rehearsed"));
    assert!(server.writes_to("database/rotate-root/main").is_empty());
}

#[tokio::test]
async fn another_spelling_of_a_name_does_not_delete_the_object() {
    let server = applied(SPEC).await;
    let role = server.get(ROLE);
    server.state().objects.insert("auth/approle/role/CI".into(), role);
    assert!(!plan(&server, &SPEC.replace("role/ci", "role/CI")).await.unwrap().has_changes());
}
