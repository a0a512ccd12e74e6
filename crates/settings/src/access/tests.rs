use std::sync::Mutex;

use async_trait::async_trait;
use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use super::*;
use crate::api::{Api, Operation};
use crate::{AccessTest, Address, Diagnostic, Expectation, Item, Kind, Origin, Settings};

mod documents;

fn test(settings: &Settings) -> Vec<Diagnostic> {
    test_offline(settings).errors
}

const SHOP: &str = "auth/kubernetes/role/shop";

fn item(path: &str, kind: Kind, fields: Value) -> Item {
    Item::new(
        Address::new("", format!("{}{path}", kind.prefix())),
        kind,
        serde_json::from_value(fields).unwrap(),
    )
}

/// Builds a policy from rules such as `a/* read list`.
fn policy(name: &str, rules: &[&str]) -> Item {
    let block = |rule: &&str| {
        let words: Vec<_> = rule.split(' ').collect();
        format!("path {:?} {{ capabilities = {:?} }}", words[0], &words[1..])
    };
    item(name, Kind::Policy, json!({"policy": rules.iter().map(block).collect::<String>()}))
}

fn case(expect: Expectation, request: &str) -> AccessTest {
    let (capability, pattern) = request.split_once(' ').unwrap();
    let (capability, pattern) = (capability.to_owned(), pattern.to_owned());
    AccessTest { namespace: String::new(), capability, pattern, expect, origin: Origin::default() }
}

/// Returns settings whose tests pass, with `more` added or replaced.
fn shop(more: impl IntoIterator<Item = Item>) -> Settings {
    let own = r#"path "secret/data/namespaces/{{identity.entity.aliases.$(accessor k).name}}/*" { policy = "read" }"#;
    let items = [
        policy("shop", &["secret/data/shop/* read"]),
        item("own", Kind::Policy, json!({"policy": own})),
        policy("auditors", &["sys/policies/acl/* read list"]),
        item(SHOP, Kind::Path, json!({"token_policies": ["Shop", "own"]})),
        item("auth/userpass/users/ann", Kind::Path, json!({"policies": "own, auditors"})),
        item("auditors", Kind::Group, json!({"policies": ["auditors"]})),
    ];
    let items = items.into_iter().chain(more).map(|item| (item.address.clone(), item));
    let tests = vec![
        case(Expectation::May(SHOP.into()), "read secret/data/shop/*"),
        case(Expectation::MayNot(SHOP.into()), "update secret/*"),
        case(Expectation::Only([SHOP.into()].into()), "read secret/data/shop/*"),
    ];
    let items = std::collections::BTreeMap::from_iter(items).into_values().collect();
    Settings { items, tests, ..Settings::default() }
}

fn lines(all: impl IntoIterator<Item = impl ToString>) -> Vec<String> {
    all.into_iter().map(|it| it.to_string()).collect()
}

#[track_caller]
fn assert_reports(settings: &Settings, expected: &str) {
    let found = lines(test(settings)).join("\n");
    assert!(found.contains(expected), "{found}");
}

#[test]
fn a_template_on_other_paths_does_not_prevent_a_verdict() {
    assert_eq!(test(&shop([])), []);
}

#[test]
fn a_failure_names_a_path_and_the_deciding_rule() {
    assert_reports(
        &shop([policy("auditors", &["secret/+/* read"])]),
        "group/auditors has read on secret/data/shop/x\n  hint: the deciding rule is secret/+/* [read] in the policy auditors",
    );
    assert_reports(
        &shop([policy("own", &["secret/data/shop/+/key list"])]),
        "shop lacks read on secret/data/shop/x/key",
    );
    assert_reports(&shop([policy("default", &["secret/a update"])]), "shop has update on secret/a");
}

#[test]
fn tests_without_a_verdict_are_reported() {
    assert_reports(
        &shop([policy("auditors", &["secret/data/{{identity.entity.name}}/* read"])]),
        "has a template",
    );
    assert_reports(
        &shop([item("g", Kind::Group, json!({"policies": ["other"]}))]),
        "the policy other is not declared",
    );
    let mut settings = shop([]);
    settings.tests = vec![case(Expectation::Only(["group/auditor".into()].into()), "read a")];
    assert_reports(&settings, "did you mean \"group/auditors\"?");
}

#[test]
fn every_kind_of_principal_is_found() {
    let members = json!({"policies": ["shop"], "member_group_ids": ["$(group Child)"]});
    let settings = shop([
        item("parent", Kind::Group, members),
        item(
            "child",
            Kind::Group,
            json!({"member_group_ids": ["$(group parent)"], "member_entity_ids": ["$(entity bo)"]}),
        ),
        item("identity/entity/name/bo", Kind::Path, json!({})),
        policy("shop-deny", &["secret/data/shop/* deny"]),
        item("auth/ldap/groups/denied", Kind::Path, json!({"policies": ["shop", "shop-deny"]})),
        item("auth/token/roles/any", Kind::Path, json!({"allowed_policies_glob": ["sh*"]})),
        item("auth/cert/certs/root", Kind::Path, json!({"token_policies": ["root"]})),
    ]);
    let expected = [
        "auth/cert/certs/root",
        SHOP,
        "auth/token/roles/any (on some paths, such as secret/data/shop/db)",
        "entity/bo",
        "group/child",
        "group/parent",
    ];
    assert_eq!(
        lines(who_can(&Directory::from(&settings), "", "read", "secret/data/shop/db").unwrap()),
        expected
    );
}

