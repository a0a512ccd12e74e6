//! The prerequisites, independent of the output format.

use vaultyard_model::Cluster;
use vaultyard_model::cluster::{
    Encryption, FrontTls, GoogleName, GoogleSeal, RouteKind, Seal, Store,
};

use crate::kubernetes::Names;

/// The title of the IAM condition for deleting key store probes.
pub(super) const PROBES: &str = "probes-of-the-key-store";
/// The title of the IAM condition for deleting snapshots.
pub(super) const SNAPSHOTS: &str = "snapshots";

/// The roles for write-once objects, which allow neither overwriting nor deleting.
pub(super) const KEEPS: [&str; 2] = ["roles/storage.objectCreator", "roles/storage.objectViewer"];
/// The role for the servers' data bucket.
pub(super) const DATA_ROLE: &str = "roles/storage.objectAdmin";

/// Everything that must exist.
pub(super) struct Needs {
    /// The cluster's namespace and name, for display.
    pub(super) cluster: String,
    /// The reserved address.
    pub(super) address: Option<(String, Reach)>,
    /// The SSL policy.
    pub(super) ssl_policy: Option<(String, Reach)>,
    /// The name of the security policy, which the user creates.
    pub(super) security_policy: Option<String>,
    /// The certificates that the user uploads.
    pub(super) certificates: Vec<String>,
    /// Whether the load balancer needs a subnet for its proxies.
    pub(super) proxy_subnet: bool,
    /// The bucket of the keys.
    pub(super) bucket: Option<Folder>,
    /// The bucket of the snapshots, which may be the same.
    pub(super) snapshots: Option<Folder>,
    /// The bucket of the servers' data.
    pub(super) data: Option<String>,
    /// The key that encrypts the unseal keys.
    pub(super) key: Option<Key>,
    /// The key of the servers' seal, if it is a different one.
    pub(super) seal: Option<Key>,
    /// The namespace and the name of the account that uses bucket and key.
    pub(super) account: (String, String),
    /// The Google service account that it impersonates, if the document specifies one.
    pub(super) acts_as: Option<String>,
}

/// The scope of an address, which determines its resource type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    /// Global and external.
    Global,
    /// Regional and external.
    Regional,
    /// Internal to a network.
    Internal,
}

/// A prefix in a bucket.
pub(super) struct Folder {
    pub(super) bucket: String,
    pub(super) prefix: String,
}

impl Folder {
    /// Returns the IAM condition for objects under the prefix whose names start with `with`.
    pub(super) fn begins(&self, with: &str) -> String {
        let Self { bucket, prefix } = self;
        format!("resource.name.startsWith(\"projects/_/buckets/{bucket}/objects/{prefix}/{with}\")")
    }
}

/// A Cloud KMS key, split into the parts of its name.
pub(super) struct Key {
    pub(super) project: String,
    pub(super) location: String,
    pub(super) ring: String,
    pub(super) name: String,
    /// Whether it is the servers' seal, for which they also read the key's metadata (OpenBao,
    /// website/content/docs/configuration/seal/gcpckms.mdx: `cloudkms.cryptoKeys.get`).
    pub(super) seals: bool,
}

impl Key {
    /// Returns the roles that the servers' account needs on it.
    pub(super) fn roles(&self) -> &'static [&'static str] {
        const BOTH: [&str; 2] =
            ["roles/cloudkms.cryptoKeyEncrypterDecrypter", "roles/cloudkms.viewer"];
        if self.seals { &BOTH } else { &BOTH[..1] }
    }

    fn is(&self, other: &Self) -> bool {
        let Self { project, location, ring, name, seals: _ } = self;
        (project, location, ring, name)
            == (&other.project, &other.location, &other.ring, &other.name)
    }
}

