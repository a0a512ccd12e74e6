//! Restores Vaultyard's own auth methods in a local cluster.

use std::sync::Arc;

use vaultyard_keys::access::Access;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_model::access::Identity;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::faults;
use vaultyard_runtime::reconcilers::access::{self, ServerClients};
use vaultyard_runtime::system::SystemClock;
use vaultyard_vault::Client;

use crate::error::DaemonError;
use crate::keys::KeyStorage;
use crate::login;
use crate::state::LocalState;

/// Restores the auth methods on the leader, using the stored keys.
pub async fn logins(known: &LocalState, key_storage: &KeyStorage) -> Result<(), Failure> {
    let (cluster, paths) = (&known.document.cluster, known.state.paths());
    let (server, administrator) = login::leader(known).await?;
    let vaultyard = login::clients_of(known, Identity::Vaultyard)?.remove(&server);
    let server_clients = ServerClients {
        vaultyard: vaultyard.ok_or_else(|| DaemonError::NoClient(server.clone()).failed())?,
        administrator,
        socket: Client::unix(paths.server(&server).admin_socket()),
    };
    let authorities = login::client_authorities(known)?;
    let settings = access::settings(cluster, known.document.built_in, &authorities);
    let keys = Arc::new(key_storage.load(&cluster.name).await?);
    let access = Access::new(settings, keys, RootRecord::new(paths.root_tokens()), faults::hook());
    access.repair(server_clients.leader(), SystemClock.now()).await.map_err(failed)
}
