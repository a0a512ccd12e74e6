//! `vaultyard restart`

use std::process::ExitCode;
use std::time::Instant;

use vaultyard_admin::local::until_restarted;
use vaultyard_daemon as local;
use vaultyard_runtime::failure::{Failure, failed};

use crate::arguments::Common;
use crate::output;

pub(super) async fn run(common: &Common) -> Result<ExitCode, Failure> {
    let control = local::state::control(common.state.as_deref())?;
    let before = control.program().await.map_err(failed)?;
    let began = Instant::now();
    control.exec_new_binary().await?;
    let progress = output::progress(common.quiet);
    progress.waiting("restarting Vaultyard; the servers keep running");
    let now = until_restarted(&control, &before, &progress).await;
    progress.end();
    let (from, to, took) = (before.version, now?.version, began.elapsed().as_secs_f64());
    progress
        .say(format!("Vaultyard {to} replaced {from} after {took:.1} s; no server was stopped"));
    Ok(ExitCode::SUCCESS)
}
