//! Alerts on the conditions of keys, logins, audit devices and vulnerabilities.

use super::{CRITICAL, Row, WARNING};

pub(super) const SECURITY: [Row; 10] = [
    Row {
        name: "VaultyardKeysUnreadable",
        matchers: r#"type="KeysKept",status="False""#,
        lasting: "1m",
        severity: CRITICAL,
        summary: "the unseal keys cannot be read",
        description: "A server that restarts stays sealed. Restart nothing until the keys are restored. Run \
            `vaultyard status` for the cause.",
    },
    Row {
        name: "VaultyardStoreNotOwned",
        matchers: r#"type="StoresOwned",status="False""#,
        lasting: "15m",
        severity: WARNING,
        summary: "a store has another owner, or an unknown one",
        description: "Keys or snapshots may not be written to it. `vaultyard status` names the store and its owner.",
    },
    Row {
        name: "VaultyardRootTokenInUse",
        matchers: r#"type="RootTokenRevoked",reason="Generated""#,
        lasting: "1m",
        severity: CRITICAL,
        summary: "a root token is valid",
        description: "`vaultyard status` shows its accessor and the command that revokes it.",
    },
    Row {
        name: "VaultyardLoginsFailing",
        matchers: r#"type=~"RootTokenRevoked|ServiceAccountLogins",reason=~"Pending|Refused""#,
        lasting: "15m",
        severity: WARNING,
        summary: "the logins of Vaultyard do not work",
        description: "Vaultyard cannot take snapshots or manage the cluster without them. Run `vaultyard status` for \
            the cause.",
    },
    Row {
        name: "VaultyardSealUndone",
        matchers: r#"type="SealUndone""#,
        lasting: "0s",
        severity: WARNING,
        summary: "a running server was sealed, and Vaultyard unsealed it",
        description: "To keep the cluster sealed, run `vaultyard seal --reason TEXT`.",
    },
    Row {
        name: "VaultyardAuditNotDelivered",
        matchers: r#"type="AuditDelivered",reason="Failing""#,
        lasting: "5m",
        severity: WARNING,
        summary: "an audit device does not receive its entries",
        description: "The entries wait on the server's volume until rotation deletes them. `vaultyard status` names \
            the device and the error.",
    },
    Row {
        name: "VaultyardAuditEntriesLost",
        matchers: r#"type="AuditDelivered",reason="EntriesLost""#,
        lasting: "0s",
        severity: CRITICAL,
        summary: "audit entries were deleted before a device received them",
        description: "The device's log has a gap. `vaultyard status` names the device.",
    },
    Row {
        name: "VaultyardServerVulnerable",
        matchers: r#"type="KnownVulnerabilities""#,
        lasting: "1h",
        severity: WARNING,
        summary: "the server version has known vulnerabilities",
        description: "`vaultyard status` names the version that fixes them.",
    },
    Row {
        name: "VaultyardImageRefused",
        matchers: r#"type="ImagesAllowed",reason="Refused""#,
        lasting: "1m",
        severity: WARNING,
        summary: "a running image or binary violates the policy",
        description: "Nothing was stopped. `vaultyard status` shows the vulnerability and the command that upgrades \
            to a fixed version.",
    },
    Row {
        name: "VaultyardImagesNotChecked",
        matchers: r#"type="ImagesAllowed",reason="NotKnown""#,
        lasting: "1h",
        severity: WARNING,
        summary: "images cannot be checked for vulnerabilities",
        description: "Images or advisories cannot be fetched. Run `vaultyard status` for the cause.",
    },
];
