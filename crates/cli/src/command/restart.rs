//! `vaultyard restart`

use std::process::ExitCode;
use std::time::{Duration, Instant};

use vaultyard_api::Program;
use vaultyard_daemon as local;
use vaultyard_daemon::control::client::Control;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;

use crate::arguments::Common;
use crate::output;

/// Allows 10 s for requests in flight, 30 s for the last reconciliation, and a few seconds to observe readiness.
const DEADLINE: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(50);

pub(super) async fn run(common: &Common) -> Result<ExitCode, Failure> {
    let control = local::state::control(common.state.as_deref())?;
    let before = control.program().await.map_err(failed)?;
    let began = Instant::now();
    control.give_way().await?;
    let progress = output::progress(common.quiet);
    progress.waiting("restarting Vaultyard; the servers keep running");
    let now = until_ready(&control, &before, &progress).await;
    progress.end();
    let (from, to, took) = (before.version, now?.version, began.elapsed().as_secs_f64());
    progress
        .say(format!("Vaultyard {to} replaced {from} after {took:.1} s; no server was stopped"));
    Ok(ExitCode::SUCCESS)
}

/// Waits until a newer instance than `before` responds and the cluster is ready.
pub(super) async fn until_ready(
    control: &Control,
    before: &Program,
    progress: &Progress,
) -> Result<Program, Failure> {
    let ready = async {
        loop {
            // The control socket does not respond during the switch.
            if let (Ok(now), Ok(status)) = (control.program().await, control.status().await)
                && now.began != before.began
            {
                progress.waiting(&status.reason);
                if status.phase == "Ready" {
                    return now;
                }
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    tokio::time::timeout(DEADLINE, ready).await.map_err(|_| {
        Failure::text(Kind::NotInTime, format!("not ready within {} s", DEADLINE.as_secs())).hint(
            "run `vaultyard status` to check the cluster, or `vaultyard up` if it is not running",
        )
    })
}
