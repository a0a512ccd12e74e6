//! `vaultyard keys generate-root`: recovers access when no auth method works.

use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::keys::KeyStorage;
use vaultyard_daemon::state::LocalState;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::generate_root::{RootTokenClients, generate_root};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::system::SystemClock;
use vaultyard_vault::Client;

use crate::arguments::Common;
use crate::output::root_token::{ask, leader, leaderless, show};

pub(super) async fn run(
    common: &Common,
    known: &LocalState,
    key_storage: &KeyStorage,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let status = local::state::control(common.state.as_deref())?.status().await.map_err(failed)?;
    ask(&known.document.cluster, yes)?;
    let name = leader(&status)?;
    let paths = known.state.paths();
    let root = paths.pki().join("ca/root.crt");
    let root = std::fs::read_to_string(&root).map_err(cannot("read", &root))?;
    // Connect anonymously, because the auth methods may be what is broken.
    let trust = identities::anonymous(&root)?;
    let software = known.document.cluster.servers.software;
    let clients = identities::clients(&known.layout.sites(), software, &trust)?;
    let (server, tls) =
        clients.iter().find(|(server, _)| server.as_str() == name).ok_or_else(leaderless)?;
    let socket = Client::unix(paths.server(server).admin_socket());
    let record = RootRecord::new(paths.root_tokens());
    let keys = key_storage.load(&known.document.cluster.name).await?;
    let made =
        generate_root(RootTokenClients { socket: &socket, tls }, &keys, &record, SystemClock.now());
    let made = made.await.map_err(failed)?;
    let shown = show(common, &made.accessor, made.token.expose_text().unwrap_or_default());
    if shown.is_err() {
        made.revoke(tls, &record).await.map_err(failed)?;
    }
    shown
}
