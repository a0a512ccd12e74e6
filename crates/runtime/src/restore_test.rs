//! Tests a snapshot by restoring it into a temporary server, on any target.

mod isolated;
pub mod logins;
mod server;

use std::time::{Duration, Instant};

use vaultyard_keys::access;
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::generate_root::{GeneratedRoot, RootTokenClients, generate_root};
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::access::Identity;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::server::CallError;
use vaultyard_model::{Cluster, Secret};
use vaultyard_vault::Client;

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, failed};
use crate::snapshots::IN_PLACE;
use crate::system::SystemClock;

pub use isolated::{IsolatedCopy, SnapshotAccess};
pub use server::TemporaryServer;

/// The login timeout.
pub const LOGIN: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(100);

/// Refuses an import into a cluster with auto-unseal: it comes with unseal keys.
pub fn refuse_a_seal(cluster: &Cluster) -> Result<(), Failure> {
    cluster.seal.as_ref().map_or(Ok(()), |_| Err(RuntimeError::Sealed.bad_input()))
}

/// Administrator access to a server whose data trusts an earlier CA that was since replaced or lost.
pub struct AdminLogin {
    /// The server's unix socket, for generating root tokens.
    pub socket: Client,
    /// The record of generated root tokens.
    pub record: RootRecord,
    /// The CAs to trust, as PEM.
    pub client_authorities: String,
}

impl AdminLogin {
    /// Generates and records a root token from these shares.
    pub async fn generate_root(
        &self,
        client: &Client,
        keys: &Keys,
    ) -> Result<GeneratedRoot, Failure> {
        let server_clients = RootTokenClients { socket: &self.socket, tls: client };
        generate_root(server_clients, keys, &self.record, SystemClock.now()).await.map_err(failed)
    }

    /// Logs in as the administrator. If that is denied, updates the trusted CAs with a root token from `opened`.
    pub async fn log_in(&self, client: &Client, opened: &Keys) -> Result<Secret, Failure> {
        let log_in = || client.log_in(Identity::Administrator.as_str(), LOGIN);
        match log_in().await {
            Ok(login) => return Ok(login.token),
            Err(CallError::Refused { status: 400..=403, .. }) => {}
            Err(error) => return Err(failed(error)),
        }
        let made = self.generate_root(client, opened).await?;
        let root = client.with_token(&made.token);
        let believed = access::believe(root, &self.client_authorities).await;
        made.revoke(client, &self.record).await.map_err(failed)?;
        believed.map_err(failed)?;
        Ok(log_in().await.map_err(failed)?.token)
    }

    /// Retries the login on a cluster that was just restored, with each of `keys`.
    pub async fn log_in_soon(&self, client: &Client, keys: &[&Keys]) -> Result<Secret, Failure> {
        let began = Instant::now();
        loop {
            let mut last = no_keys();
            for keys in keys {
                match self.log_in(client, keys).await {
                    Ok(token) => return Ok(token),
                    Err(failure) => last = failure,
                }
            }
            if began.elapsed() > IN_PLACE {
                return Err(last);
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Returns the keys of the snapshot's rekey first, then the others: it may have been taken during a rekey.
pub fn candidates(ring: &KeyRing, rekey: Option<u32>) -> Vec<&Keys> {
    let others = ring.newest_first().iter().filter(|keys| keys.header.rekey != rekey);
    ring.keys_for_rekey(rekey).into_iter().chain(others).collect()
}

fn no_keys() -> Failure {
    RuntimeError::NoKeys.failed()
}
