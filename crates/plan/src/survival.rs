//! Answers what would be missing if the Kubernetes cluster disappeared.

use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Encryption, Seal, Store, Transit};

/// What the running cluster reports about its backups.
#[derive(Debug, Clone, Copy, Default)]
pub struct BackupFacts<'a> {
    /// The time of the newest snapshot in the bucket.
    pub snapshot: Option<&'a str>,
    /// Whether the stored keys were decrypted.
    pub has_keys: bool,
    /// Whether the backup of the CA was decrypted.
    pub has_ca: bool,
}

/// The fate of one thing that a rebuild needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fate {
    /// It was observed outside the cluster, in this place.
    Kept(String),
    /// It depends on this, which cannot be observed.
    Unknown(String),
    /// It would be missing; this prevents that.
    Lost(String),
}

/// Returns the fate of each thing. `facts` is `None` unless the cluster runs with these stores.
pub fn fates(cluster: &Cluster, facts: Option<BackupFacts<'_>>) -> Vec<(&'static str, Fate)> {
    let stored = |store: &Store, field: &str, observed: Option<Result<String, &str>>| match (
        store, observed,
    ) {
        _ if !store.is_a_bucket() => Fate::Lost(format!("set {field} to a bucket")),
        (Store::S3 { endpoint: Some(it), .. }, _) if is_service(&it.address().host) => {
            Fate::Lost(format!("move {field} out of this Kubernetes cluster"))
        }
        (_, None) => Fate::Unknown(format!("not observed in {store}")),
        (_, Some(Ok(detail))) => Fate::Kept(format!("{store}{detail}")),
        (_, Some(Err(remedy))) => Fate::Lost(remedy.to_owned()),
    };
    let with_keys = |exists: Option<bool>| {
        stored(
            &cluster.keys.store,
            "spec.keys.store",
            exists.map(|it| it.then(String::new).ok_or("see `vaultyard status`")),
        )
    };
    let snapshot = facts.map(|it| {
        it.snapshot
            .map(|at| format!(", without writes since {at}"))
            .ok_or("run `vaultyard snapshot take`")
    });
    let data = match &cluster.servers.bucket {
        Some(bucket) => Fate::Kept(format!("gs://{bucket}")),
        None => stored(&cluster.snapshots.store, "spec.snapshots.store", snapshot),
    };
    let encryption = match &cluster.keys.encryption {
        Encryption::Local => Fate::Lost("set spec.keys.encryption".to_owned()),
        Encryption::Transit(Transit { address, .. }) if is_service(&address.address().host) => {
            Fate::Lost("move spec.keys.encryption out of this Kubernetes cluster".to_owned())
        }
        Encryption::Age { identity_file, .. } => {
            Fate::Unknown(format!("keep a copy of {}", identity_file.display()))
        }
        Encryption::Pkcs11 { .. } => {
            Fate::Unknown("keep the HSM outside this Kubernetes cluster".to_owned())
        }
        other => Fate::Kept(other.to_string()),
    };
    let ca = if cluster.certificates.backup {
        with_keys(facts.map(|it| it.has_ca))
    } else {
        Fate::Lost("set spec.certificates.backup".to_owned())
    };
    let mut all = vec![
        ("data", data),
        ("unseal keys", with_keys(facts.map(|it| it.has_keys))),
        ("key-encryption key", encryption),
        ("private CA", ca),
    ];
    all.extend(cluster.asked_seal().map(|seal| {
        (
            "seal",
            match seal {
                Seal::Awskms(_) | Seal::Azurekeyvault(_) | Seal::Gcpckms(_) => {
                    Fate::Kept(seal.to_string())
                }
                _ if seal.service().is_some_and(|it| is_service(&it.host)) => {
                    Fate::Lost("move spec.seal out of this Kubernetes cluster".to_owned())
                }
                _ => Fate::Unknown("keep its key outside this Kubernetes cluster".to_owned()),
            },
        )
    }));
    all
}

/// Returns whether a host name is that of a Kubernetes Service.
fn is_service(host: &impl ToString) -> bool {
    let host = host.to_string();
    !host.contains(['.', ':']) || host.ends_with(".svc") || host.ends_with(".cluster.local")
}
