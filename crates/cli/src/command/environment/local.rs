//! `vaultyard environment` on this machine

use std::path::Path;
use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::address::Address;
use vaultyard_daemon::state::{control, known};
use vaultyard_keys::take_over::Left;
use vaultyard_manifest::Target;
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::rehearsal;
use vaultyard_runtime::system::{SystemClock, SystemRandom, remove_folder};
use vaultyard_target_local::StateDirectory;

use super::{COPIED, leader, no_copy, no_leader};
use crate::arguments::{Common, Destroy, Environment, EnvironmentCommand};
use crate::command::up::detach;
use crate::command::{destroy, snapshot, wait};
use crate::output;

pub(crate) fn run(common: &Common, arguments: &Environment) -> Result<ExitCode, Failure> {
    let folder = local::state::folder(common.state.as_deref())?;
    match &arguments.command {
        EnvironmentCommand::Permit { .. } => {
            Err(Failure::text(Kind::BadInput, "a local cluster has no controllers"))
        }
        EnvironmentCommand::Copy { .. } if has_cluster(&folder) => Err(no_copy(folder.display())),
        EnvironmentCommand::Copy { original } if !has_cluster(original) => Ok(ExitCode::SUCCESS),
        EnvironmentCommand::Copy { original } => {
            wait(copy(common, &folder, arguments.file.as_deref(), original))?;
            output::data(COPIED)?;
            detach::run(common, detach::up(common, None))
        }
        EnvironmentCommand::Load { original } => wait(load(&folder, original)),
        EnvironmentCommand::Discard => wait(discard(common, &folder)),
    }
}

fn has_cluster(folder: &Path) -> bool {
    folder.join("state.json").exists()
}

async fn copy(
    common: &Common,
    folder: &Path,
    file: Option<&Path>,
    original: &Path,
) -> Result<(), Failure> {
    let progress = output::progress(common.quiet);
    let namespace = local::document::find(file, folder)?.cluster.namespace;
    let (known, custody) = local::keys::of_state(Some(original)).await?;
    let document = rehearsal::copy_of(&known.document, namespace.as_str(), Target::Local)?;
    let theirs = custody.load(&document.cluster.name).await?;
    let keys = Left {
        cluster: document.cluster.name.clone(),
        software: document.cluster.servers.software,
        threshold: theirs.header.threshold,
        shares: theirs.shares,
        root_token: Secret::new(Vec::new()),
    };
    let mut keys = keys.into_keys(&SystemRandom, SystemClock.now()).map_err(failed)?;
    keys.header.recovery = theirs.header.recovery;
    let leader = local::login::log_in(&known).await?;
    let archive = rehearsal::data(leader.client.with_token(&leader.login.token), &progress).await?;
    snapshot::import::create(document, (folder, Some(Address::Auto)), (archive, keys), &progress)
        .await
        .map(drop)
}

async fn load(folder: &Path, original: &Path) -> Result<ExitCode, Failure> {
    let status = control(Some(original))?.status().await.map_err(failed)?;
    let (copy, original) = (known(Some(folder))?, known(Some(original))?);
    if !copy.document.cluster.is_rehearsal() {
        return Err(no_copy(folder.display()));
    }
    let mut servers = original.layout.servers.iter().map(|it| &it.name);
    let leader = servers.find(|it| leader(&status) == Some(it.as_str())).ok_or_else(no_leader)?;
    let reads = rehearsal::reads(&original.state.paths().server(leader).audit())?;
    let at = local::login::log_in(&copy).await?;
    output::data(rehearsal::load(at.client.with_token(&at.login.token), reads).await?)?;
    Ok(ExitCode::SUCCESS)
}

async fn discard(common: &Common, folder: &Path) -> Result<ExitCode, Failure> {
    if has_cluster(folder) {
        let state = StateDirectory::open(folder).map_err(failed)?;
        if local::document::of_state(&state)?.is_some_and(|it| !it.cluster.is_rehearsal()) {
            return Err(no_copy(folder.display()));
        }
        let yes = Some(state.cluster().to_string());
        destroy::local::run(
            common,
            &Destroy { yes, volumes: true, keys: true, ignore_not_found: false },
        )
        .await?;
    }
    // Remove the link to the server binaries, and the directory if it is otherwise empty.
    if folder.join("binaries").is_symlink() {
        remove_folder(&folder.join("binaries"))?;
    }
    std::fs::remove_dir(folder).ok();
    Ok(ExitCode::SUCCESS)
}
