//! Creates a cluster from another cluster's data.
//!
//! The keys are stored first. An unsealer that finds keys but no data does not initialise its server, so the servers
//! wait until the first one has the snapshot, and then join it. An interrupted command can be run again.

use std::fs::File;
use std::time::Duration;

use vaultyard_api::operation::Work;
use vaultyard_controllers::{declared, key_store};
use vaultyard_keys::envelope::{Header, Keys};
use vaultyard_keys::{stored, take_over};
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test;
use vaultyard_runtime::snapshots::refuse_a_bucket;
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::NAMESPACE;

use super::connect::{self, ClusterHandle};
use super::{Kubernetes, apply, exec, install, waiting};
use crate::{Applied, ApplyRequest};

/// How long to wait until the cluster is ready.
pub(super) const TIMEOUT: Duration = Duration::from_secs(300);
/// The interval for polling the first server's pod.
const PAUSE: Duration = Duration::from_millis(500);

impl Kubernetes {
    /// Fails if an import with this request cannot succeed. Lets a caller fail before it asks for keys.
    pub async fn check_import(
        &self,
        request: &ApplyRequest,
        progress: &Progress,
    ) -> Result<(), Failure> {
        refuse_a_bucket(&request.document.cluster)?;
        restore_test::refuse_a_seal(&request.document.cluster)?;
        request.release(progress).await.map(drop)
    }

    /// Creates a cluster with this data, and waits until it is ready.
    pub async fn import(
        &self,
        request: &ApplyRequest,
        (archive, keys): (File, Keys),
        progress: &Progress,
    ) -> Result<Applied, Failure> {
        self.check_import(request, progress).await?;
        let api = self.api().await?;
        connect::version(api).await?;
        refuse_data(api, &Names::for_cluster(&request.document.cluster)).await?;
        let Header { shares, threshold, .. } = declare(api, request, keys, progress).await?;
        progress.done(format!("{shares} shares, of which {threshold} unseal a server, are stored"));
        fill(api, request, archive, progress).await
    }
}

/// Restores the archive into a cluster that has keys but no data, and waits until it is ready.
pub(super) async fn fill(
    api: &Api,
    request: &ApplyRequest,
    archive: File,
    progress: &Progress,
) -> Result<Applied, Failure> {
    let (names, first) =
        (Names::for_cluster(&request.document.cluster), request.document.cluster.name.server(0));
    let name = send(api, (&names, first.as_str()), archive, progress).await?;
    progress.done(format!("the snapshot is stored as {name}"));
    let cluster = ClusterHandle { api: api.clone(), names };
    cluster.request(Work::ImportSnapshot { name }, "is importing the snapshot", progress).await?;
    progress.done(format!("{first} has its data"));
    apply::apply(api, request, progress).await
}

/// Uploads the snapshot once the first unsealer is running, and returns the name it is stored under.
async fn send(
    api: &Api,
    (names, first): (&Names, &str),
    archive: File,
    progress: &Progress,
) -> Result<String, Failure> {
    while !exec::is_there(api, names, first).await? {
        let why = waiting::first(api, names).await;
        progress.waiting(why.unwrap_or_else(|| format!("{first} is starting")));
        tokio::time::sleep(PAUSE).await;
    }
    progress.waiting(format!("sending the snapshot to {first}"));
    let bytes = archive.metadata().map_err(cannot("read", "the snapshot"))?.len().to_string();
    let words = ["receive-snapshot", "--bytes", &bytes];
    let said = exec::run(api, (names, first), &words, Some(archive.into())).await?;
    Ok(said.expose_text().unwrap_or_default().trim().to_owned())
}

/// Refuses to overwrite the data of an existing cluster.
async fn refuse_data(api: &Api, names: &Names) -> Result<(), Failure> {
    let existing = ClusterObject::new(api.clone(), names).read().await.ok().flatten();
    let status = existing.as_ref().and_then(declared::status);
    let mut servers = status.iter().flat_map(|status| &status.servers);
    if !servers.any(|server| server.initialized == Some(true)) {
        return Ok(());
    }
    let what = format!(
        "the cluster {} in the namespace {} already has data",
        names.cluster(),
        names.namespace()
    );
    Err(Failure::text(Kind::BadInput, what).hint(
        "an import creates a new cluster: choose another namespace with -n; nothing was changed",
    ))
}

/// Creates the namespaces, stores the keys, and then applies the other objects.
async fn declare(
    api: &Api,
    request: &ApplyRequest,
    keys: Keys,
    progress: &Progress,
) -> Result<Header, Failure> {
    let ApplyRequest { document, takeover, .. } = request;
    let cluster = &document.cluster;
    let names = Names::for_cluster(cluster);
    let (_, objects) = apply::checked(api, request, progress).await?;
    let (grounds, rest): (Vec<_>, Vec<_>) =
        objects.into_iter().partition(|object| object.kind == NAMESPACE.kind);
    install::apply(api, cluster, &grounds, *takeover, progress).await?;
    let (store, encryption) = key_store::open_for_new_cluster(api, &names, &cluster.keys).await?;
    let header = keep(cluster, keys, &*store, &*encryption).await?;
    install::apply(api, cluster, &rest, *takeover, progress).await?;
    Ok(header)
}

/// Stores the keys, unless an earlier attempt already did.
async fn keep(
    cluster: &vaultyard_model::Cluster,
    keys: Keys,
    store: &dyn KeyStore,
    encryption: &dyn KeyEncryption,
) -> Result<Header, Failure> {
    if let Ok(kept) = stored::load(&cluster.name, store, encryption).await
        && kept.same_shares_as(&keys)
    {
        return Ok(kept.header);
    }
    take_over::keep(&cluster.name, keys, store, encryption, &SystemRandom).await.map_err(failed)
}
