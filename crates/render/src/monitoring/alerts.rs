//! Alerting rules, in the format that rule files, Google's Rules and prometheus-operator's PrometheusRule share.

mod availability;
mod capacity;
mod certificates;
mod conditions;
mod controllers;
mod security;

use serde_json::{Value as Json, json};

use super::subject::LOCAL_LABEL;
use super::{EVERY, Subject};

/// The page with the runbooks, unless the document has the URL of a copy.
const RUNBOOKS: &str = "docs/monitoring.md";

/// The severity of an alert that needs a person at once.
const CRITICAL: &str = "critical";
/// The severity of an alert that can wait for working hours.
const WARNING: &str = "warning";

/// An alerting rule. Its runbook is the section of `docs/monitoring.md` that has its name.
pub(super) struct Alert {
    pub(super) name: &'static str,
    pub(super) expression: String,
    /// How long the expression must be true before the alert fires.
    pub(super) lasting: &'static str,
    pub(super) severity: &'static str,
    pub(super) summary: String,
    description: &'static str,
}

/// Returns the alerts on the metrics of the servers and proxies, and those on the metrics of the controllers.
pub(super) fn all(subject: &Subject<'_>) -> [Vec<Alert>; 2] {
    let application =
        [availability::alerts, certificates::alerts, security::alerts, capacity::alerts];
    let operations = [controllers::alerts, certificates::public, conditions::alerts];
    [&application[..], &operations[..]]
        .map(|parts| parts.iter().flat_map(|alerts| alerts(subject)).collect())
}

/// Returns the rule groups. Kubernetes has one for the application namespace and one for the operations namespace,
/// because Google's Rules see only the metrics of their own.
pub(crate) fn groups(subject: &Subject<'_>) -> Vec<Json> {
    let group = |name: String, alerts: &[Alert]| {
        let rules = Vec::from_iter(alerts.iter().map(|alert| rule(alert, subject)));
        json!({"name": format!("vaultyard-{name}"), "interval": EVERY, "rules": rules})
    };
    let [mut application, operations] = all(subject);
    let Some(names) = &subject.names else {
        application.extend(operations);
        return vec![group(subject.title.replace('/', "-"), &application)];
    };
    vec![
        group(format!("{}-{}", names.namespace(), names.cluster()), &application),
        group(format!("{}-{}", names.operations(), names.cluster()), &operations),
    ]
}

fn rule(alert: &Alert, subject: &Subject<'_>) -> Json {
    let (label, value) = match &subject.names {
        Some(names) => ("namespace", names.namespace()),
        None => (LOCAL_LABEL, subject.title.as_str()),
    };
    let page = subject.cluster.monitoring.runbooks.as_ref().map_or(RUNBOOKS, |page| page.as_str());
    json!({
        "alert": alert.name,
        "expr": alert.expression,
        "for": alert.lasting,
        "labels": {"severity": alert.severity, label: value},
        "annotations": {
            "summary": alert.summary,
            "description": alert.description,
            "runbook_url": format!("{page}#{}", alert.name.to_lowercase()),
        },
    })
}

/// Returns the template for the name of the server that an alert is about.
fn server_name(subject: &Subject<'_>) -> String {
    format!("{{{{ $labels.{} }}}}", subject.server_label)
}
