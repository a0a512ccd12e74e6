//! Alerts on the controllers, which exist only on Kubernetes.

use super::{Alert, Subject, WARNING};
use crate::kubernetes::controllers::{self, Controller};
use crate::monitoring::subject::controller_matchers;

pub(super) fn alerts(subject: &Subject<'_>) -> Vec<Alert> {
    let Some(names) = &subject.names else { return Vec::new() };
    // Each controller has its own alert, because a missing series can be detected only by its expected name.
    let inactive = |row: &Controller| {
        let ([name, description], controller) = (row.alert, row.objects(names));
        let matchers = controller_matchers(names, &controller);
        Alert {
            name,
            expression: format!("(max(vaultyard_controller_leads{{{matchers}}}) or vector(0)) < 1"),
            lasting: "2m",
            severity: WARNING,
            summary: format!("{controller} in {} has no active pod", names.operations()),
            description,
        }
    };
    let drift = Alert {
        name: "VaultyardDriftCorrected",
        expression: format!(
            "sum(increase({}[15m])) > 0",
            subject.status("vaultyard_drift_corrected_total")
        ),
        lasting: "0s",
        severity: WARNING,
        summary: format!("Objects of {} were changed externally and were reverted", subject.title),
        description: "A user or another controller is changing the cluster's objects. The \
            VaultCluster's DriftCorrected condition shows which.",
    };
    controllers::for_cluster(subject.cluster).map(inactive).chain([drift]).collect()
}
