//! `vaultyard status`

use std::process::ExitCode;
use std::time::Duration;

use tokio::time::timeout;
use vaultyard_api as api;
use vaultyard_daemon as local;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::snapshots::listed;
use vaultyard_runtime::system::SystemClock;

use crate::arguments::{Common, Status, Target};
use crate::output;
use crate::source::Source;

/// The timeout for listing the snapshots in a bucket.
const PATIENCE: Duration = Duration::from_secs(3);

pub(super) async fn run(
    common: &Common,
    target: Target,
    arguments: &Status,
) -> Result<ExitCode, Failure> {
    let source = Source::of(common, target).await?;
    if arguments.watch {
        return output::watch::run(&source, arguments.output.output).await;
    }
    let status = whole(common, &source).await?;
    let now = SystemClock.now();
    output::print(arguments.output.output, &status, |status| output::status::show(status, now))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the cluster's status, including its snapshots.
pub(super) async fn whole(common: &Common, source: &Source) -> Result<api::Status, Failure> {
    let mut status = source.status().await?;
    if let Source::Local(_) = source {
        let known = local::state::known(common.state.as_deref())?;
        // `snapshot list` reports listing errors. They must not hide the status of the servers.
        let Ok(repository) = local::snapshots::repository(&known) else { return Ok(status) };
        let kept = timeout(PATIENCE, repository.list()).await;
        status.snapshots =
            kept.ok().and_then(Result::ok).map(|kept| kept.into_iter().map(listed).collect());
    }
    Ok(status)
}
