//! `vaultyard run`: runs one command with a temporary cluster.

use std::ffi::{OsStr, OsString};
use std::io::IsTerminal;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{ExitCode, ExitStatus};

use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};
use vaultyard_daemon as local;
use vaultyard_daemon::assemble::{Assembly, assemble, stop};
use vaultyard_daemon::prepare::{Site, not_begun, prepare};
use vaultyard_daemon::run::{Outcome, until_ready};
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::stops::{Stop, Stops};
use vaultyard_runtime::temporary::TemporaryFolder;
use vaultyard_runtime::{logging, system};
use vaultyard_target_local::binaries::find::is_executable;

use crate::arguments::{Common, Run};
use crate::command::up::summary;
use crate::{environment, output};

/// The offset that shells add to a signal number to form the exit code of a killed process.
const BY_SIGNAL: i32 = 128;

pub(super) async fn run(common: &Common, arguments: &Run) -> Result<ExitCode, Failure> {
    let [command, rest @ ..] = arguments.command.as_slice() else {
        return Err(Failure::text(Kind::BadInput, "there is no command to run"));
    };
    let program = find(command, &system::search_path())?;
    let document = match &arguments.file {
        Some(file) => local::document::from_file(file)?,
        None => local::document::built_in()?,
    };
    let folder = TemporaryFolder::make()?;
    // Fetched binaries outlive the temporary cluster.
    let binaries = local::state::folder(common.state.as_deref())?.join("binaries");
    let state = folder.path().join("state");
    let progress = output::progress(common.quiet);
    progress.say(format!("{}, for the duration of one command", document.headline()));
    let mut stops = Stops::listen()?;
    let site = Site::throw_away(&state, binaries)?;
    let prepared = tokio::select! {
        prepared = prepare(document, site, &progress) => prepared,
        _ = stops.next() => Err(not_begun()),
    };
    let (prepared, control) = prepared.inspect_err(|_| progress.end())?;
    logging::start(common.verbose, &prepared.state.paths().log())?;
    let mut assembly = assemble(prepared, control).await.inspect_err(|_| progress.end())?;
    let ended = around(&mut assembly, arguments, &program, rest, &progress, &mut stops).await;
    progress.resume();
    let known = assembly.prepared().known();
    let at_once = tokio::select! {
        () = stop(assembly, &progress) => None,
        _ = stops.next() => Some(summary::at_once()),
    };
    progress.end();
    local::ownership::stores(&known.document.cluster, &known.state)?.release().await;
    // This deletes the directory and its contents.
    folder.remove()?;
    at_once.map_or(ended, Err)
}

/// Waits for the cluster, then for the command.
async fn around(
    assembly: &mut Assembly,
    arguments: &Run,
    program: &Path,
    rest: &[OsString],
    progress: &Progress,
    stops: &mut Stops,
) -> Result<ExitCode, Failure> {
    let stop_requested = async {
        stops.next().await;
    };
    match until_ready(assembly, progress, arguments.timeout, stop_requested).await? {
        Outcome::Ready(_) => {}
        Outcome::Stop => {
            return Err(Failure::text(Kind::Interrupted, "stopped before the cluster was ready"));
        }
        Outcome::Degraded(failure) => return Err(failure),
        Outcome::QuorumLost(why) => return Err(Failure::text(Kind::NotInTime, why)),
        Outcome::Sealed(why) => return Err(Failure::text(Kind::Refused, why)),
    }
    progress.end();
    let known = assembly.prepared().known();
    let vaultyard_daemon::login::LoggedIn { login, .. } =
        vaultyard_daemon::login::log_in(&known).await?;
    let token = login.token.expose_text().unwrap_or_default();
    let mut command = Command::new(program);
    command.args(rest).envs(environment::variables(&known));
    // CI jobs read the token from these variables, and the cluster does not outlive the command. Nothing that the
    // command runs may reach another cluster by mistake.
    command.env("BAO_TOKEN", token).env("VAULT_TOKEN", token);
    command.env("VAULTYARD_STATE", known.state.paths().root());
    command.env("PATH", with_server_program(&assembly.prepared().program));
    let mut child = command.spawn().map_err(cannot("start", program))?;
    let status = tokio::select! {
        status = wait(&mut child, stops) => status?,
        failure = assembly.live() => {
            child.kill().await.map_err(cannot("kill", program))?;
            return Err(failure);
        }
    };
    Ok(exit_code(status))
}

/// Waits for the command and forwards stop signals to it, except Ctrl-C on a terminal, which it has already received.
/// A second signal kills it.
pub(super) async fn wait(child: &mut Child, stops: &mut Stops) -> Result<ExitStatus, Failure> {
    let mut asked = false;
    loop {
        let stop = tokio::select! {
            status = child.wait() => return status.map_err(cannot("wait for", "the command")),
            stop = stops.next() => stop,
        };
        let signal = match stop {
            _ if asked => Some(Signal::KILL),
            Stop::Interrupt if std::io::stdin().is_terminal() => None,
            Stop::Interrupt => Some(Signal::INT),
            Stop::Terminate => Some(Signal::TERM),
            Stop::Hangup => Some(Signal::HUP),
        };
        asked = true;
        let pid = child.id().and_then(|pid| i32::try_from(pid).ok()).and_then(Pid::from_raw);
        if let (Some(pid), Some(signal)) = (pid, signal) {
            // It may have just exited, in which case the next wait returns its status.
            kill_process(pid, signal).ok();
        }
    }
}

pub(super) fn exit_code(status: ExitStatus) -> ExitCode {
    let by_signal = || status.signal().map(|signal| BY_SIGNAL + signal);
    let code = status.code().or_else(by_signal).and_then(|code| u8::try_from(code).ok());
    ExitCode::from(code.unwrap_or(1))
}

/// Resolves the command's executable, so that a missing one is reported before a cluster is created.
pub(super) fn find(command: &OsStr, search_path: &OsStr) -> Result<PathBuf, Failure> {
    let named = Path::new(command);
    let mut candidates: Vec<PathBuf> = if named.components().count() > 1 {
        vec![named.to_owned()]
    } else {
        std::env::split_paths(search_path).map(|folder| folder.join(named)).collect()
    };
    candidates.retain(|path| is_executable(path));
    candidates.into_iter().next().ok_or_else(|| {
        Failure::text(Kind::BadInput, format!("cannot find the command {:?}", command.display()))
    })
}

pub(super) fn with_server_program(program: &Path) -> OsString {
    let path = system::search_path();
    let folders = program.parent().map(Path::to_owned).into_iter();
    let all = std::env::split_paths(&path).chain(folders);
    // PATH cannot contain a directory with a colon in its name. In that case it is left unchanged.
    std::env::join_paths(all).unwrap_or(path)
}
