//! `vaultyard support-bundle`

use std::path::PathBuf;
use std::process::ExitCode;

use vaultyard_admin::record_action;
use vaultyard_admin::support::{Missing, write_bundle};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system::SystemClock;

use super::delivery::operator_name;
use super::with_progress;
use crate::arguments::Common;
use crate::output;

pub(super) async fn run(common: &Common, out: Option<PathBuf>) -> Result<ExitCode, Failure> {
    let now = SystemClock.now();
    let dated = || format!("vaultyard-support-{}.tar.gz", now.strftime("%Y%m%dT%H%M%SZ")).into();
    let file = out.unwrap_or_else(dated);
    with_progress(common, async |progress| {
        progress.waiting("collecting status, documents, events, logs and metrics");
        let location = common.location();
        for Missing { file, reason } in write_bundle(&location, &file, now).await? {
            progress.warn(format!("cannot collect {file}: {reason}"));
        }
        record_action(&location, &operator_name(common), "support-bundle", progress).await;
        Ok(())
    })
    .await?;
    output::data(file.display())?;
    output::note(
        common,
        "Secrets are redacted, but host names, addresses and paths are not. Review the files before you share them.",
    )
}
