//! Keeps secrets out of documents, and references to secrets out of objects that the server returns in full.

use percent_encoding::percent_decode_str;
use serde_json::Value;

use crate::compare::is_empty;
use crate::document::report::Report;
use crate::reference::has_secret;
use crate::{Fields, Item, Kind};

/// The fields of built-in auth methods and engines that hold a secret. The server's schema marks few of them.
const SECRET_FIELDS: &str = "password password_hash bindpass oidc_client_secret client_secret \
    token_reviewer_jwt service_account_jwt private_key secret_key secret_access_key client_key \
    client_tls_key tls_certificate_key credentials service_account_json api_token api_key token \
    secret secret_id integration_key keytab settings_file_base64";

/// Returns whether a field is known to hold a secret.
pub(crate) fn is_secret_field(field: &str) -> bool {
    SECRET_FIELDS.split_whitespace().any(|known| known == field)
}

/// Returns the secret fields that an object may have, but the server does not return.
pub(crate) fn unreturned_secrets<'a>(
    schema: &'a Fields,
    live: &Fields,
) -> impl Iterator<Item = &'a String> {
    let is_unset = |name: &str| {
        let companion = match name {
            "oidc_client_secret" => "oidc_client_id",
            "secret_key" => "access_key",
            "bindpass" => "binddn",
            _ => &format!("{name}_set"),
        };
        name == "password_hash"
            || live.get(companion).is_some_and(|it| is_empty(it) || *it == false)
    };
    schema.keys().filter(move |it| is_secret_field(it) && !live.contains_key(*it) && !is_unset(it))
}

/// Returns whether a field holds a secret itself, instead of a reference to one.
pub(crate) fn is_literal_secret(field: &str, value: &Value) -> bool {
    match value {
        Value::String(text) if !text.is_empty() && !has_secret(value) => {
            is_secret_field(field) || text.contains("PRIVATE KEY-----") || has_password(field, text)
        }
        Value::Number(_) => is_secret_field(field),
        _ => false,
    }
}

/// Returns whether a URL or a connection string has a password other than a template such as `{{password}}`.
fn has_password(field: &str, text: &str) -> bool {
    let is_literal = |it: &str| {
        let template = it
            .trim_start_matches(['\'', '"'])
            .strip_prefix("{{")
            .and_then(|it| it.split_once("}}"));
        !it.is_empty()
            && !template.is_some_and(|(name, _)| name.to_lowercase().contains("password"))
    };
    let rest = text.split_once("://").map(|it| it.1);
    if !["connection", "dsn"].iter().any(|it| field.contains(it)) {
        let url = rest.and_then(|it| it.split([' ', '\n']).next()).unwrap_or_default();
        let user = url.split('/').next().and_then(|it| it.rsplit_once('@')?.0.split_once(':'));
        return user.into_iter().chain(url.split_once("password=")).any(|it| is_literal(it.1));
    }
    // The server returns a connection string as if it were a URL.
    let text = percent_decode_str(rest.unwrap_or(text)).decode_utf8_lossy().to_lowercase();
    // PostgreSQL, SQL Server and query strings have keywords. MySQL has `user:password@`, and Oracle `user/password@`.
    let is_keyword = |it: &str| {
        ["password", "passwd", "pwd", "secret", "token"]
            .iter()
            .any(|word| it.trim_end().ends_with(word))
    };
    let mut keywords = text.match_indices('=').filter(|(at, _)| is_keyword(&text[..*at]));
    let user = text.rsplit_once('@').and_then(|it| it.0.split_once([':', '/']));
    keywords.any(|(at, _)| is_literal(text[at + 1..].trim_start()))
        || user.is_some_and(|(name, password)| {
            !name.contains('=') && is_literal(password) && !password.ends_with("{{password}}")
        })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_recognised_in_every_form_of_connection_string() {
        for form in [
            "postgresql://root:PW@host/db",
            "postgresql://host/db?user=root&password=PW",
            "host=/run user=root@corp password=PW",
            "host=a%20password%20=%20%27PW%27",
            "root:PW@tcp(host:3306)/",
            "server=host;User ID=sa;Pwd=PW;",
            "system/PW@host:1521/xe",
        ] {
            for password in ["a", "a/b@c d", "{a}", "a{{b", "{{a}}", "{{password}}"] {
                let text = form.replace("PW", password);
                assert_eq!(
                    has_password("connection_url", &text),
                    password != "{{password}}",
                    "{text}"
                );
            }
        }
        assert!(!has_password(
            "creation_statements",
            "CREATE LOGIN a WITH PASSWORD = N'{{password}}'"
        ));
    }
}
