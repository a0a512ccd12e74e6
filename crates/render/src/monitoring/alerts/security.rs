//! Alerts on the audit log and root tokens.

use super::{Alert, CRITICAL, Subject, WARNING, server_name};

pub(super) fn alerts(subject: &Subject<'_>) -> Vec<Alert> {
    let failures = |kind| {
        let counter = subject.server(&format!("vault_audit_log_{kind}_failure"));
        format!("increase({counter}[5m]) > 0")
    };
    let audit = Alert {
        name: "VaultyardAuditFailing",
        expression: format!("{} or {}", failures("request"), failures("response")),
        lasting: "0s",
        severity: CRITICAL,
        summary: format!("{} cannot write its audit log", server_name(subject)),
        description: "A server rejects every request that it cannot audit. Check the free space on its volume.",
    };
    [audit].into_iter().chain(root_tokens(subject)).collect()
}

fn root_tokens(subject: &Subject<'_>) -> [Alert; 3] {
    let title = &subject.title;
    let created = subject.server("vault_token_create_root");
    [
        Alert {
            name: "VaultyardRootTokenGenerating",
            expression: format!("max({}) == 1", subject.server("vaultyard_server_generating_root")),
            lasting: "0s",
            severity: CRITICAL,
            summary: format!("A root token is being generated for {title}"),
            description: "If this is not planned, cancel the attempt and check who has access to the leader's socket.",
        },
        Alert {
            name: "VaultyardRootTokenCreated",
            // The counter does not exist before its first increment, which `increase` therefore misses.
            expression: format!(
                "count(increase({created}[10m]) > 0 or ({created} unless {created} offset 10m))"
            ),
            lasting: "0s",
            severity: WARNING,
            summary: format!("A root token was created in {title}"),
            description: "This is expected after initialisation and `vaultyard keys generate-root`. Otherwise, find \
                the request in the audit log.",
        },
        Alert {
            name: "VaultyardRootTokenCounted",
            expression: format!(
                "sum{} > 0",
                subject.leader(r#"vault_token_count_by_policy{policy="root"}"#)
            ),
            lasting: "0s",
            severity: WARNING,
            summary: format!("The leader of {title} counts tokens with the root policy"),
            description: "The count includes root tokens that were created without Vaultyard. Revoke them.",
        },
    ]
}
