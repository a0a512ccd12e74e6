//! `vaultyard down`

use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use super::with_progress;
use crate::arguments::Common;
use crate::output;

pub(super) async fn run(common: &Common) -> Result<ExitCode, Failure> {
    with_progress(common, async |progress| common.admin().down(progress).await).await?;
    output::note(common, "stopped; data and keys are kept")
}
