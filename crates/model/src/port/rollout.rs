//! The port that changes a cluster's servers one at a time: it replaces, adds or removes a server. The caller decides
//! the order and timing.

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};

use super::host::HostError;
use crate::{ServerName, Version};

/// How a server differs from the document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stale {
    /// Its startup configuration differs. Also used for a reverted version change, if the server was never unsealed
    /// under the new version and so wrote nothing.
    Configuration,
    /// Its version differs, and possibly its configuration too.
    Version,
}

/// A change of the servers' version and the snapshot taken before it, if any.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VersionChange {
    /// The previous versions.
    pub from: BTreeSet<Version>,
    /// The target version.
    pub towards: Version,
    /// The name of the snapshot from before the change; `None` if the user opted out.
    pub snapshot: Option<String>,
    /// When the snapshot was taken or skipped.
    pub taken: Timestamp,
    /// Whether a server of the new version may have been the leader, and so may have written data.
    pub led: bool,
}

/// How long after its start a snapshot still covers a change that has not begun. This allows time to upload a large
/// snapshot to its bucket.
const FRESH: SignedDuration = SignedDuration::from_mins(30);

impl VersionChange {
    /// Returns whether the snapshot covers a change that has `begun` or begins `now`. If the snapshot was skipped, a
    /// new change is covered only if no snapshot is `wanted`.
    pub fn covers(&self, begun: bool, wanted: bool, now: Timestamp) -> bool {
        let of_use = self.snapshot.is_some() || !wanted;
        begun || of_use && now.duration_since(self.taken) < FRESH
    }

    /// Returns whether a rollback to the old version `wanted` is safe, because the new one has written nothing yet.
    pub fn leads_back_to(&self, wanted: &Version) -> bool {
        !self.led && self.from.contains(wanted)
    }
}

/// The progress of a rollout.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RolloutPosition {
    /// The generation of the document. It also changes when the user requests the rollout again.
    pub generation: u64,
    /// The declared version.
    pub version: Version,
    /// The declared servers.
    pub servers: BTreeSet<ServerName>,
    /// The existing servers that were started with outdated settings.
    pub stale: BTreeMap<ServerName, Stale>,
    /// Whether a snapshot from before this version change exists, or none is required.
    pub snapshot: bool,
    /// The servers that cannot become the leader, because a newer leader has written data that they cannot read.
    pub unfit: BTreeSet<ServerName>,
    /// An error that blocks stopping any server.
    pub blocking_error: Option<String>,
}

/// The operations that change the servers of one cluster.
#[async_trait]
pub trait Rollout: Send + Sync {
    /// Returns the current progress.
    ///
    /// # Errors
    /// [`HostError`] if it cannot be determined.
    async fn position(&self) -> Result<RolloutPosition, HostError>;

    /// Takes the snapshot for this version change.
    ///
    /// # Errors
    /// [`HostError`] if no snapshot was taken. The call can be retried.
    async fn take_snapshot(&self) -> Result<(), HostError>;

    /// Restarts the server with the declared settings, if the document still specifies `version`. If it `leads`,
    /// requests are held until there is a new leader. Returns once the termination is certain and visible to the next
    /// query; the replacement is observed as usual.
    ///
    /// # Errors
    /// [`HostError`] if the server could not be stopped, or if the state behind the decision has changed.
    async fn replace(
        &self,
        server: &ServerName,
        leads: bool,
        version: &Version,
    ) -> Result<(), HostError>;

    /// Adds this server. Later observations show it starting, joining and being unsealed.
    ///
    /// # Errors
    /// [`HostError`] if it cannot be added. The call can be retried.
    async fn add(&self, server: &ServerName) -> Result<(), HostError>;

    /// Removes this standby from raft, stops it permanently and deletes its data.
    ///
    /// # Errors
    /// [`HostError`] if the removal is not allowed or is incomplete. The call can be retried.
    async fn remove(&self, server: &ServerName) -> Result<(), HostError>;

    /// Records that this server was observed unsealed and up to date. Until then it can be reverted.
    ///
    /// # Errors
    /// [`HostError`] if the record cannot be saved. The call can be retried.
    async fn note_well(&self, server: &ServerName) -> Result<(), HostError>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skipped_snapshot_does_not_cover_a_change_that_requires_one() {
        let taken = Timestamp::UNIX_EPOCH;
        let change = |snapshot: Option<&str>| VersionChange {
            from: BTreeSet::new(),
            towards: Version::new("2.7.2").unwrap(),
            snapshot: snapshot.map(str::to_owned),
            taken,
            led: false,
        };
        let later = taken + FRESH;
        for (snapshot, wanted, now, expected) in [
            (Some("s"), true, taken, true),
            (Some("s"), true, later, false),
            (None, true, taken, false),
            (None, false, taken, true),
        ] {
            let change = change(snapshot);
            assert_eq!(change.covers(false, wanted, now), expected, "{snapshot:?} {wanted} {now}");
            assert!(change.covers(true, wanted, now), "it has begun");
        }
    }
}
