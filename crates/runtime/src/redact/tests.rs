use serde_json::json;

use super::*;

fn text(text: &str) -> String {
    Redactor::default().text(text)
}

#[test]
fn secrets_are_removed_from_text_and_their_context_is_kept() {
    let token = "a1b2".repeat(6);
    for (before, secret, after) in [
        ("revoked s.", token.as_str(), " today"),
        ("revoked hvs.", &token, ""),
        ("share ", &"qL+9/xZp0Tb".repeat(4), " refused"),
        ("share ", &"0f3".repeat(22), ""),
        ("id ", "841771dc-11c9-bbc7-bcac-6a3945a69cd9", ""),
        ("", &format!("AGE-SECRET-KEY-1{}", "QZ7".repeat(19)), ""),
        ("", "eyJhbGciOiJSUzI1NiJ9", ""),
        ("with ", "AKIAIOSFODNN7EXAMPLE", ""),
        ("DB_PASSWORD=", "two wörds", ""),
        ("client_secret: ", "hunter2", " refused"),
        ("pin = ", "1234", " refused"),
        ("run --token ", "hunter2", " -v"),
        ("sent Bearer ", "hunter2", " twice"),
        ("Authorization: ", "Basic YTpi", ""),
        ("body {\"password\":", r#""a \" b""#, ",\"user\":\"ann\"}"),
        (r#"body {\"apiKey\": "#, r#"\"a b\""#, "}"),
        ("dial postgres://", "ann:p@s/s", "@db:5432/app failed"),
        ("dial ann:", "hunter2", "@tcp(db)/app"),
        ("get \"https://example.com/a?", "sig=hunter2", "\": refused"),
    ] {
        let redacted = text(&format!("{before}{secret}{after}"));
        assert_eq!(redacted, format!("{before}{REDACTED}{after}"));
    }
}

#[test]
fn text_that_support_needs_is_kept() {
    for kept in [
        &format!("registry.example:5000/openbao:2.7.2@sha256:{}", "0f".repeat(32)),
        "open /home/ann/.local/state/vaultyard/servers/vault-0/data/vault.db: no space left",
        "projects/shop/locations/europe-west4/keyRings/vault/cryptoKeys/unseal/cryptoKeyVersions/1",
        "vault-cluster-controller-7d9c8b6f54-x2x9z VAULTYARD_API_SERVER_PORTS_AND_ADDRESSES",
        "vault_token_count{cluster=\"vault\",token_type=\"service\"} 7",
        "tokenFile: /run/token at 2026-12-26T19:30:06.123456Z from https://127.0.0.11:8200",
    ] {
        assert_eq!(text(kept), kept);
    }
}

#[test]
fn a_private_key_is_removed_even_if_it_is_incomplete() {
    let [begin, end] = ["BEGIN", "END"].map(|it| format!("-----{it} EC PRIVATE KEY-----"));
    for key in [
        format!("{begin}\nshort\n{end}"),
        format!("{begin}\\nshort\\n{end}"),
        format!("{begin}\n12:00 short\n12:00 {end}"),
        format!("{begin}\nshort"),
        format!("short\n{end}"),
    ] {
        let log = Redactor::default().lines(&format!("before: {key} after"));
        assert_eq!(log, "before: [redacted] after\n", "{key}");
    }
}

#[test]
fn a_json_log_line_remains_json() {
    let line = json!({"@message": "dial\thttps://a:b@c", "password": 1234, "sealed": true});
    let expected =
        json!({"@message": "dial\thttps://[redacted]@c", "password": REDACTED, "sealed": true});
    assert_eq!(Redactor::default().lines(&line.to_string()), format!("{expected}\n"));
}

#[test]
fn free_form_fields_keep_only_their_keys() {
    let object = |value: &str| {
        json!({
            "annotations": {"note": value, FORMER: value, "vaultyard.dev/stopped": "true"},
            "configuration": {"a": [{"name": value}]},
            "env": [{"name": "ANY", "value": value}],
            "args": [value],
            "secretName": "tls",
        })
    };
    assert_eq!(Redactor::default().json(object("plain")), object(REDACTED));
}

#[test]
fn the_free_form_values_of_a_document_are_removed_from_other_files() {
    let document = json!({"spec": {"environment": {"A": "open \"sesame\"", "B": "debug"}, "env": ["C=swordfish", "D=sql://u:hunter22@h"]}});
    let redactor = Redactor::for_documents([&document].into_iter());
    let log = format!("debug swordfish hunter22\n{}", json!({"error": "bad open \"sesame\""}));
    assert_eq!(
        redactor.lines(&log),
        "debug [redacted] [redacted]\n{\"error\":\"bad [redacted]\"}\n"
    );
}
