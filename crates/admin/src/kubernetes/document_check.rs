//! Checks a document against a Kubernetes cluster.

use vaultyard_model::cluster::{Keys, Store};
use vaultyard_render::kubernetes::{Names, Release, workload};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::key_store;
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Api;

use crate::kubernetes::check::{Wanted, display, findings, observe, refuse};
use crate::kubernetes::{connect, install, plugins, removed_plugins};
use crate::{Print, Result};

pub(super) async fn run(
    api: &Api,
    document: &Document,
    print: Print<'_>,
    progress: &Progress,
) -> Result<()> {
    // Images affect neither object names nor the required permissions.
    let release = Release::default();
    let installation = install::objects(document, &release)?;
    let Document { cluster, text, .. } = document;
    let workload = workload(cluster, &release, text);
    let version = connect::version(api).await?;
    let installation =
        install::beside_others(api, &Names::for_cluster(cluster), installation).await?;
    let plan = Wanted {
        cluster,
        installation: &installation,
        workload: &workload,
        takeover: crate::Takeover::Nothing,
    };
    print(format!("kubernetes  {version} at {}", api.address()))?;
    let facts = observe::facts(api, &plan).await?;
    let findings = findings::evaluate(&plan, &facts);
    print(display::summary(&plan, &facts, &findings).trim_end().to_owned())?;
    refuse(&Names::for_cluster(cluster), &findings)?;
    crate::file_check::kubernetes(api, cluster, facts.servers_exist, print).await?;
    removed_plugins::refuse(api, cluster).await?;
    let checked = plugins::check(api, cluster, progress).await;
    progress.end();
    checked?;
    let (keys, snapshots) = (kept_here(&cluster.keys), &cluster.snapshots.store);
    let trial = key_store::trial::run(&keys, snapshots).await;
    let works = "works with your credentials; pods use a different account";
    for (heading, line) in trial.lines(&keys, snapshots, works) {
        print(format!("{heading:<11} {line}"))?;
    }
    if let Ok(stores) = vaultyard_controllers::key_store::stores_from_outside(api, cluster).await {
        for foreign in stores.foreign().await {
            print(format!("owner       {foreign}"))?;
        }
    }
    Ok(())
}

/// Maps the `directory` key store to its Kubernetes equivalent, a Secret.
fn kept_here(keys: &Keys) -> Keys {
    let store = match &keys.store {
        Store::Directory { .. } => Store::KubernetesSecret,
        other => other.clone(),
    };
    Keys { store, ..keys.clone() }
}
