//! `vaultyard keys rewrap`

use std::process::ExitCode;

use vaultyard_daemon::keys::KeyStorage;
use vaultyard_daemon::login::{self, LoggedIn};
use vaultyard_daemon::state::LocalState;
use vaultyard_keys::rekey::rewrap;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::SystemClock;

use crate::output;
use crate::output::keys::rewrapped;

pub(super) async fn run(known: &LocalState, key_storage: &KeyStorage) -> Result<ExitCode, Failure> {
    let cluster = &known.document.cluster;
    let LoggedIn { login, client, .. } = login::log_in(known).await?;
    let ports = key_storage.ports(cluster, client.with_token(&login.token));
    let kept = ports.leader.revoke_after(rewrap(&ports, SystemClock.now())).await;
    kept.map_err(|error| failed(error).hint("it is safe to run the command again"))?;
    output::data(rewrapped(&cluster.keys.encryption.to_string()))?;
    Ok(ExitCode::SUCCESS)
}
