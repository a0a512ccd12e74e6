//! Alerts on whether clients are served.

use super::{Alert, CRITICAL, Subject, WARNING, server_name};

/// The mean request duration from which requests count as slow, in milliseconds.
const SLOW: u32 = 500;

pub(super) fn alerts(subject: &Subject<'_>) -> Vec<Alert> {
    let mut all = Vec::from(servers(subject));
    all.extend(requests(subject));
    // On one machine, the proxy is part of the process that exports all metrics.
    all.extend(subject.names.as_ref().map(|_| Alert {
        name: "VaultyardNoProxy",
        expression: format!("(count({}) or vector(0)) < 1", subject.proxy("vaultyard_proxy_connections")),
        lasting: "1m",
        severity: CRITICAL,
        summary: format!("{} has no proxy", subject.title),
        description: "No proxy pod is running, or none can be scraped. Clients reach the servers only through a proxy.",
    }));
    all
}

fn servers(subject: &Subject<'_>) -> [Alert; 6] {
    let (title, server, replicas) =
        (&subject.title, server_name(subject), subject.cluster.servers.replicas);
    let [sealed, leads, serving] =
        ["sealed", "leader", "serving"].map(|it| subject.server(&format!("vaultyard_server_{it}")));
    let missing = |name, least: u8, lasting, severity| Alert {
        name,
        expression: format!("(count({sealed}) or vector(0)) < {least}"),
        lasting,
        severity,
        summary: format!("{title} has {{{{ $value }}}} of {} servers", replicas.count()),
        description: "A server's pod or `vaultyard up` is not running, or cannot be scraped. Without a quorum of \
            servers there is no leader, and no requests are served.",
    };
    [
        Alert {
            name: "VaultyardServerSealed",
            expression: format!("{sealed} == 1"),
            lasting: "2m",
            severity: CRITICAL,
            summary: format!("{server} is sealed"),
            description: "Vaultyard should have unsealed it within seconds. Run `vaultyard why` for the cause.",
        },
        Alert {
            name: "VaultyardNoLeader",
            // If no server is scraped, the sum is empty and the comparison would never fire.
            expression: format!("(sum({leads}) or vector(0)) < 1"),
            lasting: "1m",
            severity: CRITICAL,
            summary: format!("{title} has no leader"),
            description: "The proxies hold requests and then return 503. A quorum of servers must \
                be unsealed and able to reach each other.",
        },
        Alert {
            name: "VaultyardNotServing",
            expression: format!("max({leads}) > max({serving})"),
            lasting: "2m",
            severity: CRITICAL,
            summary: format!("The leader of {title} fails its test reads"),
            description: "Clients probably receive errors too. Run `vaultyard status` for the leader's response.",
        },
        missing("VaultyardServersMissing", replicas.count(), "5m", WARNING),
        missing("VaultyardMajorityMissing", replicas.quorum(), "2m", CRITICAL),
        Alert {
            name: "VaultyardServerMetricsMissing",
            expression: format!(
                "{sealed} == 0 unless on ({}) {}",
                subject.server_label,
                subject.server("vault_core_unsealed")
            ),
            lasting: "15m",
            severity: WARNING,
            summary: format!("The own metrics of {server} are missing"),
            description: "The alerts on audit failures, latency, leases and root tokens cannot fire for this server.",
        },
    ]
}

fn requests(subject: &Subject<'_>) -> [Alert; 3] {
    let title = &subject.title;
    let failed =
        subject.proxy(r#"vaultyard_proxy_requests_total{outcome=~"unavailable|broken|silent"}"#);
    let changes = subject.proxy("vaultyard_proxy_leader_changes_total");
    [
        Alert {
            name: "VaultyardRequestsFailed",
            expression: format!("sum(increase({failed}[5m])) > 0"),
            lasting: "1m",
            severity: WARNING,
            summary: format!("Requests to {title} timed out waiting for the leader, or lost it"),
            description: "Clients received a 502, 503 or 504. The metric's `outcome` label gives the cause.",
        },
        Alert {
            name: "VaultyardRequestsSlow",
            expression: format!("{} > {SLOW}", subject.mean("vault_core_handle_request")),
            lasting: "10m",
            severity: WARNING,
            summary: format!("Requests to {title} take more than {SLOW} ms on average"),
            description: "The dashboard's latency row shows whether storage or the audit log is slow.",
        },
        Alert {
            name: "VaultyardLeaderUnsteady",
            expression: format!("max(increase({changes}[1h])) > 5"),
            lasting: "1m",
            severity: WARNING,
            summary: format!("The leader of {title} is changing frequently"),
            description: "Check for slow disks, a slow network or CPU starvation on the servers.",
        },
    ]
}
