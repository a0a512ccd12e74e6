//! Plugins of a local cluster. Their binaries are stored next to the server binaries, where temporary servers and
//! rehearsals find them too.
use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use tokio::sync::watch;
use vaultyard_durable as durable;
use vaultyard_model::observed::Observed;
use vaultyard_model::{Cluster, Layout, ServerName};
use vaultyard_proxy::Handle;
use vaultyard_runtime::failure::{Failure, bad_input, cannot};
use vaultyard_runtime::plugins::{self, Logins};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::reconcilers::access::ServerClients;
use vaultyard_runtime::reconcilers::plugins::{Held, IN_FLIGHT, Site, Situation};
use vaultyard_target_local::release::Record;
use vaultyard_target_local::{LocalLauncher, Paths};
use vaultyard_vault::Client;

fn folder(binaries: &Path) -> PathBuf {
    binaries.join("plugins")
}

/// Checks that missing plugins can be fetched as declared, without storing them.
pub async fn check(cluster: &Cluster, binaries: &Path) -> Result<(), Failure> {
    for plugin in cluster.servers.plugins.iter().filter(|it| !plugins::is_in(&folder(binaries), it))
    {
        plugins::check(plugin, &Progress::quiet()).await?;
    }
    Ok(())
}

/// Fetches missing plugins. Running servers are not affected.
pub async fn fetch(cluster: &Cluster, binaries: &Path, progress: &Progress) -> Result<(), Failure> {
    plugins::place(&cluster.servers.plugins, &folder(binaries), &Logins::OfPerson, progress).await
}

/// Links the plugin directory, if the document has plugins. The servers' configuration then includes it.
pub(crate) fn link(cluster: &Cluster, binaries: &Path, paths: &Paths) -> Result<(), Failure> {
    let link = paths.plugins();
    if cluster.servers.plugins.is_empty() || link.exists() {
        return Ok(());
    }
    let folder = std::path::absolute(folder(binaries)).map_err(cannot("find", binaries))?;
    // A relative link keeps working if the state directory is copied or moved.
    let target = folder.strip_prefix(paths.root()).unwrap_or(&folder);
    durable::remove(&link).and_then(|()| symlink(target, &link)).map_err(cannot("create", &link))
}

/// Returns the plugin files that each server was last started with.
pub fn plugins_by_server(
    layout: &Layout,
    paths: &Paths,
) -> Result<BTreeMap<String, Vec<String>>, Failure> {
    let mut all = BTreeMap::new();
    for place in &layout.servers {
        let record = Record::read(&paths.server(&place.name).release()).map_err(bad_input)?;
        all.extend(record.map(|it| (place.name.to_string(), it.release.plugins())));
    }
    Ok(all)
}

/// The plugin reconciler's view of the local target.
pub(crate) struct LocalSite {
    pub(crate) paths: Paths,
    pub(crate) proxy: Handle,
    pub(crate) launcher: Arc<LocalLauncher>,
    pub(crate) cluster: watch::Receiver<Cluster>,
    pub(crate) observed: watch::Receiver<Option<Observed>>,
    pub(crate) server_clients: watch::Receiver<Arc<BTreeMap<ServerName, ServerClients>>>,
}

#[async_trait]
impl Site for LocalSite {
    fn situation(&self) -> Option<Situation> {
        self.paths.plugins().is_symlink().then(|| Situation {
            declared: plugins::completed(
                &self.cluster.borrow().servers.plugins,
                &self.paths.plugins(),
            ),
            leader: self.observed.borrow().as_ref().and_then(Observed::leader).cloned(),
            rolled_out: self.launcher.rollout_state().is_ok_and(|(_, stale)| stale.is_empty()),
        })
    }

    fn administrator(&self, server: &ServerName) -> Option<Arc<Client>> {
        self.server_clients
            .borrow()
            .get(server)
            .map(|server_clients| server_clients.administrator.clone())
    }

    async fn hold_requests(&self) -> Held {
        Box::new(self.proxy.drain(IN_FLIGHT).await)
    }
}
