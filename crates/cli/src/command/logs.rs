//! `vaultyard logs`

use std::io::{ErrorKind, Write};
use std::process::ExitCode;
use vaultyard_admin::LogRequest;

use vaultyard_admin::audit::AuditUpdate;
use vaultyard_runtime::failure::{Failure, cannot};

use crate::arguments::Common;
use crate::output;

pub(super) async fn run(common: &Common, request: LogRequest<'_>) -> Result<ExitCode, Failure> {
    super::with_progress(common, async |progress| {
        common.admin().logs(request, &output::data, progress).await
    })
    .await?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the servers' audit entries. If a server cannot be read, the entries of the others are still printed.
pub(super) async fn audit(common: &Common, request: LogRequest<'_>) -> Result<ExitCode, Failure> {
    let (mut audit, follow) = (common.admin().audit_log(request).await?, request.follow);
    loop {
        let AuditUpdate { entries, mut problems } = audit.read().await;
        match entries.iter().try_for_each(|entry| writeln!(std::io::stdout(), "{entry}")) {
            Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(ExitCode::SUCCESS),
            printed => printed.map_err(cannot("write to", "standard output"))?,
        }
        let failure = problems.pop_if(|_| !follow);
        for problem in problems {
            eprintln!("warning: {}", output::for_this_cluster(common, problem.in_full()));
        }
        if !follow {
            return failure.map_or(Ok(ExitCode::SUCCESS), Err);
        }
        tokio::time::sleep(audit.interval).await;
    }
}
