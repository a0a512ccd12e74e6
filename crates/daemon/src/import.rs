//! Creates a cluster from another cluster's data.
//!
//! While the cluster is stopped, a temporary server at the first server's address restores the snapshot and is unsealed
//! with its keys. Its data then moves to the first server's directory, and the keys go into the store. On the next `up`
//! the other servers join, and auth methods are set up as in any new cluster.
//!
//! An import that is interrupted before the keys are stored starts over.

use std::fs::File;

use vaultyard_keys::envelope::{Header, Keys};
use vaultyard_keys::take_over::keep;
use vaultyard_model::port::host::Signal;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::key_store::Missing;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::snapshots::pieces_of_archive;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_local::server_files;
use vaultyard_vault::Client;

use super::keys;
use super::prepare::{Prepared, Site, first};
use super::throw_away::{temporary, with_server};
use crate::address::Address;

/// Imports the archive into the first server, and returns the header of the stored keys.
pub async fn run(
    prepared: &Prepared,
    archive: File,
    mut keys: Keys,
    stops: &mut Stops,
    progress: &Progress,
) -> Result<Header, Failure> {
    let known = prepared.known();
    let (paths, cluster) = (known.state.paths(), &known.document.cluster);
    let key_storage = keys::open(cluster, &known.state, Missing::Create).await?;
    let folder = paths.recovery();
    let address = Some(Address::First(first(&known.layout)));
    let site = Site { address, ..Site::throw_away(&folder, paths.binaries())? };
    let work = async |other: &Prepared, client: &Client| {
        let temporary = temporary(&known, other, client, other.state.paths().root_tokens())?;
        temporary.restore(&[&keys], pieces_of_archive(archive), progress).await?;
        // `up` sets up auth methods with this token and then revokes it, like any initial root token.
        let root = temporary.admin_login.generate_root(client, &keys).await?;
        let server = other.state.paths().server(&other.layout.servers[0].name);
        Ok((server, root.token))
    };
    let state_and_version = (&known, cluster.servers.version.clone());
    let (restored, root) =
        with_server(state_and_version, site, Signal::Terminate, (stops, progress), work).await?;
    keys.root_token = root;
    let server = paths.server(&known.layout.servers[0].name);
    server_files::take_data(&restored, &server).map_err(failed)?;
    let kept =
        keep(&cluster.name, keys, &*key_storage.store, &*key_storage.encryption, &SystemRandom);
    let header = kept.await.map_err(failed)?;
    std::fs::remove_dir_all(&folder).map_err(cannot("remove", &folder))?;
    Ok(header)
}
