//! The output of `vaultyard keys verify --output json`, and of a pod that generates a root token.

use serde::{Deserialize, Serialize};

/// The result of verifying the keys.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct VerifiedKeys {
    /// The initialisation attempt that generated the keys.
    pub attempt: u32,
    /// The unique ID of that attempt.
    pub intent: String,
    /// When they were generated.
    pub created: String,
    /// The number of shares.
    pub shares: u8,
    /// The key threshold.
    pub threshold: u8,
    /// Whether they are recovery keys, which cannot unseal a server.
    pub recovery: bool,
    /// The number of the rekey that generated them, if any.
    pub rekey: Option<u32>,
    /// The location of the key store.
    pub store: String,
    /// The location of the key-encryption key.
    pub encryption: String,
    /// Whether the key-encryption key is stored with the data, so that a copy of the disk can be decrypted.
    pub key_beside_data: bool,
    /// The last time that they unsealed a server.
    pub last_unsealed: Option<LastUnsealed>,
    /// The problems found.
    pub faults: Vec<String>,
    /// Whether the keys were compared with the cluster's current data, which needs a leader.
    pub compared_with_data: bool,
    /// The snapshot used for the restore test, if one was requested.
    pub proven_by: Option<String>,
}

/// The last use of the keys; see [`VerifiedKeys`].
#[derive(Serialize)]
pub struct LastUnsealed {
    /// The name of the server that was unsealed.
    pub server: String,
    /// When it was unsealed.
    pub at: String,
}

/// A root token that was generated in a pod.
#[derive(Serialize, Deserialize)]
pub struct MadeRootToken {
    /// The root token, in plaintext.
    pub token: String,
    /// The token's accessor.
    pub accessor: String,
}

/// The path at which `up` and an unsealer check the stored keys. The response is a [`KeyProblem`] or null.
pub const KEY_CHECK: &str = "/v1/key-check";

/// Why the stored keys cannot unseal the current data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct KeyProblem {
    /// The human-readable reason.
    pub reason: String,
    /// Whether it is an outage of the store or the KMS.
    pub is_transient: bool,
}

impl std::fmt::Display for KeyProblem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "cannot use the stored keys: {}", self.reason)
    }
}
