//! Google Cloud credentials.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use google_cloud_auth::credentials::{Builder, CacheableResource, Credentials, mds};
use google_cloud_auth::errors::CredentialsError;
use http::header::AUTHORIZATION;
use http::{Extensions, HeaderMap};
use tokio::time::timeout;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::{Secret, chain};

/// The broadest scope. IAM roles, not scopes, limit access.
const SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";
/// The timeout for getting a token. A metadata server responds quickly, even if it must fetch one first.
const DEADLINE: Duration = Duration::from_secs(10);

/// A Google Cloud identity, possibly anonymous. Google's library obtains and refreshes its tokens.
#[derive(Clone)]
pub struct Account(Option<Arc<TokenSource>>);

struct TokenSource {
    /// The metadata server, if it is not the default one.
    endpoint: Option<String>,
    credentials: Mutex<Credentials>,
}

fn load(endpoint: Option<&str>) -> Result<Credentials, NoAccount> {
    let built = match endpoint {
        Some(at) => mds::Builder::default().with_endpoint(at).with_scopes([SCOPE]).build(),
        None => Builder::default().with_scopes([SCOPE]).build(),
    };
    built.map_err(|error| NoAccount(chain(&error)))
}

/// An error loading Google Cloud credentials.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot use the Google Cloud credentials: {0}; set GOOGLE_APPLICATION_CREDENTIALS to a valid \
     credentials file, or unset it to use the platform's credentials"
)]
pub struct NoAccount(String);

impl Account {
    /// Loads Application Default Credentials: the file in `GOOGLE_APPLICATION_CREDENTIALS`, the file from
    /// `gcloud auth application-default login`, or the metadata server, which includes Workload Identity. Must be
    /// called within a Tokio runtime.
    ///
    /// # Errors
    /// [`NoAccount`] if a credentials file cannot be used. A missing metadata server is detected by the first call.
    pub fn ambient() -> Result<Self, NoAccount> {
        Self::new(None)
    }

    fn new(endpoint: Option<&str>) -> Result<Self, NoAccount> {
        let credentials = Mutex::new(load(endpoint)?);
        Ok(Self(Some(Arc::new(TokenSource { endpoint: endpoint.map(str::to_owned), credentials }))))
    }

    /// Uses the account of the metadata server at this address.
    ///
    /// # Errors
    /// [`NoAccount`] if the address is invalid.
    pub fn from_metadata_server(at: &str) -> Result<Self, NoAccount> {
        Self::new(Some(at))
    }

    /// Returns an account without credentials, for emulators.
    pub fn anonymous() -> Self {
        Self(None)
    }

    /// Returns an access token, for services that accept it as a password.
    ///
    /// # Errors
    /// [`KeyStorageError`] if no token is available.
    pub async fn token(&self) -> Result<Secret, KeyStorageError> {
        let headers = self.headers().await?;
        let said = headers.get(AUTHORIZATION).and_then(|it| it.as_bytes().strip_prefix(b"Bearer "));
        let none = || KeyStorageError::Fatal("Google's auth library returned no token".to_owned());
        said.map(|token| Secret::new(token.to_vec())).ok_or_else(none)
    }

    /// Returns the authentication headers for a request.
    pub(crate) async fn headers(&self) -> Result<HeaderMap, KeyStorageError> {
        let Some(source) = &self.0 else { return Ok(HeaderMap::new()) };
        // GKE's metadata server sometimes responds with 404 (divviup/prio-server#714).
        match source.headers().await {
            Err(KeyStorageError::Fatal(_)) => source.headers().await,
            result => result,
        }
    }
}

impl TokenSource {
    async fn headers(&self) -> Result<HeaderMap, KeyStorageError> {
        let current = || self.credentials.lock().unwrap_or_else(PoisonError::into_inner);
        let credentials = current().clone();
        match timeout(DEADLINE, credentials.headers(Extensions::new())).await {
            Ok(Ok(CacheableResource::New { data, .. })) => Ok(data),
            Ok(Ok(CacheableResource::NotModified)) => Err(KeyStorageError::Retryable(
                "Google's auth library returned no token".to_owned(),
            )),
            Ok(Err(error)) => {
                // After such an error, the library never refreshes these credentials again (`token_cache.rs`).
                if !error.is_transient()
                    && let Ok(fresh) = load(self.endpoint.as_deref())
                {
                    *current() = fresh;
                }
                Err(no_token(&error))
            }
            Err(_) => Err(KeyStorageError::Retryable(format!(
                "cannot get a Google Cloud token: timed out after {} s",
                DEADLINE.as_secs()
            ))),
        }
    }
}

/// Converts a credentials error. Reports only the root cause, because the library repeats itself along the chain.
fn no_token(error: &CredentialsError) -> KeyStorageError {
    let mut cause: &dyn std::error::Error = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    let text = format!(
        "cannot get a Google Cloud token: {cause}; without a metadata server, run `gcloud auth application-default login`, or set \
         GOOGLE_APPLICATION_CREDENTIALS to a credentials file"
    );
    if error.is_transient() {
        KeyStorageError::Retryable(text)
    } else {
        KeyStorageError::Fatal(text)
    }
}
