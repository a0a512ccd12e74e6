//! `vaultyard plan`

use std::process::ExitCode;
use std::time::Duration;

use serde::Serialize;
use vaultyard_admin::{ApplyRequest, SavedPlan, Takeover};
use vaultyard_runtime::failure::Failure;
use vaultyard_settings::Summary;

use super::settings::included::Included;
use super::with_progress;
use crate::arguments::{Common, Plan, detailed_exit_code};
use crate::output;

pub(super) async fn run(common: &Common, arguments: &Plan) -> Result<ExitCode, Failure> {
    let (location, mut images) = (common.location(), arguments.images.options());
    let document = location.desired(arguments.file.as_deref(), &mut images).await?;
    let mut request = ApplyRequest::new(document, images, Duration::ZERO);
    request.takeover = Takeover::from_flag(arguments.adopt);
    let (admin, cluster) = (&*common.admin(), &request.document.cluster);
    let included = Included::read(common, arguments.file.as_deref(), cluster).await?;
    let mut plan =
        with_progress(common, async |progress| admin.plan(&request, progress).await).await?;
    let settings = match &included {
        Some(included) => Some(included.add_to(cluster, &mut plan).await?),
        None => None,
    };
    if let Some(file) = &arguments.out {
        let mut saved = SavedPlan::new(location.target(), &request, &plan);
        saved.settings = included.map(|it| it.settings);
        eprintln!("the plan is in {}: {}", file.display(), saved.write(file)?);
    }
    let changes_settings = settings.as_ref().is_some_and(|it| !it.changes.is_empty());
    let whole = WholePlan { cluster: &plan.changes, settings };
    output::print(arguments.output.output, &whole, |_| plan.text.clone())?;
    let has_changes = plan.has_changes || plan.rollout_pending || changes_settings;
    Ok(detailed_exit_code(arguments.detailed_exitcode && has_changes))
}

/// The output of `plan --output json`.
#[derive(Serialize)]
struct WholePlan<'a> {
    #[serde(flatten)]
    cluster: &'a vaultyard_api::plan::Plan,
    #[serde(skip_serializing_if = "Option::is_none")]
    settings: Option<Summary>,
}
