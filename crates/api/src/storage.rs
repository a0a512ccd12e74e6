//! A server's storage in `status` and in an unsealer's report.

use serde::{Deserialize, Serialize};
use vaultyard_model::storage::StorageUsage;

/// The serialised form of [`StorageUsage`]. Unknown values are omitted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Storage {
    /// The disk space of the server's raft databases. Absent if the servers store their data in a bucket.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<u64>,
    /// The part of that size that holds no data. Absent while the server is sealed or stopped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reclaimable_bytes: Option<u64>,
    /// The cluster's leases, including those of tokens. Only the leader reports them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leases: Option<u64>,
    /// The cluster's service tokens. Only the leader reports them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tokens: Option<u64>,
}

impl From<StorageUsage> for Storage {
    fn from(StorageUsage { size_bytes, reclaimable_bytes, leases, tokens }: StorageUsage) -> Self {
        Self { size_bytes, reclaimable_bytes, leases, tokens }
    }
}

impl From<Storage> for StorageUsage {
    fn from(Storage { size_bytes, reclaimable_bytes, leases, tokens }: Storage) -> Self {
        Self { size_bytes, reclaimable_bytes, leases, tokens }
    }
}
