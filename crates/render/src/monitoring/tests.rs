//! Tests that the alerts cover the conditions, and that `docs/monitoring.md` describes them. The end-to-end tests
//! evaluate the expressions with Prometheus.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use vaultyard_model::cluster::{ImageWatch, Page};
use vaultyard_model::status::ConditionType;
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_testkit::generated::section;

use super::alerts::Alert;
use super::*;
use crate::sample;

const MANUAL: &str = include_str!("../../../../docs/monitoring.md");
const STATUS: &str = include_str!("../../../../docs/status.md");

/// The conditions without an alert of their own: the type, the reason (empty for any), and why.
const EXEMPT: [(&str, &str, &str); 8] = [
    (
        "CertificatesValid",
        "",
        "The certificate alerts fire at the same time, and name the certificate.",
    ),
    (
        "DriftCorrected",
        "",
        "`VaultyardDriftCorrected` counts the corrections, so it also fires for repeated ones.",
    ),
    (
        "KeyBesideData",
        "",
        "It follows from the document. `vaultyard check --production` reports it.",
    ),
    (
        "ProductionReady",
        "",
        "It follows from the document. `vaultyard check --production` reports it.",
    ),
    (
        "Reachable",
        "Forbidden",
        "The load balancer refuses only the cluster's own test. Clients may be admitted.",
    ),
    (
        "Ready",
        "ControllerSilent",
        "No controller exports it. `VaultyardNoClusterController` fires.",
    ),
    (
        "Ready",
        "Upgrading",
        "Rollouts are normal. `VaultyardRolloutSlow` and `VaultyardRolloutFrozen` cover the rest.",
    ),
    (
        "Reconciling",
        "",
        "Work is in progress. `VaultyardNotReady` or `VaultyardRolloutSlow` fires if it lasts.",
    ),
];

/// Returns a cluster that has every alert.
fn cluster() -> Cluster {
    let mut cluster = sample::cluster(3);
    cluster.snapshots.interval = Some(Duration::from_secs(3600));
    cluster.images.watch = Some(ImageWatch {
        interval: Duration::from_secs(3600),
        advisories: None,
        plain_http: false,
    });
    cluster
}

fn alerts_of(subject: &Subject<'_>) -> Vec<Alert> {
    alerts::all(subject).into_iter().flatten().collect()
}

/// Returns the type, status and reason of every condition of a cluster in `docs/status.md`.
fn documented() -> Vec<[&'static str; 3]> {
    let tables = STATUS.split_once("## Conditions").unwrap().1.split_once("\n### ").unwrap().0;
    let (mut all, mut kind) = (Vec::new(), "");
    for row in tables.lines().filter(|line| line.starts_with("| `") || line.starts_with("| |")) {
        let cells = Vec::from_iter(row.split('|').map(|cell| cell.trim_matches([' ', '`'])));
        kind = if cells[1].is_empty() { kind } else { cells[1] };
        all.extend(cells[3].split("`, `").map(|reason| [kind, cells[2], reason]));
    }
    all
}

/// Returns whether the alert's expression selects this condition.
fn selects(alert: &Alert, condition: [&str; 3]) -> bool {
    let Some((_, rest)) = alert.expression.split_once("vaultyard_condition{") else { return false };
    let matchers = Vec::from_iter(rest.split_once('}').unwrap().0.split(','));
    ["type", "status", "reason"].into_iter().zip(condition).all(|(label, value)| {
        let Some(matcher) = matchers.iter().find_map(|it| it.strip_prefix(label)) else {
            return true;
        };
        let (operator, values) = matcher.split_once('"').unwrap();
        values.trim_end_matches('"').split('|').any(|it| it == value) != operator.starts_with('!')
    })
}

#[test]
fn every_condition_that_needs_a_person_has_an_alert_or_a_stated_reason() {
    let cluster = cluster();
    let alerts = alerts_of(&Subject::on_kubernetes(&cluster));
    let mut unused = BTreeSet::from(EXEMPT);
    for condition @ [kind, status, reason] in documented() {
        let is_problem = (status == "True") != ConditionType::parse(kind).unwrap().healthy_status();
        let exemption = EXEMPT.iter().find(|it| it.0 == kind && ["", reason].contains(&it.1));
        let has_alert = alerts.iter().any(|alert| selects(alert, condition));
        assert_eq!(
            has_alert,
            is_problem && exemption.is_none(),
            "{condition:?}: see alerts/conditions.rs and EXEMPT"
        );
        unused.retain(|it| Some(it) != exemption);
    }
    assert_eq!(unused, BTreeSet::new());
}

fn sources(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] }).collect()
}

