//! Sets up auth methods on a server that has another cluster's data, using a root token generated from its keys.

use std::sync::Arc;
use std::time::{Duration, Instant};

use vaultyard_keys::access::{Access, Leader, Settings};
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::generate_root::{RootTokenClients, generate_root};
use vaultyard_model::port::clock::Clock;

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, failed};
use crate::faults;
use crate::system::SystemClock;

/// The timeout for the setup.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Sets up the auth methods and revokes the root token.
pub async fn make(
    leader: Leader<'_>,
    settings: Settings,
    mut keys: Keys,
    record: RootRecord,
) -> Result<(), Failure> {
    let server_clients = RootTokenClients { socket: leader.socket, tls: leader.administrator };
    let root = generate_root(server_clients, &keys, &record, SystemClock.now()).await;
    keys.root_token = root.map_err(failed)?.token;
    let mut access = Access::new(settings, Arc::new(keys), record, faults::hook());
    let began = Instant::now();
    loop {
        let round = access.reconcile(leader, SystemClock.now()).await;
        match round.held {
            _ if round.established.is_some() => return Ok(()),
            Some(why) if began.elapsed() > TIMEOUT => {
                return Err(RuntimeError::NoLogins(why.to_string()).failed());
            }
            _ => tokio::time::sleep(round.next).await,
        }
    }
}
