//! Verdicts on whole documents: impossible paths, unknown endpoints, indirect access and lock-outs.

use super::{Directory, lines, who_can};
use crate::tests::settings;
use crate::{check, preview};

const MOUNTS: &str = "engines: {secret: {type: kv-v2}, transit: {type: transit}, db: {type: database}}
auth: {approle: {type: approle}, userpass: {type: userpass}, jwt: {type: jwt}, corp: {type: corp-plugin}}\n";

/// Returns the errors of a document, or else its warnings.
fn checked(spec: &str) -> String {
    match check(&settings(&format!("{MOUNTS}{spec}"))) {
        Ok(warnings) => format!("passed: {}", lines(warnings).join("\n")),
        Err(errors) => errors.to_string(),
    }
}

#[test]
fn a_path_that_no_request_can_have_gets_its_spelling() {
    for (request, spelling) in [
        ("read secret/shop/*", "secret/data/shop/*"),
        ("list secret/data/shop/*", "secret/metadata/shop/*"),
        ("read secret/data/*/db", "secret/data/+/db"),
        ("read secret/data/shop/**", "secret/data/shop/*"),
        ("read secret/data/shop/", "secret/data/shop/*"),
        ("read secret/data//db", "secret/data/db"),
        ("read secret", "secret/data/*"),
        ("read secrets/data/a", "secret/data/a"),
        ("read /v1/secret/data/a", "secret/data/a"),
        ("update approle/role/a", "auth/approle/role/a"),
        ("update transit/decrpyt/a", "transit/decrypt/a"),
        ("update transit/decrypt", "transit/decrypt/*"),
        ("read transit/decrypt/a", "update transit/decrypt/a"),
        ("read sys/polices/acl/*", "sys/policies/acl/*"),
        ("read secret/data/a?version=1", "secret/data/a"),
        ("read db/cred/a", "db/creds/a"),
    ] {
        let errors = checked(&format!("access: [{{to: {request}, only: []}}]"));
        assert!(
            errors.contains("1 error") && errors.ends_with(&format!("write {spelling}")),
            "{errors}"
        );
    }
    for request in [
        "read *",
        "read +/data/a",
        "read sec*",
        "list secret/+/a/",
        "read secret/config",
        "read db/creds/a",
        "read sys/metrics",
    ] {
        assert_eq!(checked(&format!("access: [{{to: {request}, only: []}}]")), "passed: ");
    }
}

#[test]
fn an_endpoint_that_is_not_modelled_is_named() {
    for path in ["auth/corp/role/a", "auth/jwt/cel/role/a", "identity/entity", "identity/persona"] {
        let errors =
            checked(&format!("once: [{path}]\naccess: [{{to: read secret/data/*, only: []}}]"));
        assert!(
            errors.contains("1 error") && errors.contains(&format!("which policies {path} gives")),
            "{errors}"
        );
    }
}

