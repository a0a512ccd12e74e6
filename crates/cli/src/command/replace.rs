//! `vaultyard replace SERVER`

use std::process::ExitCode;

use vaultyard_admin::kubernetes::replace::{refuse_unless_others_suffice, replace};
use vaultyard_runtime::failure::Failure;

use super::with_progress;
use crate::arguments::Common;
use crate::output;

pub(super) async fn run(
    common: &Common,
    server: &str,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let cluster = common.cluster().await?;
    refuse_unless_others_suffice(&cluster.status().await?, server)?;
    let name = cluster.names.cluster();
    let warning = format!(
        "This deletes the volume of {server} and its contents. The other servers of the cluster \"{name}\" have all of \
         its data, and it rejoins them with a new volume."
    );
    output::ask::confirm(&warning, name, yes, 1)?;
    with_progress(common, async |progress| replace(&cluster, server, progress).await).await?;
    Ok(ExitCode::SUCCESS)
}
