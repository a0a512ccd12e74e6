//! The identity of an environment's cluster, which prevents deploying a release to the wrong cluster.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The id of an environment whose cluster is unknown.
const NO_ID: &str = "none";

/// Where a cluster runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "target", rename_all = "camelCase")]
pub enum Place {
    /// On one machine.
    Local {
        /// The host name. It only informs users, because CI jobs get a new one each time.
        host: String,
        /// The state directory.
        directory: String,
    },
    /// On Kubernetes.
    Kubernetes {
        /// The URL of the API server.
        server: String,
        /// The kubeconfig context, if one was named.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        context: Option<String>,
        /// The namespace of the servers.
        namespace: String,
    },
}

impl Place {
    /// Returns whether both are the same state directory, or on the same API server.
    #[must_use]
    pub fn is_same_site(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Local { directory, .. }, Self::Local { directory: other, .. }) => {
                directory == other
            }
            (Self::Kubernetes { server, .. }, Self::Kubernetes { server: other, .. }) => {
                server == other
            }
            _ => false,
        }
    }

    /// Returns whether the cluster runs on one machine.
    #[must_use]
    pub fn is_local(&self) -> bool {
        matches!(self, Self::Local { .. })
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Local { host, directory } => write!(f, "{directory} on {host}"),
            Self::Kubernetes { server, context, namespace } => {
                write!(f, "namespace {namespace} on {server}")?;
                context.iter().try_for_each(|context| write!(f, " (context {context})"))
            }
        }
    }
}

/// A place, and the cluster instance there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The cluster's location.
    pub place: Place,
    /// Empty if there is no cluster. On Kubernetes there are two ids, because a cluster of an earlier version has no
    /// instance id, and a `VaultCluster` can be recreated with another UID.
    pub ids: Vec<String>,
}

impl Identity {
    /// Returns whether there is a cluster.
    #[must_use]
    pub fn exists(&self) -> bool {
        !self.ids.is_empty()
    }

    /// Returns whether both are the same cluster instance, at any place.
    #[must_use]
    pub fn is_same_cluster(&self, other: &Self) -> bool {
        self.ids.iter().any(|id| other.ids.contains(id))
    }
}

/// Returns the value of `replacesCluster` that lets an environment leave this cluster.
#[must_use]
pub fn id(identity: Option<&Identity>) -> &str {
    identity.and_then(|identity| identity.ids.first()).map_or(NO_ID, String::as_str)
}