/// Reasons are string literals, so a new one would otherwise escape the test of the coverage.
#[test]
fn every_condition_in_the_source_is_documented() {
    let mut known = BTreeSet::from_iter(documented().into_iter().flatten());
    ConditionType::ALL.iter().for_each(|it| assert!(known.contains(it.name()), "{it:?}"));
    // The reason for a container's termination.
    known.insert("OOMKilled");
    let crates = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let files = ["plan", "engine", "runtime", "daemon", "controllers"]
        .map(|it| sources(&crates.join(it).join("src")));
    let mut checked = 0;
    for file in files.concat().iter().filter(|file| !file.ends_with("tests.rs")) {
        let text = std::fs::read_to_string(file).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        if !code.contains("Condition::new") && !code.contains("Shown {") {
            continue;
        }
        let is_name = |word: &&str| {
            word.starts_with(char::is_uppercase) && word.chars().all(char::is_alphabetic)
        };
        for name in code.split('"').filter(is_name) {
            assert!(known.contains(name), "docs/status.md lacks {name} of {}", file.display());
            checked += 1;
        }
    }
    assert!(checked > 40, "{checked}");
}

#[test]
fn the_manual_lists_every_alert_and_has_its_runbook() {
    let cluster = cluster();
    let local = alerts_of(&Subject::on_one_machine(&cluster, None));
    let all = alerts_of(&Subject::on_kubernetes(&cluster));
    let mut table =
        "| alert | severity | after | targets | summary |\n|---|---|---|---|---|\n".to_owned();
    for Alert { name, severity, lasting, summary, .. } in &all {
        let targets = if local.iter().any(|it| it.name == *name) { "both" } else { "Kubernetes" };
        let (anchor, summary) = (name.to_lowercase(), without_templates(summary));
        table +=
            &format!("| [{name}](#{anchor}) | {severity} | {lasting} | {targets} | {summary} |\n");
    }
    section("monitoring.md", "alerts", &table);
    let rows = EXEMPT.map(|(kind, reason, why)| {
        format!(
            "| `{kind}` | {} | {why} |\n",
            if reason.is_empty() { "any".to_owned() } else { format!("`{reason}`") }
        )
    });
    let table =
        format!("| condition | reason | why it has no alert |\n|---|---|---|\n{}", rows.concat());
    section("monitoring.md", "conditions without an alert", &table);
    let runbooks = MANUAL.split_once("\n## Runbooks\n").unwrap().1.lines();
    let runbooks = BTreeSet::from_iter(runbooks.filter_map(|line| line.strip_prefix("### ")));
    assert_eq!(runbooks, all.iter().map(|alert| alert.name).collect());
}

/// Replaces the cluster's name and each `{{ $labels.name }}` or `{{ $value }}` with a placeholder.
fn without_templates(summary: &str) -> String {
    let mut parts = summary.split("{{ $");
    let first = parts.next().unwrap().to_owned();
    let text = parts.fold(first, |text, part| {
        let (template, rest) = part.split_once("}}").unwrap();
        let name = template.trim_start_matches("labels.").split(' ').next().unwrap();
        text + &name.replace("pod", "server").to_uppercase() + rest
    });
    text.replace("vault/vault", "CLUSTER").replace("VALUEB", "VALUE")
}

#[test]
fn runbook_links_point_to_the_published_copy() {
    let mut cluster = sample::cluster(3);
    let link = |cluster: &Cluster| {
        alerts::groups(&Subject::on_kubernetes(cluster))[0]["rules"][0]["annotations"]["runbook_url"].clone()
    };
    assert_eq!(link(&cluster), "docs/monitoring.md#vaultyardserversealed");
    cluster.monitoring.runbooks = Page::new("https://wiki.example.com/vault");
    assert_eq!(link(&cluster), "https://wiki.example.com/vault#vaultyardserversealed");
}

#[test]
fn scrape_configurations_match_the_golden_files() {
    let (cluster, environment) = (sample::cluster(3), ClusterName::new("production").unwrap());
    let subject = Subject::on_one_machine(&cluster, Some(&environment));
    sample::golden(
        "monitoring/scrape-machine.yaml",
        &scrape_machine(&subject, &sample::layout(&cluster)),
    );
    sample::golden("monitoring/scrape-pods.yaml", &scrape_pods(&cluster));
}

#[test]
fn servers_that_share_a_bucket_have_no_panel_on_raft_metrics() {
    let mut cluster = sample::cluster(3);
    let uses_raft = |cluster: &Cluster| {
        let text = dashboard(&Subject::on_one_machine(cluster, None));
        ["vault_raft", "vault_autopilot", "storage_bytes"].map(|metric| text.contains(metric))
    };
    assert_eq!(uses_raft(&cluster), [true; 3]);
    cluster.servers.bucket = vaultyard_model::cluster::Bucket::new("vault-data");
    assert_eq!(uses_raft(&cluster), [false; 3]);
}
