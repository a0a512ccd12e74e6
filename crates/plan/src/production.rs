//! Production readiness checks. Each finding names the field that fixes it.

use std::fmt;

use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Encryption, Seal, Store};
use vaultyard_model::status::{Condition, ConditionType};

use crate::versions;

/// A reason why a cluster is not ready for production.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Gap {
    /// A short label.
    pub what: &'static str,
    /// The risk.
    pub why: &'static str,
    /// The document field or command that fixes it.
    pub remedy: &'static str,
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.what, self.remedy)
    }
}

/// Facts that are not in the document.
#[derive(Debug, Clone, Copy, Default)]
pub struct ObservedFacts {
    /// Whether the whole cluster runs on one machine.
    pub one_machine: bool,
    /// The number of zones that have servers, if known.
    pub zones: Option<usize>,
    /// Whether a snapshot has passed a restore test, if known.
    pub restore_tested: Option<bool>,
}

/// Returns all gaps, most severe first.
pub fn gaps(cluster: &Cluster, known: ObservedFacts) -> Vec<Gap> {
    let (keys, snapshots) = (&cluster.keys, &cluster.snapshots);
    let gap = |is_there: bool, what, why, remedy| is_there.then_some(Gap { what, why, remedy });
    let (software, version) = (cluster.servers.software, &cluster.servers.version);
    let several = !known.one_machine && cluster.servers.replicas.count() > 1;
    [
        gap(
            keys.encryptions().any(|encryption| *encryption == Encryption::Local),
            "key stored with data",
            "anyone who copies the disk can unseal the cluster",
            "spec.keys.encryption",
        ),
        gap(
            !known.one_machine
                && !cluster.kubernetes.extras.containers.is_empty()
                && is_open_to_the_pod(cluster),
            "extra containers share the identity",
            "GKE gives every container of the pod access to the buckets and the KMS key",
            "spec.servers.extraContainers",
        ),
        gap(
            known.one_machine,
            "one machine",
            "if that machine is lost, everything is lost",
            "--target kubernetes",
        ),
        gap(
            cluster.servers.replicas.count() == 1,
            "one server",
            "the cluster is unavailable while the server restarts",
            "spec.servers.replicas",
        ),
        gap(
            several && known.zones == Some(1),
            "one zone",
            "an outage of that zone takes all servers down",
            "spec.servers.zones",
        ),
        gap(
            versions::vulnerable(software, version).is_some(),
            "known vulnerabilities",
            "a fixed version is available",
            "spec.servers.version",
        ),
        gap(
            snapshots.interval.is_none(),
            "no scheduled snapshots",
            "data can be recovered only from the last manual snapshot",
            "spec.snapshots.interval",
        ),
        gap(
            matches!(snapshots.store, Store::Directory { .. } | Store::KubernetesSecret),
            "snapshots stored with data",
            "if the disk is lost, they are lost with the data",
            "spec.snapshots.store",
        ),
        gap(
            !known.one_machine && !keys.store.is_a_bucket(),
            "unseal keys only in Kubernetes",
            "if Kubernetes is lost, no snapshot can be restored",
            "spec.keys.store",
        ),
        gap(
            !known.one_machine && !cluster.certificates.backup,
            "no backup of the CA",
            "a rebuilt cluster would have another CA",
            "spec.certificates.backup",
        ),
        gap(
            cluster.audit.devices.is_empty(),
            "audit log stays on the volume",
            "rotation deletes old entries, and all are lost with the disk",
            "spec.audit",
        ),
        gap(
            known.restore_tested == Some(false),
            "no verified snapshot",
            "no snapshot has passed a restore test yet",
            "vaultyard snapshot verify --restore",
        ),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Returns whether the pod's Google identity alone can both fetch and decrypt the keys or the data.
fn is_open_to_the_pod(cluster: &Cluster) -> bool {
    let in_google = |store: &Store| matches!(store, Store::GoogleStorage { .. });
    let has_keys = in_google(&cluster.keys.store)
        && cluster.keys.encryptions().any(|it| matches!(it, Encryption::GoogleKms { .. }));
    has_keys
        || cluster.servers.bucket.is_some()
            && matches!(cluster.asked_seal(), Some(Seal::Gcpckms(_)))
}

/// Returns the `ProductionReady` condition for these gaps.
pub(crate) fn condition(gaps: &[Gap]) -> Condition {
    let kind = ConditionType::ProductionReady;
    if gaps.is_empty() {
        let message = "no known issue prevents production use".to_owned();
        return Condition::new(kind, true, "NothingLacks", message);
    }
    let gaps: Vec<_> = gaps.iter().map(Gap::to_string).collect();
    let message = format!(
        "for evaluation only: {}; run `vaultyard check --production` for details",
        gaps.join(", ")
    );
    Condition::new(kind, false, "Lacks", message)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use vaultyard_model::Version;
    use vaultyard_model::cluster::{AuditDevice, Bucket, GoogleKey, Prefix};
    use vaultyard_testkit::sample;

    use super::*;

    fn good() -> (Cluster, ObservedFacts) {
        let mut cluster = sample::cluster(3);
        cluster.servers.version = Version::new("2.7.3").unwrap();
        let key = "projects/p/locations/l/keyRings/r/cryptoKeys/k";
        cluster.keys.encryption = Encryption::GoogleKms { key: GoogleKey::new(key).unwrap() };
        cluster.snapshots.interval = Some(Duration::from_secs(3600));
        let (bucket, prefix) = (Bucket::new("snapshots").unwrap(), Prefix::new("vault").unwrap());
        cluster.snapshots.store = Store::GoogleStorage { bucket, prefix };
        (cluster.keys.store, cluster.certificates.backup) = (cluster.snapshots.store.clone(), true);
        cluster.audit.devices.push(AuditDevice::Stdout);
        (cluster, ObservedFacts { one_machine: false, zones: Some(3), restore_tested: Some(true) })
    }

    #[track_caller]
    fn check(change: impl Fn(&mut Cluster, &mut ObservedFacts), expected: &[&str]) {
        let (mut cluster, mut known) = good();
        change(&mut cluster, &mut known);
        let found = gaps(&cluster, known);
        assert_eq!(found.iter().map(|gap| gap.what).collect::<Vec<_>>(), expected);
        assert_eq!(condition(&found).holds, expected.is_empty());
    }

    #[test]
    fn each_production_gap_is_reported() {
        check(|_, _| {}, &[]);
        check(|cluster, _| cluster.keys.encryption = Encryption::Local, &["key stored with data"]);
        let former = |cluster: &mut Cluster, _: &mut ObservedFacts| {
            cluster.keys.former_encryption = Some(Encryption::Local);
        };
        check(former, &["key stored with data"]);
        check(
            |cluster, _| cluster.keys.store = Store::KubernetesSecret,
            &["unseal keys only in Kubernetes"],
        );
        check(|cluster, _| cluster.certificates.backup = false, &["no backup of the CA"]);
        check(|_, known| known.zones = Some(1), &["one zone"]);
        check(|_, known| (known.zones, known.restore_tested) = (None, None), &[]);
        let alone = |cluster: &mut Cluster, known: &mut ObservedFacts| {
            cluster.servers.replicas = sample::cluster(1).servers.replicas;
            known.zones = Some(1);
        };
        check(alone, &["one server"]);
        check(|_, known| (known.one_machine, known.zones) = (true, Some(1)), &["one machine"]);
        let holes = |cluster: &mut Cluster, _: &mut ObservedFacts| {
            cluster.servers.version = Version::new("2.7.2").unwrap();
        };
        check(holes, &["known vulnerabilities"]);
        check(|cluster, _| cluster.snapshots.interval = None, &["no scheduled snapshots"]);
        let beside = |cluster: &mut Cluster, _: &mut ObservedFacts| {
            cluster.snapshots.store = Store::Directory { path: None };
        };
        check(beside, &["snapshots stored with data"]);
        check(|cluster, _| cluster.audit.devices.clear(), &["audit log stays on the volume"]);
        check(|_, known| known.restore_tested = Some(false), &["no verified snapshot"]);
    }
}
