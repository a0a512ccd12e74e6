//! `vaultyard restart`

use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use crate::arguments::Common;

pub(super) async fn run(common: &Common, only_check: bool) -> Result<ExitCode, Failure> {
    match only_check {
        true => common.local().check_restart().await?,
        false => {
            super::resumable(common, async |progress| common.local().restart(progress).await)
                .await?
        }
    }
    Ok(ExitCode::SUCCESS)
}
