//! Detects document changes that cannot be applied to an existing cluster.

use std::fmt::{self, Display};
use std::net::Ipv4Addr;

use vaultyard_model::bytes::Binary;
use vaultyard_model::cluster::{Encryption, Keys, Seal};
use vaultyard_model::{Cluster, Version};

use crate::versions;

/// A change that is refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    what: &'static str,
    was: String,
    is: String,
    why: Why,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Why {
    Sealed,
    Fixed,
    OnlyGrows,
    Unopened,
    AtRest,
    Version(versions::Refused),
}

impl Violation {
    fn between(what: &'static str, was: String, is: String, why: Why) -> Option<Self> {
        (was != is).then_some(Self { what, was, is, why })
    }

    /// Returns whether this is an unsupported version change.
    pub fn is_refused_upgrade(&self) -> bool {
        matches!(self.why, Why::Version(_))
    }
}

impl Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { what, was, is, why } = self;
        write!(f, "cannot change {what} from {was} to {is}: ")?;
        match why {
            Why::Sealed => f.write_str(
                "remove the old seal first by moving it from spec.seal to spec.formerSeal",
            ),
            Why::Fixed => f.write_str("it is immutable once the cluster exists"),
            Why::OnlyGrows => f.write_str("volumes can grow, but not shrink"),
            Why::Unopened => f.write_str(
                "the stored keys could not be decrypted afterwards; keep the old encryption in spec.keys.formerEncryption",
            ),
            Why::AtRest => f.write_str(
                "a snapshot is required first, but the servers are stopped; start them with the previous document, then change the version",
            ),
            Why::Version(refused) => refused.fmt(f),
        }
    }
}

/// Returns every change from `old` to `new` that an existing cluster rejects on any target. Shares and threshold are
/// fixed when the unseal key is split.
pub fn refuse(old: &Cluster, new: &Cluster) -> Vec<Violation> {
    let mut faults = Vec::new();
    let mut compare = |what, was: String, is: String, why| {
        faults.extend(Violation::between(what, was, is, why));
    };
    let (before, after) = (&old.servers, &new.servers);
    let software = (before.software.to_string(), after.software.to_string());
    compare("spec.servers.software", software.0, software.1, Why::Fixed);
    let storage = |cluster: &Cluster| match &cluster.servers.bucket {
        Some(bucket) => format!("the bucket {bucket}"),
        None => "raft".to_owned(),
    };
    compare("spec.servers.storage", storage(old), storage(new), Why::Fixed);
    let seal = |seal: &Option<Seal>| seal.as_ref().map_or("none".to_owned(), ToString::to_string);
    // A seal can be added or removed, but not replaced directly.
    let given_up = new.seal.is_none() && seal(&new.former_seal) == seal(&old.seal);
    let both = new.seal.as_ref().zip(old.seal.as_ref());
    let rotated = both.is_some_and(|(new, old)| new.is_rotation_of(old));
    if old.seal.is_some() && !given_up && !rotated {
        compare("spec.seal", seal(&old.seal), seal(&new.seal), Why::Sealed);
    }
    let (before, after) = (&old.keys, &new.keys);
    let shares = (before.shares.to_string(), after.shares.to_string());
    compare("spec.keys.shares", shares.0, shares.1, Why::Fixed);
    let threshold = (before.threshold.to_string(), after.threshold.to_string());
    compare("spec.keys.threshold", threshold.0, threshold.1, Why::Fixed);
    if let Some(why) = other_encryption(before, after) {
        let encryption = (before.encryption.to_string(), after.encryption.to_string());
        compare("spec.keys.encryption", encryption.0, encryption.1, why);
    }
    faults.extend(upgrade_path(old, new, &old.servers.version));
    faults
}

/// Returns why the declared change of key encryption is rejected, if it is.
fn other_encryption(before: &Keys, after: &Keys) -> Option<Why> {
    let is_among = |keys: &Keys, one: &Encryption| {
        keys.encryptions().any(|other| other.to_string() == one.to_string())
    };
    if !is_among(after, &before.encryption) {
        return Some(Why::Unopened);
    }
    // A local key-encryption key is generated only at initialisation.
    let recreated = after.encryption == Encryption::Local && !is_among(before, &after.encryption);
    recreated.then_some(Why::Fixed)
}

/// Returns a violation if servers running `from` cannot move to the version in `new`.
pub fn upgrade_path(old: &Cluster, new: &Cluster, from: &Version) -> Option<Violation> {
    let (software, to) = (new.servers.software, &new.servers.version);
    if old.servers.software != software {
        return None;
    }
    let refused = versions::upgrade_path(software, from, to).err()?;
    let why = Why::Version(refused);
    Violation::between("spec.servers.version", from.to_string(), to.to_string(), why)
}

