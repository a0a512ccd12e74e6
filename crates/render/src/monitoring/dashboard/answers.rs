//! The dashboard's first row: one value for each of the first questions about a cluster.

use serde_json::{Value as Json, json};

use super::{Panel, Subject};

pub(super) fn panels(subject: &Subject<'_>) -> [Panel; 5] {
    let serving = format!(
        "(max({}) and count({})) or vector(0)",
        subject.server("vaultyard_server_serving"),
        subject.proxy("vaultyard_proxy_connections")
    );
    let tolerance = match subject.cluster.servers.bucket {
        // Autopilot counts only voters that are caught up.
        None => format!("max{}", subject.leader("vault_autopilot_failure_tolerance")),
        Some(_) => format!("count({} == 0) - 1", subject.server("vaultyard_server_sealed")),
    };
    let single = subject.condition(r#"type="ProxiesSpread",reason="SinglePointOfFailure""#);
    let tolerance = format!("max({single}) * 0 or {tolerance}");
    let verified = subject.server("vaultyard_snapshot_proven_timestamp_seconds");
    let keys = |status| subject.condition(&format!(r#"type="KeysKept",status="{status}""#));
    let expiry = subject.expiries();
    let yes_or_no = json!({
        "noValue": "unknown",
        "mappings": [{"type": "value", "options": {"0": {"text": "no"}, "1": {"text": "yes"}}}],
        "thresholds": colours("red", Some((1, "green"))),
    });
    let age_limit = subject.cluster.snapshots.restore_test.zip(subject.cluster.snapshots.interval);
    let age_limit = age_limit.map(|(test, interval)| (2 * (test + interval).as_secs(), "red"));
    let stat = |title, expression, defaults| Panel {
        title,
        kind: "stat",
        defaults,
        queries: vec![(expression, String::new())],
    };
    [
        stat("Serving", serving, yes_or_no.clone()),
        stat(
            "Servers that may still fail",
            format!("{tolerance} or vector(0)"),
            json!({"thresholds": colours("red", Some((1, "green")))}),
        ),
        stat(
            "Age of the last verified snapshot",
            format!("time() - max({verified})"),
            json!({"unit": "s", "noValue": "none", "thresholds": colours("text", age_limit)}),
        ),
        stat(
            "Keys readable",
            format!("max({}) or 0 * max({})", keys("True"), keys("False")),
            yes_or_no,
        ),
        stat(
            "Days until a certificate expires",
            format!("(min({expiry}) - time()) / 86400"),
            json!({"decimals": 1, "thresholds": colours("red", Some((0, "text")))}),
        ),
    ]
}

/// Returns thresholds with a base colour, and another one from a value upwards.
fn colours(base: &str, from: Option<(u64, &str)>) -> Json {
    let mut steps = vec![json!({"color": base, "value": null})];
    steps.extend(from.map(|(value, colour)| json!({"color": colour, "value": value})));
    json!({"mode": "absolute", "steps": steps})
}
