//! Azure credentials, and a cache of their tokens. `object_store` requests tokens only for Blob Storage, so they are
//! requested here.

mod cli;
mod endpoints;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use object_store::azure::{AzureAccessKey, AzureCredential};
use tokio::sync::Mutex;
use vaultyard_http::Transport;
use vaultyard_model::Secret;
use vaultyard_model::cluster::{AzureAccount, AzurePart, Web};
use vaultyard_model::port::key_storage::KeyStorageError;

use self::endpoints::{Application, ManagedIdentity, Proof};
use crate::Scope;

const AUTHORITY: &str = "https://login.microsoftonline.com";
const METADATA: &str = "http://169.254.169.254";
/// How long before its expiry a token is replaced.
const MARGIN: Duration = Duration::from_secs(300);

/// An Azure identity. Its clones share their tokens.
#[derive(Clone)]
pub struct Account(Arc<Credentials>);

struct Credentials {
    source: TokenSource,
    /// The access key of a storage account, and the account's name if that is specified.
    storage_key: Option<(AzureCredential, Option<String>)>,
    /// The tokens by resource. The lock is held during a request, so that concurrent calls share its result.
    tokens: Mutex<BTreeMap<String, Token>>,
}

enum TokenSource {
    Application(Application),
    /// The machine's managed identity, or else the user of the Azure CLI.
    Machine(ManagedIdentity),
}

struct Token {
    value: Secret,
    expires: Instant,
}

/// An error loading Azure credentials.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the Azure credentials: {0}")]
pub struct NoAccount(String);

impl Account {
    /// Selects credentials by the environment variables that `variable` returns, in the order of Azure's SDKs: a client
    /// secret, workload identity, the managed identity, the Azure CLI. For Blob Storage, `AZURE_STORAGE_KEY` comes first.
    ///
    /// # Errors
    /// [`NoAccount`] if the variables are incomplete or invalid. Missing credentials are detected by the first call.
    pub fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Result<Self, NoAccount> {
        let variable = |name: &str| variable(name).filter(|value| !value.is_empty());
        let storage_key = variable("AZURE_STORAGE_KEY").map(|key| {
            // The library's error quotes a character of the key.
            let key = AzureAccessKey::try_new(&key)
                .map_err(|_| invalid("AZURE_STORAGE_KEY", "base64"))?;
            Ok((AzureCredential::AccessKey(key), variable("AZURE_STORAGE_ACCOUNT")))
        });
        let (source, storage_key) = (source(&variable)?, storage_key.transpose()?);
        Ok(Self(Arc::new(Credentials { source, storage_key, tokens: Mutex::default() })))
    }

    /// Returns a token for the scope, from the cache if possible.
    ///
    /// # Errors
    /// [`KeyStorageError`] if no token is issued.
    pub async fn token(&self, scope: Scope<'_>) -> Result<Secret, KeyStorageError> {
        let resource = scope.resource();
        let mut tokens = self.0.tokens.lock().await;
        let valid_for = |margin| {
            let token = tokens.get(&resource).filter(|it| it.expires > Instant::now() + margin);
            token.map(|token| token.value.duplicate())
        };
        if let Some(value) = valid_for(MARGIN) {
            return Ok(value);
        }
        match self.0.source.request(&resource).await {
            Ok(token) => {
                let value = token.value.duplicate();
                tokens.insert(resource, token);
                Ok(value)
            }
            Err(error) => valid_for(Duration::ZERO).ok_or(error),
        }
    }

    /// Removes a token that a service has rejected from the cache.
    pub(crate) async fn discard(&self, scope: Scope<'_>) {
        self.0.tokens.lock().await.remove(&scope.resource());
    }

    /// Returns the access key for this storage account, if there is one.
    pub(crate) fn storage_key(&self, account: &AzureAccount) -> Option<&AzureCredential> {
        let (key, owner) = self.0.storage_key.as_ref()?;
        owner.as_ref().is_none_or(|owner| owner == account.as_str()).then_some(key)
    }
}

fn source(variable: &dyn Fn(&str) -> Option<String>) -> Result<TokenSource, NoAccount> {
    let transport = |tls| Transport::new(tls, None).map_err(|error| NoAccount(error.to_string()));
    let client = variable("AZURE_CLIENT_ID");
    // AKS also mounts a token for a ServiceAccount that names no client. Such a pod uses its node's identity.
    let file = variable("AZURE_FEDERATED_TOKEN_FILE").filter(|_| client.is_some());
    let secret = variable("AZURE_CLIENT_SECRET").map(|secret| Proof::Secret(secret.into()));
    let Some(proof) = secret.or(file.map(|file| Proof::TokenFile(file.into()))) else {
        let name = "AZURE_POD_IDENTITY_AUTHORITY_HOST";
        let host = Web::for_emulator(&variable(name).unwrap_or_else(|| METADATA.to_owned()));
        let host = host.ok_or_else(|| invalid(name, "a URL without a path"))?;
        let transport = transport(host.tls())?;
        return Ok(TokenSource::Machine(ManagedIdentity { transport, host, client }));
    };
    let client = client.ok_or_else(|| invalid("AZURE_CLIENT_ID", "the application's client ID"))?;
    // A tenant is specified by its ID or by one of its domains.
    let is_tenant = |text: &String| text.split('.').all(|it| AzurePart::new(it).is_some());
    let tenant = variable("AZURE_TENANT_ID").filter(is_tenant);
    let tenant = tenant.ok_or_else(|| invalid("AZURE_TENANT_ID", "the application's tenant ID"))?;
    let authority = variable("AZURE_AUTHORITY_HOST").unwrap_or_else(|| AUTHORITY.to_owned());
    let authority = Web::new(&authority).or_else(|| Web::new(&format!("https://{authority}")));
    let authority =
        authority.ok_or_else(|| invalid("AZURE_AUTHORITY_HOST", "an https URL without a path"))?;
    let url = format!("{authority}/{tenant}/oauth2/v2.0/token");
    let transport = transport(authority.tls())?;
    Ok(TokenSource::Application(Application { transport, url, client, proof }))
}

fn invalid(variable: &str, expected: &str) -> NoAccount {
    NoAccount(format!("{variable} must be {expected}"))
}

impl TokenSource {
    async fn request(&self, resource: &str) -> Result<Token, KeyStorageError> {
        let identity = match self {
            Self::Application(application) => return application.request(resource).await,
            Self::Machine(identity) => identity,
        };
        let managed = match identity.request(resource).await {
            Ok(token) => return Ok(token),
            Err(reason) => reason,
        };
        // The metadata service reports the same errors while an identity is being assigned, so a retry may succeed.
        cli::request(resource).await.map_err(|cli| {
            KeyStorageError::Retryable(format!(
                "cannot get an Azure token for {resource}: managed identity: {managed}; Azure CLI: {cli}; on \
                 Kubernetes, set azure.workload.identity/client-id in spec.servers.serviceAccount.annotations, or \
                 for DNS in spec.dns.serviceAccountAnnotations; elsewhere, assign a managed identity or run `az login`"
            ))
        })
    }
}

impl Token {
    fn new(value: &str, seconds: u64) -> Result<Self, String> {
        if value.is_empty() || !value.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err("the response has no valid token".to_owned());
        }
        let lifetime = Duration::from_secs(seconds.min(u32::MAX.into()));
        Ok(Self { value: value.to_owned().into(), expires: Instant::now() + lifetime })
    }
}
