//! The Google Cloud resources that the prerequisites create. Every name comes from a validated field, and contains no
//! character that is special in HCL or in a shell.

use std::collections::BTreeSet;

use vaultyard_model::cluster::{Bucket, GoogleName};

/// The key rotation period, in days. Earlier key versions can still decrypt.
pub(super) const ROTATION_DAYS: u32 = 90;
/// The soft delete retention period, in days. This is the maximum that Cloud Storage allows.
pub(super) const SOFT_DELETE_DAYS: u32 = 90;
/// The days after which [`Expiry::Noncurrent`] deletes a version.
pub(super) const NONCURRENT_DAYS: u32 = 30;
/// The number of newer versions at which [`Expiry::Superseded`] deletes a version.
pub(super) const NEWER_VERSIONS: u32 = 3;

/// A Google Cloud project.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Project {
    /// The project that GKE runs in, which the user passes as a variable.
    Gke,
    /// A project that the document specifies.
    Named(String),
}

/// An API that must be enabled.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Api {
    pub(super) project: Project,
    /// The service name without `.googleapis.com`.
    pub(super) service: &'static str,
}

/// A resource to create.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Resource {
    Address(GoogleName, Reach),
    SslPolicy(GoogleName, Reach),
    Bucket(Bucket),
    KeyRing(KeyRing),
    Key(Key),
    Repository(Repository),
}

/// The scope of a load balancer, which determines the types of its resources.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    /// Global and external.
    Global,
    /// Regional and external.
    Regional,
    /// Internal to a network.
    Internal,
}

/// A Cloud KMS key ring.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct KeyRing {
    pub(super) project: String,
    pub(super) location: String,
    pub(super) name: String,
}

/// A symmetric Cloud KMS key.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Key {
    pub(super) ring: KeyRing,
    pub(super) name: String,
}

/// A Docker repository in Artifact Registry.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Repository {
    pub(super) project: String,
    pub(super) location: String,
    pub(super) name: String,
}

/// A lifecycle rule. No rule deletes the live version of an object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Expiry {
    /// Deletes versions that have [`NEWER_VERSIONS`] newer ones.
    Superseded,
    /// Deletes versions [`NONCURRENT_DAYS`] after they were replaced or deleted, optionally only under a prefix.
    Noncurrent(Option<String>),
}

/// The object versioning of a bucket.
#[derive(Default)]
pub(super) struct Versioning {
    pub(super) enabled: bool,
    /// The rules that apply if it is enabled.
    pub(super) rules: BTreeSet<Expiry>,
}

/// A new GKE cluster, with its network.
pub(super) struct Gke {
    /// The zones of the nodes; empty to let GKE choose three.
    pub(super) zones: BTreeSet<String>,
}

impl Gke {
    /// The APIs that creating it requires.
    pub(super) const SERVICES: [&str; 3] = ["compute", "container", "iam"];
}

impl Api {
    pub(super) fn label(&self) -> String {
        match &self.project {
            Project::Gke => self.service.to_owned(),
            Project::Named(project) => label(&[self.service, project]),
        }
    }
}

impl Resource {
    /// Returns the API that manages it.
    pub(super) fn api(&self) -> Api {
        let named = |project: &String| Project::Named(project.clone());
        let (project, service) = match self {
            Self::Address(..) | Self::SslPolicy(..) => (Project::Gke, "compute"),
            Self::Bucket(_) => (Project::Gke, "storage"),
            Self::KeyRing(ring) | Self::Key(Key { ring, .. }) => (named(&ring.project), "cloudkms"),
            Self::Repository(repository) => (named(&repository.project), "artifactregistry"),
        };
        Api { project, service }
    }

    /// Returns a label that depends only on its name, so that adding or renaming an environment moves nothing in
    /// Terraform's state.
    pub(super) fn label(&self) -> String {
        match self {
            Self::Address(name, _) | Self::SslPolicy(name, _) => label(&[name.as_str()]),
            Self::Bucket(name) => label(&[name.as_str()]),
            Self::KeyRing(KeyRing { project, name, .. })
            | Self::Repository(Repository { project, name, .. }) => label(&[project, name]),
            Self::Key(Key { ring, name }) => label(&[&ring.project, &ring.name, name]),
        }
    }
}

/// Joins names into a Terraform identifier.
pub(super) fn label(names: &[&str]) -> String {
    let label = names.join("_").replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
    if label.starts_with(|c: char| c.is_ascii_alphabetic()) { label } else { format!("_{label}") }
}