/// Returns whether anything changed other than the servers' count, version, binary, plugins and configuration,
/// the settings and the audit devices.
pub fn beyond_servers(old: &Cluster, new: &Cluster) -> bool {
    let mut as_new = old.clone();
    let (before, after) = (&mut as_new.servers, &new.servers);
    before.version = after.version.clone();
    before.binary.clone_from(&after.binary);
    before.configuration = after.configuration.clone();
    before.environment.clone_from(&after.environment);
    before.plugins.clone_from(&after.plugins);
    before.performance_multiplier = after.performance_multiplier;
    before.replicas = after.replicas;
    as_new.settings.clone_from(&new.settings);
    as_new.audit.clone_from(&new.audit);
    as_new != *new
}

/// Returns whether two documents differ in more than the server version, the binary and the settings.
pub fn is_otherwise(one: &Cluster, other: &Cluster) -> bool {
    let mut as_other = one.clone();
    as_other.servers.version = other.servers.version.clone();
    as_other.servers.binary.clone_from(&other.servers.binary);
    as_other.settings.clone_from(&other.settings);
    as_other != *other
}

/// Returns a violation if stopped servers would restart with another version: no snapshot can be taken first.
pub fn at_rest(old: &Cluster, new: &Cluster) -> Option<Violation> {
    let version = |cluster: &Cluster| cluster.servers.version.to_string();
    Violation::between("spec.servers.version", version(old), version(new), Why::AtRest)
}

/// Returns a violation if the first address of a local cluster changed: raft stores its peers' addresses.
pub fn moved(old_first: Option<Ipv4Addr>, new_first: Ipv4Addr) -> Option<Violation> {
    let old_first = old_first.unwrap_or(new_first);
    Violation::between(
        "the first address",
        old_first.to_string(),
        new_first.to_string(),
        Why::Fixed,
    )
}

/// Returns a violation if the volumes would shrink, which Kubernetes rejects (Persistent Volumes, "Expanding Persistent
/// Volumes Claims").
pub fn shrunk(old: &Cluster, new: &Cluster) -> Option<Violation> {
    let size = |cluster: &Cluster| Binary(cluster.servers.volume_bytes).to_string();
    let what = "spec.servers.storage.raft.size";
    let fault = Violation::between(what, size(old), size(new), Why::OnlyGrows);
    fault.filter(|_| !grown(old, new))
}

/// Returns whether the volumes on Kubernetes must grow.
pub fn grown(old: &Cluster, new: &Cluster) -> bool {
    new.servers.volume_bytes > old.servers.volume_bytes
}

/// Returns a violation if the storage class changed: existing volumes cannot move. Naming the default class explicitly
/// also counts, because it changes the claims.
pub fn reclassed(old: &Cluster, new: &Cluster) -> Option<Violation> {
    let class = |cluster: &Cluster| match &cluster.servers.storage_class {
        Some(class) => class.to_string(),
        None => "the default class".to_owned(),
    };
    let what = "spec.servers.storage.raft.storageClassName";
    Violation::between(what, class(old), class(new), Why::Fixed)
}

#[cfg(test)]
mod tests {
    use vaultyard_model::Version;
    use vaultyard_model::cluster::{GoogleKey, ObjectName};
    use vaultyard_testkit::{matrix, sample};

    use super::*;

