//! `vaultyard destroy`

use std::process::ExitCode;

use vaultyard_admin::{DestroyOptions, DestroyPlan};
use vaultyard_runtime::failure::Failure;

use super::with_progress;
use crate::arguments::{Common, Destroy};
use crate::output;

pub(super) async fn run(common: &Common, arguments: &Destroy) -> Result<ExitCode, Failure> {
    let Destroy { ref yes, volumes, keys, ignore_not_found } = *arguments;
    let (admin, options) = (common.admin(), DestroyOptions { volumes, keys, ignore_not_found });
    if let Some(DestroyPlan { cluster, warning }) = admin.plan_destroy(options).await? {
        if yes.as_ref() == Some(&cluster) && !common.quiet {
            eprintln!("{warning}");
        }
        output::ask::confirm(&warning, &cluster, yes.as_deref(), 1)?;
        with_progress(common, async |progress| admin.destroy(options, progress).await).await?;
    }
    Ok(ExitCode::SUCCESS)
}