#[test]
fn indirect_access_is_shown_with_its_chain() {
    let spec = |rules: &str| {
        format!(
            "policies: {{shop: {{secret/shop/*: read}}, block: {{secret/shop/*: deny}}, ci: {{{rules}}}, hop: {{auth/token/create/shop: [update]}}}}
paths:
  auth/token/roles/shop: {{allowed_policies: [shop]}}
  auth/token/roles/open: {{disallowed_policies: [block]}}
  auth/userpass/users/ann: {{token_policies: [hop]}}
  auth/approle/role/shop: {{token_policies: [shop]}}
  auth/approle/role/ci: {{token_policies: [ci, block]}}
access: [{{who: auth/approle/role/ci, mayNot: [read secret/data/shop/*]}}]"
        )
    };
    let harmless = spec(
        "'auth/userpass/users/{{identity.entity.name}}/password': [update], auth/token/create: [update]",
    );
    assert_eq!(checked(&harmless), "passed: ");
    for (rules, link, is_administrator) in [
        ("sys/policy/ci: [update]", "can write policies", true),
        ("identity/group/id/*: [update]", "can write groups", true),
        ("auth/approle/role/+/policies: [update]", "can write roles", true),
        ("auth/token/create: [update, sudo]", "with any policies", true),
        ("auth/token/create/open: [update]", "with other policies", true),
        ("secret/*: read, auth/token/create: [update]", "with fewer policies", false),
        ("auth/approle/role/+/secret-id: [update]", "a token of auth/approle/role/shop", false),
        (
            "auth/userpass/users/+/password: [update]",
            "which can obtain a token of auth/token/roles/shop",
            false,
        ),
    ] {
        let [before, after] =
            [&harmless, &spec(rules)].map(|it| settings(&format!("{MOUNTS}{it}")));
        let holders =
            lines(who_can(&Directory::from(&after), "", "read", "secret/data/shop/a").unwrap());
        assert!(
            holders[0].starts_with("auth/approle/role/ci (indirectly") && holders[0].contains(link),
            "{holders:?}"
        );
        assert!(checked(&spec(rules)).contains(link), "{rules}");
        let plan = preview(&before, &after).to_string();
        assert_eq!(
            plan.starts_with("New administrators:\n  auth/approle/role/ci"),
            is_administrator,
            "{plan}"
        );
    }
}

#[test]
fn another_alias_of_a_group_is_a_change_of_access() {
    let spec = |alias| {
        settings(&format!(
            "{MOUNTS}policies: {{a: {{secret/a: list}}}}\ngroups: {{a: {{policies: [a], alias: {{jwt: {alias}}}}}}}"
        ))
    };
    let plan = preview(&spec("few"), &spec("all")).to_string();
    assert!(plan.contains("group/a (as \"all\" of auth/jwt) gains list"), "{plan}");
}

#[test]
fn no_document_locks_out_the_administrator() {
    for spec in [
        "policies: {default: {sys/policies/acl/*: [read]}}",
        "policies: {default: {'*': [deny]}}",
        "policies: {default: {transit/*: [update]}}\npaths: {transit/keys/a: {}}",
        "policies: {default: {vault*: [read]}}",
        "entities: {a: {disabled: true, aliases: {cert: vaultyard-administrator}}}",
        "paths: {identity/mfa/login-enforcement/all: {auth_method_types: [userpass, cert]}}",
    ] {
        assert!(checked(spec).contains("cannot lock out the administrator"), "{spec}");
    }
    assert_eq!(
        checked("policies: {default: {sys/mounts: [read], secret/common/*: read}}"),
        "passed: "
    );
}

#[test]
fn a_listing_that_only_vault_allows_is_reported() {
    let warning = checked(
        "policies: {a: {secret/*: list, secret/shop/*: deny}}\ngroups: {a: {policies: [a]}}
access: [{who: group/a, mayNot: [list secret/metadata/shop/]}]",
    );
    assert!(
        warning.starts_with("passed") && warning.contains("on Vault, the access test"),
        "{warning}"
    );
}

/// See `PolicyMap.Policies` in the servers' SDK, and `RadiusLogin` in their RADIUS auth method.
#[test]
fn a_mapping_is_not_the_only_source_of_its_users_policies() {
    let document = |more: &str| {
        settings(&format!(
            "engines: {{kv: {{type: kv}}}}
auth: {{gh: {{type: github}}, ldap: {{type: ldap}}, radius: {{type: radius}}}}
policies: {{shop: 'path \"kv/a\" {{ policy = \"read\" }}'}}\n{more}"
        ))
    };
    for (who, more, expected) in [
        ("gh/map/teams/dev", ", auth/gh/map/users/default: {value: shop}}", "has read on kv/a"),
        ("gh/map/users/ann", ", auth/gh/map/teams/default: {value: shop}}", "has read on kv/a"),
        (
            "ldap/groups/dev",
            "}\ngroups: {a: {policies: [shop], alias: {ldap: Dev}}}",
            "can also be group/a",
        ),
    ] {
        let spec = format!(
            "access: [{{who: auth/{who}, mayNot: [read kv/a]}}]\npaths: {{auth/{who}: {{}}{more}"
        );
        let errors = check(&document(&spec)).unwrap_err().to_string();
        assert!(errors.contains(expected), "{errors}");
    }
    let [before, after] = [", auth/radius/users/bob: {}", ""].map(|user| {
        Directory::from(&document(&format!(
            "paths: {{auth/radius/config: {{unregistered_user_policies: shop}}{user}}}"
        )))
    });
    assert_eq!(
        lines(super::changes(&before, &after).changes),
        ["auth/radius/users/bob gains read, list on kv/a"]
    );
}
