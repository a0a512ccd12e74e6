//! `vaultyard status`

use std::process::ExitCode;

use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system::SystemClock;

use crate::arguments::{Common, Status};
use crate::output;

pub(super) async fn run(common: &Common, arguments: &Status) -> Result<ExitCode, Failure> {
    let (admin, format) = (common.admin(), arguments.output.output);
    if arguments.watch {
        admin.locate().await?;
        return output::watch::run(&*admin, format).await;
    }
    let status = admin.status_with_snapshots().await?;
    output::print(format, &status, |status| {
        output::for_this_cluster(common, output::status::show(status, SystemClock.now()))
    })?;
    Ok(ExitCode::SUCCESS)
}
