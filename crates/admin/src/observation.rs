//! What a pipeline needs to know about a cluster before it trusts its own log.

use jiff::Timestamp;
use vaultyard_api::Status;
use vaultyard_delivery::identity::Identity;
use vaultyard_delivery::release::Images;
use vaultyard_runtime::document::Document;

/// The state of the cluster at a location.
pub struct Observation {
    /// The place, and the cluster instance if there is one.
    pub identity: Identity,
    /// The declared document; `None` if it is missing or invalid.
    pub document: Option<Document>,
    /// The declared images, on Kubernetes.
    pub images: Option<Images>,
    /// Whether it is running.
    pub activity: Activity,
}

/// Whether a cluster is running.
pub enum Activity {
    /// It is stopped, or does not exist.
    Stopped,
    /// It has no status, for this reason.
    Unknown(String),
    /// It reports a status.
    Running {
        /// The status.
        status: Box<Status>,
        /// When it last started, became ready or lost a server.
        since: Option<Timestamp>,
    },
}

impl Observation {
    /// Describes a place without a running cluster.
    pub fn stopped(identity: Identity) -> Self {
        Self { identity, document: None, images: None, activity: Activity::Stopped }
    }
}
