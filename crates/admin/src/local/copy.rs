//! Creates and deletes the rehearsal copy of a local cluster.

use std::time::Duration;

use vaultyard_daemon::address::Address;
use vaultyard_daemon::{document, keys, login};
use vaultyard_keys::take_over::Left;
use vaultyard_manifest::Target;
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rehearsal;
use vaultyard_runtime::system::{SystemClock, SystemRandom, remove_folder};
use vaultyard_target_local::StateDirectory;
use vaultyard_vault::verification::replay::Replayed;

use super::{Local, destroy, has_cluster};
use crate::location::{no_leader, not_a_copy, other_target};
use crate::wait::until_leader;
use crate::{Caller, ClusterAdmin, Location};

/// How long a copy may take to become ready.
const START_TIMEOUT: Duration = Duration::from_secs(300);

fn local_at(location: &Location) -> Result<Local, Failure> {
    let Location::Local(state) = location else { return Err(other_target()) };
    Ok(Local::new(state.clone(), Caller::User))
}

pub(super) async fn copy(
    local: &Local,
    original: &Location,
    wanted: &Document,
    progress: &Progress,
) -> Result<bool, Failure> {
    let (directory, original) = (local.directory()?, local_at(original)?.directory()?);
    if has_cluster(&directory) {
        return Err(not_a_copy(directory.display()));
    }
    if !has_cluster(&original) {
        return Ok(false);
    }
    let (known, key_storage) = keys::open_from_state(Some(&original)).await?;
    let document =
        rehearsal::copy_of(&known.document, wanted.cluster.namespace.as_str(), Target::Local)?;
    let theirs = key_storage.load(&document.cluster.name).await?;
    let keys = Left {
        cluster: document.cluster.name.clone(),
        software: document.cluster.servers.software,
        threshold: theirs.header.threshold,
        shares: theirs.shares,
        root_token: Secret::new(Vec::new()),
    };
    let mut keys = keys.into_keys(&SystemRandom, SystemClock.now()).map_err(failed)?;
    keys.header.recovery = theirs.header.recovery;
    let leader = login::log_in(&known).await?;
    let archive = rehearsal::data(leader.client.with_token(&leader.login.token), progress).await?;
    local.import(document.clone(), Some(Address::Auto), (archive, keys), progress).await?;
    local.start(&document, START_TIMEOUT, progress).await.map(|()| true)
}

pub(super) async fn recorded_reads(
    local: &Local,
    original: &Location,
) -> Result<Vec<Replayed>, Failure> {
    let original = local_at(original)?;
    let leader = until_leader(async || original.status().await).await?;
    let (copy, original) = (local.known()?, original.known()?);
    if !copy.document.cluster.is_rehearsal() {
        return Err(not_a_copy(local.directory()?.display()));
    }
    let mut servers = original.layout.servers.iter().map(|it| &it.name);
    let leader = servers.find(|it| it.as_str() == leader).ok_or_else(no_leader)?;
    let reads = rehearsal::reads(&original.state.paths().server(leader).audit())?;
    let at = login::log_in(&copy).await?;
    rehearsal::load(at.client.with_token(&at.login.token), reads).await
}

pub(super) async fn discard(local: &Local, progress: &Progress) -> Result<(), Failure> {
    let folder = &local.directory()?;
    if has_cluster(folder) {
        let state = StateDirectory::open(folder).map_err(failed)?;
        if document::from_state(&state)?.is_some_and(|it| !it.cluster.is_rehearsal()) {
            return Err(not_a_copy(folder.display()));
        }
        destroy::destroy(local, progress).await?;
    }
    // Remove the link to the server binaries, and the directory if it is otherwise empty.
    if folder.join("binaries").is_symlink() {
        remove_folder(&folder.join("binaries"))?;
    }
    std::fs::remove_dir(folder).ok();
    Ok(())
}
