//! `vaultyard snapshot open` and `vaultyard snapshot restore --path`

use std::ffi::OsString;
use std::path::Path;
use std::process::{ExitCode, ExitStatus};

use tokio::process::Command;
use vaultyard_admin::OpenSnapshot;
use vaultyard_runtime::failure::{Failure, cannot};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system;
use vaultyard_runtime::temporary::TemporaryFolder;

use crate::arguments::Common;
use crate::command::{run, with_progress};
use crate::{environment, output};

pub(super) async fn open(
    common: &Common,
    name: &str,
    command: &[OsString],
) -> Result<ExitCode, Failure> {
    let shell = OsString::from(system::variable("SHELL").unwrap_or_else(|| "/bin/sh".to_owned()));
    let (program, arguments) = command.split_first().unwrap_or((&shell, &[]));
    let admin = common.admin();
    let session =
        with_progress(common, async |progress| admin.open_snapshot(name, progress).await).await?;
    if command.is_empty() {
        let taken = session.snapshot().access.taken;
        output::note(
            common,
            format!("This shell uses a copy of the data of {taken}. Exit it to remove the copy."),
        )?;
    }
    session
        .run(async |snapshot| run_against(snapshot, name, program, arguments).await)
        .await
        .map(run::exit_code)
}

async fn run_against(
    snapshot: &OpenSnapshot,
    name: &str,
    program: &OsString,
    arguments: &[OsString],
) -> Result<ExitStatus, Failure> {
    let (access, folder) = (&snapshot.access, TemporaryFolder::make()?.removed_after_kill());
    let roots = folder.path().join("ca.crt");
    std::fs::write(&roots, &access.roots).map_err(cannot("write", &roots))?;
    let path =
        snapshot.program.as_deref().map_or_else(system::search_path, run::with_server_program);
    let mut command = Command::new(run::find(program, &path)?);
    command.args(arguments).env("PATH", path).env("VAULTYARD_SNAPSHOT", name);
    command.envs(environment::on_this_machine(&access.address.ip().to_string()));
    command.envs(environment::both([
        ("ADDR", format!("https://{}", access.address)),
        ("CACERT", roots.display().to_string()),
        ("NAMESPACE", String::new()),
        ("TOKEN", access.copy.token.expose_text().unwrap_or_default().to_owned()),
    ]));
    let mut stops = Stops::listen()?;
    let mut child = command.spawn().map_err(cannot("start", Path::new(program)))?;
    run::wait(&mut child, &mut stops).await
}

pub(super) async fn restore(
    common: &Common,
    name: &str,
    path: &str,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let admin = common.admin();
    let plan = async |progress: &_| admin.plan_secret_restore(name, path, progress).await;
    let plan = with_progress(common, plan).await?;
    output::data(&plan)?;
    if !plan.has_changes() {
        return output::note(common, "The cluster already has these secrets.");
    }
    output::confirm_plan(common, &plan.warning(), &plan.cluster, yes, 1)?;
    with_progress(common, async |progress| admin.restore_secrets(&plan, progress).await).await?;
    Ok(ExitCode::SUCCESS)
}
