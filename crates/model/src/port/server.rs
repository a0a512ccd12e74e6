//! The ports for the server API: unauthenticated calls to one server, and authenticated calls to the cluster.

use std::collections::BTreeMap;

use async_trait::async_trait;

use crate::observed::{Health, LeaderSeen, Peer, SealStatus};
use crate::{Secret, ServerName};

/// A failed API call, classified by what is known about its effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// No connection, or no TLS: nothing was sent.
    #[error("cannot be reached: {0}")]
    Unreachable(String),
    /// The request was sent but got no complete response, so it may or may not have taken effect.
    #[error("did not answer: {0}")]
    NoAnswer(String),
    /// The server returned an error response.
    #[error("answered {status}: {}", errors.join("; "))]
    Refused {
        /// The HTTP status.
        status: u16,
        /// The `errors` of the body.
        errors: Vec<String>,
    },
    /// The response could not be parsed.
    #[error("returned a malformed response: {0}")]
    Malformed(String),
}

/// The kind of a cluster's key shares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyKind {
    /// Unseal keys, which unseal a server.
    Unseal,
    /// Recovery keys, which generate root tokens. The seal unseals the servers.
    Recovery,
}

/// The one-time response of `PUT sys/init`.
pub struct InitialKeys {
    /// The shares, base64, in order.
    pub shares: Vec<Secret>,
    /// The first root token.
    pub root_token: Secret,
}

/// The unauthenticated API of one server.
#[async_trait]
pub trait Server: Send + Sync {
    /// Returns the server's health (`GET sys/health`).
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn health(&self) -> Result<Health, CallError>;

    /// Returns the seal status (`GET sys/seal-status`).
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn seal_status(&self) -> Result<SealStatus, CallError>;

    /// Returns the server's view of the leader (`GET sys/leader`).
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 503 while sealed.
    async fn leader(&self) -> Result<LeaderSeen, CallError>;

    /// Initialises the server (`PUT sys/init`). Any error leaves the outcome unknown, regardless of the status. `kind`
    /// must match the server's configuration, or the server rejects the call.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn initialise(
        &self,
        kind: KeyKind,
        shares: u8,
        threshold: u8,
    ) -> Result<InitialKeys, CallError>;

    /// Makes a server without data join the leader at this API URL, verifying the leader with this CA certificate
    /// (PEM). The server participates once it is unsealed.
    ///
    /// # Errors
    /// [`CallError`], including when the leader did not respond to the server.
    async fn join(&self, leader: &str, authority: &str) -> Result<(), CallError>;

    /// Discards the shares submitted so far.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn reset_unseal(&self) -> Result<SealStatus, CallError>;

    /// Submits one share.
    ///
    /// `migrate` must equal [`SealStatus::migration`], or the server rejects the call.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 on the last share when one of them was wrong.
    async fn unseal(&self, share: &Secret, migrate: bool) -> Result<SealStatus, CallError>;
}

/// The cluster's API, authenticated as Vaultyard.
#[async_trait]
pub trait Operator: Send + Sync {
    /// Returns the raft configuration reported by the leader.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn peers(&self) -> Result<Vec<Peer>, CallError>;

    /// Counts the voters in the raft configuration, which determines quorum. Includes nodes that are not servers of
    /// this cluster and so have no [`Peer`].
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn voters(&self) -> Result<usize, CallError> {
        Ok(self.peers().await?.iter().filter(|peer| peer.voter).count())
    }

    /// Reads the probe secret from the presumed leader. A deadlocked server yields `NoAnswer`; any response shows that
    /// it is alive.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn probe(&self, leader: &ServerName) -> Result<(), CallError>;

    /// Makes the leader commit a dummy write, to reveal which followers it reaches.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn advance(&self) -> Result<(), CallError>;

    /// Reads the secret at this path in Vaultyard's own mount from the leader, if it exists.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn read_own(&self, path: &str) -> Result<Option<BTreeMap<String, String>>, CallError>;

    /// Removes a server from the raft configuration.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    async fn remove_peer(&self, server: &ServerName) -> Result<(), CallError>;
}
