//! The dashboard's graphs.

use serde_json::json;

use super::{Panel, Subject};

/// Returns the title and the panels of each row.
pub(super) fn rows(subject: &Subject<'_>) -> [(&'static str, Vec<Panel>); 6] {
    [
        ("Traffic", traffic(subject)),
        ("Latency", latency(subject)),
        ("Raft", raft(subject)),
        ("Storage", storage(subject)),
        ("Leases", leases(subject)),
        ("Delivery", delivery(subject)),
    ]
}

fn graph<const N: usize>(title: &'static str, unit: &str, queries: [(String, &str); N]) -> Panel {
    let queries = queries.map(|(expression, legend)| (expression, legend.to_owned())).into();
    Panel { title, kind: "timeseries", defaults: json!({"unit": unit, "min": 0}), queries }
}

/// Returns a graph with one line for each server.
fn per_server(subject: &Subject<'_>, title: &'static str, unit: &str, metric: &str) -> Panel {
    graph(title, unit, [(subject.server(metric), &format!("{{{{{}}}}}", subject.server_label))])
}

fn has_raft(subject: &Subject<'_>) -> bool {
    subject.cluster.servers.bucket.is_none()
}

fn traffic(subject: &Subject<'_>) -> Vec<Panel> {
    let proxy = |name: &str| subject.proxy(&format!("vaultyard_proxy_{name}"));
    let sum = |name| format!("sum({})", proxy(name));
    let requests = format!("sum by (outcome) (rate({}[5m]))", proxy("requests_total"));
    let retries = format!("sum by (reason) (rate({}[5m]))", proxy("replays_total"));
    vec![
        graph("Requests by outcome", "reqps", [(requests, "{{outcome}}")]),
        graph(
            "Requests in flight and held",
            "none",
            [(sum("in_flight"), "at the leader"), (sum("held"), "held")],
        ),
        graph("Retried requests", "reqps", [(retries, "{{reason}}")]),
        graph("Client connections", "none", [(sum("connections"), "open")]),
    ]
}

fn latency(subject: &Subject<'_>) -> Vec<Panel> {
    let mean = |summary| subject.mean(summary);
    let slowest = format!("max{}", subject.leader(r#"vault_core_handle_request{quantile="0.99"}"#));
    let held = subject.proxy("vaultyard_proxy_hold_seconds_bucket");
    let held = |share| format!("histogram_quantile({share}, sum by (le) (rate({held}[5m])))");
    vec![
        graph(
            "Request duration",
            "ms",
            [
                (mean("vault_core_handle_request"), "mean"),
                (slowest, "p99"),
                (mean("vault_core_handle_login_request"), "mean of logins"),
            ],
        ),
        graph(
            "Mean duration of storage and audit operations",
            "ms",
            [
                (mean("vault_barrier_get"), "read"),
                (mean("vault_barrier_put"), "write"),
                (mean("vault_audit_log_request"), "audit"),
            ],
        ),
        graph("Request hold time", "s", [(held("0.5"), "median"), (held("0.99"), "p99")]),
    ]
}

fn raft(subject: &Subject<'_>) -> Vec<Panel> {
    let changes =
        format!("max(increase({}[1h]))", subject.proxy("vaultyard_proxy_leader_changes_total"));
    let mut all = vec![
        per_server(subject, "Leader", "none", "vaultyard_server_leader"),
        per_server(subject, "Sealed servers", "none", "vaultyard_server_sealed"),
        graph("Leader changes per hour", "none", [(changes, "changes")]),
    ];
    if has_raft(subject) {
        all.push(graph(
            "Mean commit time",
            "ms",
            [(subject.mean("vault_raft_commitTime"), "commit")],
        ));
        let behind = match subject.cluster.servers.replicas.count() {
            1 => None,
            _ => Some(subject.leader("vault_raft_storage_follower_applied_index_delta")),
        };
        all.extend(
            behind.map(|it| graph("Entries behind the leader", "none", [(it, "{{peer_id}}")])),
        );
    }
    all
}

fn storage(subject: &Subject<'_>) -> Vec<Panel> {
    let mut all =
        vec![per_server(subject, "Free space", "bytes", "vaultyard_server_volume_free_bytes")];
    if has_raft(subject) {
        all.extend([
            per_server(subject, "Raft databases", "bytes", "vaultyard_server_storage_bytes"),
            per_server(
                subject,
                "Reclaimable space",
                "bytes",
                "vaultyard_server_storage_reclaimable_bytes",
            ),
        ]);
    }
    let expiry = subject.expiries();
    let left = format!("min by (certificate) ({expiry}) - time()");
    all.push(graph("Remaining certificate lifetime", "s", [(left, "{{certificate}}")]));
    all
}

fn leases(subject: &Subject<'_>) -> Vec<Panel> {
    let count = |metric| format!("max{}", subject.leader(metric));
    let created =
        format!("sum by (auth_method) (rate({}[5m]))", subject.server("vault_token_creation"));
    vec![
        graph(
            "Leases",
            "none",
            [
                (count("vault_expire_num_leases"), "all"),
                (count("vault_expire_num_irrevocable_leases"), "irrevocable"),
            ],
        ),
        graph("Service tokens", "none", [(count("vaultyard_server_tokens"), "tokens")]),
        graph("Token creation", "ops", [(created, "{{auth_method}}")]),
    ]
}

fn delivery(subject: &Subject<'_>) -> Vec<Panel> {
    let versions = format!("count by (version) ({})", subject.server("vaultyard_server_info"));
    let conditions = subject.condition(r#"type=~"RolledOut|PluginsRunning|SettingsInSync""#);
    // A pipeline writes these to a file, so they have no label of the cluster.
    let pipeline = |name: &str| format!("vaultyard_pipeline_{name}");
    let environment = "{{pipeline}} {{environment}}";
    vec![
        graph("Servers by version", "none", [(versions, "{{version}}")]),
        graph(
            "Rollout, plugins and settings",
            "none",
            [(format!("max by (type, reason) ({conditions})"), "{{type}}: {{reason}}")],
        ),
        graph(
            "Running releases",
            "none",
            [(pipeline("release"), &format!("{environment}: {{{{release}}}}"))],
        ),
        graph("Environments with the newest release", "none", [(pipeline("done"), environment)]),
    ]
}
