//! The same policies, roles and mounts for each client.

use serde_json::{Value, json};

/// The size of the settings. The numbers of roles and mounts follow from it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Workload {
    pub(super) policies: usize,
}

impl Workload {
    /// Returns a `VaultSettings` document.
    pub(super) fn settings(self) -> String {
        let roles: Value =
            self.roles().map(|(name, role)| (format!("role/{name}"), role)).collect();
        let spec = json!({
            "policies": self.policy_texts().collect::<Value>(),
            "access": [{"to": "read kv-0/data/app-0/*", "only": ["auth/approle/role/role-0"]}],
            "auth": {"approle": {"type": "approle", "paths": roles}},
            "engines": self.mounts().map(|name| (name, json!({"type": "kv-v2"}))).collect::<Value>(),
        });
        let document = json!({
            "apiVersion": "vaultyard.dev/v1alpha1", "kind": "VaultSettings", "metadata": {"name": "vault"}, "spec": spec,
        });
        format!("{document:#}")
    }

    /// Returns an OpenTofu configuration in JSON syntax.
    pub(super) fn opentofu(self) -> String {
        let policies = self
            .policy_texts()
            .map(|(name, text)| (name.clone(), json!({"name": name, "policy": text})));
        let mounts = self.mounts().map(|name| {
            (name.clone(), json!({"path": name, "type": "kv", "options": {"version": "2"}}))
        });
        let roles = self.roles().map(|(name, mut role)| {
            role["backend"] = json!("${vault_auth_backend.approle.path}");
            role["role_name"] = json!(name);
            (name, role)
        });
        let configuration = json!({
            "terraform": {"required_providers": {"vault": {"source": "registry.terraform.io/hashicorp/vault"}}},
            "resource": {
                "vault_auth_backend": {"approle": {"type": "approle"}},
                "vault_mount": mounts.collect::<Value>(),
                "vault_policy": policies.collect::<Value>(),
                "vault_approle_auth_backend_role": roles.collect::<Value>(),
            },
        });
        format!("{configuration:#}")
    }

    /// Returns paths and bodies, in phases that must run in order.
    pub(super) fn requests(self) -> [Vec<(String, Value)>; 3] {
        let auth = ("sys/auth/approle".to_owned(), json!({"type": "approle"}));
        let mounts =
            self.mounts().map(|name| (format!("sys/mounts/{name}"), json!({"type": "kv-v2"})));
        let policies = self
            .policy_texts()
            .map(|(name, text)| (format!("sys/policies/acl/{name}"), json!({"policy": text})));
        let roles = self.roles().map(|(name, role)| (format!("auth/approle/role/{name}"), role));
        [mounts.chain([auth]).collect(), policies.collect(), roles.collect()]
    }

    fn policy_texts(self) -> impl Iterator<Item = (String, String)> {
        (0..self.policies).map(|at| {
            let rule = |part, capability| {
                format!("path \"kv-{}/{part}/app-{at}/*\" {{\n  capabilities = [\"{capability}\"]\n}}\n", at / 10)
            };
            (format!("policy-{at}"), rule("data", "read") + &rule("metadata", "list"))
        })
    }

    fn roles(self) -> impl Iterator<Item = (String, Value)> {
        (0..self.policies * 2 / 5).map(|at| {
            let policies = [2 * at, 2 * at + 1].map(|at| format!("policy-{at}"));
            (format!("role-{at}"), json!({"token_policies": policies, "token_ttl": 900}))
        })
    }

    fn mounts(self) -> impl Iterator<Item = String> {
        (0..self.policies / 10).map(|at| format!("kv-{at}"))
    }
}
