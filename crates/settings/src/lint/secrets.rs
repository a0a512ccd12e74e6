//! Keeps secrets out of documents, and references to secrets out of objects that the server returns in full.

use serde_json::Value;

use crate::document::report::Report;
use crate::reference::has_secret;
use crate::{Item, Kind};

/// The fields of built-in auth methods and engines that hold a secret. The server's schema marks few of them.
const SECRET_FIELDS: &str = "password password_hash bindpass oidc_client_secret client_secret \
    token_reviewer_jwt service_account_jwt private_key secret_key secret_access_key client_key \
    client_tls_key tls_certificate_key credentials service_account_json api_token api_key token \
    secret secret_id integration_key keytab";

/// Returns whether a field is known to hold a secret.
pub(crate) fn is_secret_field(field: &str) -> bool {
    SECRET_FIELDS.split_whitespace().any(|known| known == field)
}

/// Returns whether a field holds a secret itself, instead of a reference to one.
pub(crate) fn is_literal_secret(field: &str, value: &Value) -> bool {
    match value {
        Value::String(text) if !text.is_empty() && !has_secret(value) => {
            is_secret_field(field) || text.contains("PRIVATE KEY-----") || has_url_password(text)
        }
        Value::Number(_) => is_secret_field(field),
        _ => false,
    }
}

/// Returns whether the text is a URL with a password other than a template such as `{{password}}`.
fn has_url_password(text: &str) -> bool {
    let authority =
        text.split_once("://").and_then(|(_, rest)| rest.split(['/', ' ', '\n']).next());
    let password = authority.and_then(|it| it.rsplit_once('@')?.0.split_once(':'));
    password.is_some_and(|(_, password)| !password.is_empty() && !password.contains("{{"))
}

pub(super) fn check(item: &Item, report: &mut Report) {
    let is_public = !matches!(item.kind, Kind::Path | Kind::Once | Kind::Issuer);
    for (field, value) in &item.fields {
        let (origin, address) = (item.origin_of(field), &item.address);
        if is_public && has_secret(value) {
            let message = format!("the field {field:?} of {address} cannot refer to a secret");
            report.hinted(
                origin,
                message,
                "the server returns policies, mounts and groups unredacted",
            );
        } else if let Some(name) = find_literal(field, value).filter(|_| !is_public) {
            let message = format!("the field {name:?} of {address} contains a secret");
            let hint = "write $(secret NAME), and list NAME in the cluster's spec.settingsSecrets";
            report.hinted(origin, message, hint);
        }
    }
}

/// Returns the name of the first field, at any depth, that holds a literal secret.
fn find_literal<'a>(field: &'a str, value: &'a Value) -> Option<&'a str> {
    match value {
        Value::Object(fields) => fields.iter().find_map(|(name, value)| find_literal(name, value)),
        Value::Array(values) => values.iter().find_map(|value| find_literal(field, value)),
        _ => is_literal_secret(field, value).then_some(field),
    }
}
