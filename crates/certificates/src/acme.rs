//! Obtains certificates from an ACME server (RFC 8555), such as Let's Encrypt.
//!
//! An order is one pass from account to certificate. A [`Memory`] persists the account, past orders, and the challenge
//! responses that may still be in a zone. [`pace`] decides whether and when to order, without I/O.

mod order;
pub mod pace;
mod record;
mod renewal_info;
mod transport;

use std::time::Duration;

use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use instant_acme::{Account, AccountCredentials, ExternalAccountKey, NewAccount};
use vaultyard_model::{DnsName, Secret, chain};
use zeroize::Zeroizing;

pub use self::record::{Outcome, Record};
pub use self::renewal_info::Suggested;
use self::transport::Transport;

/// A client for one ACME server.
pub struct Acme {
    directory: String,
    contact: Option<String>,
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
        let Client { email, profile, preferred_chain, external_account, authorities } = client;
        Ok(Self {
            directory: directory.to_owned(),
            contact: email.map(|email| format!("mailto:{email}")),
            profile,
            preferred_chain,
            external_account,
            transport: Transport::new(authorities.as_deref()).map_err(AcmeError::own)?,
        })
    }

    /// Returns the account. If there is none, creates it and saves it in the record.
    async fn account(
        &self,
        record: &mut Record,
        memory: &dyn Memory,
    ) -> Result<Account, AcmeError> {
        let http = || Box::new(self.transport.clone());
        if let Some(kept) = record.account_at(&self.directory) {
            let credentials: AccountCredentials =
                serde_json::from_str(kept).map_err(AcmeError::own)?;
            let account = Account::builder_with_http(http()).from_credentials(credentials).await;
            return account.map_err(|error| self.failed(&error));
        }
        let external = match &self.external_account {
            Some((id, key)) => Some(external(id, key)?),
            None => None,
        };
        let contact: Vec<&str> = self.contact.as_deref().into_iter().collect();
        let wanted = NewAccount {
            contact: &contact,
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let made = Account::builder_with_http(http())
            .create(&wanted, self.directory.clone(), external.as_ref())
            .await;
        let (account, credentials) = made.map_err(|error| self.failed(&error))?;
        let credentials = serde_json::to_string(&credentials).map_err(AcmeError::own)?;
        record.has_account_at(&self.directory, credentials);
        record.keep(memory).await?;
        Ok(account)
    }

    /// Classifies an `instant_acme` error.
    fn failed(&self, error: &instant_acme::Error) -> AcmeError {
        let retry_after = self.transport.asked_to_wait();
        let instant_acme::Error::Api(problem) = error else {
            return AcmeError { of: Failed::Service, why: chain(error), retry_after };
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
        AcmeError { of, why: format!("{} returned: {why} ({kind})", self.directory), retry_after }
    }
}

/// Parses the credentials of an external account binding.
///
/// # Errors
/// Fails if the key is not base64url.
pub fn external(id: &str, key: &Secret) -> Result<ExternalAccountKey, AcmeError> {
    let text = key.expose_text().unwrap_or_default();
    let text = text.trim_start_matches('\u{feff}').trim().trim_end_matches('=');
    let bytes = URL_SAFE_NO_PAD.decode(text).ok().filter(|it| !it.is_empty()).map(Zeroizing::new);
    let bytes =
        bytes.ok_or_else(|| AcmeError::own("the external account key is not valid base64url"))?;
    Ok(ExternalAccountKey::new(id.to_owned(), &bytes))
}
