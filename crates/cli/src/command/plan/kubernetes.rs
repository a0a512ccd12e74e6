//! `vaultyard plan --target kubernetes`: shows what `apply` would change, using a server-side dry run of every object.
//! [`dry_run`] sends the requests, [`KubernetesPlan`] is the result, and [`picture`] formats it.

pub(crate) mod picture;

use std::process::ExitCode;

use serde_json::{Value, json};
use vaultyard_api::Status;
use vaultyard_api::plan::KubernetesPlan;
use vaultyard_controllers::{declared, protection};
use vaultyard_installer::check::Wanted;
use vaultyard_installer::check::observe;
use vaultyard_installer::install;
use vaultyard_installer::plan::dry_run;
use vaultyard_installer::plan::proposal::{self, Standing};
use vaultyard_model::Cluster;
use vaultyard_plan::versions;
use vaultyard_render::kubernetes::{Names, Release, workload};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::{Api, ApiError, Reason};

use crate::arguments::{Common, Plan as Arguments};
use crate::command::check;
use crate::kubernetes::find_cluster;
use crate::kubernetes::images;
use crate::output;
use crate::plan_file::PlanFile;
use vaultyard_installer::ports;

/// Shows what would change.
pub(crate) async fn run(common: &Common, arguments: &Arguments) -> Result<ExitCode, Failure> {
    let document = check::kubernetes::document(&common.kubernetes, arguments.file.as_deref())?;
    let release = images::planned(&arguments.images, &document.cluster).await?;
    let progress = output::progress(common.quiet);
    let api = find_cluster::api(&common.kubernetes).await?;
    let proposal = propose(&api, &document, &release, arguments.adopt, true, &progress).await;
    progress.end();
    let proposal = proposal?;
    if let Some(file) = &arguments.out {
        let target = vaultyard_manifest::Target::Kubernetes;
        let found = changes(&api, &proposal);
        PlanFile::new(target, &document, &arguments.images, &found)?.write(file)?;
    }
    output::print(arguments.output.output, &proposal, picture::of)?;
    Ok(arguments.exit_code(!proposal.is_empty()))
}

/// Returns the state that a saved plan is compared with.
pub(crate) fn changes(api: &Api, plan: &KubernetesPlan) -> Value {
    json!({"apiServer": api.address(), "changes": plan.changes})
}

/// Computes the plan. Like `up`, refuses a change that cannot succeed.
pub(crate) async fn propose(
    api: &Api,
    document: &Document,
    release: &Release,
    adopt: bool,
    snapshot: bool,
    progress: &Progress,
) -> Result<KubernetesPlan, Failure> {
    progress.waiting("comparing with the existing objects");
    find_cluster::version(api).await?;
    let cluster = &document.cluster;
    let names = Names::of(cluster);
    let release = &ports::placed(api, cluster, release, progress).await?;
    let installation = install::objects(document, release)?;
    let installation = install::beside_others(api, &names, installation).await?;
    let mut workload = workload(cluster, release, &declared::text_of(&installation));
    let followed = observe::followed(api, cluster).await?;
    if followed.is_some() {
        protection::keep(protection::kept(api, &names).await?.as_ref(), &names, &mut workload)?;
    }
    let plan = Wanted { cluster, installation: &installation, workload: &workload, adopt };
    let mut notes = check::kubernetes::before_up(api, &plan).await?;
    let servers = &cluster.servers;
    let vulnerable = versions::vulnerable(servers.software, &servers.version);
    notes.extend(vulnerable.map(|it| it.to_string()));
    let changes = dry_run::all(api, &plan).await?;
    let status = status(api, cluster).await?;
    let under_way = status.as_ref().and_then(Status::under_way);
    let under_way = under_way.map(|condition| condition.message.clone());
    let followed = followed.as_ref().map(|document| &document.cluster);
    let before = Standing { followed, status: status.as_ref() };
    Ok(KubernetesPlan { under_way, ..proposal::plan(cluster, before, snapshot, changes, notes) })
}

/// Returns the cluster's status, or `None` if there is none.
async fn status(api: &Api, cluster: &Cluster) -> Result<Option<Status>, Failure> {
    let object = ClusterObject::new(api.clone(), &Names::of(cluster));
    match object.read().await {
        Ok(object) => Ok(object.as_ref().and_then(find_cluster::status)),
        Err(ApiError {
            reason: Reason::UnknownKind { .. } | Reason::NoNamespace { .. }, ..
        }) => Ok(None),
        Err(error) => Err(failed(error)),
    }
}
