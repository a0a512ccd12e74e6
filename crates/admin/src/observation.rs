//! The observed state of a cluster, which a pipeline compares with its log.

use jiff::Timestamp;
use vaultyard_api::Status;
use vaultyard_delivery::identity::Identity;
use vaultyard_delivery::release::Images;
use vaultyard_runtime::document::Document;

/// The state of the cluster at a location.
pub struct Observation {
    /// The cluster's location, and its instance IDs if it exists.
    pub identity: Identity,
    /// The declared document; `None` if it is missing or invalid.
    pub document: Option<Document>,
    /// The declared images, on Kubernetes.
    pub images: Option<Images>,
    /// The pipeline that last delivered to it, on Kubernetes.
    pub pipeline: Option<String>,
    /// Whether it is known to accept changes without an approval.
    pub is_unprotected: bool,
    /// Whether it is running.
    pub activity: Activity,
}

/// Whether a cluster is running.
pub enum Activity {
    /// It is stopped, or does not exist.
    Stopped,
    /// It is declared, but has not reported its first status.
    Starting,
    /// It has no status, for this reason.
    Unknown(String),
    /// An operator has sealed or paused it, as described here.
    Held(String),
    /// It reports a status.
    Running {
        /// The reported status.
        status: Box<Status>,
        /// When it last started, became ready or lost a server.
        since: Option<Timestamp>,
    },
}

/// A proxy in front of the servers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProxyStatus {
    /// The name of its pod, or `proxy` on one machine.
    pub name: String,
    /// Its zone, if known.
    pub zone: Option<String>,
    /// Whether it accepts requests.
    pub is_ready: bool,
}

impl Observation {
    /// Returns the observation of a location without a running cluster.
    pub fn stopped(identity: Identity) -> Self {
        Self {
            identity,
            document: None,
            images: None,
            pipeline: None,
            is_unprotected: false,
            activity: Activity::Stopped,
        }
    }
}

impl Activity {
    /// Returns why only an operator can bring the cluster back: it has lost its quorum or its data.
    pub fn disaster(&self) -> Option<&str> {
        let Self::Running { status, .. } = self else { return None };
        crate::rollout_progress::lost_data(status).or_else(|| Some(&status.lost_quorum()?.message))
    }
}
