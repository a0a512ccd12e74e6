//! Preflight checks for `up`, which run before anything is written. `crates/installer` performs them, and `check`
//! prints the results.

mod picture;

use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_installer::check::facts::{ExistingObject, Standing};
use vaultyard_installer::check::finding::Finding;
use vaultyard_installer::check::{Wanted, findings, observe};
use vaultyard_installer::{install, plugins};
use vaultyard_model::Namespace;
use vaultyard_model::cluster::{Keys, Store};
use vaultyard_render::kubernetes::{Names, Release, workload};
use vaultyard_runtime::document::{self, Document};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::key_store;
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Api;

use crate::arguments::{Common, Kubernetes};
use crate::kubernetes::find_cluster;
use crate::kubernetes::removed;
use crate::output;

/// `vaultyard check --target kubernetes`
pub(crate) async fn run(
    common: &Common,
    file: Option<&std::path::Path>,
) -> Result<ExitCode, Failure> {
    let document = document(&common.kubernetes, file)?;
    // Images affect neither object names nor the required permissions.
    let release = Release::default();
    let installation = install::objects(&document, &release)?;
    let Document { cluster, text, .. } = &document;
    let workload = workload(cluster, &release, text);
    output::data(format!("document    {}", document.headline()))?;
    output::document::known_of(cluster)?;
    let api = find_cluster::api(&common.kubernetes).await?;
    let version = find_cluster::version(&api).await?;
    let installation = install::beside_others(&api, &Names::of(cluster), installation).await?;
    let plan = Wanted { cluster, installation: &installation, workload: &workload, adopt: false };
    output::data(format!("kubernetes  {version} at {}", api.address()))?;
    let facts = observe::facts(&api, &plan).await?;
    let findings = findings::of(&plan, &facts);
    output::data(picture::of(&plan, &facts, &findings).trim_end())?;
    refuse(&Names::of(cluster), &findings)?;
    removed::refuse(&api, cluster).await?;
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

/// Loads the given file, else `./vaultyard.yaml`, else the built-in document, and applies `--namespace`.
pub(crate) fn document(
    arguments: &Kubernetes,
    file: Option<&std::path::Path>,
) -> Result<Document, Failure> {
    let target = vaultyard_manifest::Target::Kubernetes;
    let (name, document) = match local::document::named_or_default(file) {
        Some(path) => (path.display().to_string(), document::from_file(&path, target)?),
        None => ("the built-in document".to_owned(), document::built_in(target)?),
    };
    let Some(namespace) = &arguments.namespace else { return Ok(document) };
    let namespace = Namespace::new(namespace).map_err(bad_input)?;
    let text = vaultyard_manifest::with_namespace(&name, &document.text, &namespace, target);
    let text = text.map_err(|error| {
        bad_input(error)
            .hint("nothing was changed; make the two namespaces match, or omit --namespace")
    })?;
    document::parse(&name, text, target)
}

/// Fails before anything is written if `up` cannot succeed. Returns the non-blocking findings as messages.
pub(crate) async fn before_up(api: &Api, plan: &Wanted<'_>) -> Result<Vec<String>, Failure> {
    let facts = observe::facts(api, plan).await?;
    let findings = findings::of(plan, &facts);
    refuse(&Names::of(plan.cluster), &findings)?;
    removed::refuse(api, plan.cluster).await?;
    Ok(findings.iter().map(picture::told).collect())
}

/// Adds our labels to workload objects that have another owner, so that the cluster controller adopts them.
pub(crate) async fn adopt(
    api: &Api,
    plan: &Wanted<'_>,
    progress: &Progress,
) -> Result<(), Failure> {
    let seen = observe::standing(api, plan.cluster, plan.workload, false).await?;
    for (ExistingObject { reference, standing }, object) in seen.iter().zip(plan.workload) {
        if let Standing::Foreign(whose) = standing {
            install::label(api, reference, object).await.map_err(failed)?;
            progress.done(format!("adopted {reference} from {whose}"));
        }
    }
    Ok(())
}

fn refuse(names: &Names, findings: &[Finding]) -> Result<(), Failure> {
    let reasons: Vec<_> = findings.iter().filter(|finding| finding.bars()).collect();
    let what = match reasons.as_slice() {
        [] => return Ok(()),
        [one] => picture::told(one),
        several => {
            let lines = several.iter().map(|one| format!("\n  - {}", picture::told(one)));
            format!("{} problems{}", several.len(), lines.collect::<String>())
        }
    };
    let text = format!("cannot start {}: {what}", names.cluster());
    // Use the same exit codes as for a local cluster.
    let kind = match reasons.iter().all(|finding| finding.is_refused_passage()) {
        true => Kind::Refused,
        false => Kind::BadInput,
    };
    Err(Failure::text(kind, text).hint("nothing was changed"))
}
