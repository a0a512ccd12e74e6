//! The state that persists between ACME orders.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use vaultyard_model::DnsName;
use vaultyard_model::port::challenge::Proof;
use zeroize::Zeroizing;

use super::terms::Holder;
use super::{AcmeError, Failed, Memory, Terms};
use crate::inspect::{Certificate, San};

/// The format version. Records with a higher one are rejected.
const FORMAT: u32 = 1;
/// How long orders are retained: the longest rate limit window.
const REMEMBERED: SignedDuration = SignedDuration::from_hours(168);
/// The number of orders beyond which the oldest failures are dropped, because the record must fit into a Secret.
const MOST_ORDERS: usize = 64;

/// The ACME accounts, their order history, and the origin of the stored certificate.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Record {
    format: u32,
    /// The directory and the credentials of the newest account. Older versions read and write only this account.
    directory: Option<String>,
    account: Option<String>,
    /// The accounts, by directory.
    #[serde(default)]
    accounts: BTreeMap<String, StoredAccount>,
    /// The error message of the last order, as older versions wrote it.
    #[serde(skip_serializing)]
    failure: Option<String>,
    /// The orders of the last week, oldest first.
    pub(super) orders: Vec<Past>,
    /// Challenge responses that may still be published.
    proofs: Vec<Left>,
    /// The terms on which the current certificate and its predecessor were ordered, by fingerprint.
    #[serde(default)]
    origins: BTreeMap<String, Terms>,
}

/// An account at one ACME server.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct StoredAccount {
    pub(super) credentials: String,
    /// Its settings, which older versions did not record.
    pub(super) holder: Option<Holder>,
}

/// A past order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Past {
    /// The time the order finished.
    pub at: Timestamp,
    /// The ACME server.
    pub directory: Option<String>,
    /// The host names.
    pub names: BTreeSet<String>,
    /// All terms, which older versions did not record.
    pub terms: Option<Terms>,
    /// Whether the order succeeded.
    pub outcome: Outcome,
    /// The error message.
    pub failure: Option<String>,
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

impl Record {
    /// Loads the record.
    ///
    /// # Errors
    /// Returns [`AcmeError`] if it cannot be read, or a newer version wrote it.
    pub async fn load(memory: &dyn Memory) -> Result<Self, AcmeError> {
        let Some(bytes) = memory.load().await.map_err(AcmeError::own)? else {
            return Ok(Self { format: FORMAT, ..Self::default() });
        };
        let mut record: Self = serde_json::from_slice(&bytes)
            .map_err(|error| AcmeError::own(format!("invalid ACME account record: {error}")))?;
        if record.format > FORMAT {
            let what = "the ACME account record was written by a newer version of Vaultyard";
            return Err(AcmeError::own(what));
        }
        record.migrate();
        Ok(record)
    }

    /// Completes a record from a version that knew only one ACME server.
    fn migrate(&mut self) {
        if let Some((directory, credentials)) = self.directory.clone().zip(self.account.clone()) {
            self.accounts.entry(directory).or_insert(StoredAccount { credentials, holder: None });
        }
        for past in self.orders.iter_mut().filter(|past| past.directory.is_none()) {
            past.directory.clone_from(&self.directory);
        }
        if let Some((last, failure)) = self.orders.last_mut().zip(self.failure.take()) {
            last.failure = Some(failure);
        }
    }

    /// Returns the terms on which a certificate was ordered.
    ///
    /// They are unknown if an older version or another ACME client ordered it. It is then adopted on the `current`
    /// terms, except where the record or the certificate contradicts them, so that only a later change replaces it.
    ///
    /// # Errors
    /// Returns [`AcmeError`] if the record cannot be read or saved.
    pub async fn origin(
        memory: &dyn Memory,
        certificate: &Certificate,
        current: &Terms,
    ) -> Result<Terms, AcmeError> {
        let mut record = Self::load(memory).await?;
        if let Some(terms) = record.origins.get(&certificate.fingerprint) {
            return Ok(terms.clone());
        }
        let mut terms = Terms { renewal: None, ..current.clone() };
        terms.names.retain(|name| certificate.sans.contains(&San::Dns(name.clone())));
        if let Some(directory) = record.directory.as_ref().filter(|_| record.origins.is_empty()) {
            terms.directory.clone_from(directory);
        }
        if let Some(account) = record.accounts.get_mut(&current.directory) {
            account.holder.get_or_insert_with(|| current.holder.clone());
        }
        record.origins.insert(certificate.fingerprint.clone(), terms.clone());
        record.keep(memory).await?;
        Ok(terms)
    }

    /// Records the terms of a new certificate before it is stored. Those of the `previous` one are retained, because
    /// it stays in use if the new one cannot be stored or served.
    ///
    /// # Errors
    /// Returns [`AcmeError`] if the record cannot be read or saved.
    pub async fn set_origin(
        memory: &dyn Memory,
        certificate: &Certificate,
        terms: &Terms,
        previous: Option<&Certificate>,
    ) -> Result<(), AcmeError> {
        let mut record = Self::load(memory).await?;
        record.origins.retain(|known, _| previous.is_some_and(|it| it.fingerprint == *known));
        record.origins.insert(certificate.fingerprint.clone(), terms.clone());
        record.keep(memory).await
    }

    /// Records that the last certificate on these terms was never served, and delays the next order until `until`.
    ///
    /// # Errors
    /// Returns [`AcmeError`] if the record cannot be saved.
    pub async fn unseen(
        memory: &dyn Memory,
        terms: &Terms,
        (now, until): (Timestamp, Timestamp),
        why: String,
    ) -> Result<(), AcmeError> {
        let mut record = Self::load(memory).await?;
        let outcome = Outcome::Failed { of: Failed::Refused, not_before: Some(until) };
        record.note(terms, now, outcome, Some(why));
        record.keep(memory).await
    }

    pub(super) async fn keep(&self, memory: &dyn Memory) -> Result<(), AcmeError> {
        let bytes = serde_json::to_vec(self).map(Zeroizing::new).map_err(AcmeError::own)?;
        memory.save(&bytes).await.map_err(AcmeError::own)
    }

    pub(super) fn account_at(&self, directory: &str) -> Option<&StoredAccount> {
        self.accounts.get(directory)
    }

    pub(super) fn set_account(&mut self, directory: &str, credentials: String, holder: Holder) {
        (self.directory, self.account) = (Some(directory.to_owned()), Some(credentials.clone()));
        let account = StoredAccount { credentials, holder: Some(holder) };
        self.accounts.insert(directory.to_owned(), account);
    }

    /// Discards an account that the server does not recognize.
    pub(super) fn lost_account(&mut self, directory: &str) {
        self.accounts.remove(directory);
        self.account.take_if(|_| self.directory.as_deref() == Some(directory));
    }

    pub(super) fn note(
        &mut self,
        terms: &Terms,
        at: Timestamp,
        outcome: Outcome,
        failure: Option<String>,
    ) {
        self.orders.retain(|past| at.duration_since(past.at) < REMEMBERED);
        if self.orders.len() >= MOST_ORDERS {
            let oldest_failure = self.orders.iter().position(|it| it.outcome != Outcome::Issued);
            self.orders.remove(oldest_failure.unwrap_or(0));
        }
        let (directory, names) = (Some(terms.directory.clone()), terms.names.clone());
        self.orders.push(Past {
            at,
            directory,
            names,
            terms: Some(terms.clone()),
            outcome,
            failure,
        });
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
