//! The table of keepers: loops that each keep one thing true. `status`, conditions, metrics and what unsealers report go over
//! its rows, so that a new keeper is a row here, its own file, and one line where a target starts it.

mod reports;

use vaultyard_model::Cluster;
use vaultyard_model::cluster::{DnsProvider, Issuer};
use vaultyard_model::port::keeper::Waiting;

pub use reports::Reports;

/// One keeper.
#[derive(Debug)]
pub struct Row {
    /// Its name in `status` and in logs.
    pub name: &'static str,
    /// Who is told how it is.
    pub told: Told,
    /// Its name in what unsealers report. Pods of another version read it: it stays.
    pub reported_as: &'static str,
    /// Whether the cluster has one.
    pub wanted: fn(&Cluster) -> bool,
    /// Whether all counts as well until it has looked for the first time.
    pub trusted: bool,
    /// Whether it is left out while it has nothing to say.
    pub quiet: bool,
    /// What `status` says of it beside its line.
    pub condition: Option<Shown>,
}

/// Who is told how a keeper is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Told {
    /// Everybody. Of those beside each server the first that lacks something speaks for all.
    OfEveryServer,
    /// Everybody, as the one beside the server that leads says.
    OfLeader,
    /// Everybody, as the only one of the cluster says.
    OfCluster,
    /// Only the other parts of Vaultyard, and who reads logs.
    Within,
}

/// The condition of a keeper.
#[derive(Debug)]
pub struct Shown {
    /// Its type.
    pub kind: &'static str,
    /// Its reason and message while all is well.
    pub holds: (&'static str, &'static str),
    /// Its reason while the keeper waits, and when it cannot go on without a person.
    pub waits: [&'static str; 2],
}

impl Shown {
    pub(crate) fn reason(&self, waiting: &Waiting) -> &'static str {
        self.waits[usize::from(waiting.stuck)]
    }
}

/// All of them, in the order in which `status` names them.
pub static ALL: [&Row; 18] = [
    &UNSEALER,
    &CONFIGURATION,
    &ACCESS,
    &LOGINS,
    &KEY_CHECK,
    &OWNERSHIP,
    &CERTIFICATES,
    &PUBLIC_CERTIFICATE,
    &NAMES,
    &ROLLOUT,
    &PLUGINS,
    &SNAPSHOTS,
    &RESTORE_TEST,
    &IMAGE_POLICY,
    &ASKED_SNAPSHOTS,
    &OWN_LOGINS,
    &DEPARTURES,
    &OPERATIONS,
];

