//! Delivery pipelines, which move a cluster change from one environment to the next.

use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::{Time, Weekday};
use jiff::tz::TimeZone;

use crate::cluster::{Page, Store};
use crate::{ClusterName, Namespace};

/// The environments of a cluster, and the gates that a release must pass.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pipeline {
    /// The pipeline's name.
    pub name: ClusterName,
    /// The document that all environments share.
    pub base: PathBuf,
    /// The environments, in dependency order. Names are unique.
    pub environments: Vec<Environment>,
    /// The environments that the pipeline no longer manages. Their clusters keep running.
    pub removed: Vec<ClusterName>,
    /// The document with the checks that a release must pass in every environment.
    pub verification: Option<PathBuf>,
    /// The webhook that receives events.
    pub notifications: Option<Webhook>,
    /// Vaultyard's own image and the servers', on Kubernetes.
    pub images: Option<[String; 2]>,
    /// The keys that sign and verify the logs.
    pub signing: Option<Signing>,
    /// The bucket with releases, approvals and logs.
    pub store: Option<Store>,
}

/// The keys that sign and verify the logs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Signing {
    /// The file with the private SSH key used during delivery.
    pub key: PathBuf,
    /// The file with the trusted keys, in git's allowed signers format.
    pub signers: PathBuf,
}

/// An endpoint that receives notifications.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Webhook {
    /// The URL that notifications are sent to.
    pub url: Page,
    /// The file with the secret that notifications are signed with.
    pub secret_file: PathBuf,
}

/// One cluster of a pipeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Environment {
    /// The environment's name.
    pub name: ClusterName,
    /// Its location on Kubernetes; `None` if `--target` decides, and for a rehearsal.
    pub kubernetes: Option<KubernetesPlace>,
    /// Its previous name, whose cluster, history and approvers it keeps.
    pub renamed_from: Option<ClusterName>,
    /// The ID of the cluster that this environment moves away from. The next release goes to its current location.
    pub replaces_cluster: Option<String>,
    /// The overlay document, whose fields replace those of the base.
    pub overlay: Option<PathBuf>,
    /// The environments that must have a release before this one gets it.
    pub after: Vec<ClusterName>,
    /// Set if this is a temporary copy of another environment, created from its snapshot to test a release.
    pub rehearsal: Option<Rehearsal>,
    /// Whether releases are promoted automatically or manually.
    pub promotion: Promotion,
    /// How long a release must have run in the preceding environments.
    pub soak: Duration,
    /// The required approvals, if any.
    pub approvals: Option<Approvals>,
    /// The deployment windows. If empty, changes are allowed at any time.
    pub windows: Vec<Window>,
    /// The periods in which changes are not allowed.
    pub freezes: Vec<Freeze>,
}

/// The location of an environment on Kubernetes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KubernetesPlace {
    /// The kubeconfig context; `None` for the current one.
    pub context: Option<String>,
    /// The namespace, which overrides `metadata.namespace` of the document.
    pub namespace: Option<Namespace>,
}

/// The settings of a rehearsal environment. See [`Environment::rehearsal`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rehearsal {
    /// The rehearsed environment.
    pub of: ClusterName,
    /// How long the rehearsal may take before it fails and is destroyed.
    pub time_limit: Duration,
}

/// How a release is promoted to an environment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Promotion {
    /// As soon as all gates pass.
    Automatic,
    /// When an operator promotes it.
    Manual,
}

/// The approvals that a release needs for a protected environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approvals {
    /// The number of approvers required, at least one.
    pub required: u8,
    /// The file with their SSH keys, in the format of git's allowed signers.
    pub approvers: PathBuf,
    /// How long an approval is valid.
    pub valid_for: Duration,
}

/// A weekly deployment window. If `until` is earlier than `from`, it ends on the next day.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Window {
    /// The days on which it begins.
    pub days: Vec<Weekday>,
    /// The start time of day.
    pub from: Time,
    /// The end time of day.
    pub until: Time,
    /// The time zone of the days and times.
    pub time_zone: TimeZone,
}

/// A period in which an environment must not be changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Freeze {
    /// The start of the freeze.
    pub from: Timestamp,
    /// The end of the freeze.
    pub until: Timestamp,
    /// The reason for the freeze.
    pub reason: String,
}
