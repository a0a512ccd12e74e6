//! The table of reconcilers. `status`, conditions, metrics and unsealer reports iterate over its rows, and
//! both targets start the shared reconcilers from it.

mod reports;

use vaultyard_model::Cluster;
use vaultyard_model::cluster::{DnsProvider, Issuer};
use vaultyard_model::port::reconciler::Waiting;
use vaultyard_model::status::{ConditionType, Remedy};

pub use reports::Reports;

/// The description of one reconciler.
#[derive(Debug)]
pub struct Row {
    /// Its name in `status` and in logs.
    pub name: &'static str,
    /// Where its state is reported.
    pub report_scope: ReportScope,
    /// Its name in unsealer reports. Must not change: pods of other versions read it.
    pub reported_as: &'static str,
    /// Whether the cluster needs this reconciler.
    pub wanted: fn(&Cluster) -> bool,
    /// Whether it counts as healthy before its first check.
    pub trusted: bool,
    /// Whether it is omitted while it has nothing to report.
    pub quiet: bool,
    /// The condition that it adds to `status`.
    pub condition: Option<Shown>,
}

/// Where a reconciler's state is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReportScope {
    /// In `status`. One runs per server, and the first with a problem represents all.
    OfEveryServer,
    /// In `status`, from the leader's instance.
    OfLeader,
    /// In `status`, from the cluster's only instance.
    OfCluster,
    /// Only to other Vaultyard components and in logs.
    Within,
}

/// The status condition of a reconciler.
#[derive(Debug)]
pub struct Shown {
    /// The condition type.
    pub kind: ConditionType,
    /// The reason and message when healthy.
    pub holds: (&'static str, &'static str),
    /// The reason while the reconciler is waiting, and when it needs an operator.
    pub waits: [&'static str; 2],
}

impl Shown {
    pub(crate) fn remedy(&self, waiting: &Waiting) -> Option<Remedy> {
        match self.kind {
            ConditionType::KeysKept => Some(Remedy::RestoreKeys),
            ConditionType::RolledOut if waiting.stuck => Some(Remedy::ResumeRollout),
            _ => None,
        }
    }

    pub(crate) fn reason(&self, waiting: &Waiting) -> &'static str {
        self.waits[usize::from(waiting.stuck)]
    }
}

