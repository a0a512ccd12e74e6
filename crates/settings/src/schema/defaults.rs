//! The values that reset fields.

use serde_json::{Value, json};

use crate::Fields;

/// Nanoseconds per second. Some schemas report a default in nanoseconds for a field that accepts only seconds.
const NANOSECONDS: u64 = 1_000_000_000;

/// The paths that no rate limit applies to in a new cluster.
const EXEMPT_PATHS: [&str; 7] = [
    "sys/generate-recovery-token/attempt",
    "sys/generate-recovery-token/update",
    "sys/generate-root/attempt",
    "sys/generate-root/update",
    "sys/health",
    "sys/seal-status",
    "sys/unseal",
];

/// Returns the schema's default, or else the zero value of the type. Null would leave most fields unchanged.
pub(super) fn reset_value(field: &Value) -> Value {
    let is_duration = matches!(field["format"].as_str(), Some("seconds" | "duration"));
    match (&field["default"], field["type"].as_str()) {
        (default, _) if is_duration && default.as_u64().is_none_or(|it| it >= NANOSECONDS) => {
            if default.is_string() {
                default.clone()
            } else {
                json!(0)
            }
        }
        (Value::Null, Some("array")) => json!([]),
        (Value::Null, Some("object")) => json!({}),
        (Value::Null, Some("boolean")) => json!(false),
        (Value::Null, Some("integer" | "number")) => json!(0),
        (Value::Null, _) => json!(""),
        (default, _) => default.clone(),
    }
}

/// Returns the value that resets a tuning field. The server ignores most empty strings.
pub(super) fn reset_tuning(name: &str) -> Value {
    match name {
        "default_lease_ttl" | "max_lease_ttl" => json!("system"),
        "listing_visibility" => json!("hidden"),
        "token_type" => json!("default-service"),
        "user_lockout_config" | "options" => json!({}),
        "description" | "plugin_version" => json!(""),
        _ => json!([]),
    }
}

/// Replaces the defaults that the server's schema gets wrong.
pub(super) fn correct(backend: &str, path: &str, fields: &mut Fields) {
    for (name, value) in fields {
        *value = match (backend, name.as_str()) {
            ("engine/system", name) if path.ends_with("/tune") => reset_tuning(name),
            ("engine/system", "rate_limit_exempt_paths") => json!(EXEMPT_PATHS),
            ("auth/jwt", "namespace_in_state") => json!(true),
            // Every auth method has the default of token roles, which the others refuse.
            (_, "token_type") if backend.starts_with("auth/") && backend != "auth/token" => {
                json!("default")
            }
            _ => continue,
        };
    }
}
