//! The objects whose changes are compared with the plan.

use serde_json::{Value, json};

/// Returns each path with the values that its fields can have. A field that starts with `!` is always set, and one that
/// starts with `?` only manually. `#` in a path is 0 or 1.
pub(super) fn all() -> Vec<(String, Value)> {
    let (ttl, flag) = (json!(["1h", "2h", 10_800]), json!([true, false]));
    let policies = json!([["p0"], ["p1"], ["p0", "p1"]]);
    let (text, secret) = (json!(["one", "two"]), json!(["$(secret a)", "$(secret b)"]));
    let rule = |it| format!("path \"secret/data/*\" {{ capabilities = [\"{it}\"] }}");
    let authority = rcgen::generate_simple_self_signed([]).unwrap().cert.pem();
    let kinds = [
        ("sys/policies/acl/p#", json!({"!policy": [rule("read"), rule("update")]})),
        (
            "auth/approle/role/r#",
            json!({"token_ttl": ttl, "token_policies": policies, "secret_id_ttl": ttl}),
        ),
        (
            "auth/userpass/users/u#",
            json!({"!password": secret, "token_ttl": ttl, "token_policies": policies}),
        ),
        (
            "auth/token/roles/t#",
            json!({"allowed_policies": policies, "orphan": flag, "renewable": flag}),
        ),
        (
            "auth/jwt/role/j#",
            json!({"!role_type": ["jwt"], "!user_claim": text, "!bound_subject": text,
            "bound_claims_type": ["glob"], "token_ttl": ttl, "groups_claim": text}),
        ),
        (
            "auth/kubernetes/config",
            json!({"!kubernetes_host": ["https://127.0.0.1:1", "https://127.0.0.1:2"],
            "!kubernetes_ca_cert": [authority], "?token_reviewer_jwt": ["a.b.c"], "disable_local_ca_jwt": flag,
            "?issuer": text, "?disable_iss_validation": flag}),
        ),
        (
            "auth/kubernetes/role/k#",
            json!({"!bound_service_account_names": text,
            "!bound_service_account_namespaces": text, "audience": text, "alias_name_source": ["serviceaccount_name"]}),
        ),
        (
            "pki/roles/w#",
            json!({"allowed_domains": text, "allow_ip_sans": flag, "max_ttl": ttl,
            "key_type": ["ec", "rsa"], "key_usage": [[], ["DigitalSignature"]], "not_before_duration": ttl}),
        ),
        ("pki/config/crl", json!({"expiry": ["48h", "96h"], "ocsp_disable": flag})),
        (
            "ssh/roles/s#",
            json!({"!key_type": ["ca"], "!allow_user_certificates": [true], "allowed_users": text,
            "max_ttl": ttl, "default_extensions": [{"permit-pty": ""}], "allowed_user_key_lengths": [{"rsa": 4096}]}),
        ),
        ("kv/v#", json!({"!region": text, "size": text, "password": secret, "?added": text})),
        (
            "secret/data/d#",
            json!({"!data": [{"a": "one"}, {"a": "two", "b": "$(secret a)"}, {"b": "$(secret a)"}]}),
        ),
        ("secret/config", json!({"!max_versions": [3, 5], "delete_version_after": ["1000h"]})),
        (
            "database/config/c#",
            json!({"!plugin_name": ["postgresql-database-plugin"], "!verify_connection": [false],
            "!connection_url": ["host=/nonexistent"], "allowed_roles": text, "root_rotation_statements": [["SELECT 1"]]}),
        ),
        (
            "sys/quotas/rate-limit/q",
            json!({"!path": ["ssh/"], "!rate": [9_000, 9_999], "interval": [2, 3]}),
        ),
        (
            "identity/entity/name/e#",
            json!({"policies": policies, "metadata": [{"a": "b"}], "disabled": flag}),
        ),
        (
            "identity/group/name/g#",
            json!({"policies": policies, "metadata": [{"a": "b"}, {"a": "c"}]}),
        ),
    ];
    let mut all = Vec::from_iter(
        kinds.iter().flat_map(|(path, it)| ["0", "1"].map(|n| (path.replace('#', n), it.clone()))),
    );
    all.dedup();
    all
}

/// Returns the name under which a plan shows a returned field, or `None` if the server maintains that field.
pub(super) fn setting<'a>(path: &str, field: &'a str) -> Option<&'a str> {
    match field {
        "version" | "modified" | "modify_index" | "last_update_time" => None,
        // These mirror the members of groups.
        "group_ids" | "direct_group_ids" | "inherited_group_ids" => None,
        "metadata" if path.starts_with("secret/") => None,
        "token_reviewer_jwt_set" => Some("token_reviewer_jwt"),
        "root_credentials_rotate_statements" => Some("root_rotation_statements"),
        _ => Some(field),
    }
}
