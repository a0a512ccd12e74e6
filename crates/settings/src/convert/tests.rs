use serde_json::json;

use super::*;
use crate::document::tests::{fields, load_text};

const CONFIG: &str = r#"
policies:
- name: Apps
  rules: path "kv/data/{{identity.entity.aliases.__accessor__k8s-2.name}}/$(x)" { capabilities = ["read"] }
- {name: outdated, rules: 'path "kv/apps/*" { capabilities = ["read"] }'}
auth:
- {type: jwt, path: k8s}
- type: kubernetes
  path: k8s-2
  options: {max_lease_ttl: 1h}
  roles: [{name: app, policies: "apps,elsewhere"}]
- {type: userpass, users: [{username: ann, password: hunter2}]}
- {type: github, map: {teams: {dev: apps}}}
- {type: token, roles: [{name: ci}]}
groups: [{name: dev, type: external, policies: [apps]}]
group-aliases: [{name: developers, mountpath: github, group: dev}]
secrets:
- {type: kv, options: {version: 2}}
- type: database
  configuration:
    config:
    - name: main
      password: "${env "DB_PASSWORD"}"
      rotate: true
- type: pki
  configuration:
    root/generate: [{name: internal, common_name: Root, create_only: true}]
    intermediate/generate: [{name: internal}]
startupSecrets: [{path: kv/data/a, data: {data: {a: hunter2}}}]
"#;

fn converted(content: &str) -> (Settings, String) {
    let (text, warnings) = bank_vaults("in.yaml", content.as_bytes()).unwrap();
    let warnings: String = warnings.iter().map(|warning| format!("{warning}\n")).collect();
    assert!(!text.contains("hunter2") && !warnings.contains("hunter2"));
    (load_text(&text).unwrap().settings, warnings)
}

#[test]
fn a_configuration_is_translated() {
    let (settings, warnings) = converted(CONFIG);
    for (address, expected) in [
        ("sys/auth/k8s-2", json!({"type": "kubernetes", "config": {"max_lease_ttl": "1h"}})),
        ("auth/k8s-2/config", json!({"kubernetes_host": "https://kubernetes.default.svc"})),
        ("auth/k8s-2/role/app", json!({"policies": "apps,elsewhere"})),
        (
            "auth/userpass/users/ann",
            json!({"password": "$(secret auth-userpass-users-ann-password)"}),
        ),
        ("auth/github/map/teams/dev", json!({"value": "apps"})),
        ("auth/token/roles/ci", json!({})),
        (
            "identity/group-alias/dev",
            json!({"name": "developers", "mount_accessor": "$(accessor github)"}),
        ),
        ("sys/mounts/kv", json!({"type": "kv", "options": {"version": "2"}})),
        ("database/config/main", json!({"password": "$(secret db-password)"})),
        ("database/rotate-root/main", json!({})),
        ("pki/issuer/root", json!({"common_name": "Root"})),
    ] {
        assert_eq!(fields(&settings, address), expected, "{address}");
    }
    let policy = fields(&settings, "sys/policies/acl/apps").to_string();
    assert!(policy.contains("aliases.$(accessor k8s-2).name}}/$$(x)"), "{policy}");
    for expected in [
        "in.yaml:23:1: add the secret db-password",
        "pki gets a new root",
        "pki/intermediate/generate/internal is left out",
        "in.yaml:29:1: startupSecrets is not converted",
        "\"outdated\" never matches",
    ] {
        assert!(warnings.contains(expected), "{expected}\n{warnings}");
    }
}

#[test]
fn a_resource_and_a_config_map_give_the_same_settings() {
    let indented = CONFIG.replace('\n', "\n    ");
    for wrapper in [
        "kind: Role\n---\nkind: Vault\nspec:\n  externalConfig:",
        "kind: ConfigMap\ndata:\n  other: text\n  vault-config.yml: |",
    ] {
        assert_eq!(converted(&format!("{wrapper}{indented}")).0, converted(CONFIG).0);
    }
}

#[test]
fn other_files_are_refused() {
    for (content, expected) in [
        ("kind: Pod", "contains no Bank-Vaults configuration"),
        ("auth: [{path: x}]", "in.yaml:1:8: `type` is missing"),
        ("policies: text", "expected a list"),
    ] {
        let errors = bank_vaults("in.yaml", content.as_bytes()).unwrap_err().to_string();
        assert!(errors.contains(expected), "{errors}");
    }
}
