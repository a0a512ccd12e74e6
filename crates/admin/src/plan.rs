//! The descriptions of operations, for a user to confirm.

use serde_json::Value;
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::quorum::Census;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::repair::COPY;
use vaultyard_snapshots::folder::Name;

/// The changes that applying a document would make.
pub struct Plan {
    /// The changes, as `plan --output json` prints them.
    pub changes: vaultyard_api::plan::Plan,
    /// The changes as human-readable text.
    pub text: String,
    /// Whether the cluster would change.
    pub has_changes: bool,
    /// Whether only comments or layout differ from the stored document.
    pub text_differs: bool,
    /// Whether an earlier rollout is not complete.
    pub rollout_pending: bool,
    /// Whether the server version changes.
    pub changes_version: bool,
    /// The state that a [`SavedPlan`](crate::SavedPlan) is compared with.
    pub fingerprint: Value,
    /// Why the plan cannot be applied now, although it is valid.
    pub obstacle: Option<Failure>,
}

/// A description of a snapshot restore, for confirmation.
pub struct RestorePlan {
    /// The cluster's name.
    pub cluster: String,
    /// The name of the snapshot to restore.
    pub snapshot: Name,
    /// When it was taken.
    pub taken: String,
    /// Whether the cluster has no quorum, so that one server is restored and the others join it.
    pub offline: bool,
    /// The servers, if some of them may still have data although quorum is lost.
    pub remains: Option<Census>,
    /// The version of the temporary server that opens the snapshot first; `None` to skip that test.
    pub test_with: Option<Version>,
}

impl RestorePlan {
    /// Describes what is lost.
    pub fn warning(&self) -> String {
        let Self { cluster, snapshot, taken, offline, remains, .. } = self;
        if let Some(census) = remains {
            let newer = census.survivor().map(|it| {
                format!(" `vaultyard recover` would keep the data of {} instead.", it.name)
            });
            format!(
                "The cluster \"{cluster}\" has lost quorum ({census}). This moves the data of all servers to {COPY} \
                 and restores the snapshot {snapshot}. Everything written after {taken} is lost. On one machine, the \
                 cluster is stopped. On Kubernetes, the volume of a pod that does not respond is deleted.{}",
                newer.unwrap_or_default()
            )
        } else if *offline {
            format!(
                "No server has data of the cluster \"{cluster}\". This stops the servers and restores the snapshot \
                 {snapshot} on the first one. Everything written after {taken} is lost. Any other data on these \
                 servers is moved to {COPY} on one machine, and deleted on Kubernetes."
            )
        } else {
            format!(
                "This replaces all data of the cluster \"{cluster}\" with the snapshot {snapshot}. Everything that \
                 was written after {taken} is lost, including leases and tokens. If there was a rekey since, the former \
                 key shares become valid again. The current data is first saved in a new snapshot, if possible."
            )
        }
    }
}

/// A description of a cluster's deletion, for confirmation.
pub struct DestroyPlan {
    /// The cluster's name.
    pub cluster: String,
    /// Describes what is deleted and what is kept.
    pub warning: String,
}

/// Describes the data and snapshots that remain in buckets after `destroy`.
pub(crate) fn stays_elsewhere(cluster: &Cluster) -> String {
    let store = &cluster.snapshots.store;
    let snapshots = store
        .is_a_bucket()
        .then(|| format!(" Snapshots stay in {store}; they cannot be decrypted without the keys."));
    let data = cluster.servers.bucket.as_ref().map(|bucket| {
        format!(
            " The servers' data stays in the bucket {bucket}; a new cluster needs an empty \
             bucket."
        )
    });
    [snapshots, data].into_iter().flatten().collect()
}
