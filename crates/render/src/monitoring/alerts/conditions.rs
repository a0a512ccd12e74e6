//! Alerts on status conditions. A condition that does not apply to a cluster is absent, so its alert never fires.

mod health;
mod security;

use super::{Alert, CRITICAL, Subject, WARNING};

/// An alert that fires while a matching condition exists.
struct Row {
    name: &'static str,
    /// The label matchers for `vaultyard_condition`.
    matchers: &'static str,
    lasting: &'static str,
    severity: &'static str,
    /// The summary, which follows the cluster's name.
    summary: &'static str,
    description: &'static str,
}

pub(super) fn alerts(subject: &Subject<'_>) -> Vec<Alert> {
    let alert = |&Row { name, matchers, lasting, severity, summary, description }: &Row| {
        // Keeping the label restarts the alert's timer whenever the reason changes.
        let max = if summary.contains("$labels.reason") { "max by (reason) " } else { "max" };
        let expression = format!("{max}({}) == 1", subject.condition(matchers));
        let summary = format!("{}: {summary}", subject.title);
        Alert { name, expression, lasting, severity, summary, description }
    };
    let kubernetes = KUBERNETES.iter().filter(|_| subject.names.is_some());
    health::HEALTH
        .iter()
        .chain(&security::SECURITY)
        .chain(&CHANGES)
        .chain(kubernetes)
        .map(alert)
        .collect()
}

/// The alerts on rollouts, plugins and settings.
const CHANGES: [Row; 4] = [
    Row {
        name: "VaultyardRolloutFrozen",
        matchers: r#"type="RolledOut",reason="Frozen""#,
        lasting: "1m",
        severity: CRITICAL,
        summary: "the rollout is frozen",
        description: "The document cannot be applied, or an updated server did not become healthy. No other server \
            will be changed. Run `vaultyard why` for details, then `vaultyard apply` to resume, or \
            `vaultyard rollback` to roll back if that is safe.",
    },
    Row {
        name: "VaultyardRolloutSlow",
        matchers: r#"type=~"RolledOut|PluginsRunning",reason="Progressing""#,
        lasting: "1h",
        severity: WARNING,
        summary: "a rollout has not finished",
        description: "`vaultyard status` shows what it is waiting for.",
    },
    Row {
        name: "VaultyardPluginFailed",
        matchers: r#"type="PluginsRunning",reason="Failed""#,
        lasting: "5m",
        severity: WARNING,
        summary: "a plugin has failed",
        description: "Its mounts may not work. Run `vaultyard plugins` for the cause.",
    },
    Row {
        name: "VaultyardSettingsDrifted",
        matchers: r#"type="SettingsInSync",status="False""#,
        lasting: "5m",
        severity: WARNING,
        summary: "settings were changed outside Vaultyard, or cannot be checked",
        description: "Run `vaultyard status` for the paths, `vaultyard settings plan` for the differences, and \
            `vaultyard settings apply` to revert them. The audit log shows who made the change.",
    },
];

/// The alerts on conditions that exist only on Kubernetes.
const KUBERNETES: [Row; 7] = [
    Row {
        name: "VaultyardProxiesNotSpread",
        matchers: r#"type="ProxiesSpread",status="False""#,
        lasting: "10m",
        severity: WARNING,
        summary: "a zone has no proxy ({{ $labels.reason }})",
        description: "SinglePointOfFailure: the loss of one node or zone fails every request. Bring back the other nodes.",
    },
    Row {
        name: "VaultyardCaNotBackedUp",
        matchers: r#"type="CaBackedUp",status="False""#,
        lasting: "30m",
        severity: WARNING,
        summary: "the private CA is not backed up",
        description: "A rebuilt cluster would have another CA. Run `vaultyard status` for the cause.",
    },
    Row {
        name: "VaultyardVolumeTerminating",
        matchers: r#"type="VolumesIntact",status="False""#,
        lasting: "5m",
        severity: CRITICAL,
        summary: "a server's volume is deleted as soon as its pod stops",
        description: "Stop no pod. `vaultyard status` names the PersistentVolumeClaim.",
    },
    Row {
        name: "VaultyardUnreachable",
        matchers: r#"type="Reachable",reason="Unreachable""#,
        lasting: "10m",
        severity: CRITICAL,
        summary: "requests through the Ingress or Gateway do not reach the leader",
        description: "`vaultyard status` shows the response or the error.",
    },
    Row {
        name: "VaultyardStalled",
        matchers: r#"type="Stalled""#,
        lasting: "5m",
        severity: WARNING,
        summary: "the document was rejected, or the cluster cannot start",
        description: "Run `vaultyard status` for the cause.",
    },
    Row {
        name: "VaultyardObjectsRefused",
        matchers: r#"type="OptionalObjectsApplied",status="False""#,
        lasting: "15m",
        severity: WARNING,
        summary: "the API server rejects an Ingress, Gateway or monitoring object",
        description: "The rest of the cluster is unaffected. `vaultyard status` shows the API server's error.",
    },
    Row {
        name: "VaultyardExtraContainerFailing",
        matchers: r#"type="ExtraContainersHealthy",status="False""#,
        lasting: "15m",
        severity: WARNING,
        summary: "an extra container is failing",
        description: "Its pod is not ready, which can block node drains and rollouts. Run `vaultyard status` \
            for the cause.",
    },
];
