//! Document types for `spec.monitoring`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{ObjectName, Page};

use crate::scalar::FormattedString;

/// Metrics collection, alerts and the dashboard.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-rules" = RULES))]
pub(crate) struct Monitoring {
    /// Metrics are collected by Google Cloud Managed Service for Prometheus.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "no PodMonitoring"))]
    pub(crate) pod_monitoring: Option<PodMonitoring>,
    /// Metrics are collected by a Prometheus that prometheus-operator manages.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "no PodMonitor"))]
    pub(crate) pod_monitor: Option<PodMonitor>,
    /// Metrics are collected by a Prometheus that is configured with files. NetworkPolicies admit it, and
    /// `vaultyard render --monitoring` prints the files.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) prometheus: Option<Prometheus>,
    /// Create alert rules: sealed server, no leader, expiring certificate and more. Needs
    /// podMonitoring or podMonitor.
    pub(crate) alerts: bool,
    /// Create a Grafana dashboard: a ConfigMap with the label `grafana_dashboard`, which
    /// Grafana's sidecar finds.
    pub(crate) dashboard: bool,
    /// The URL of your copy of `docs/monitoring.md`. Each alert's `runbook_url` links to its section there.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the relative link docs/monitoring.md"))]
    pub(crate) runbook_url: Option<FormattedString<Page>>,
}

/// CEL rules for the API server; see `rules.rs`.
const RULES: [[&str; 2]; 3] = [
    [
        "!has(self.podMonitoring) || !has(self.podMonitor)",
        "podMonitoring and podMonitor are mutually exclusive",
    ],
    [
        "!has(self.alerts) || !self.alerts || has(self.podMonitoring) || has(self.podMonitor)",
        "alerts require podMonitoring or podMonitor",
    ],
    [
        "!has(self.prometheus) || !(has(self.podMonitoring) || has(self.podMonitor))",
        "prometheus cannot be combined with podMonitoring or podMonitor",
    ],
];

/// A PodMonitoring, and Rules for the alerts. It has no options.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PodMonitoring {}

/// A PodMonitor, and a PrometheusRule for the alerts.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct PodMonitor {
    /// Labels that your Prometheus selects monitors and rules by. For the usual Helm chart:
    /// `release: NAME`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) labels: BTreeMap<String, String>,
    /// The namespace of Prometheus. Only pods there can read the metrics.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "any: every pod can read the metrics"))]
    pub(crate) namespace: Option<FormattedString<ObjectName>>,
}

/// A Prometheus without prometheus-operator.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Prometheus {
    /// The namespace of Prometheus. Only pods there can read the metrics.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "any: every pod can read the metrics"))]
    pub(crate) namespace: Option<FormattedString<ObjectName>>,
}
