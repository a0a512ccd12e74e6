//! An authenticated client for one Azure service.

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_LENGTH, HeaderValue};
use http::{Method, Request};
use object_store::azure::{AzureAuthorizer, AzureCredential};
use object_store::client::HttpRequestBody;
use serde::Deserialize;
use vaultyard_http::{Reply, Transport, json};
use vaultyard_model::cluster::{AzureAccount, Web};
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

use crate::text::summary;
use crate::{Account, NoClient, Scope};

/// The kind of service, which determines how requests are authorised.
pub(crate) enum Api {
    /// Blob Storage of this account.
    Storage(AzureAccount),
    KeyVault,
    /// Azure DNS, through the Resource Manager.
    Dns,
}

/// A client for one service. It sends requests, and thus tokens, only to its own URL.
pub(crate) struct Service {
    api: Api,
    url: Web,
    account: Account,
    transport: Transport,
}

/// An API request.
#[derive(Clone, Default)]
pub(crate) struct Call<'a> {
    /// The action, for messages: `create az://container/blob`.
    pub(crate) act: &'a str,
    pub(crate) method: Method,
    /// The path and query, beginning with a slash.
    pub(crate) path: &'a str,
    pub(crate) headers: &'a [(&'static str, &'a str)],
    pub(crate) body: Bytes,
    /// The maximum size of the response in bytes, if it may exceed one mebibyte.
    pub(crate) large: usize,
}

/// The code and message of a failed call. Blob Storage sends XML with capitalised names, and the others JSON.
#[derive(Default, Deserialize)]
#[serde(default)]
struct ErrorDetail {
    #[serde(alias = "Code")]
    code: String,
    #[serde(alias = "Message")]
    message: String,
}

#[derive(Deserialize)]
struct ErrorEnvelope {
    error: ErrorDetail,
}

impl Service {
    pub(crate) fn new(api: Api, url: Web, account: Account) -> Result<Self, NoClient> {
        Ok(Self { transport: Transport::new(url.tls(), None)?, api, url, account })
    }

    fn name(&self) -> &'static str {
        match self.api {
            Api::Storage(_) => "Azure Blob Storage",
            Api::KeyVault => "Azure Key Vault",
            Api::Dns => "Azure DNS",
        }
    }

    fn scope(&self) -> Scope<'_> {
        match self.api {
            Api::Storage(_) => Scope::Storage,
            Api::KeyVault => Scope::KeyVault(&self.url),
            Api::Dns => Scope::ResourceManager(&self.url),
        }
    }

    /// Sends a request and reads the response, whatever its status.
    pub(crate) async fn ask(&self, call: Call<'_>) -> Result<Reply, KeyStorageError> {
        let response = self.send(&call).await?;
        if response.status != 401 {
            return Ok(response);
        }
        // A cached token can be revoked, or expire while the machine is suspended.
        self.account.discard(self.scope()).await;
        self.send(&call).await
    }

    async fn send(&self, call: &Call<'_>) -> Result<Reply, KeyStorageError> {
        let Call { act, method, path, headers, body, large } = call;
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        for (name, value) in *headers {
            request = request.header(*name, *value);
        }
        if !body.is_empty() || method == Method::PUT {
            // The length is part of a Shared Key signature.
            request = request.header(CONTENT_LENGTH, body.len());
        }
        let request = request.body(HttpRequestBody::empty());
        let mut request = request.map_err(|error| self.odd(act, &error.to_string()))?;
        self.authorise(act, &mut request).await?;
        let response = self
            .transport
            .send(request.map(|_| body.clone()), *large)
            .await
            .map_err(|it| it.to_string());
        response.map_err(|reason| KeyStorageError::Retryable(self.cannot(act, &reason)))
    }

    async fn authorise(
        &self,
        act: &str,
        request: &mut Request<HttpRequestBody>,
    ) -> Result<(), KeyStorageError> {
        if let Api::Storage(name) = &self.api {
            // The library also adds the date and the API version, which Blob Storage requires.
            let mut sign = |credential: &AzureCredential| {
                let signed = AzureAuthorizer::new(credential, name.as_str()).try_authorize(request);
                signed.map_err(|error| self.odd(act, &error.to_string()))
            };
            match self.account.storage_key(name) {
                Some(key) => return sign(key),
                // The real token replaces this one below, so that the library holds no copy of it.
                None => sign(&AzureCredential::BearerToken(String::new()))?,
            }
        }
        let token = self.account.token(self.scope()).await?;
        let value = Bytes::from_owner(Zeroizing::new([b"Bearer ", token.expose()].concat()));
        let value = HeaderValue::from_maybe_shared(value);
        let mut value = value.map_err(|error| self.odd(act, &error.to_string()))?;
        value.set_sensitive(true);
        request.headers_mut().insert(AUTHORIZATION, value);
        Ok(())
    }

    /// Converts a failed response into an error. `needs` states what the call requires.
    pub(crate) fn refused(&self, act: &str, response: &Reply, needs: &str) -> KeyStorageError {
        let ErrorDetail { code, message } = match self.api {
            Api::Storage(_) => quick_xml::de::from_reader(&**response.body).unwrap_or_default(),
            // Azure DNS omits the envelope from its own errors.
            _ => json::<ErrorEnvelope>(&response.body)
                .map(|it| it.error)
                .or_else(|_| json(&response.body))
                .unwrap_or_default(),
        };
        let status = format!("HTTP {}", response.status);
        let mut parts = vec![status.as_str(), &code, summary(&message)];
        parts.retain(|part| !part.is_empty());
        let text = self.cannot(act, &parts.join(": "));
        KeyStorageError::Fatal(match response.status {
            _ if vaultyard_http::is_transient(response.status) => {
                return KeyStorageError::Retryable(text);
            }
            401 | 403 if matches!(&self.api, Api::Storage(it) if self.account.storage_key(it).is_some()) =>
            {
                format!("{text}; correct AZURE_STORAGE_KEY, or unset it to use an identity")
            }
            401 => format!("{text}; the identity must be in the tenant and cloud of {}", self.url),
            _ => format!("{text}; {needs}"),
        })
    }

    /// Returns the error for a response that the real service would not send.
    pub(crate) fn odd(&self, act: &str, why: &str) -> KeyStorageError {
        let text = self.cannot(act, why);
        KeyStorageError::Fatal(format!("{text}; check that {} is the right endpoint", self.url))
    }

    pub(crate) fn cannot(&self, act: &str, why: &str) -> String {
        format!("{} cannot {act}: {why}", self.name())
    }
}