impl Needs {
    /// Collects the prerequisites of a document.
    pub(super) fn for_cluster(cluster: &Cluster) -> Self {
        let names = Names::for_cluster(cluster);
        let front = cluster.ingress.front.as_ref();
        let google = front.and_then(|front| front.google.as_ref());
        let reach = front.map_or(Reach::Global, |front| reach(&front.way));
        let of_google =
            |name: &Option<GoogleName>| name.as_ref().map(|name| name.as_str().to_owned());
        let certificates = match front.map(|front| &front.tls) {
            Some(FrontTls::PreShared(names)) => names.iter().map(ToString::to_string).collect(),
            _ => Vec::new(),
        };
        let mut key = match &cluster.keys.encryption {
            Encryption::GoogleKms { key } => key_parts(key.as_str()),
            _ => None,
        };
        let mut seal = seal(cluster);
        if let (Some(key), Some(same)) = (&mut key, &seal)
            && key.is(same)
        {
            key.seals = true;
            seal = None;
        }
        Self {
            cluster: format!("{}/{}", names.namespace(), names.cluster()),
            address: google
                .and_then(|google| of_google(&google.static_address))
                .map(|n| (n, reach)),
            ssl_policy: google.and_then(|google| of_google(&google.ssl_policy)).map(|n| (n, reach)),
            security_policy: google.and_then(|google| of_google(&google.security_policy)),
            certificates,
            proxy_subnet: google.is_some() && reach != Reach::Global,
            bucket: folder(&cluster.keys.store),
            snapshots: folder(&cluster.snapshots.store),
            data: cluster.servers.bucket.as_ref().map(ToString::to_string),
            seal,
            key,
            account: (names.namespace().to_owned(), names.stateful_set().to_owned()),
            acts_as: cluster
                .servers
                .account_annotations
                .get("iam.gke.io/gcp-service-account")
                .filter(|address| is_account(address))
                .cloned(),
        }
    }

    /// Returns whether there are no prerequisites.
    pub(super) fn is_empty(&self) -> bool {
        self.address.is_none()
            && self.ssl_policy.is_none()
            && self.security_policy.is_none()
            && self.certificates.is_empty()
            && !self.proxy_subnet
            && !self.uses_keys()
    }

    /// Returns whether the servers' account needs permissions.
    pub(super) fn uses_keys(&self) -> bool {
        self.uses_buckets() || self.key.is_some() || self.seal.is_some()
    }

    /// Returns whether any bucket is needed.
    pub(super) fn uses_buckets(&self) -> bool {
        self.bucket.is_some() || self.snapshots.is_some() || self.data.is_some()
    }

    /// Returns the snapshot bucket, if it differs from the key bucket.
    pub(super) fn other_bucket(&self) -> Option<&Folder> {
        let keys = self.bucket.as_ref().map(|folder| &folder.bucket);
        self.snapshots.as_ref().filter(|snapshots| Some(&snapshots.bucket) != keys)
    }

    /// Returns one sentence for each resource that the user must create manually.
    pub(super) fn by_hand(&self) -> Vec<String> {
        let mut all = Vec::new();
        if let Some(policy) = &self.security_policy {
            all.push(format!(
                "Cloud Armor: the security policy {policy}, with the rules you want."
            ));
        }
        for certificate in &self.certificates {
            all.push(format!("The certificate {certificate}, with its key."));
        }
        if self.proxy_subnet {
            all.push("A proxy-only subnet in the region, in the network of the nodes.".to_owned());
        }
        all
    }
}

fn folder(store: &Store) -> Option<Folder> {
    match store {
        Store::GoogleStorage { bucket, prefix } => {
            Some(Folder { bucket: bucket.to_string(), prefix: prefix.to_string() })
        }
        _ => None,
    }
}

/// Returns whether this is a valid account address, and therefore safe to put in a script.
fn is_account(address: &str) -> bool {
    let part = |text: &str| {
        let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c);
        !text.is_empty() && !text.starts_with('-') && text.chars().all(allowed)
    };
    address.split_once('@').is_some_and(|(name, domain)| part(name) && part(domain))
}

fn reach(way: &RouteKind) -> Reach {
    match way {
        way if way.is_global() => Reach::Global,
        RouteKind::Gateway { class } if class.as_str().contains("external") => Reach::Regional,
        // A shared Gateway already has its own address.
        RouteKind::SharedGateway { .. } => Reach::Global,
        RouteKind::Ingress { .. } | RouteKind::Gateway { .. } => Reach::Internal,
    }
}

fn seal(cluster: &Cluster) -> Option<Key> {
    let Some(Seal::Gcpckms(seal)) = cluster.asked_seal() else { return None };
    let GoogleSeal { project, region, key_ring, crypto_key, .. } = seal;
    Some(Key {
        project: project.to_string(),
        location: region.to_string(),
        ring: key_ring.to_string(),
        name: crypto_key.to_string(),
        seals: true,
    })
}

fn key_parts(name: &str) -> Option<Key> {
    let parts: Vec<&str> = name.split('/').collect();
    let ["projects", project, "locations", location, "keyRings", ring, "cryptoKeys", key] =
        parts.as_slice()
    else {
        return None;
    };
    Some(Key {
        project: (*project).to_owned(),
        location: (*location).to_owned(),
        ring: (*ring).to_owned(),
        name: (*key).to_owned(),
        seals: false,
    })
}
