//! `vaultyard snapshot import --target kubernetes`: creates a cluster from another cluster's data.
//!
//! The keys are stored first. An unsealer that finds keys but no data does not initialise its server, so the servers
//! wait until the first one has the snapshot, and then join it. An interrupted command can be run again.

use std::fs::File;
use std::process::ExitCode;
use std::time::Duration;

use vaultyard_controllers::key_store;
use vaultyard_installer::install;
use vaultyard_keys::envelope::{Header, Keys};
use vaultyard_keys::{stored, take_over};
use vaultyard_model::port::custody::{KeyEncryption, KeyStore};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test;
use vaultyard_runtime::snapshots::refuse_a_bucket;
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::NAMESPACE;

use super::find_cluster::{self, Found};
use super::images;
use super::in_unsealer;
use super::operations;
use crate::arguments::{Common, Import};
use crate::command::check;
use crate::command::up;
use crate::command::up::kubernetes::Wish;
use crate::foreign_snapshot;
use crate::output;
use vaultyard_installer::waiting;

/// How long to wait until the cluster is ready.
pub(crate) const PATIENCE: Duration = Duration::from_secs(300);
/// The interval for polling the first server's pod.
const PAUSE: Duration = Duration::from_millis(500);

pub(crate) async fn run(common: &Common, arguments: &Import) -> Result<ExitCode, Failure> {
    let document =
        check::kubernetes::document(&common.kubernetes, arguments.document.file.as_deref())?;
    refuse_a_bucket(&document.cluster)?;
    restore_test::refuse_a_seal(&document.cluster)?;
    let progress = output::progress(common.quiet);
    let release = images::admitted(&arguments.images, &document.cluster, &progress).await?;
    let archive = foreign_snapshot::whole(&arguments.snapshot)?;
    let keys = foreign_snapshot::keys(arguments, &document.cluster)?;
    let wish = Wish { document, release, adopt: false, snapshot: true, timeout: PATIENCE };
    let names = Names::of(&wish.document.cluster);
    progress.say(format!("{} in the namespace {}", wish.document.headline(), names.namespace()));
    let work = async {
        let api = find_cluster::api(&common.kubernetes).await?;
        find_cluster::version(&api).await?;
        refuse_data(&api, &names).await?;
        let header = declare(&api, &wish, keys, &progress).await?;
        let (shares, threshold) = (header.shares, header.threshold);
        progress.done(format!("{shares} shares, of which {threshold} unseal a server, are stored"));
        fill(common, &api, &wish, archive, &progress).await
    };
    up::kubernetes::attended(&progress, work).await
}

/// Restores the archive into a cluster that has keys but no data, waits until it is ready, and returns a summary.
pub(crate) async fn fill(
    common: &Common,
    api: &Api,
    wish: &Wish,
    archive: File,
    progress: &Progress,
) -> Result<String, Failure> {
    let (names, first) = (Names::of(&wish.document.cluster), wish.document.cluster.name.server(0));
    let name = send(api, (&names, first.as_str()), archive, progress).await?;
    progress.done(format!("the snapshot is stored as {name}"));
    operations::import(common, Found { api: api.clone(), names }, name).await?;
    progress.done(format!("{first} has its data"));
    up::kubernetes::bring(common, api, wish, progress).await
}

/// Uploads the snapshot once the first unsealer is running, and returns the name it is stored under.
async fn send(
    api: &Api,
    (names, first): (&Names, &str),
    archive: File,
    progress: &Progress,
) -> Result<String, Failure> {
    while !in_unsealer::is_there(api, names, first).await? {
        let why = waiting::first(api, names).await;
        progress.waiting(why.unwrap_or_else(|| format!("{first} is starting")));
        tokio::time::sleep(PAUSE).await;
    }
    progress.waiting(format!("sending the snapshot to {first}"));
    let bytes = archive.metadata().map_err(cannot("read", "the snapshot"))?.len().to_string();
    let words = ["receive-snapshot", "--bytes", &bytes];
    let said = in_unsealer::said(api, (names, first), &words, Some(archive.into())).await?;
    Ok(said.expose_text().unwrap_or_default().trim().to_owned())
}

/// Refuses to overwrite the data of an existing cluster.
async fn refuse_data(api: &Api, names: &Names) -> Result<(), Failure> {
    let standing = ClusterObject::new(api.clone(), names).read().await.ok().flatten();
    let status = standing.as_ref().and_then(find_cluster::status);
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
    wish: &Wish,
    keys: Keys,
    progress: &Progress,
) -> Result<Header, Failure> {
    let Wish { document, adopt, .. } = wish;
    let cluster = &document.cluster;
    let names = Names::of(cluster);
    let (_, objects) = up::kubernetes::checked(api, wish, progress).await?;
    let (grounds, rest): (Vec<_>, Vec<_>) =
        objects.into_iter().partition(|object| object.kind == NAMESPACE.kind);
    install::apply(api, cluster, &grounds, *adopt, progress).await?;
    let (store, encryption) = key_store::of_a_new_cluster(api, &names, &cluster.keys).await?;
    let header = keep(cluster, keys, &*store, &*encryption).await?;
    install::apply(api, cluster, &rest, *adopt, progress).await?;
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
