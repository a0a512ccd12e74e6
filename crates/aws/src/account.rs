//! AWS credentials.

mod cli;
mod file;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, AwsCredential, AwsCredentialProvider};
use object_store::{ClientOptions, RetryConfig, StaticCredentialProvider};
use vaultyard_model::cluster::AwsRegion;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::{Secret, chain};

use crate::service::own_address;

/// The timeout for connecting, including the TLS handshake.
const CONNECTING: Duration = Duration::from_secs(5);
/// The timeout for a whole call. Objects are small, so retrying is better than waiting longer.
const DEADLINE: Duration = Duration::from_secs(15);

/// An AWS identity.
#[derive(Clone)]
pub struct Account(CredentialSource);

#[derive(Clone)]
enum CredentialSource {
    Library(AwsCredentialProvider),
    Cli(Arc<cli::AwsCli>),
    File(PathBuf),
}

/// An error loading AWS credentials.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the AWS credentials: {0}")]
pub struct NoAccount(String);

impl Account {
    /// Loads credentials from the environment: `AWS_ACCESS_KEY_ID` with `AWS_SECRET_ACCESS_KEY`, web identity
    /// (`AWS_WEB_IDENTITY_TOKEN_FILE`), container or pod credentials, or the instance role. AWS CLI profiles are not
    /// read.
    ///
    /// # Errors
    /// [`NoAccount`] if the credentials are incomplete. Missing credentials are detected by the first call.
    pub fn ambient(region: &AwsRegion) -> Result<Self, NoAccount> {
        // The library provides credentials only through a bucket client. No request is sent to this bucket.
        let built = with_sts(AmazonS3Builder::from_env(), region)
            .with_bucket_name("unused")
            .with_region(region.as_str())
            .with_client_options(client_options())
            .with_retry(RetryConfig { max_retries: 0, ..RetryConfig::default() })
            .build();
        let store = built.map_err(|error| NoAccount(chain(&error)))?;
        Ok(Self(CredentialSource::Library(store.credentials().clone())))
    }

    /// Uses the current profile of the AWS CLI, which also refreshes SSO credentials.
    pub fn from_cli() -> Self {
        Self(CredentialSource::Cli(Arc::default()))
    }

    /// Uses the access key in a file. It is read for each request, so a rotation needs no restart.
    pub fn from_file(path: PathBuf) -> Self {
        Self(CredentialSource::File(path))
    }

    /// Uses a static access key.
    pub fn from_key(id: &str, secret: &Secret) -> Option<Self> {
        let secret_key = secret.expose_text()?.to_owned();
        let credential = AwsCredential { key_id: id.to_owned(), secret_key, token: None };
        Some(Self(CredentialSource::Library(Arc::new(StaticCredentialProvider::new(credential)))))
    }

    pub(crate) async fn credential(&self) -> Result<Arc<AwsCredential>, KeyStorageError> {
        let got = match &self.0 {
            CredentialSource::Library(provider) => provider.get_credential().await,
            CredentialSource::Cli(cli) => return cli.credential().await,
            CredentialSource::File(path) => return file::read(path).map(Arc::new),
        };
        // The library does not distinguish transient from permanent errors.
        got.map_err(|error| {
            KeyStorageError::Retryable(format!("cannot get AWS credentials: {}", chain(&error)))
        })
    }
}

/// Uses the STS endpoint of the region's partition for web identity, unless `AWS_ENDPOINT_URL_STS` is set. The library
/// knows only one partition.
fn with_sts(builder: AmazonS3Builder, region: &AwsRegion) -> AmazonS3Builder {
    let key = AmazonS3ConfigKey::StsEndpoint;
    match builder.get_config_value(&key) {
        Some(_) => builder,
        None => builder.with_config(key, own_address("sts", region)),
    }
}

fn client_options() -> ClientOptions {
    ClientOptions::new().with_connect_timeout(CONNECTING).with_timeout(DEADLINE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_identities_use_the_sts_endpoint_of_their_partition() {
        let region = AwsRegion::new("cn-north-1").unwrap();
        let at =
            |builder| with_sts(builder, &region).get_config_value(&AmazonS3ConfigKey::StsEndpoint);
        let own = "https://sts.cn-north-1.amazonaws.com.cn";
        assert_eq!(at(AmazonS3Builder::new()).as_deref(), Some(own));
        let named = AmazonS3Builder::new()
            .with_config(AmazonS3ConfigKey::StsEndpoint, "https://sts.example");
        assert_eq!(at(named).as_deref(), Some("https://sts.example"));
    }
}
