//! `vaultyard keys rekey` on this machine

use std::process::ExitCode;

use vaultyard_admin::ClusterAdmin;
use vaultyard_keys::rekey::Wanted;
use vaultyard_runtime::failure::Failure;

use crate::arguments::Common;
use crate::command::with_progress;
use crate::output;
use crate::output::keys::{NEW_SHARES, new_shares};

pub(super) async fn run(
    common: &Common,
    wanted: Wanted,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let local = common.local();
    local.check_rekey().await?;
    output::ask::confirm(
        NEW_SHARES,
        local.declared().await?.document.cluster.name.as_str(),
        yes,
        1,
    )?;
    let header =
        with_progress(common, async |progress| local.rekey(wanted, progress).await).await?;
    output::data(new_shares(header.shares.into(), header.threshold.into(), header.recovery))?;
    Ok(ExitCode::SUCCESS)
}
