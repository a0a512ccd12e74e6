//! The state that persists between ACME orders.

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use vaultyard_model::DnsName;
use vaultyard_model::port::challenge::Proof;
use zeroize::Zeroizing;

use super::{AcmeError, Failed, Memory};

/// The format version. Records with a higher one are rejected.
const FORMAT: u32 = 1;
/// How long orders are retained: the longest rate limit window.
const REMEMBERED: SignedDuration = SignedDuration::from_hours(168);

/// An ACME account and its order history.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Record {
    format: u32,
    directory: Option<String>,
    account: Option<String>,
    /// The error message of the last order.
    failure: Option<String>,
    /// The orders of the last week, oldest first.
    pub(super) orders: Vec<Past>,
    /// Challenge responses that may still be published.
    proofs: Vec<Left>,
}

/// A past order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Past {
    /// The time the order finished.
    pub at: Timestamp,
    /// The names, sorted.
    pub names: Vec<String>,
    /// Whether the order succeeded.
    pub outcome: Outcome,
}

/// The result of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Outcome {
    /// A certificate was issued.
    Issued,
    /// The order failed.
    Failed {
        /// The category of the failure.
        of: Failed,
        /// The earliest time for the next request.
        not_before: Option<Timestamp>,
    },
}

#[derive(Serialize, Deserialize)]
struct Left {
    host: String,
    token: String,
    authorization: String,
    digest: String,
}

impl Default for Record {
    fn default() -> Self {
        Self {
            format: FORMAT,
            directory: None,
            account: None,
            failure: None,
            orders: Vec::new(),
            proofs: Vec::new(),
        }
    }
}

impl Record {
    /// Loads the record.
    ///
    /// # Errors
    /// Returns [`AcmeError`] if it cannot be read, or a newer version wrote it.
    pub async fn load(memory: &dyn Memory) -> Result<Self, AcmeError> {
        let Some(bytes) = memory.load().await.map_err(AcmeError::own)? else {
            return Ok(Self::default());
        };
        let record: Self = serde_json::from_slice(&bytes)
            .map_err(|error| AcmeError::own(format!("invalid ACME account record: {error}")))?;
        if record.format > FORMAT {
            let what = "the ACME account record was written by a newer version of Vaultyard";
            return Err(AcmeError::own(what));
        }
        Ok(record)
    }

    /// Records that the last certificate for these names was never served, and delays the next order until `until`.
    ///
    /// # Errors
    /// Returns [`AcmeError`] if the record cannot be saved.
    pub async fn unseen(
        memory: &dyn Memory,
        names: &[DnsName],
        (now, until): (Timestamp, Timestamp),
        why: String,
    ) -> Result<(), AcmeError> {
        let mut record = Self::load(memory).await?;
        let outcome = Outcome::Failed { of: Failed::Refused, not_before: Some(until) };
        record.note(names, now, outcome);
        record.failed(Some(why));
        record.keep(memory).await
    }

    /// Returns the error message of the last order, or `None` if it succeeded.
    pub fn last_failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Returns whether the last order was refused, so that an operator must intervene.
    pub fn is_refused(&self) -> bool {
        let last = self.orders.last().map(|past| past.outcome);
        matches!(last, Some(Outcome::Failed { of: Failed::Refused, .. }))
    }

    pub(super) fn failed(&mut self, why: Option<String>) {
        self.failure = why;
    }

    pub(super) async fn keep(&self, memory: &dyn Memory) -> Result<(), AcmeError> {
        let bytes = serde_json::to_vec(self).map(Zeroizing::new).map_err(AcmeError::own)?;
        memory.save(&bytes).await.map_err(AcmeError::own)
    }

    pub(super) fn account_at(&self, directory: &str) -> Option<&str> {
        self.account.as_deref().filter(|_| self.directory.as_deref() == Some(directory))
    }

    /// Sets the account. Changing the directory discards the order history.
    pub(super) fn has_account_at(&mut self, directory: &str, account: String) {
        if self.directory.as_deref() != Some(directory) {
            self.orders.clear();
        }
        (self.directory, self.account) = (Some(directory.to_owned()), Some(account));
    }

    /// Discards an account that the server does not recognize.
    pub(super) fn lost_account(&mut self) {
        self.account = None;
    }

    pub(super) fn note(&mut self, names: &[DnsName], at: Timestamp, outcome: Outcome) {
        let mut names: Vec<_> = names.iter().map(ToString::to_string).collect();
        names.sort();
        self.orders.retain(|past| at.duration_since(past.at) < REMEMBERED);
        self.orders.push(Past { at, names, outcome });
    }

    pub(super) fn proofs(&self) -> Vec<Proof> {
        let proof = |left: &Left| {
            Some(Proof {
                host: DnsName::new(&left.host).ok()?,
                token: left.token.clone(),
                authorization: left.authorization.clone(),
                digest: left.digest.clone(),
            })
        };
        self.proofs.iter().filter_map(proof).collect()
    }

    pub(super) fn leaves(&mut self, proofs: &[Proof]) {
        let left = |proof: &Proof| Left {
            host: proof.host.to_string(),
            token: proof.token.clone(),
            authorization: proof.authorization.clone(),
            digest: proof.digest.clone(),
        };
        self.proofs = proofs.iter().map(left).collect();
    }
}
