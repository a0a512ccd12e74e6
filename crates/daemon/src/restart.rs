//! Checks before a handover that the new binary can take over, because the old one cannot return.

use std::fs::File;
use std::path::Path;

use tokio::process::Command;
use vaultyard_certificates::{Authority, Folder};
use vaultyard_model::ClusterName;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure, Kind, cannot, failed};
use vaultyard_runtime::system::{self, SystemClock, SystemRandom};

use crate::control::server;
use crate::state::LocalState;
use crate::{holds, keys, plugins, prepare, program, seal};

/// Has the binary that is now at this executable's path run [`check`], in the environment of this process.
pub(crate) async fn check_successor(local: &LocalState) -> Result<(), Failure> {
    let program = system::own_program_or_refuse()?;
    let unusable =
        |why: String| RuntimeError::ProgramDoesNotRun { program: program.clone(), why }.failed();
    let version = Command::new(&program)
        .arg("--version")
        .output()
        .await
        .map_err(|it| unusable(it.to_string()))?;
    if !version.status.success() {
        return Err(unusable(version.status.to_string()));
    }
    if !version.stdout.starts_with(b"vaultyard ") {
        return Err(unusable("`--version` does not print a version of Vaultyard".into()));
    }
    let mut command = Command::new(&program);
    command
        .args(["restart", "--check", "--target=local", "--state"])
        .arg(local.state.paths().root());
    let output = command.output().await.map_err(|it| unusable(it.to_string()))?;
    // An older binary rejects the flag, and prints nothing here.
    let Ok(refusal) = serde_json::from_slice::<vaultyard_api::Refusal>(&output.stdout) else {
        return Ok(());
    };
    let message = format!("cannot restart Vaultyard, which keeps running: {}", refusal.message);
    Err(vaultyard_api::Refusal { code: Kind::Refused as u8, message, ..refusal }.into())
}

/// Opens everything that a start needs, except the locks and sockets of the running process.
pub async fn check(directory: Option<&Path>) -> Result<(), Failure> {
    let (LocalState { state, document, layout }, _) = keys::open_from_state(directory).await?;
    let (cluster, paths) = (&document.cluster, state.paths());
    seal::refuse_unusable(cluster)?;
    program::look(cluster, &paths.binaries()).await?;
    plugins::check(cluster, &paths.binaries()).await?;
    prepare::refuse_change(&state, cluster, &layout)?;
    holds::read(paths)?;
    // Without its root, a start would create a CA that the running servers do not trust.
    let ca = paths.pki().join("ca");
    system::read_text(&ca.join("root.crt"))?;
    Authority::open(&mut Folder::new(ca), &cluster.name, &SystemRandom, SystemClock.now())
        .map_err(failed)?;
    vaultyard_durable::absent(File::options().append(true).open(paths.log()))
        .map(drop)
        .map_err(cannot("write", paths.log()))
}

/// Keeps the state directory between two attempts to start, so that no other `up` takes the servers for leftovers.
/// Returns when `down` asks this process to stop.
pub async fn until_stopped(directory: &Path, cluster: &ClusterName) {
    let Ok((state, _lock)) = crate::state::take(directory, cluster).await else {
        return std::future::pending().await;
    };
    match server::bind(&state.paths().control_socket()) {
        Ok(listener) => server::serve_until_told_to_stop(&listener).await,
        Err(_) => std::future::pending().await,
    }
}
