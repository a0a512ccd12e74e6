//! Requests tokens from Microsoft Entra ID
//! (<https://learn.microsoft.com/en-us/entra/identity-platform/v2-oauth2-client-creds-grant-flow>) and from the instance
//! metadata service
//! (<https://learn.microsoft.com/en-us/entra/identity/managed-identities-azure-resources/how-to-use-vm-token>).

use std::path::PathBuf;

use bytes::Bytes;
use http::{Request, header};
use percent_encoding::percent_encode;
use serde::Deserialize;
use vaultyard_http::{CAPACITY, Hidden, Reply, Transport, json};
use vaultyard_model::Secret;
use vaultyard_model::cluster::Web;
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

use super::Token;
use crate::text::{RESERVED, summary};

const JWT: &[u8] = b"urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// An application or a user-assigned identity that authenticates to Entra ID.
pub(super) struct Application {
    pub(super) transport: Transport,
    /// The tenant's token endpoint.
    pub(super) url: String,
    pub(super) client: String,
    pub(super) proof: Proof,
}

/// The credential of an [`Application`].
pub(super) enum Proof {
    Secret(Secret),
    /// A file with a federated token. The kubelet replaces it, so it is read on each use.
    TokenFile(PathBuf),
}

/// The identity of a virtual machine.
pub(super) struct ManagedIdentity {
    pub(super) transport: Transport,
    pub(super) host: Web,
    /// Selects one of several user-assigned identities.
    pub(super) client: Option<String>,
}

#[derive(Deserialize)]
struct TokenResponse {
    access_token: Hidden,
    expires_in: Seconds,
}

/// Entra ID sends a number, and the metadata service a string.
#[derive(Deserialize)]
#[serde(untagged)]
enum Seconds {
    Number(u64),
    Text(String),
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct TokenError {
    error_description: String,
}

impl Application {
    pub(super) async fn request(&self, resource: &str) -> Result<Token, KeyStorageError> {
        let text = |reason: &str| format!("cannot get an Azure token for {resource}: {reason}");
        let retryable = |reason: String| KeyStorageError::Retryable(text(&reason));
        let scope = format!("{resource}/.default");
        let mut fields: Vec<(&str, &[u8])> = vec![
            ("grant_type", b"client_credentials"),
            ("client_id", self.client.as_bytes()),
            ("scope", scope.as_bytes()),
        ];
        let assertion;
        let remedy = match &self.proof {
            Proof::Secret(secret) => {
                fields.push(("client_secret", secret.expose()));
                "check AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_CLIENT_SECRET"
            }
            Proof::TokenFile(path) => {
                let unread = |error| retryable(format!("cannot read {}: {error}", path.display()));
                assertion = Secret::new(tokio::fs::read(path).await.map_err(unread)?);
                fields.push(("client_assertion_type", JWT));
                fields.push(("client_assertion", assertion.expose().trim_ascii()));
                "the identity needs a federated credential for the issuer and subject of the token"
            }
        };
        let request = Request::post(&self.url)
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Bytes::from_owner(form(&fields)));
        let request = request.map_err(|error| KeyStorageError::Fatal(text(&error.to_string())))?;
        let response = self
            .transport
            .send(request, 0)
            .await
            .map_err(|it| it.to_string())
            .map_err(retryable)?;
        token(&response).map_err(|reason| match vaultyard_http::is_transient(response.status) {
            true => retryable(reason),
            false => KeyStorageError::Fatal(format!("{}; {remedy}", text(&reason))),
        })
    }
}

impl ManagedIdentity {
    pub(super) async fn request(&self, resource: &str) -> Result<Token, String> {
        let mut fields: Vec<(&str, &[u8])> =
            vec![("api-version", b"2018-02-01"), ("resource", resource.as_bytes())];
        fields.extend(self.client.as_ref().map(|client| ("client_id", client.as_bytes())));
        let url = format!("{}/metadata/identity/oauth2/token?{}", self.host, *form(&fields));
        let request = Request::get(url).header("metadata", "true").body(Bytes::new());
        token(
            &self
                .transport
                .send(request.map_err(|error| error.to_string())?, 0)
                .await
                .map_err(|it| it.to_string())?,
        )
    }
}

/// Encodes a form or a query.
fn form(fields: &[(&str, &[u8])]) -> Zeroizing<String> {
    let mut form = Zeroizing::new(String::with_capacity(CAPACITY));
    for (name, value) in fields {
        form.extend([name, "="]);
        form.extend(percent_encode(value, RESERVED));
        form.push('&');
    }
    form.pop();
    form
}

fn token(response: &Reply) -> Result<Token, String> {
    if response.status != 200 {
        let TokenError { error_description } = json(&response.body).unwrap_or_default();
        let text = format!("HTTP {}: {}", response.status, summary(&error_description));
        return Err(text.trim_end_matches(": ").to_owned());
    }
    let TokenResponse { access_token, expires_in } = json(&response.body)?;
    let seconds = match expires_in {
        Seconds::Number(seconds) => seconds,
        Seconds::Text(text) => text.parse().unwrap_or(0),
    };
    Token::new(&access_token.0, seconds)
}
