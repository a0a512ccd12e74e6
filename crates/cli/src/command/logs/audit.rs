//! `vaultyard logs --audit`

use std::io::{ErrorKind, Write};
use std::process::ExitCode;

use vaultyard_admin::audit::{AuditUpdate, MergedAudit};
use vaultyard_runtime::failure::{Failure, cannot};

use crate::arguments::{Common, Target};
use crate::output;

/// Prints the servers' audit entries. If a server cannot be read, the entries of the others are still printed.
pub(crate) async fn run(
    common: &Common,
    server: Option<&str>,
    follow: bool,
    tail: usize,
) -> Result<ExitCode, Failure> {
    let mut audit = match common.target {
        Target::Local => MergedAudit::local(common.state.as_deref(), server, tail)?,
        Target::Kubernetes => {
            MergedAudit::kubernetes(common.cluster().await?, server, tail).await?
        }
    };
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
