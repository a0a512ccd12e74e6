//! The operations on a cluster's unseal keys.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_api::Phase;
use vaultyard_api::keys::{KeyProblem, LastUnsealed, VerifiedKeys};
use vaultyard_api::operation::{NewShares, Rewrapped};
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::initialise::reason::KEYS_REFUSED;
use vaultyard_keys::rekey::Wanted;
use vaultyard_keys::verify::Verified;
use vaultyard_model::Cluster;
use vaultyard_model::port::key_storage::KeyStore;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

use crate::{Admin, Result};

/// Receives the accessor and the value of a root token.
pub type ShowToken<'a> = &'a dyn Fn(&str, &str) -> Result<()>;

/// The stored keys of a cluster.
#[async_trait(?Send)]
pub trait KeyAdmin {
    /// Checks the stored keys. With `restore`, also unseals the newest snapshot with them.
    async fn verify_keys(&self, restore: bool, progress: &Progress) -> Result<VerifiedKeys>;

    /// Loads and decrypts the current keys.
    async fn load_keys(&self) -> Result<Keys>;

    /// Returns the key store, and the one that the document in `file` specifies.
    async fn key_stores(&self, file: &Path) -> Result<[Arc<dyn KeyStore>; 2]>;

    /// Fails unless the shares may be replaced now. Lets a caller fail before it prompts.
    async fn check_rekey(&self) -> Result<()>;

    /// Generates and stores new shares.
    async fn rekey(&self, split: Wanted, progress: &Progress) -> Result<NewShares>;

    /// Stores the shares again with the document's encryption.
    async fn rewrap(&self, progress: &Progress) -> Result<Rewrapped>;

    /// Returns the cluster whose stores [`adopt_stores`](Self::adopt_stores) would take. On one machine it need not exist.
    async fn plan_adoption(&self, file: Option<&Path>) -> Result<Cluster>;

    /// Makes the cluster the owner of its stores, and returns a report.
    async fn adopt_stores(&self, cluster: &Cluster) -> Result<String>;

    /// Restores Vaultyard's auth method with the stored keys.
    async fn repair_login(&self) -> Result<()>;

    /// Generates a root token, and passes its accessor and value to `show`.
    async fn generate_root(&self, show: ShowToken<'_>) -> Result<()>;
}

/// Adds the running cluster's own check, which compares the keys with its data.
pub(crate) async fn with_live_check(
    cluster: &dyn Admin,
    verified: Verified,
    problem: Option<KeyProblem>,
) -> VerifiedKeys {
    let Verified { header, store, key_storage, last_unsealed, faults } = verified;
    let live = problem.map(|it| it.reason);
    let status = cluster.status().await.ok().filter(|it| it.phase != Phase::Unknown);
    let compared_with_data = status.as_ref().is_some_and(|it| it.leader().is_some());
    let mut servers = status.iter().flat_map(|it| &it.servers).filter(|_| !compared_with_data);
    let refusing = servers.find(|it| it.why.iter().any(|it| it.contains(KEYS_REFUSED)));
    let live = live.or(refusing.map(|it| {
        format!(
            "{} refused the stored keys at its last attempt; it retries after they change",
            it.name
        )
    }));
    VerifiedKeys {
        compared_with_data,
        attempt: header.generation.attempt,
        intent: header.generation.intent.to_string(),
        created: header.created.to_string(),
        shares: header.shares,
        threshold: header.threshold,
        recovery: header.recovery,
        rekey: header.rekey,
        store,
        encryption: key_storage.location,
        key_beside_data: key_storage.key_beside_data,
        last_unsealed: last_unsealed
            .map(|(server, at)| LastUnsealed { server, at: at.to_string() }),
        faults: faults.iter().map(ToString::to_string).chain(live).collect(),
        proven_by: None,
    }
}

pub(crate) fn leaderless() -> Failure {
    Failure::text(Kind::Failed, "the cluster has no leader")
        .hint("run `vaultyard why` to see what each server is waiting for")
}
