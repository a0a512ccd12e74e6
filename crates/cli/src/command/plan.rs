//! `vaultyard plan`

use std::process::ExitCode;
use std::time::Duration;

use vaultyard_admin::{ApplyRequest, SavedPlan, Takeover};
use vaultyard_runtime::failure::Failure;

use super::with_progress;
use crate::arguments::{Common, Plan};
use crate::output;

pub(super) async fn run(common: &Common, arguments: &Plan) -> Result<ExitCode, Failure> {
    let (location, mut images) = (common.location(), arguments.images.options());
    let document = location.desired(arguments.file.as_deref(), &mut images).await?;
    let mut request = ApplyRequest::new(document, images, Duration::ZERO);
    request.takeover = Takeover::from_flag(arguments.adopt);
    let plan =
        with_progress(common, async |progress| common.admin().plan(&request, progress).await)
            .await?;
    if let Some(file) = &arguments.out {
        let digest = SavedPlan::new(location.target(), &request, &plan).write(file)?;
        eprintln!("the plan is in {}: {digest}", file.display());
    }
    output::print(arguments.output.output, &plan.changes, |_| plan.text.clone())?;
    Ok(arguments.exit_code(plan.has_changes || plan.rollout_pending))
}
