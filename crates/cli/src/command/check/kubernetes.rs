//! `vaultyard check --target kubernetes`

use std::path::Path;
use std::process::ExitCode;

use vaultyard_admin::kubernetes::check::{Wanted, display, findings, observe, refuse};
use vaultyard_admin::kubernetes::{connect, install, plugins, removed_plugins};
use vaultyard_model::cluster::{Keys, Store};
use vaultyard_render::kubernetes::{Names, Release, workload};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::key_store;

use crate::arguments::Common;
use crate::command::settings::included::Included;
use crate::output;

pub(crate) async fn run(common: &Common, file: Option<&Path>) -> Result<ExitCode, Failure> {
    let document = common.location().document(file)?;
    Included::read(common, file, &document.cluster).await?;
    // Images affect neither object names nor the required permissions.
    let release = Release::default();
    let installation = install::objects(&document, &release)?;
    let Document { cluster, text, .. } = &document;
    let workload = workload(cluster, &release, text);
    output::data(format!("document    {}", document.headline()))?;
    output::document::known_of(cluster)?;
    let api = common.on_kubernetes().api().await?.clone();
    let version = connect::version(&api).await?;
    let installation =
        install::beside_others(&api, &Names::for_cluster(cluster), installation).await?;
    let plan = Wanted {
        cluster,
        installation: &installation,
        workload: &workload,
        takeover: vaultyard_admin::Takeover::Nothing,
    };
    output::data(format!("kubernetes  {version} at {}", api.address()))?;
    let facts = observe::facts(&api, &plan).await?;
    let findings = findings::evaluate(&plan, &facts);
    output::data(display::summary(&plan, &facts, &findings).trim_end())?;
    refuse(&Names::for_cluster(cluster), &findings)?;
    super::files::kubernetes(&api, cluster, facts.servers_exist).await?;
    removed_plugins::refuse(&api, cluster).await?;
    let progress = output::progress(common.quiet);
    let checked = plugins::check(&api, cluster, &progress).await;
    progress.end();
    checked?;
    let (keys, snapshots) = (kept_here(&cluster.keys), &cluster.snapshots.store);
    let trial = key_store::trial::run(&keys, snapshots).await;
    let works = "works with your credentials; pods use a different account";
    for (heading, line) in trial.lines(&keys, snapshots, works) {
        output::data(format!("{heading:<11} {line}"))?;
    }
    if let Ok(stores) = vaultyard_controllers::key_store::stores_from_outside(&api, cluster).await {
        for foreign in stores.foreign().await {
            output::data(format!("owner       {foreign}"))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Maps the `directory` key store to its Kubernetes equivalent, a Secret.
fn kept_here(keys: &Keys) -> Keys {
    let store = match &keys.store {
        Store::Directory { .. } => Store::KubernetesSecret,
        other => other.clone(),
    };
    Keys { store, ..keys.clone() }
}
