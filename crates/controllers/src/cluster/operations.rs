//! Copies the operations and snapshots that unsealers report into the status when they change.

use std::collections::BTreeMap;

use serde_json::Value;
use tracing::warn;
use vaultyard_api::Listed;
use vaultyard_api::object::{ClusterStatus, Field, VaultCluster};
use vaultyard_api::operation::{self, Progress};
use vaultyard_model::ServerName;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use super::MANAGER;
use super::reports::ServerReports;

/// The maximum number of snapshots listed in the status.
const MOST_SNAPSHOTS: usize = 100;

/// The last written and the last reported operation state.
pub(super) struct Operations {
    written: Option<Progress>,
    snapshots: Option<Vec<Listed>>,
    /// The snapshots that each server last reported. They are retained while a server is unreachable.
    on_volumes: BTreeMap<ServerName, Vec<Listed>>,
}

impl Operations {
    /// Starts from the status that a previous controller wrote.
    pub(super) fn new(declared: &Value) -> Self {
        let status = VaultCluster::new(declared).status();
        Self {
            written: status.operation.into_option(),
            snapshots: status.snapshots.into_option(),
            on_volumes: BTreeMap::new(),
        }
    }

    /// Writes the changes to the status.
    pub(super) async fn write(&mut self, object: &ClusterObject, reported: &ServerReports) {
        let reports = reported
            .iter()
            .filter_map(|(server, reported)| Some((server, reported.as_ref().ok()?)));
        let reports: Vec<_> = reports.collect();
        for (server, report) in &reports {
            if let Some(kept) = report.kept_snapshots.clone() {
                self.on_volumes.insert((*server).clone(), kept);
            }
        }
        // Keep the previous controller's list until every server has reported once.
        let all_known = reported.keys().all(|server| self.on_volumes.contains_key(server));
        let snapshots = all_known.then(|| newest(self.on_volumes.values().flatten()));
        if let Some(snapshots) = snapshots.filter(|all| self.snapshots.as_ref() != Some(all)) {
            let status =
                ClusterStatus { snapshots: Field::Valid(snapshots.clone()), ..Default::default() };
            match object.patch_status(MANAGER, &status.to_patch()).await {
                Ok(_) => self.snapshots = Some(snapshots),
                Err(error) => warn!("{error}"),
            }
        }
        let reported = reports.iter().filter_map(|(_, report)| report.operation.as_ref());
        let news = reported.filter(|reported| reported.is_news_after(self.written.as_ref()));
        let Some(news) = news.max_by_key(|reported| (reported.asked, reported.phase)) else {
            return;
        };
        match object.patch_status(MANAGER, &operation::status(news)).await {
            Ok(_) => self.written = Some(news.clone()),
            Err(error) => warn!("{error}"),
        }
    }
}

/// Returns the newest snapshots, oldest first. Scheduled snapshots are dropped before manual ones.
fn newest<'a>(all: impl Iterator<Item = &'a Listed>) -> Vec<Listed> {
    // Every server reports the snapshots in a bucket.
    let all: BTreeMap<_, _> = all.map(|kept| ((&kept.name, &kept.bucket), kept)).collect();
    let mut all: Vec<_> = all.into_values().cloned().collect();
    all.sort_by(|one, other| (!one.scheduled, &one.name).cmp(&(!other.scheduled, &other.name)));
    let first = all.len().saturating_sub(MOST_SNAPSHOTS);
    let mut all = all.split_off(first);
    all.sort_by(|one, other| one.name.cmp(&other.name));
    all
}
