//! Plugins in the pod of a server.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use serde_json::Value;
use tokio::sync::watch;
use tracing::warn;
use vaultyard_api::object::VaultCluster;
use vaultyard_model::cluster::Plugin;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_render::kubernetes::pull_secrets;
use vaultyard_render::kubernetes::server_configuration::PLUGINS_FOLDER;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::plugins::{self, Logins};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::reconcilers::plugins::{Held, IN_FLIGHT, Site, Situation};
use vaultyard_vault::Client;

use crate::draining::Draining;
use crate::leader_access::LeaderAccess;

/// Downloads the plugins that are not on the volume yet.
pub(crate) async fn fetch(cluster: &Cluster) -> Result<(), Failure> {
    let logins = Logins::In(pull_secrets::files(cluster));
    plugins::place(&cluster.servers.plugins, Path::new(PLUGINS_FOLDER), &logins, &Progress::quiet())
        .await
}

/// Returns the plugin directory, if it exists on this volume.
pub(crate) fn folder() -> Option<String> {
    Path::new(PLUGINS_FOLDER).is_dir().then(|| PLUGINS_FOLDER.to_owned())
}

/// Returns the checksums of the binaries on this volume.
pub(crate) fn checksums() -> BTreeMap<String, String> {
    vaultyard_durable::checksums::recorded(Path::new(PLUGINS_FOLDER))
}

/// The plugin reconciler's view of this pod.
pub(crate) struct PodSite {
    /// The plugins that the pod started with. Changing them replaces the pod.
    pub(crate) plugins: Vec<Plugin>,
    pub(crate) leader_access: Arc<LeaderAccess>,
    pub(crate) draining: Arc<Draining>,
    /// The `VaultCluster`.
    pub(crate) declared: watch::Receiver<Value>,
}

#[async_trait]
impl Site for PodSite {
    fn situation(&self) -> Option<Situation> {
        folder()?;
        let object = self.declared.borrow();
        let cluster = VaultCluster::new(&object);
        Some(Situation {
            declared: plugins::completed(&self.plugins, Path::new(PLUGINS_FOLDER)),
            leader: self.leader_access.leader().filter(|it| *it == self.leader_access.server),
            rolled_out: cluster.is_observed()
                && cluster.summary().is_some_and(|it| it.under_way().is_none()),
        })
    }

    fn administrator(&self, server: &ServerName) -> Option<Arc<Client>> {
        self.leader_access.administrators.get(server).cloned()
    }

    async fn hold_requests(&self) -> Held {
        let (pause, missing) = self.draining.pause(IN_FLIGHT * 2).await;
        if !missing.is_empty() {
            warn!("{} did not hold requests for the reload of a plugin", missing.join(", "));
        }
        Box::new(pause)
    }
}
