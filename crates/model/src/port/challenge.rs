//! The port for ACME challenges. It keeps certificate code independent of DNS and HTTP: that code specifies the
//! responses and waits until they are published.

use async_trait::async_trait;

use crate::DnsName;

/// The challenge response for one name (RFC 8555, section 8).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proof {
    /// The name to validate, without `*.` for a wildcard.
    pub host: DnsName,
    /// The challenge token, which is part of the HTTP-01 request path.
    pub token: String,
    /// The key authorization, which is the HTTP-01 response body.
    pub authorization: String,
    /// The value of the DNS-01 TXT record.
    pub digest: String,
}

/// An error from publishing or removing challenge responses.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ChallengeError {
    /// A retry may succeed.
    #[error("{0}")]
    Retryable(String),
    /// A retry will fail until an operator intervenes.
    #[error("{0}")]
    Fatal(String),
}

/// Publishes challenge responses.
#[async_trait]
pub trait Challenges: Send + Sync {
    /// Publishes the responses in addition to any existing ones. Returns once each is visible wherever the ACME server
    /// may query.
    ///
    /// # Errors
    /// [`ChallengeError`]. Some responses may have been published, so a caller that gives up must withdraw all.
    async fn present(&self, proofs: &[Proof]) -> Result<(), ChallengeError>;

    /// Removes the responses, ignoring any that are absent.
    ///
    /// # Errors
    /// [`ChallengeError`] if the responses cannot be removed.
    async fn withdraw(&self, proofs: &[Proof]) -> Result<(), ChallengeError>;
}
