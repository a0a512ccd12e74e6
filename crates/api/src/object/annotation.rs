//! Vaultyard's annotations on a `VaultCluster`.

use serde_json::Value;

use crate::operation::ASKED;

/// The annotation that stops the servers (`vaultyard down`).
pub const STOPPED: &str = "vaultyard.dev/stopped";
/// The annotation with the time at which a frozen rollout was last resumed.
pub const RESUMED: &str = "vaultyard.dev/rollout-resumed";
/// The annotation that skips the snapshot before the next version change. Its value is the version and the time of the
/// request, separated by a space.
pub const WITHOUT_SNAPSHOT: &str = "vaultyard.dev/without-snapshot";
/// The annotation with the hash of the approved DNS record deletions.
pub const DNS_APPROVED: &str = "vaultyard.dev/dns-approved";
/// The annotation that announces the cluster's deletion, so that its DNS records are removed first.
pub const LEAVES: &str = "vaultyard.dev/leaves";
/// The annotation that requests a CA rotation step.
pub const AUTHORITY: &str = "vaultyard.dev/certificate-authority";
/// The annotation that requests a new ACME certificate. Its value is the time of the request (RFC 3339).
pub const RENEWAL: &str = "vaultyard.dev/renew-certificate";
/// The annotation with the permit to change a protected environment.
pub const PERMIT: &str = "vaultyard.dev/permit";
/// The annotation that requests a rollback. Its value is the snapshot in `status.versionChange`.
pub const ROLLBACK: &str = "vaultyard.dev/rollback";
/// The annotation with the progress of an unfinished `recover` or `compact`. Only those commands read it.
pub const REPAIR_JOURNAL: &str = "vaultyard.dev/repair";
/// The annotation with the previous document.
pub const FORMER: &str = "vaultyard.dev/former-document";

/// The annotation that seals the cluster (`vaultyard seal`). [`crate::holds`] defines its value.
pub const SEALED: &str = "vaultyard.dev/sealed";
/// The annotation that pauses automation (`vaultyard pause`). [`crate::holds`] defines its value.
pub const PAUSED: &str = "vaultyard.dev/paused";
/// The annotation that keeps the proxies stopped during `vaultyard unseal --restore`.
pub const CLIENTS_BLOCKED: &str = "vaultyard.dev/clients-blocked";
/// The annotation that a command renews during an exclusive operation. Only commands read it.
pub const LOCK: &str = "vaultyard.dev/lock";

/// The values of the annotations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Annotations<'a> {
    /// Whether the servers are stopped ([`STOPPED`]).
    pub stopped: bool,
    /// Whether the proxies are stopped ([`CLIENTS_BLOCKED`]).
    pub clients_blocked: bool,
    /// The request to seal or unseal ([`SEALED`]).
    pub sealed: Option<&'a str>,
    /// The pause ([`PAUSED`]).
    pub paused: Option<&'a str>,
    /// When a frozen rollout was last resumed ([`RESUMED`]).
    pub resumed: Option<&'a str>,
    /// The request to skip a snapshot ([`WITHOUT_SNAPSHOT`]).
    pub without_snapshot: Option<&'a str>,
    /// The hash of the approved DNS record deletions ([`DNS_APPROVED`]).
    pub dns_approved: Option<&'a str>,
    /// Whether the cluster is about to be deleted ([`LEAVES`]).
    pub leaves: bool,
    /// The requested CA rotation step ([`AUTHORITY`]).
    pub authority: Option<&'a str>,
    /// When a new ACME certificate was last requested ([`RENEWAL`]).
    pub renewal: Option<&'a str>,
    /// The permit, as JSON ([`PERMIT`]).
    pub permit: Option<&'a str>,
    /// The snapshot to roll back to ([`ROLLBACK`]).
    pub rollback: Option<&'a str>,
    /// The previous document ([`FORMER`]).
    pub former: Option<&'a str>,
    /// The requested operation, as JSON ([`ASKED`]).
    pub operation: Option<&'a str>,
    /// The progress of an unfinished `recover` or `compact`, as JSON ([`REPAIR_JOURNAL`]).
    pub repair_journal: Option<&'a str>,
}

impl<'a> Annotations<'a> {
    pub(super) fn new(annotations: &'a Value) -> Self {
        let get = |name: &str| annotations[name].as_str();
        Self {
            stopped: get(STOPPED) == Some("true"),
            clients_blocked: get(CLIENTS_BLOCKED) == Some("true"),
            sealed: get(SEALED),
            paused: get(PAUSED),
            resumed: get(RESUMED),
            without_snapshot: get(WITHOUT_SNAPSHOT),
            dns_approved: get(DNS_APPROVED),
            leaves: get(LEAVES).is_some(),
            authority: get(AUTHORITY),
            renewal: get(RENEWAL),
            permit: get(PERMIT),
            rollback: get(ROLLBACK),
            former: get(FORMER),
            operation: get(ASKED),
            repair_journal: get(REPAIR_JOURNAL),
        }
    }
}
