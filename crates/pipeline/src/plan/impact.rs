//! Derives which servers restart.

use serde::{Deserialize, Serialize};
use vaultyard_api::plan as api;
use vaultyard_delivery::release::Release;
use vaultyard_model::ClusterName;
use vaultyard_plan::change::beyond_servers;
use vaultyard_plan::proposal::Proposal;
use vaultyard_plan::versions::UpgradePath;
use vaultyard_runtime::failure::Failure;

use crate::documents::declared;

/// The effect of a release on the servers of an environment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Impact {
    /// How the servers are restarted.
    pub restart: Restart,
    /// The number of servers before and after the release.
    pub servers: (u8, u8),
    /// Whether a version, image, binary or plugin changes.
    pub changes_software: bool,
    /// Whether fewer snapshots are retained.
    pub deletes_snapshots: bool,
}

/// How a release restarts the servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Restart {
    /// They keep running.
    None,
    /// They are replaced one at a time, the leader last.
    Rolling,
    /// They are replaced one at a time if their pod template changes, which only the cluster's plan shows.
    Possible,
    /// The whole cluster stops and starts again.
    Full,
}

impl Impact {
    pub(super) fn between(
        [old, new]: [&Release; 2],
        environment: &ClusterName,
        cluster_plan: Option<&api::Plan>,
    ) -> Result<Self, Failure> {
        let (before, after) = (declared(old, environment)?, declared(new, environment)?);
        let [old_images, images] = [old, new].map(|it| it.images_of(environment.as_str()));
        let [old_files, files] =
            [old, new].map(|it| Some(&it.environments.get(environment.as_str())?.files));
        let proposal = Proposal::between(&before, &after, UpgradePath::BothWays);
        let are_files_replaced = old_files
            .zip(files)
            .is_some_and(|(old, new)| crate::executables::are_replaced(old, new));
        let restart = match (images, beyond_servers(&before, &after)) {
            (None, beyond) if beyond || are_files_replaced => Restart::Full,
            _ if proposal.replaces() || old_images != images || old_files != files => {
                Restart::Rolling
            }
            (_, beyond) => match cluster_plan {
                Some(api::Plan::Kubernetes(plan))
                    if plan.consequences.iter().any(|it| it.of == "order") =>
                {
                    Restart::Rolling
                }
                None if beyond => Restart::Possible,
                _ => Restart::None,
            },
        };
        let changes_software = proposal.version.is_some()
            || !proposal.plugins.is_empty()
            || (old_images, old_files) != (images, files);
        let deletes_snapshots = after.snapshots.retain < before.snapshots.retain;
        Ok(Self { restart, servers: proposal.servers, changes_software, deletes_snapshots })
    }
}
