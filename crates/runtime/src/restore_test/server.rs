//! Restores a snapshot into an empty temporary server and unseals it.

use std::time::{Duration, Instant};

use vaultyard_keys::envelope::Keys;
use vaultyard_model::Secret;
use vaultyard_model::observed::State;
use vaultyard_model::port::server::{KeyKind, Server};
use vaultyard_vault::Client;

use super::{AdminLogin, PAUSE, no_keys};
use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, failed};
use crate::progress::Progress;
use crate::snapshots::{IN_PLACE, Pieces, until_forgotten};

/// The timeout for the server to reach each state.
const STATE: Duration = Duration::from_secs(60);

/// A newly started, empty server with the cluster's seal.
pub struct TemporaryServer<'a> {
    /// A client with the administrator's certificate.
    pub client: &'a Client,
    /// Generates root tokens, and logs in if the data does not trust that certificate.
    pub admin_login: AdminLogin,
    /// Whether the cluster has unseal keys or recovery keys.
    pub kind: KeyKind,
    /// Returns the last error in its log.
    pub last_error: Box<dyn Fn() -> Option<String> + Send + Sync>,
}

impl TemporaryServer<'_> {
    /// Initialises the server, restores the snapshot and unseals it. Returns the keys that match the data.
    pub async fn restore<'k>(
        &self,
        keys: &[&'k Keys],
        (pieces, reading): Pieces,
        progress: &Progress,
    ) -> Result<&'k Keys, Failure> {
        let first = &keys.first().ok_or_else(no_keys)?.header;
        progress.waiting("starting a temporary server");
        self.until(State::Uninitialised, STATE).await?;
        // A server keeps the share count from its initialisation even after a restore.
        let (shares, threshold) = (first.shares, first.threshold);
        let own = self.client.initialise(self.kind, shares, threshold).await.map_err(failed)?;
        if self.kind == KeyKind::Unseal {
            self.unseal(&own.shares, threshold).await?;
        }
        self.until(State::Active, STATE).await?;
        progress.done("the temporary server is running");
        progress.waiting("restoring the snapshot");
        let root = self.client.with_token(&own.root_token);
        root.restore_of_other_keys(pieces).await.map_err(failed)?;
        reading.await.map_err(failed)?;
        match self.kind {
            KeyKind::Unseal => self.until(State::Sealed, IN_PLACE).await?,
            // The server asks its seal for the new root key, and seals only if that fails (OpenBao,
            // `raftSnapshotRestoreCallback`).
            KeyKind::Recovery => tokio::select! {
                forgotten = until_forgotten(root) => forgotten?,
                Ok(()) = self.until(State::Sealed, IN_PLACE) => return Err(RuntimeError::OtherSeal.failed()),
            },
        }
        progress.done("the snapshot is restored");
        progress.waiting("testing the cluster's keys");
        let opened = self.one_of(keys, threshold).await?;
        self.until(State::Active, STATE).await?;
        progress.done("the cluster's keys match the restored data");
        Ok(opened)
    }

    /// Returns the first keys that unseal the server or generate a root token.
    async fn one_of<'k>(&self, keys: &[&'k Keys], threshold: u8) -> Result<&'k Keys, Failure> {
        let mut refused = None;
        for keys in keys {
            let tried = match self.kind {
                KeyKind::Unseal => {
                    self.client.reset_unseal().await.map_err(failed)?;
                    self.unseal(&keys.shares, threshold).await
                }
                KeyKind::Recovery => self.make_and_revoke_root(keys).await,
            };
            match tried {
                Ok(()) => return Ok(keys),
                Err(failure) => refused = refused.or(Some(failure)),
            }
        }
        Err(refused.unwrap_or_else(no_keys))
    }

    async fn unseal(&self, shares: &[Secret], threshold: u8) -> Result<(), Failure> {
        for share in shares.iter().take(usize::from(threshold)) {
            self.client.unseal(share, false).await.map_err(failed)?;
        }
        Ok(())
    }

    async fn make_and_revoke_root(&self, keys: &Keys) -> Result<(), Failure> {
        let made = self.admin_login.generate_root(self.client, keys).await?;
        made.revoke(self.client, &self.admin_login.record).await.map_err(failed)
    }

    async fn until(&self, wanted: State, within: Duration) -> Result<(), Failure> {
        let began = Instant::now();
        loop {
            let seen = self.client.health().await;
            if seen.as_ref().is_ok_and(|health| health.state == wanted) {
                return Ok(());
            }
            if began.elapsed() >= within {
                let seen =
                    seen.map_or_else(|error| error.to_string(), |it| format!("{:?}", it.state));
                let seen = match (self.last_error)() {
                    Some(error) => format!("{seen}; last error in its log: {error}"),
                    None => seen,
                };
                let wanted = format!("{wanted:?}");
                return Err(RuntimeError::ThrowAwayServer { wanted, within, seen }.failed());
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}
