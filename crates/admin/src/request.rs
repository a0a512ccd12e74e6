//! The inputs and results of operations that change a cluster.

use std::time::Duration;

use jiff::Timestamp;
use tokio::sync::OnceCell;
use vaultyard_api::Status;
use vaultyard_delivery::protection::Permit;
use vaultyard_render::kubernetes::Release;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::edit::Edit;
use vaultyard_runtime::progress::Progress;

use crate::Result;
use crate::images::{self, ImageOptions};
use crate::timeline::Timeline;

/// A document to apply, with options.
pub struct ApplyRequest {
    /// The desired cluster document.
    pub document: Document,
    /// The images to run on Kubernetes.
    pub images: ImageOptions,
    /// The fields or objects to take over from other managers on Kubernetes.
    pub takeover: Takeover,
    /// Whether to take a snapshot before a version change.
    pub snapshot: bool,
    /// How long to wait until the cluster is ready.
    pub timeout: Duration,
    /// The edit that writes the document to the user's file when it is applied.
    pub edit: Option<Edit>,
    /// The images, once they have passed the policy.
    admitted: OnceCell<Release>,
}

impl ApplyRequest {
    /// Creates a request that takes a snapshot before a version change and adopts nothing.
    pub fn new(document: Document, images: ImageOptions, timeout: Duration) -> Self {
        let admitted = OnceCell::new();
        Self {
            document,
            images,
            takeover: Takeover::Nothing,
            snapshot: true,
            timeout,
            edit: None,
            admitted,
        }
    }

    /// Creates a request for images that a cluster already runs, or that were admitted before.
    pub(crate) fn admitted(document: Document, release: Release, timeout: Duration) -> Self {
        Self { admitted: release.into(), ..Self::new(document, ImageOptions::default(), timeout) }
    }

    /// Copies the images to the document's mirror and checks them against its policy, once.
    pub(crate) async fn release(&self, progress: &Progress) -> Result<&Release> {
        let admit = || images::admitted(&self.images, &self.document.cluster, progress);
        self.admitted.get_or_try_init(admit).await
    }

    /// Writes the document to the user's file, if there is one to edit.
    pub(crate) fn edit_file(&self) -> Result<()> {
        self.edit.as_ref().map_or(Ok(()), |edit| edit.make(&self.document.text))
    }
}

/// The scope of what an apply takes over from other managers on Kubernetes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Takeover {
    /// Nothing: a conflict is an error.
    Nothing,
    /// The fields of Vaultyard's own objects, such as one that `kubectl edit` changed.
    Fields,
    /// Also the objects that have another owner.
    Objects,
}

impl Takeover {
    /// Converts the `--adopt` flag.
    pub fn from_flag(adopt: bool) -> Self {
        if adopt { Self::Objects } else { Self::Nothing }
    }
}

/// The result of applying a document.
pub struct Applied {
    /// The last status.
    pub status: Status,
    /// The effect on the servers.
    pub servers: ServerChange,
    /// When and for how long each server was down.
    pub timeline: Timeline,
    /// A summary of the requests that the proxies held, if it is known.
    pub held_requests: Option<String>,
    /// The duration of the apply.
    pub took: Duration,
}

/// The effect of a document on the servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServerChange {
    /// The servers match it already.
    None,
    /// They reload their configuration.
    Reload,
    /// The outdated servers were replaced, and all are ready.
    Rollout,
}

/// Options for `destroy` on Kubernetes. For a local cluster, it always deletes data and keys.
#[derive(Debug, Clone, Copy, Default)]
pub struct DestroyOptions {
    /// Whether to delete the servers' volumes.
    pub volumes: bool,
    /// Whether to delete the unseal keys and the CA.
    pub keys: bool,
    /// Whether to succeed if the cluster does not exist.
    pub ignore_not_found: bool,
}

/// The changes that a pipeline allows in an environment.
pub struct Protection {
    /// The name of the pipeline.
    pub pipeline: String,
    /// The release and its approvals, which the controllers on Kubernetes verify.
    pub permit: Permit,
    /// Whether changes need approvals.
    pub needs_approval: bool,
    /// The end of the last maintenance.
    pub maintenance_until: Option<Timestamp>,
}
