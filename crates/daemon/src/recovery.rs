//! Recovers a cluster from its keys and snapshots.
//!
//! While the cluster is stopped, a temporary server at the first server's address restores a snapshot. Its data then
//! moves to the first server's directory, and the other servers join on the next `up`. The move is the last step and is
//! atomic, so a recovery that is interrupted earlier starts over.

use std::fs::File;
use std::io::BufReader;

use vaultyard_api as api;
use vaultyard_durable as durable;
use vaultyard_keys::loss;
use vaultyard_keys::rekey::reinstate;
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::Signal;
use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::port::server::Server;
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::versions;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure, bad_input, cannot, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_runtime::snapshots::pieces;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_runtime::{repair, restore_test};
use vaultyard_snapshots::file::{Header, Unlocked};
use vaultyard_target_local::server_files;
use vaultyard_vault::Client;

use super::keys::{self, KeyStorage};
use super::prepare::{Prepared, Site, first};
use super::program::{self, Program};
use super::state::LocalState;
use super::throw_away::{temporary, with_server};
use super::{change, login, plugins, settings, snapshots};
use crate::address::Address;
use crate::error::DaemonError;

/// Returns whether the cluster's data is lost; see [`loss::is_lost`].
pub async fn is_lost(known: &LocalState, status: &api::Status) -> Result<bool, Failure> {
    let mut servers = Vec::new();
    for (server, client) in &login::clients(known)? {
        let state = client.health().await.ok().map(|health| health.state);
        let reported = status.servers.iter().find(|reported| reported.name == server.as_str());
        servers.push((state, reported.map(|reported| &reported.why[..]).unwrap_or_default()));
    }
    Ok(loss::is_lost(servers))
}

/// Records data loss until the next `up`, since it cannot be detected once the servers are stopped.
pub fn note_loss(known: &LocalState) -> Result<(), Failure> {
    let folder = known.state.paths().recovery();
    std::fs::create_dir_all(&folder).map_err(cannot("create", &folder))
}

/// Returns whether data loss is recorded.
pub fn loss_is_noted(known: &LocalState) -> bool {
    known.state.paths().recovery().exists()
}

/// What a restore does with the servers' current data.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum CurrentData {
    /// Move it to [`repair::COPY`], because it may have writes that no snapshot has.
    SetAside,
    /// Delete it.
    Discard,
}

/// Restores a snapshot into the first server. The cluster must be stopped.
pub async fn run(
    (known, key_storage): (&LocalState, &KeyStorage),
    ring: &KeyRing,
    (header, unlocked): (Header, Unlocked<BufReader<File>>),
    current: CurrentData,
    stops: &mut Stops,
    progress: &Progress,
) -> Result<(), Failure> {
    let paths = known.state.paths();
    let version = declared_after(known, &header)?;
    let folder = paths.recovery();
    system::remove_folder(&folder)?;
    let address = Some(Address::First(first(&known.layout)));
    let site = Site { address, ..Site::throw_away(&folder, paths.binaries())? };
    let candidates = restore_test::candidates(ring, header.rekey);
    let work = async |prepared: &Prepared, client: &Client| {
        let temporary = temporary(known, prepared, client, paths.root_tokens())?;
        let opened = temporary.restore(&candidates, pieces(unlocked), progress).await?;
        let token = temporary.admin_login.log_in(client, opened).await?;
        progress.done("logged in as the administrator");
        let ports = key_storage.ports(&known.document.cluster, client.with_token(&token));
        if header.rekey != ring.current().header.rekey {
            let kept = reinstate(&ports, ring, header.rekey, SystemClock.now()).await;
            kept.map_err(|error| RuntimeError::SharesNotKept(error).failed())?;
        }
        ports.leader.revoke_self().await.map_err(failed)?;
        Ok(prepared.state.paths().server(&prepared.layout.servers[0].name))
    };
    let (state_and_version, how) = ((known, version), Signal::Terminate);
    let restored = with_server(state_and_version, site, how, (stops, progress), work).await?;
    if current == CurrentData::SetAside {
        for server in &known.layout.servers {
            let data = paths.server(&server.name).data();
            repair::set_aside(&data).map_err(cannot("move", &data))?;
        }
    }
    let (first, others) = (&known.layout.servers[0], &known.layout.servers[1..]);
    // The others hold another cluster's data. Until the first server is the leader, they would form a majority that
    // rejects the keys, and `up` would fail.
    for other in others {
        server_files::remove_data(&paths.server(&other.name)).map_err(failed)?;
    }
    server_files::take_data(&restored, &paths.server(&first.name)).map_err(failed)?;
    std::fs::remove_dir_all(&folder).map_err(cannot("remove", &folder))
}

/// Checks everything that a rollback to the `old` document needs, while the cluster still serves.
pub async fn check_rollback(
    known: &LocalState,
    restore: &Restore,
    old: &Cluster,
    progress: &Progress,
) -> Result<(), Failure> {
    known.state.refuse_other(&old.name).map_err(failed)?;
    // The version is the one difference that the restore makes acceptable.
    let mut current = known.document.cluster.clone();
    current.servers.version = old.servers.version.clone();
    change::refuse_documents(&current, old, Vec::new())?;
    let (_, key_storage) = keys::open_from_state(Some(known.state.paths().root())).await?;
    progress.waiting(format!("verifying the snapshot {}", restore.snapshot_name()));
    snapshots::check(known, &key_storage, restore.snapshot_name()).await?;
    let (binaries, servers) = (known.state.paths().binaries(), &old.servers);
    let program = match program::look(old, &binaries).await? {
        Program::Here(program) => program,
        Program::Fetch => {
            program::fetch(servers.software, &servers.version, &binaries, progress).await?
        }
    };
    settings::refuse_unreadable(old, &program, known.state.paths().root()).await?;
    plugins::fetch(old, &binaries, progress).await
}

/// Declares the `old` document once [`run`] has restored its data.
pub fn declare_rollback(old: &LocalState, record: &VersionChange) -> Result<(), Failure> {
    // A server with a release record would start as the version that it ran last.
    for place in &old.layout.servers {
        let release = old.state.paths().server(&place.name).release();
        durable::remove(&release).map_err(cannot("remove", &release))?;
    }
    old.state.keep_document(&old.document.text).map_err(failed)?;
    old.state.keep_version_change(record).map_err(failed)
}

/// Returns the declared version, if it can read data from the snapshot's version.
fn declared_after(known: &LocalState, header: &Header) -> Result<Version, Failure> {
    let servers = &known.document.cluster.servers;
    let taken = Version::new(&header.version).map_err(bad_input)?;
    match versions::upgrade_path(servers.software, &taken, &servers.version) {
        Ok(_) => Ok(servers.version.clone()),
        Err(why) => {
            let declared = servers.version.clone();
            Err(DaemonError::SnapshotOfOtherVersion { taken, declared, refused: why }.refused())
        }
    }
}
