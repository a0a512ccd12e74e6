//! `vaultyard why`

use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use crate::arguments::Common;
use crate::output;

pub(super) async fn run(common: &Common, server: Option<&str>) -> Result<ExitCode, Failure> {
    let status = common.admin().status().await?;
    let names: Vec<&str> = status.servers.iter().map(|server| server.name.as_str()).collect();
    vaultyard_admin::refuse_unknown_server(&names, server)?;
    output::data(output::for_this_cluster(
        common,
        output::status::why(&status, server).trim_end(),
    ))?;
    Ok(ExitCode::SUCCESS)
}