/// Initialises and unseals a server.
pub static UNSEALER: Row = row("unsealer", Told::OfEveryServer);
/// Has a server take over by SIGHUP what it need not be started anew for.
pub static CONFIGURATION: Row = row("configuration", Told::OfEveryServer);
/// Keeps logins working without a root token.
pub static ACCESS: Row = row("access", Told::OfLeader);
/// Keeps logins with service accounts working, on Kubernetes.
pub static LOGINS: Row = Row {
    condition: Some(Shown {
        kind: "ServiceAccountLogins",
        holds: ("Proven", "a login with a service account works"),
        waits: ["Refused"; 2],
    }),
    ..row("logins", Told::OfLeader)
};
/// Looks whether the keys are still kept and can be decrypted.
pub static KEY_CHECK: Row = Row {
    trusted: true,
    condition: Some(Shown {
        kind: "KeysKept",
        holds: ("Readable", "the keys are in their store and can be decrypted"),
        waits: ["Lost"; 2],
    }),
    ..row("custody", Told::OfLeader)
};
/// Claims the stores outside the cluster, and reports those that another cluster owns.
pub static OWNERSHIP: Row = Row {
    trusted: true,
    quiet: true,
    condition: Some(Shown {
        kind: "StoresOwned",
        holds: ("Owned", "no other cluster owns a store of this one"),
        waits: ["Unknown", "Foreign"],
    }),
    ..row("ownership", Told::OfLeader)
};
/// Renews certificates and has them served.
pub static CERTIFICATES: Row = row("certificates", Told::OfEveryServer);
/// Keeps the certificate of an authority that the world trusts, where the document asks for one.
pub static PUBLIC_CERTIFICATE: Row = Row {
    wanted: |cluster| !matches!(cluster.certificates.public, Issuer::PrivateCa(_)),
    condition: Some(Shown {
        kind: "PublicCertificate",
        holds: ("Served", "clients who come by the host name see it"),
        waits: ["NotServed", "Refused"],
    }),
    ..row("public-certificate", Told::OfCluster)
};
/// Keeps the cluster's names at a DNS provider, where the document names one.
pub static NAMES: Row = Row {
    wanted: |cluster| cluster.dns.provider != DnsProvider::Embedded,
    condition: Some(Shown {
        kind: "NamesPublished",
        holds: ("Answered", "every authoritative server answers with the wanted records"),
        waits: ["NotAnswered", "Refused"],
    }),
    ..row("names", Told::OfCluster)
};
/// Replaces the servers that are not as the document says.
pub static ROLLOUT: Row = Row {
    condition: Some(Shown {
        kind: "RolledOut",
        holds: ("Complete", "every server was started as the document says"),
        waits: ["Progressing", "Frozen"],
    }),
    ..row("rollout", Told::OfCluster)
};
/// Registers plugins and brings mounts to them. It has work to do also after the last one has left the document.
pub static PLUGINS: Row = Row {
    quiet: true,
    condition: Some(Shown {
        kind: "PluginsRunning",
        holds: ("AsDeclared", "catalog and mounts are as the document says"),
        waits: ["Progressing", "Failed"],
    }),
    ..row("plugins", Told::OfLeader)
};
/// Takes snapshots by schedule.
pub static SNAPSHOTS: Row = Row {
    reported_as: "schedule",
    wanted: |cluster| cluster.snapshots.interval.is_some(),
    ..row("snapshots", Told::OfLeader)
};
/// Restores a snapshot into a temporary server by schedule.
pub static RESTORE_TEST: Row = Row {
    wanted: |cluster| cluster.snapshots.restore_test.is_some(),
    condition: Some(Shown {
        kind: "SnapshotRestored",
        holds: ("Proven", "a snapshot was restored, and the data read from it"),
        waits: ["NotProven"; 2],
    }),
    ..row("restore-test", Told::OfLeader)
};
/// Holds what runs against the policy for images, where the document has one.
pub static IMAGE_POLICY: Row = Row {
    wanted: |cluster| cluster.images.policy.is_some(),
    condition: Some(Shown {
        kind: "ImagesAllowed",
        holds: ("Allowed", "the policy allows what runs"),
        waits: ["NotKnown", "Refused"],
    }),
    ..row("image-policy", Told::OfCluster)
};
/// Takes the snapshot that a change of version asks for, on Kubernetes.
pub static ASKED_SNAPSHOTS: Row =
    Row { reported_as: "snapshots", ..row("asked-snapshots", Told::Within) };
/// Keeps the accounts by which an unsealer tries logins, on Kubernetes.
pub static OWN_LOGINS: Row = row("own-logins", Told::Within);
/// Has a server that goes for good leave the others, on Kubernetes.
pub static DEPARTURES: Row = row("departures", Told::Within);
/// Does what people ask for, on Kubernetes.
pub static OPERATIONS: Row = row("operations", Told::Within);

const fn row(name: &'static str, told: Told) -> Row {
    Row {
        name,
        told,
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
    fn no_two_keepers_share_a_name() {
        let names: BTreeSet<_> = ALL.iter().map(|row| row.name).collect();
        let reported: BTreeSet<_> = ALL.iter().map(|row| row.reported_as).collect();
        assert_eq!((names.len(), reported.len()), (ALL.len(), ALL.len()));
    }
}
