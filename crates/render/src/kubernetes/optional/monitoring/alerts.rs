//! Alerting rules, in the format that Google's Rules and prometheus-operator's PrometheusRule share.

use std::time::Duration;

use serde_json::{Value as Json, json};
use vaultyard_model::Cluster;

use crate::kubernetes::controllers::{self, Controller};
use crate::kubernetes::names::{MOST_SERVERS, Names};

/// The alert fires when one sixth of a certificate's lifetime is left. Renewal happens at one third.
const LIFE_LEFT: u64 = 6;
/// The number of intervals without a snapshot before the alert fires, which allows for one failure and a retry.
const INTERVALS: u64 = 2;

/// An alerting rule.
struct Alert {
    name: &'static str,
    expression: String,
    /// How long the expression must be true before the alert fires.
    lasting: &'static str,
    severity: &'static str,
    summary: String,
    description: &'static str,
}

/// The label matchers for the servers' metrics, which their unsealers export.
pub(super) fn server_selector(names: &Names) -> String {
    let most = MOST_SERVERS - 1;
    format!(r#"namespace="{}",pod=~"{}-[0-{most}]""#, names.namespace(), names.cluster())
}

/// The label matchers for the proxies' metrics.
pub(super) fn proxy_selector(names: &Names) -> String {
    format!(r#"namespace="{}",pod=~"{}-.+""#, names.namespace(), names.proxy())
}

/// The label matchers for the metrics of the controller with this Deployment name.
fn controller_selector(names: &Names, controller: &str) -> String {
    format!(r#"namespace="{}",pod=~"{controller}-.+""#, names.operations())
}

/// Returns the rules for the servers and proxies.
pub(super) fn application_alerts(cluster: &Cluster, names: &Names) -> Json {
    group(names, names.namespace(), &alerts(cluster, names))
}

/// Returns the rules for the controllers. They are separate because Google's Rules see only the metrics of their own
/// namespace.
pub(super) fn operations_alerts(cluster: &Cluster, names: &Names) -> Json {
    let mut all = controller_alerts(cluster, names);
    all.extend([drift(names), frozen(names), settings(names)]);
    all.push(quorum_lost(names));
    all.extend(holds(names));
    all.extend(cluster.snapshots.restore_test.map(|_| not_restored(names)));
    all.extend(cluster.images.watch.iter().flat_map(|_| images(names)));
    group(names, names.operations(), &all)
}

fn group(names: &Names, namespace: &str, alerts: &[Alert]) -> Json {
    let rules: Vec<Json> = alerts.iter().map(|alert| rule(alert, names)).collect();
    let name = format!("vaultyard-{namespace}-{}", names.cluster());
    json!({"name": name, "interval": "30s", "rules": rules})
}

fn rule(alert: &Alert, names: &Names) -> Json {
    json!({
        "alert": alert.name,
        "expr": alert.expression,
        "for": alert.lasting,
        "labels": {"severity": alert.severity, "namespace": names.namespace()},
        "annotations": {"summary": alert.summary, "description": alert.description},
    })
}

fn alerts(cluster: &Cluster, names: &Names) -> Vec<Alert> {
    let (servers, proxies) = (server_selector(names), proxy_selector(names));
    let replicas = cluster.servers.replicas;
    let whole = format!("{}/{}", names.namespace(), names.cluster());
    let ends = |name: &'static str, labels: &str, lifetime: Duration| {
        let left = lifetime.as_secs() / LIFE_LEFT;
        Alert {
            name,
            expression: format!(
                "vaultyard_certificate_expiry_timestamp_seconds{{{labels}}} - time() < {left}"
            ),
            lasting: "1m",
            severity: "critical",
            summary: "A certificate of {{ $labels.pod }} expires in \
                {{ $value | humanizeDuration }} and has not been renewed"
                .to_owned(),
            description: "Check the log of the certificates controller. Connections will fail once \
                the certificate expires.",
        }
    };
    let missing = |name, least: u8, lasting, severity| Alert {
        name,
        expression: format!("(count(vaultyard_server_sealed{{{servers}}}) or vector(0)) < {least}"),
        lasting,
        severity,
        summary: format!("{whole} has {{{{ $value }}}} of {} servers", replicas.count()),
        description: "A pod is not running, or its metrics cannot be scraped. Without a quorum of \
            servers there is no leader, and no requests are served.",
    };
    let old = cluster.snapshots.interval.map(|interval| Alert {
        name: "VaultyardSnapshotOld",
        // Treat a missing snapshot metric as zero, but fire only if at least one server is being scraped.
        expression: format!(
            "time() - (max(vaultyard_snapshot_taken_timestamp_seconds{{{servers}}}) or vector(0)) > {} \
             and on() count(vaultyard_server_sealed{{{servers}}}) > 0",
            interval.as_secs() * INTERVALS
        ),
        lasting: "10m",
        severity: "warning",
        summary: format!("{whole} has no recent snapshot"),
        description: "No snapshot was taken for twice `spec.snapshots.interval`. Run `vaultyard status` and check the \
            log of the leader's unsealer container.",
    });
    let mut all = vec![
        Alert {
            name: "VaultyardServerSealed",
            expression: format!("vaultyard_server_sealed{{{servers}}} == 1"),
            lasting: "2m",
            severity: "critical",
            summary: "{{ $labels.pod }} is sealed".to_owned(),
            description: "Its unsealer should have unsealed it within seconds. Run `vaultyard why` \
                and check the log of the unsealer container.",
        },
        Alert {
            name: "VaultyardNoLeader",
            // If no server is scraped, the sum is empty and the comparison would never fire.
            expression: format!("(sum(vaultyard_server_leader{{{servers}}}) or vector(0)) < 1"),
            lasting: "1m",
            severity: "critical",
            summary: format!("{whole} has no leader"),
            description: "The proxies hold requests and then return 503. A quorum of servers must \
                be unsealed and able to reach each other.",
        },
        missing("VaultyardServersMissing", replicas.count(), "5m", "warning"),
        missing("VaultyardMajorityMissing", replicas.quorum(), "2m", "critical"),
        Alert {
            name: "VaultyardRequestsFailed",
            expression: format!(
                "sum(increase(vaultyard_proxy_requests_total{{{proxies},\
                 outcome=~\"unavailable|broken|silent\"}}[5m])) > 0"
            ),
            lasting: "1m",
            severity: "warning",
            summary: format!("Requests to {whole} timed out waiting for the leader, or lost it"),
            description: "Clients received a 502, 503 or 504. The metric's `outcome` label gives the cause.",
        },
        Alert {
            name: "VaultyardLeaderUnsteady",
            expression: format!(
                "max(increase(vaultyard_proxy_leader_changes_total{{{proxies}}}[1h])) > 5"
            ),
            lasting: "1m",
            severity: "warning",
            summary: format!("The leader of {whole} is changing frequently"),
            description: "Check for slow disks, a slow network or CPU starvation on the servers.",
        },
        ends("VaultyardServerCertificateEnds", &servers, cluster.certificates.servers.lifetime),
        ends("VaultyardProxyCertificateEnds", &proxies, cluster.certificates.private_lifetime()),
    ];
    all.extend(old);
    all
}

/// Returns one alert per controller, because a missing series can be detected only by its expected name.
fn controller_alerts(cluster: &Cluster, names: &Names) -> Vec<Alert> {
    let alert = |row: &Controller| {
        let ([name, description], controller) = (row.alert, row.objects(names));
        Alert {
            name,
            expression: format!(
                "(max(vaultyard_controller_leads{{{}}}) or vector(0)) < 1",
                controller_selector(names, &controller)
            ),
            lasting: "2m",
            severity: "warning",
            summary: format!("{controller} in {} has no active pod", names.operations()),
            description,
        }
    };
    controllers::for_cluster(cluster).map(alert).collect()
}

fn quorum_lost(names: &Names) -> Alert {
    let labels = controller_selector(names, &names.cluster_controller());
    let condition = format!("type=\"Quorum\",status=\"False\",{labels}");
    Alert {
        name: "VaultyardQuorumLost",
        expression: format!("max by (reason) (vaultyard_condition{{{condition}}}) == 1"),
        lasting: "1m",
        severity: "critical",
        summary: format!(
            "{}/{}: quorum lost ({{{{ $labels.reason }}}})",
            names.namespace(),
            names.cluster()
        ),
        description: "ServersUnavailable: quorum returns when the unreachable or sealed servers do. DataLost: too many \
            servers have no data. `vaultyard status` names the servers, and `vaultyard recover` rebuilds quorum from a \
            surviving server.",
    }
}

fn frozen(names: &Names) -> Alert {
    let labels = controller_selector(names, &names.cluster_controller());
    let condition = format!("type=\"RolledOut\",reason=\"Frozen\",{labels}");
    Alert {
        name: "VaultyardRolloutFrozen",
        expression: format!("max(vaultyard_condition{{{condition}}}) == 1"),
        lasting: "1m",
        severity: "critical",
        summary: format!("The rollout of {}/{} is frozen", names.namespace(), names.cluster()),
        description: "The document cannot be applied, or an updated server did not become healthy. No other server \
            will be changed. Run `vaultyard why` for details, then `vaultyard apply` to resume, or \
            `vaultyard rollback` to roll back if that is safe.",
    }
}

fn holds(names: &Names) -> [Alert; 2] {
    let labels = controller_selector(names, &names.cluster_controller());
    let whole = format!("{}/{}", names.namespace(), names.cluster());
    let has = |kind: &str| format!("max(vaultyard_condition{{type=\"{kind}\",{labels}}}) == 1");
    [
        Alert {
            name: "VaultyardClusterSealed",
            expression: has("Sealed"),
            lasting: "0s",
            severity: "critical",
            summary: format!("{whole} was sealed by an operator"),
            description: "No requests are served. `vaultyard status` shows who sealed it and why, and \
                `vaultyard unseal` unseals it.",
        },
        Alert {
            name: "VaultyardPaused",
            expression: has("Paused"),
            lasting: "0s",
            severity: "warning",
            summary: format!("The automation of {whole} is paused"),
            description: "Rollouts, drift correction and restarts of hung servers are suspended. `vaultyard status` \
                shows who paused them and until when, and `vaultyard resume` resumes them.",
        },
    ]
}

fn settings(names: &Names) -> Alert {
    let labels = controller_selector(names, &names.cluster_controller());
    let condition = format!("type=\"SettingsInSync\",status=\"False\",{labels}");
    Alert {
        name: "VaultyardSettingsDrifted",
        expression: format!("max(vaultyard_condition{{{condition}}}) == 1"),
        lasting: "5m",
        severity: "warning",
        summary: format!(
            "The settings of {}/{} were changed outside Vaultyard, or cannot be checked",
            names.namespace(),
            names.cluster()
        ),
        description: "Run `vaultyard status` for the paths, `vaultyard settings plan` for the differences, and \
            `vaultyard settings apply` to revert them. The audit log shows who made the change.",
    }
}

fn not_restored(names: &Names) -> Alert {
    let labels = controller_selector(names, &names.cluster_controller());
    let condition = format!("type=\"SnapshotRestored\",status=\"False\",{labels}");
    Alert {
        name: "VaultyardSnapshotNotRestored",
        expression: format!("max(vaultyard_condition{{{condition}}}) == 1"),
        // Allow time to take and restore the first snapshot.
        lasting: "1h",
        severity: "warning",
        summary: format!(
            "The last restore test of {}/{} failed",
            names.namespace(),
            names.cluster()
        ),
        description: "The cluster may not be restorable from its snapshots. Run `vaultyard status` for the cause, and \
            `vaultyard snapshot verify --restore` to repeat the test.",
    }
}

fn images(names: &Names) -> [Alert; 2] {
    let labels = controller_selector(names, &names.cluster_controller());
    let whole = format!("{}/{}", names.namespace(), names.cluster());
    let because = |reason: &str| {
        let condition = format!("type=\"ImagesAllowed\",reason=\"{reason}\",{labels}");
        format!("max(vaultyard_condition{{{condition}}}) == 1")
    };
    [
        Alert {
            name: "VaultyardImageRefused",
            expression: because("Refused"),
            lasting: "1m",
            severity: "warning",
            summary: format!("{whole} is running an image that violates its policy"),
            description: "Nothing was stopped. `vaultyard status` shows the vulnerability and the command that \
                upgrades to a fixed version.",
        },
        Alert {
            name: "VaultyardImagesNotChecked",
            expression: because("NotKnown"),
            lasting: "1h",
            severity: "warning",
            summary: format!("The images of {whole} cannot be checked for vulnerabilities"),
            description: "Images or advisories cannot be fetched. Run `vaultyard status` for the cause.",
        },
    ]
}

fn drift(names: &Names) -> Alert {
    let labels = controller_selector(names, &names.cluster_controller());
    Alert {
        name: "VaultyardDriftCorrected",
        expression: format!("sum(increase(vaultyard_drift_corrected_total{{{labels}}}[15m])) > 0"),
        lasting: "0s",
        severity: "warning",
        summary: format!(
            "Objects of {}/{} were changed externally and were reverted",
            names.namespace(),
            names.cluster()
        ),
        description: "A user or another controller is changing the cluster's objects. The \
            VaultCluster's DriftCorrected condition shows which.",
    }
}
