//! Puts a snapshot into a temporary server, to see that it can be done; the same wherever that server stands.

pub mod logins;
mod server;

use std::time::{Duration, Instant};

use vaultyard_keys::access;
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::generate_root::{GeneratedRoot, Ways, generate_root};
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::access::Identity;
use vaultyard_model::mount::keeps_to_itself;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::server::CallError;
use vaultyard_model::{Cluster, Secret};
use vaultyard_vault::Client;

use crate::error::RuntimeError;
use crate::failure::{Failure, bad_input, failed, refused};
use crate::snapshots::IN_PLACE;
use crate::system::SystemClock;

pub use server::TemporaryServer;

/// The longest that a login may take.
pub const LOGIN: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(100);

/// Refuses an import into a cluster with auto-unseal: it comes with unseal keys.
pub fn refuse_a_seal(cluster: &Cluster) -> Result<(), Failure> {
    cluster.seal.as_ref().map_or(Ok(()), |_| Err(bad_input(RuntimeError::Sealed)))
}

/// Refuses where a copy of the cluster would reach what belongs to it: one that becomes active ends the
/// leases that have run out since the snapshot, wherever these were made. `token` is the administrator's at the
/// running cluster, and ends here.
pub async fn refuse_reaching_out(client: &Client, token: &Secret) -> Result<(), Failure> {
    let leader = client.with_token(token);
    let kinds = leader.revoke_after(leader.mount_kinds()).await;
    let mut kinds = kinds.map_err(failed)?.into_iter();
    match kinds.find(|kind| !keeps_to_itself(kind)) {
        None => Ok(()),
        Some(kind) => Err(refused(RuntimeError::ReachesOut(kind))),
    }
}

/// The way into a server with data from before another authority of certificates came, or the one before was lost: it believes
/// the earlier one.
pub struct WayIn {
    /// The server's unix socket, where it makes root tokens.
    pub socket: Client,
    /// Notes those.
    pub record: RootRecord,
    /// What is to be believed, PEM.
    pub client_authorities: String,
}

impl WayIn {
    /// A root token from these shares, noted in the record.
    pub async fn generate_root(
        &self,
        client: &Client,
        keys: &Keys,
    ) -> Result<GeneratedRoot, Failure> {
        let ways = Ways { socket: &self.socket, tls: client };
        generate_root(ways, keys, &self.record, SystemClock.now()).await.map_err(failed)
    }

    /// The administrator's token; where it takes one, by a root token from the shares that `opened` the server.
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

    /// The same in a cluster that was given the data just now, with whichever of `keys` open it.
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

/// Those of the snapshot's time, then others: it may have been taken while a rekey went on.
pub fn candidates(ring: &KeyRing, rekey: Option<u32>) -> Vec<&Keys> {
    let others = ring.newest_first().iter().filter(|keys| keys.header.rekey != rekey);
    ring.of_rekey(rekey).into_iter().chain(others).collect()
}

fn no_keys() -> Failure {
    failed(RuntimeError::NoKeys)
}
