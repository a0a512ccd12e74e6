//! `vaultyard recover`, `replace` and `compact`

use std::process::ExitCode;

use vaultyard_admin::repair::{compact, delete_copies, recover, replace};
use vaultyard_runtime::failure::Failure;

use super::resumable;
use crate::arguments::Common;
use crate::arguments::repair::{Compact, Recover, Replace};
use crate::output;

pub(super) async fn recover(common: &Common, arguments: &Recover) -> Result<ExitCode, Failure> {
    let (admin, copy) = (&*common.admin(), !arguments.without_copy);
    if arguments.delete_copies {
        let warning = "This deletes data.before-recovery, and its numbered predecessors, on every server. They may have the last copy of writes that a recovery has lost.";
        output::confirm_plan(
            common,
            warning,
            &admin.cluster_name().await?,
            arguments.yes.as_deref(),
            1,
        )?;
        resumable(common, async |progress| delete_copies(admin, progress).await).await?;
        return Ok(ExitCode::SUCCESS);
    }
    let from = arguments.from.as_deref();
    match resumable(common, async |progress| recover::plan(admin, from, progress).await).await? {
        Some(plan) => {
            output::confirm_plan(
                common,
                &plan.describe(copy),
                &plan.cluster,
                arguments.yes.as_deref(),
                1,
            )?;
            resumable(common, async |progress| recover::run(admin, &plan, copy, progress).await)
                .await?;
        }
        None => resumable(common, async |progress| recover::finish(admin, progress).await).await?,
    }
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn replace(
    common: &Common,
    Replace { server, yes }: &Replace,
) -> Result<ExitCode, Failure> {
    let admin = &*common.admin();
    let plan = replace::plan(admin, server).await?;
    output::confirm_plan(common, &plan.warning, &plan.cluster, yes.as_deref(), 1)?;
    resumable(common, async |progress| replace::run(admin, server, progress).await).await?;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn compact(
    common: &Common,
    Compact { yes }: &Compact,
) -> Result<ExitCode, Failure> {
    let admin = &*common.admin();
    let plan = compact::plan(admin).await?;
    output::confirm_plan(common, &plan.warning, &plan.cluster, yes.as_deref(), 1)?;
    resumable(common, async |progress| compact::run(admin, plan, progress).await).await?;
    Ok(ExitCode::SUCCESS)
}