/// Passes the table of reconcilers, in `status` order, to the macro `$expand`.
///
/// An entry that ends in `per_server` or `per_cluster` runs on both targets, and names the function in
/// `vaultyard_runtime::reconcilers` that builds it. Each target starts the other entries itself. The table is a macro
/// because this crate performs no I/O and cannot depend on those functions.
#[macro_export]
macro_rules! reconciler_table {
    ($expand:ident) => { $expand! {
        /// Initialises and unseals a server.
        UNSEALER = row("unsealer", ReportScope::OfEveryServer), per_server: unseal::build;
        /// Applies reloadable configuration with SIGHUP.
        CONFIGURATION = row("configuration", ReportScope::OfEveryServer), per_server: reload::build;
        /// Keeps logins working without a root token.
        ACCESS = row("access", ReportScope::OfLeader), per_cluster: access::build;
        /// Keeps logins with service accounts working, on Kubernetes.
        LOGINS = Row {
            condition: Some(Shown {
                kind: ConditionType::ServiceAccountLogins,
                holds: ("Proven", "a login with a service account works"),
                waits: ["Refused"; 2],
            }),
            ..row("logins", ReportScope::OfLeader)
        };
        /// Checks that the keys are still stored and can be decrypted.
        KEY_CHECK = Row {
            trusted: true,
            condition: Some(Shown {
                kind: ConditionType::KeysKept,
                holds: ("Readable", "the keys are in their store and can be decrypted"),
                waits: ["Lost"; 2],
            }),
            ..row("custody", ReportScope::OfLeader)
        }, per_cluster: key_check::build;
        /// Claims the stores outside the cluster, and reports those that another cluster owns.
        OWNERSHIP = Row {
            trusted: true,
            quiet: true,
            condition: Some(Shown {
                kind: ConditionType::StoresOwned,
                holds: ("Owned", "no other cluster owns a store of this one"),
                waits: ["Unknown", "Foreign"],
            }),
            ..row("ownership", ReportScope::OfLeader)
        }, per_cluster: ownership::build;
        /// Renews certificates and makes the servers load them.
        CERTIFICATES = row("certificates", ReportScope::OfEveryServer);
        /// Backs up the private CA in the key store, on Kubernetes.
        CA_BACKUP = Row {
            wanted: |cluster| cluster.certificates.backup,
            condition: Some(Shown {
                kind: ConditionType::CaBackedUp,
                holds: ("Stored", "the private CA is in the key store and can be decrypted"),
                waits: ["Failing"; 2],
            }),
            ..row("ca-backup", ReportScope::OfLeader)
        };
        /// Reports the certificates and CAs that are about to expire.
        EXPIRY = Row {
            trusted: true,
            quiet: true,
            condition: Some(Shown {
                kind: ConditionType::CertificatesValid,
                holds: ("Valid", "no certificate or CA is about to expire"),
                waits: ["Expiring", "Expired"],
            }),
            ..row("expiry", ReportScope::OfEveryServer)
        };
        /// Maintains the publicly trusted certificate, if the document requests one.
        PUBLIC_CERTIFICATE = Row {
            wanted: |cluster| !matches!(cluster.certificates.public, Issuer::PrivateCa(_)),
            condition: Some(Shown {
                kind: ConditionType::PublicCertificate,
                holds: ("Served", "the certificate is served to clients that connect by host name"),
                waits: ["NotServed", "Refused"],
            }),
            ..row("public-certificate", ReportScope::OfCluster)
        };
        /// Reconciles the cluster's DNS records, if the document specifies a provider.
        NAMES = Row {
            wanted: |cluster| cluster.dns.provider != DnsProvider::Embedded,
            condition: Some(Shown {
                kind: ConditionType::NamesPublished,
                holds: ("Answered", "every authoritative server returns the desired records"),
                waits: ["NotAnswered", "Refused"],
            }),
            ..row("names", ReportScope::OfCluster)
        };
        /// Sends a request through the Ingress or Gateway, if the document has one.
        REACHABILITY = Row {
            wanted: |cluster| cluster.ingress.front.is_some(),
            condition: Some(Shown {
                kind: ConditionType::Reachable,
                holds: ("LeaderResponds", "a request for the host name reaches the leader"),
                waits: ["Unreachable", "Forbidden"],
            }),
            ..row("reachability", ReportScope::OfCluster)
        };
        /// Replaces servers that do not match the document.
        ROLLOUT = Row {
            condition: Some(Shown {
                kind: ConditionType::RolledOut,
                holds: ("Complete", "every server matches the document"),
                waits: ["Progressing", "Frozen"],
            }),
            ..row("rollout", ReportScope::OfCluster)
        };
        /// Registers plugins and moves mounts to them. Also runs after the last plugin is removed from the document.
        PLUGINS = Row {
            quiet: true,
            condition: Some(Shown {
                kind: ConditionType::PluginsRunning,
                holds: ("AsDeclared", "the plugin catalog and mounts match the document"),
                waits: ["Progressing", "Failed"],
            }),
            ..row("plugins", ReportScope::OfLeader)
        }, per_cluster: plugins::build;
        /// Takes scheduled snapshots.
        SNAPSHOTS = Row {
            reported_as: "schedule",
            wanted: |cluster| cluster.snapshots.interval.is_some(),
            ..row("snapshots", ReportScope::OfLeader)
        }, per_cluster: snapshot_schedule::build;
        /// Runs scheduled restore tests on a temporary server.
        RESTORE_TEST = Row {
            wanted: |cluster| cluster.snapshots.restore_test.is_some(),
            condition: Some(Shown {
                kind: ConditionType::SnapshotRestored,
                holds: ("Proven", "a snapshot was restored and its data was read"),
                waits: ["NotProven"; 2],
            }),
            ..row("restore-test", ReportScope::OfLeader)
        }, per_cluster: restore_schedule::build;
        /// Checks running images against the image policy, if the document has one.
        IMAGE_POLICY = Row {
            wanted: |cluster| cluster.images.policy.is_some(),
            condition: Some(Shown {
                kind: ConditionType::ImagesAllowed,
                holds: ("Allowed", "the policy allows the running images"),
                waits: ["NotKnown", "Refused"],
            }),
            ..row("image-policy", ReportScope::OfCluster)
        };
        /// Finds settings that were changed outside Vaultyard, and reverts them if the settings request it.
        DRIFT = Row {
            wanted: |cluster| !cluster.is_rehearsal(),
            trusted: true,
            quiet: true,
            condition: Some(Shown {
                kind: ConditionType::SettingsInSync,
                holds: ("InSync", "the cluster matches the settings that were last applied"),
                waits: ["Unknown", "Drifted"],
            }),
            ..row("drift", ReportScope::OfLeader)
        }, per_cluster: drift::build;
        /// Reports on the delivery of a server's audit log to the devices, if the document has any.
        AUDIT = Row {
            trusted: true,
            quiet: true,
            condition: Some(Shown {
                kind: ConditionType::AuditDelivered,
                holds: ("Delivered", "every audit device receives the audit log"),
                waits: ["Failing", "EntriesLost"],
            }),
            ..row("audit", ReportScope::OfEveryServer)
        };
        /// Measures a server's storage, leases and tokens.
        STORAGE = Row { quiet: true, ..row("storage", ReportScope::OfEveryServer) }, per_server: storage_usage::build;
        /// Takes the snapshot before a version change, on Kubernetes.
        ASKED_SNAPSHOTS = Row { reported_as: "snapshots", ..row("asked-snapshots", ReportScope::Within) };
        /// Maintains the accounts that an unsealer uses to test logins, on Kubernetes.
        OWN_LOGINS = row("own-logins", ReportScope::Within);
        /// Removes a departing server from raft, on Kubernetes.
        DEPARTURES = row("departures", ReportScope::Within);
        /// Runs operations that users request, on Kubernetes.
        OPERATIONS = row("operations", ReportScope::Within);
        /// Applies the cluster's `VaultSettings` object, on Kubernetes.
        SETTINGS_OBJECT = row("settings-object", ReportScope::Within);
    } };
}

macro_rules! declare_rows {
    ($($(#[$doc:meta])* $name:ident = $row:expr $(, $scope:ident: $build:path)?;)*) => {
        $($(#[$doc])* pub static $name: Row = $row;)*
        /// All reconcilers, in `status` order.
        pub static ALL: [&Row; [$(stringify!($name)),*].len()] = [$(&$name),*];
    };
}
reconciler_table!(declare_rows);

const fn row(name: &'static str, report_scope: ReportScope) -> Row {
    Row {
        name,
        report_scope,
        reported_as: name,
        wanted: |_| true,
        trusted: false,
        quiet: false,
        condition: None,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn no_two_reconcilers_share_a_name() {
        let names: BTreeSet<_> = ALL.iter().map(|row| row.name).collect();
        let reported: BTreeSet<_> = ALL.iter().map(|row| row.reported_as).collect();
        assert_eq!((names.len(), reported.len()), (ALL.len(), ALL.len()));
    }
}
