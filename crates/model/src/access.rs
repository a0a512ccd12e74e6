//! The identities that every cluster is set up with, and the paths that Vaultyard reserves.

/// An identity that logs in with a client certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Identity {
    /// Vaultyard itself, which observes, probes, steps down leaders and manages raft membership.
    Vaultyard,
    /// The person who runs the cluster.
    Administrator,
}

impl Identity {
    /// All certificate identities.
    pub const ALL: [Self; 2] = [Self::Vaultyard, Self::Administrator];

    /// Returns the name of its policy and role, which is also its certificate's common name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Vaultyard => "vaultyard",
            Self::Administrator => "vaultyard-administrator",
        }
    }
}

/// An identity that logs in with a Kubernetes service account token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ServiceIdentity {
    /// The same user as [`Identity::Administrator`], with a different credential.
    Administrator,
    /// The service account that the servers use for token reviews. It logs in only to verify that they work.
    TokenReviewer,
}

impl ServiceIdentity {
    /// All service account identities.
    pub const ALL: [Self; 2] = [Self::Administrator, Self::TokenReviewer];

    /// Returns the name of its Kubernetes auth role.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Administrator => "administrator",
            Self::TokenReviewer => "token-reviewer",
        }
    }
}

/// The mount path of Vaultyard's Kubernetes auth method. It leaves the path `kubernetes` free for users.
pub const SERVICE_ACCOUNT_MOUNT: &str = "vaultyard-kubernetes";
/// The path of Vaultyard's own small KV version 2 mount, on every cluster.
pub const OWN_MOUNT: &str = "vaultyard";
/// The secret in [`OWN_MOUNT`] that records which rekey produced the shares for this data.
pub const REKEY_PATH: &str = "rekey";
/// The field of that secret that holds the rekey number.
pub const REKEY_FIELD: &str = "number";
/// The secret in [`OWN_MOUNT`] that the liveness probe reads.
pub const PROBE_PATH: &str = "probe";
/// The secret that is written to find out which followers the leader reaches.
pub const ADVANCE_PATH: &str = "advance";