    const FIRST: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 10);

    #[test]
    fn an_unchanged_document_and_mutable_changes_are_accepted() {
        let old = sample::cluster(3);
        let mut new = old.clone();
        new.ingress.proxy.max_held += 1;
        new.servers.resources = matrix::larger();
        assert_eq!(refuse(&old, &new), []);
        assert_eq!(shrunk(&old, &new), None);
        assert_eq!(reclassed(&old, &new), None);
        assert_eq!(moved(Some(FIRST), FIRST), None);
        assert_eq!(moved(None, FIRST), None);
    }

    #[test]
    fn server_settings_are_distinguished_from_other_changes() {
        let old = sample::cluster(3);
        let mut new = old.clone();
        new.servers.version = Version::new("2.7.1").unwrap();
        new.servers.performance_multiplier = 5;
        assert!(!beyond_servers(&old, &new) && is_otherwise(&old, &new));
        new.servers.performance_multiplier = 1;
        new.settings.files.push("settings.yaml".into());
        assert!(!beyond_servers(&old, &new) && !is_otherwise(&old, &new));
        new.ingress.proxy.max_held += 1;
        assert!(beyond_servers(&old, &new));
    }

    #[test]
    fn every_unsupported_change_is_listed() {
        let mut old = sample::cluster(3);
        let mut new = sample::cluster(1);
        new.seal = matrix::sealed_by_transit(1).seal;
        assert_eq!(refuse(&old, &new), [], "a cluster may come to a seal");
        std::mem::swap(&mut old.seal, &mut new.seal);
        new.keys.shares += 1;
        new.keys.threshold += 1;
        let key = GoogleKey::new("projects/p/locations/l/keyRings/r/cryptoKeys/k").unwrap();
        new.keys.encryption = Encryption::GoogleKms { key };
        let faults = refuse(&old, &new);
        let what: Vec<_> = faults.iter().map(|fault| fault.what).collect();
        assert_eq!(
            what,
            ["spec.seal", "spec.keys.shares", "spec.keys.threshold", "spec.keys.encryption"]
        );
        let expected = "cannot change spec.seal from transit by transit/unseal to none: remove the old seal first by moving it from spec.seal to spec.formerSeal";
        assert_eq!(faults[0].to_string(), expected);
        let mut given_up = sample::cluster(3);
        given_up.former_seal.clone_from(&old.seal);
        assert_eq!(refuse(&old, &given_up), []);
    }

    #[test]
    fn the_encryption_can_change_while_the_former_one_still_decrypts_the_keys() {
        let encrypted = |encryption: &Encryption, former: Option<&Encryption>| {
            let mut cluster = sample::cluster(3);
            cluster.keys.encryption = encryption.clone();
            cluster.keys.former_encryption = former.cloned();
            cluster
        };
        let kms = |key: &str| {
            let name = format!("projects/p/locations/l/keyRings/r/cryptoKeys/{key}");
            Encryption::GoogleKms { key: GoogleKey::new(&name).unwrap() }
        };
        let (local, [one, other]) = (Encryption::Local, ["one", "other"].map(kms));
        let is_taken = |old: &Cluster, new: &Cluster| refuse(old, new).is_empty();
        let with_former = encrypted(&one, Some(&local));
        assert!(is_taken(&encrypted(&local, None), &with_former));
        // The former encryption can be dropped once nothing needs it, or become current again.
        assert!(is_taken(&with_former, &encrypted(&one, None)));
        assert!(is_taken(&with_former, &encrypted(&local, Some(&one))));
        assert!(is_taken(&with_former, &encrypted(&other, Some(&one))));
        assert!(!is_taken(&with_former, &encrypted(&other, Some(&local))));
        assert!(!is_taken(&encrypted(&one, None), &encrypted(&local, Some(&one))));
        let faults = refuse(&encrypted(&one, None), &encrypted(&other, None));
        let fault = faults[0].to_string();
        assert!(
            fault.ends_with("keep the old encryption in spec.keys.formerEncryption"),
            "{fault}"
        );
    }

    #[test]
    fn a_version_without_an_upgrade_path_is_refused() {
        let old = sample::cluster(3);
        let with_version = |version| {
            let mut new = old.clone();
            new.servers.version = Version::new(version).unwrap();
            new
        };
        assert_eq!(refuse(&old, &with_version("2.7.1")), []);
        let minor = refuse(&old, &with_version("2.6.2"));
        assert!(minor.iter().all(Violation::is_refused_upgrade));
        let minor = minor.iter().map(Violation::to_string).collect::<Vec<_>>().join("\n");
        let expected =
            "cannot change spec.servers.version from 2.7.2 to 2.6.2: 2.6 cannot read data";
        assert!(minor.starts_with(expected), "{minor}");
    }

    #[test]
    fn changed_addresses_and_volumes_are_reported() {
        let fault = moved(Some(FIRST), Ipv4Addr::new(127, 0, 1, 10)).unwrap().to_string();
        assert!(
            fault.starts_with("cannot change the first address from 127.0.0.10 to 127.0.1.10"),
            "{fault}"
        );
        let old = sample::cluster(3);
        let mut new = old.clone();
        new.servers.volume_bytes = 20 << 30;
        assert_eq!(shrunk(&old, &new), None);
        let fault = shrunk(&new, &old).unwrap().to_string();
        let expected = "raft.size from 20Gi to 10Gi: volumes can grow";
        assert!(fault.contains(expected), "{fault}");
        new.servers.storage_class = ObjectName::new("fast");
        let expected = "cannot change spec.servers.storage.raft.storageClassName from the default class to \
                        fast: it is immutable once the cluster exists";
        assert_eq!(reclassed(&old, &new).unwrap().to_string(), expected);
        let fault = reclassed(&new, &old).unwrap().to_string();
        assert!(fault.contains("from fast to the default class"), "{fault}");
    }
}
