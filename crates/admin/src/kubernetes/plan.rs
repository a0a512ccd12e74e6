//! Computes what `apply` would change, with a server-side dry run of every object.

mod display;
mod dry_run;
mod proposal;

use serde_json::json;
use vaultyard_api::Status;
use vaultyard_api::plan::{self as api, KubernetesPlan};
use vaultyard_controllers::{declared, protection};
use vaultyard_plan::versions;
use vaultyard_render::kubernetes::{Names, Release, workload};
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::{Api, ApiError, Reason};

use self::proposal::CurrentState;
use super::check::{self, Wanted, observe};
use super::{connect, install, ports};
use crate::{ApplyRequest, Plan, Result};

/// Computes the plan. Like `apply`, it refuses a change that cannot succeed.
pub(super) async fn plan(
    api: &Api,
    request: &ApplyRequest,
    release: &Release,
    progress: &Progress,
) -> Result<Plan> {
    progress.waiting("comparing with the existing objects");
    connect::version(api).await?;
    let (ApplyRequest { document, takeover, snapshot, .. }, cluster) =
        (request, &request.document.cluster);
    let names = Names::for_cluster(cluster);
    let release = &ports::placed(api, cluster, release, progress).await?;
    let installation =
        install::beside_others(api, &names, install::objects(document, release)?).await?;
    let mut workload = workload(cluster, release, &declared::text_of(&installation));
    let followed = observe::followed(api, cluster).await?;
    if followed.is_some() {
        protection::keep(protection::kept(api, &names).await?.as_ref(), &names, &mut workload)?;
    }
    let wanted =
        Wanted { cluster, installation: &installation, workload: &workload, takeover: *takeover };
    let mut notes = check::preflight(api, &wanted).await?;
    notes.extend(
        versions::vulnerable(cluster.servers.software, &cluster.servers.version)
            .map(|it| it.to_string()),
    );
    let changes = dry_run::all(api, &wanted).await?;
    let status = status(api, &names).await?;
    let under_way =
        status.as_ref().and_then(Status::under_way).map(|condition| condition.message.clone());
    let before =
        CurrentState { followed: followed.as_ref().map(|it| &it.cluster), status: status.as_ref() };
    let plan =
        KubernetesPlan { under_way, ..proposal::plan(cluster, before, *snapshot, changes, notes) };
    Ok(Plan {
        text: display::format_plan(&plan),
        has_changes: !plan.changes.is_empty(),
        text_differs: false,
        rollout_pending: plan.under_way.is_some(),
        changes_version: plan.changes_version(),
        fingerprint: json!({"apiServer": api.address(), "changes": plan.changes}),
        obstacle: None,
        changes: api::Plan::Kubernetes(plan),
    })
}

/// Returns the cluster's status, or `None` if there is none.
async fn status(api: &Api, names: &Names) -> Result<Option<Status>> {
    match ClusterObject::new(api.clone(), names).read().await {
        Ok(object) => Ok(object.as_ref().and_then(declared::status)),
        Err(ApiError {
            reason: Reason::UnknownKind { .. } | Reason::NoNamespace { .. }, ..
        }) => Ok(None),
        Err(error) => Err(failed(error)),
    }
}
