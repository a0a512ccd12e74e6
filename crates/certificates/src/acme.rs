//! Obtains certificates from an ACME server (RFC 8555), such as Let's Encrypt.
//!
//! An order is one pass from account to certificate. A [`Memory`] persists the account, past orders, and the challenge
//! responses that may still be in a zone. [`pace`] decides whether and when to order, without I/O.

mod account;
mod key;
mod order;
pub mod pace;
mod record;
mod renewal_info;
mod terms;
mod transport;

use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_model::cluster::KeyType;
use vaultyard_model::{DnsName, Secret, chain};
use zeroize::Zeroizing;

pub use self::key::key_type;
pub use self::record::{Outcome, Record};
pub use self::renewal_info::{NoSuggestion, Suggested};
use self::terms::Holder;
pub use self::terms::{Change, Terms};
use self::transport::Transport;
pub use account::external;

/// A client for one ACME server.
pub struct Acme {
    directory: String,
    holder: Holder,
    key_type: Option<KeyType>,
    profile: Option<String>,
    preferred_chain: Option<String>,
    external_account: Option<(String, Secret)>,
    transport: Transport,
}

/// The settings of an ACME client.
#[derive(Default)]
pub struct Client {
    /// The account's contact address.
    pub email: Option<String>,
    /// The certificate profile to request.
    pub profile: Option<String>,
    /// The common name of the preferred root, if the server offers several chains.
    pub preferred_chain: Option<String>,
    /// The type of the certificate's key, if it is specified.
    pub key_type: Option<KeyType>,
    /// The key id and key (base64url) for external account binding.
    pub external_account: Option<(String, Secret)>,
    /// CA certificates (PEM) to trust for the ACME server, in addition to the system's.
    pub authorities: Option<Vec<u8>>,
}

/// The certificate to order.
#[derive(Clone, Copy)]
pub struct CertificateOrder<'a> {
    /// The host names; the first is the main one.
    pub names: &'a [DnsName],
    /// The chain (PEM) of the certificate being replaced. A server that supports this exempts the order from its rate
    /// limits.
    pub replaces: Option<&'a str>,
    /// The time of the last request for a renewal.
    pub renewal: Option<Timestamp>,
}

/// Persistent storage for the ACME record, which is as sensitive as a private key.
#[async_trait]
pub trait Memory: Send + Sync {
    /// Returns the last saved record, or `None` if there is none.
    ///
    /// # Errors
    /// Fails if the record cannot be read.
    async fn load(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String>;

    /// Saves the record. It is durable when this returns.
    ///
    /// # Errors
    /// Fails if the record cannot be written.
    async fn save(&self, record: &[u8]) -> Result<(), String>;
}

/// The cause of a failed order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Failed {
    /// The ACME server did not respond, or responded incorrectly.
    Service,
    /// A rate limit was exceeded.
    RateLimited,
    /// Challenge validation failed.
    Proof,
    /// The server refuses to issue such a certificate.
    Refused,
    /// A local resource, such as a file or the DNS zone, could not be used.
    Own,
}

/// An error obtaining a certificate.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct AcmeError {
    /// The category of the failure.
    pub of: Failed,
    /// A description of the failure.
    pub why: String,
    /// The server's `Retry-After` delay.
    pub retry_after: Option<Duration>,
}

impl AcmeError {
    fn own(why: impl ToString) -> Self {
        Self { of: Failed::Own, why: why.to_string(), retry_after: None }
    }
}

impl Acme {
    /// Creates a client for the server with this directory URL.
    ///
    /// # Errors
    /// Returns [`AcmeError`] if TLS cannot be set up.
    pub fn new(directory: &str, client: Client) -> Result<Self, AcmeError> {
        let Client { email, profile, preferred_chain, key_type, external_account, authorities } =
            client;
        Ok(Self {
            directory: directory.to_owned(),
            holder: Holder { email, key_id: external_account.as_ref().map(|(id, _)| id.clone()) },
            key_type,
            profile,
            preferred_chain,
            external_account,
            transport: Transport::new(authorities.as_deref()).map_err(AcmeError::own)?,
        })
    }

    /// Returns the terms on which this client orders a certificate.
    pub fn terms(&self, names: &[DnsName], renewal: Option<Timestamp>) -> Terms {
        Terms {
            directory: self.directory.clone(),
            holder: self.holder.clone(),
            names: names.iter().map(ToString::to_string).collect(),
            key_type: self.key_type.map(|it| it.as_str().to_owned()),
            profile: self.profile.clone(),
            preferred_chain: self.preferred_chain.clone(),
            renewal,
        }
    }

    /// Classifies an `instant_acme` error.
    fn failed(&self, error: &instant_acme::Error) -> AcmeError {
        let retry_after = self.transport.asked_to_wait();
        let instant_acme::Error::Api(problem) = error else {
            let why = match error {
                instant_acme::Error::Json(error) => {
                    format!(
                        "{} does not respond like an ACME directory ({error}); check the URL",
                        self.directory
                    )
                }
                _ => chain(error),
            };
            return AcmeError { of: Failed::Service, why, retry_after };
        };
        let kind = problem.r#type.as_deref().unwrap_or_default();
        let kind = kind.strip_prefix("urn:ietf:params:acme:error:").unwrap_or(kind);
        let of = match kind {
            "rateLimited" => Failed::RateLimited,
            "unauthorized" | "dns" | "connection" | "incorrectResponse" | "tls" => Failed::Proof,
            "caa"
            | "rejectedIdentifier"
            | "unsupportedIdentifier"
            | "externalAccountRequired"
            | "userActionRequired"
            | "unsupportedContact"
            | "invalidContact"
            | "invalidProfile"
            | "badCSR" => Failed::Refused,
            _ => Failed::Service,
        };
        let why = problem.detail.clone().unwrap_or_else(|| kind.to_owned());
        let details = problem.subproblems.iter().filter_map(|it| it.detail.as_deref());
        let why = [why.as_str()].into_iter().chain(details).collect::<Vec<_>>().join("; ");
        let mut why = format!("{} returned: {why} ({kind})", self.directory);
        if kind == "badCSR" {
            why += "; if the CA requires another type of key, set spec.certificates.public.acme.keyType";
        }
        AcmeError { of, why, retry_after }
    }
}