#[test]
fn logins_have_the_default_policy_unless_they_decline_it() {
    let settings = shop([
        item(SHOP, Kind::Path, json!({"token_no_default_policy": true})),
        item("auth/oidc/role/people", Kind::Path, json!({})),
        item("auth/oidc/config", Kind::Path, json!({})),
    ]);
    let holders = who_can(&Directory::from(&settings), "", "read", "cubbyhole/*").unwrap();
    assert_eq!(lines(holders), ["auth/oidc/role/people", "auth/userpass/users/ann"]);
}

#[test]
fn a_policy_reaches_into_child_namespaces_but_not_out_of_its_own() {
    let inside =
        [policy("p", &["secret/* read"]), item("g", Kind::Group, json!({"policies": ["p"]}))];
    let inside = inside.map(|it| Item { address: Address::new("team", &it.address.path), ..it });
    let settings =
        shop(inside.into_iter().chain([policy("own", &[]), policy("shop", &["team/* read"])]));
    assert_eq!(
        lines(who_can(&Directory::from(&settings), "team", "read", "secret/a").unwrap()),
        [SHOP, "team/group/g"]
    );
    assert_eq!(who_can(&Directory::from(&settings), "", "read", "secret/a").unwrap(), []);
}

#[test]
fn changes_have_one_line_for_each_pattern() {
    let role =
        |policies| item("auth/approle/role/ci", Kind::Path, json!({"token_policies": policies}));
    let constrained =
        r#"path "secret/data/shop/*" { capabilities = ["read"] required_parameters = ["a"] }"#;
    for (item, expected) in [
        (policy("shop", &["secret/data/shop/* read", "secret/data/shop/a read"]), &[][..]),
        (policy("shop", &["secret/data/* read"]), &["shop gains read on secret/data/*"]),
        (
            policy("shop", &["secret/data/shop/* create list"]),
            &["shop gains create, list and loses read on secret/data/shop/*"],
        ),
        (policy("shop", &["secret/data/shop/* read", "other deny"]), &["shop gains deny on other"]),
        (
            item("shop", Kind::Policy, json!({"policy": constrained})),
            &["shop loses unconstrained read on secret/data/shop/*"],
        ),
        (role(["shop"]), &["ci gains read on secret/data/shop/*"]),
        (role(["other"]), &["ci gains unknown access on the paths of the undeclared policy other"]),
    ] {
        let found = lines(changes(&(&shop([])).into(), &(&shop([item])).into()).changes);
        let found: Vec<_> = found.iter().map(|line| line.split_once("/role/").unwrap().1).collect();
        assert_eq!(found, expected);
    }
}

#[test]
fn thousands_of_roles_are_evaluated() {
    let mut settings = Settings::default();
    for at in 0..5_000 {
        let rules = [format!("secret/data/t{at}/* read"), format!("secret/+/t{at}/* list")];
        settings.items.push(policy(&format!("p{at}"), &[&rules[0], &rules[1]]));
    }
    for at in 0..2_000 {
        let (role, request) =
            (format!("auth/approle/role/r{at}"), format!("read secret/data/t{at}/*"));
        let policies = [format!("p{at}"), format!("p{}", at + 2_000)];
        settings.items.push(item(&role, Kind::Path, json!({"token_policies": policies})));
        settings.tests.push(case(Expectation::May(role.clone()), &request));
        settings.tests.push(case(Expectation::Only([role].into()), &request));
    }
    assert_eq!(test(&settings), []);
    assert_eq!(changes(&Directory::default(), &(&settings).into()).changes.len(), 8_000);
}

/// A server on which every token has `read` everywhere. It records the requested paths.
#[derive(Default)]
struct Permissive(Mutex<Vec<String>>);

#[async_trait]
impl Api for Permissive {
    async fn send(&self, operation: Operation<'_>, path: &str) -> Result<Value, CallError> {
        self.0.lock().unwrap().push(path.to_owned());
        let Operation::Write(body) = operation else { panic!("{path} is not written") };
        let paths = body["paths"].as_array().into_iter().flatten();
        let data: Value = paths.map(|path| (path.as_str().unwrap(), json!(["read"]))).collect();
        Ok(json!({"auth": {"client_token": "token"}, "data": data}))
    }
}

#[tokio::test]
async fn a_server_that_contradicts_a_test_is_reported_and_all_tokens_are_revoked() {
    let (server, twin) =
        (Permissive::default(), item("twin", Kind::Group, json!({"policies": ["auditors"]})));
    let settings = shop([twin]);
    let found = lines(confirm(&server, &(&settings).into(), &settings).await.unwrap());
    assert_eq!(found.len(), 3, "{found:#?}");
    assert!(found[0].contains("group/auditors has read on secret/data/shop/x"), "{found:#?}");
    let requests = ["auth/token/create-orphan", "sys/capabilities", "auth/token/revoke"];
    assert_eq!(*server.0.lock().unwrap(), requests.repeat(3));
}

#[test]
fn a_search_finds_the_users_of_a_path_and_the_rules_of_a_principal() {
    let settings = shop([]);
    let users = users_of(&Directory::from(&settings), "secret/data/shop/database").unwrap();
    assert_eq!(users[SHOP], [Grant { capability: "read", extent: Extent::All }]);
    assert!(
        !users_of(&Directory::from(&settings), "secret/data/other").unwrap().contains_key(SHOP)
    );
    let rules = rules_of(&Directory::from(&settings), SHOP).unwrap();
    let own = rules.iter().find(|it| it.policy == "shop").unwrap();
    assert_eq!(
        (own.pattern.as_deref(), &own.capabilities[..]),
        (Some("secret/data/shop/*"), &["read"][..])
    );
    assert_eq!(rules_of(&Directory::from(&settings), "auth/kubernetes/role/none"), None);
}
