//! Alerts on the conditions of the cluster's health.

use super::{CRITICAL, Row, WARNING};

pub(super) const HEALTH: [Row; 8] = [
    Row {
        name: "VaultyardQuorumLost",
        matchers: r#"type="Quorum",status="False""#,
        lasting: "1m",
        severity: CRITICAL,
        summary: "quorum lost ({{ $labels.reason }})",
        description: "ServersUnavailable: quorum returns when the unreachable or sealed servers do. DataLost: too \
            many servers have no data. `vaultyard status` names the servers, and `vaultyard recover` \
            rebuilds quorum from a surviving server.",
    },
    Row {
        name: "VaultyardNotReady",
        matchers: r#"type="Ready",status="False",reason!="Upgrading""#,
        lasting: "15m",
        severity: WARNING,
        summary: "the cluster is not ready",
        description: "It may still serve clients. Run `vaultyard status` for the cause.",
    },
    Row {
        name: "VaultyardClusterSealed",
        matchers: r#"type="Sealed""#,
        lasting: "0s",
        severity: CRITICAL,
        summary: "an operator has sealed the cluster",
        description: "No requests are served. `vaultyard status` shows who sealed it and why, and `vaultyard unseal` \
            unseals it.",
    },
    Row {
        name: "VaultyardPaused",
        matchers: r#"type="Paused""#,
        lasting: "0s",
        severity: WARNING,
        summary: "automation is paused",
        description: "Rollouts, drift correction and restarts of hung servers are suspended. `vaultyard status` shows \
            who paused them and until when, and `vaultyard resume` resumes them.",
    },
    Row {
        name: "VaultyardCapacityLow",
        matchers: r#"type="WithinCapacity",status="False""#,
        lasting: "15m",
        severity: WARNING,
        summary: "storage, leases or tokens are near a limit ({{ $labels.reason }})",
        description: "`vaultyard status` shows the figures and the remedy.",
    },
    Row {
        name: "VaultyardSnapshotNotRestored",
        matchers: r#"type="SnapshotRestored",status="False""#,
        // Allow time to take and restore the first snapshot.
        lasting: "1h",
        severity: WARNING,
        summary: "the last restore test failed",
        description: "The cluster may not be restorable from its snapshots. Run `vaultyard status` for the cause, and \
            `vaultyard snapshot verify --restore` to repeat the test.",
    },
    Row {
        name: "VaultyardPublicCertificateNotServed",
        matchers: r#"type="PublicCertificate",status="False""#,
        lasting: "30m",
        severity: WARNING,
        summary: "the public certificate is not served",
        description: "Clients of `spec.dns.host` may reject the connection. Run `vaultyard status` for the cause.",
    },
    Row {
        name: "VaultyardDnsRecordsNotPublished",
        matchers: r#"type="NamesPublished",status="False""#,
        lasting: "30m",
        severity: WARNING,
        summary: "DNS records are not published",
        description: "Run `vaultyard dns` for the answer of each name server.",
    },
];
