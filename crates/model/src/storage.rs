//! How much a server stores.

/// The latest measurements of one server. A value is `None` if it is unknown or does not apply.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StorageUsage {
    /// The disk space of its raft databases, in bytes.
    pub size_bytes: Option<u64>,
    /// The part of that size that holds no data. The server reuses it, but never returns it to the file system.
    pub reclaimable_bytes: Option<u64>,
    /// The cluster's unexpired leases, including those of tokens. Only the leader counts them.
    pub leases: Option<u64>,
    /// The cluster's service tokens. Only the leader counts them.
    pub tokens: Option<u64>,
}
