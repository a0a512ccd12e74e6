//! Alerts on certificates that expire. Each process exports when the warning for a certificate starts.

use super::{Alert, CRITICAL, Subject, WARNING};
use crate::monitoring::subject::server_pattern;

/// The names of the proxies' certificates from the private CA.
const PROXY: &str = "proxy|proxy-to-.+";
const OVERDUE: &str = "Its renewal is overdue, and connections fail once it expires. Run `vaultyard status` for the cause.";
const REPLACE: &str = "It must be replaced. Run `vaultyard status` for the remedy.";

/// Returns the alerts on the certificates that servers and proxies export.
pub(super) fn alerts(subject: &Subject<'_>) -> Vec<Alert> {
    let servers = server_pattern(subject.cluster);
    let rows = [
        ("VaultyardServerCertificateEnds", CRITICAL, format!(r#"=~"{servers}""#), OVERDUE),
        ("VaultyardProxyCertificateEnds", CRITICAL, format!(r#"=~"{PROXY}""#), OVERDUE),
        (
            "VaultyardCertificateExpiring",
            WARNING,
            format!(r#"!~"{servers}|{PROXY}|public""#),
            REPLACE,
        ),
    ];
    Vec::from(rows.map(|(name, severity, names, description)| {
        let select = |metric: &str| subject.application(&format!("{metric}{{certificate{names}}}"));
        expiring(subject, (name, severity, description), select)
    }))
}

/// Returns the alert on the public certificate, which a controller exports on Kubernetes.
pub(super) fn public(subject: &Subject<'_>) -> Vec<Alert> {
    let select = |metric: &str| subject.public_certificate(metric);
    vec![expiring(subject, ("VaultyardPublicCertificateExpiring", WARNING, REPLACE), select)]
}

fn expiring(
    subject: &Subject<'_>,
    (name, severity, description): (&'static str, &'static str, &'static str),
    select: impl Fn(&str) -> String,
) -> Alert {
    let [expiry, warning] = ["expiry", "warning"]
        .map(|kind| select(&format!("vaultyard_certificate_{kind}_timestamp_seconds")));
    Alert {
        name,
        // Several pods can report the same certificate.
        expression: format!("min by (certificate) ({expiry} - time() and {warning} < time())"),
        lasting: "1m",
        severity,
        summary: format!(
            "The certificate {{{{ $labels.certificate }}}} of {} expires in {{{{ $value | humanizeDuration }}}}",
            subject.title
        ),
        description,
    }
}
