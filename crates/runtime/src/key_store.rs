//! Opens the key store and key encryption that the document specifies. Each target supplies its built-in ones.

pub mod shut;
pub mod trial;
pub mod verifier;

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_aws::{AwsKms, S3};
use vaultyard_azure::{Account as AzureIdentity, AzureBlob, AzureKeyVault};
use vaultyard_google::{Account as GoogleAccount, GoogleKms, GoogleStorage, LeftKeys, Takeover};
use vaultyard_keys::encryption::age::AgeEncryption;
use vaultyard_keys::encryption::former::WithFormer;
use vaultyard_keys::encryption::pkcs11::{ModuleKey, Pkcs11Encryption};
use vaultyard_keys::encryption::transit::TransitEncryption;
use vaultyard_model::ClusterName;
use vaultyard_model::cluster::{
    AwsRegion, AzureAccount, AzureContainer, Bucket, CaBundle, Encryption, GoogleKey, Keys, Prefix,
    Servers, Store, Web,
};
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_model::port::snapshots::SnapshotStore;

use self::shut::Shut;
use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, bad_input, failed};
use crate::system::{self, SystemRandom};

const ACCESS_KEY: &str = "AWS_ACCESS_KEY_ID";

/// The key store and the encryption of a cluster.
pub type Opened = (Arc<dyn KeyStore>, Arc<dyn KeyEncryption>);

/// Whether a missing local key-encryption key may be generated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Missing {
    /// Generate one if there are no keys yet.
    Create,
    /// Never generate one: access is read-only.
    Refuse,
}

/// A target's built-in key store and key encryption.
#[async_trait]
pub trait Own: Send + Sync {
    /// Opens the directory or the Secrets. `path` is the directory in the document.
    async fn store(&self, path: Option<&Path>) -> Result<Arc<dyn KeyStore>, Failure>;

    /// Opens the local key-encryption key. A lost key is never replaced.
    async fn encryption(&self, store: &dyn KeyStore) -> Result<Arc<dyn KeyEncryption>, Failure>;
}

/// Opens the key store and encryption in the document, without contacting any service.
///
/// # Errors
/// Fails if the key store or the key encryption cannot be opened.
pub async fn open(keys: &Keys, own: &dyn Own) -> Result<Opened, Failure> {
    let store = store(&keys.store, own).await?;
    let encryption = encryption(keys, &*store, own).await?;
    Ok((store, encryption))
}

/// Opens the key store in the document.
///
/// # Errors
/// Fails if the key store cannot be opened.
pub async fn store(store: &Store, own: &dyn Own) -> Result<Arc<dyn KeyStore>, Failure> {
    match elsewhere(store)? {
        Some(elsewhere) => Ok(elsewhere),
        None => match store {
            Store::Directory { path } => own.store(path.as_deref()).await,
            _ => own.store(None).await,
        },
    }
}

/// Opens the key store and encryption if both are external to the target.
///
/// # Errors
/// Fails if either cannot be opened, or is built into the target.
pub fn open_elsewhere(keys: &Keys) -> Result<Opened, Failure> {
    match (elsewhere(&keys.store)?, not_beside(&keys.encryption)?) {
        (Some(store), Some(encryption)) => Ok((store, encryption)),
        _ => Err(RuntimeError::KeysBesideCluster.bad_input()),
    }
}

/// Opens an external key store. Returns `None` if the target stores the keys.
///
/// # Errors
/// Fails if the external key store cannot be opened.
pub fn elsewhere(store: &Store) -> Result<Option<Arc<dyn KeyStore>>, Failure> {
    Ok(match store {
        Store::Directory { .. } | Store::KubernetesSecret => None,
        Store::GoogleStorage { bucket, prefix } => Some(Arc::new(google_store(bucket, prefix)?)),
        Store::S3 { bucket, prefix, region, endpoint, credentials_file, ca_bundle } => {
            Some(Arc::new(s3_store(
                bucket,
                prefix,
                region,
                (endpoint.as_ref(), ca_bundle.as_ref()),
                credentials_file.as_deref(),
            )?))
        }
        Store::AzureBlob { account, container, prefix, endpoint } => {
            Some(Arc::new(azure_store(account, container, prefix, endpoint.as_ref())?))
        }
    })
}

/// Opens an external snapshot store. Returns `None` if the target uses its own directory.
pub fn for_snapshots(store: &Store) -> Option<Arc<dyn SnapshotStore>> {
    let opened: Result<Arc<dyn SnapshotStore>, Failure> = match store {
        Store::Directory { .. } | Store::KubernetesSecret => return None,
        Store::GoogleStorage { bucket, prefix } => {
            google_store(bucket, prefix).map(|store| Arc::new(store) as _)
        }
        Store::S3 { bucket, prefix, region, endpoint, credentials_file, ca_bundle } => s3_store(
            bucket,
            prefix,
            region,
            (endpoint.as_ref(), ca_bundle.as_ref()),
            credentials_file.as_deref(),
        )
        .map(|store| Arc::new(store) as _),
        Store::AzureBlob { account, container, prefix, endpoint } => {
            azure_store(account, container, prefix, endpoint.as_ref()).map(|it| Arc::new(it) as _)
        }
    };
    Some(opened.unwrap_or_else(|failure| Arc::new(Shut::from_failure(store, &failure))))
}

/// Opens the servers' data bucket to access its ownership records, which the servers ignore.
pub(crate) fn data_store(servers: &Servers) -> Option<Arc<dyn KeyStore>> {
    let (bucket, prefix) = (servers.bucket.clone()?, Prefix::new("vaultyard")?);
    let store = match servers.environment.get("STORAGE_EMULATOR_HOST") {
        Some(emulator) => {
            let at = Web::for_emulator(emulator)?;
            GoogleStorage::new(GoogleAccount::anonymous(), Some(&at), bucket, prefix).ok()?
        }
        None => google_store(&bucket, &prefix).ok()?,
    };
    Some(Arc::new(store))
}

fn google_store(bucket: &Bucket, prefix: &Prefix) -> Result<GoogleStorage, Failure> {
    let (account, at) = google("STORAGE_EMULATOR_HOST")?;
    GoogleStorage::new(account, at.as_ref(), bucket.clone(), prefix.clone()).map_err(failed)
}

fn s3_store(
    bucket: &Bucket,
    prefix: &Prefix,
    region: &AwsRegion,
    (endpoint, roots): (Option<&Web>, Option<&CaBundle>),
    credentials: Option<&Path>,
) -> Result<S3, Failure> {
    let at = aws("AWS_ENDPOINT_URL_S3", endpoint)?;
    let (bucket, prefix) = (bucket.clone(), prefix.clone());
    // CI jobs and approvers have their own keys, in variables.
    let account =
        match credentials.filter(|it| it.exists() || system::variable(ACCESS_KEY).is_none()) {
            Some(file) => vaultyard_aws::Account::from_file(file.to_owned()),
            None => account(region)?,
        };
    match &at {
        Some(at) => S3::compatible(account, region.clone(), (at, roots), bucket, prefix),
        None => S3::new(account, region.clone(), None, bucket, prefix),
    }
    .map_err(failed)
}

fn azure_store(
    account: &AzureAccount,
    container: &AzureContainer,
    prefix: &Prefix,
    endpoint: Option<&Web>,
) -> Result<AzureBlob, Failure> {
    AzureBlob::new(azure()?, account, endpoint, container.clone(), prefix.clone()).map_err(failed)
}

async fn encryption(
    keys: &Keys,
    store: &dyn KeyStore,
    own: &dyn Own,
) -> Result<Arc<dyn KeyEncryption>, Failure> {
    let open = async |encryption: &Encryption| match not_beside(encryption)? {
        Some(encryption) => Ok(encryption),
        None => own.encryption(store).await,
    };
    let current = open(&keys.encryption).await?;
    let Some(former) = &keys.former_encryption else { return Ok(current) };
    let former = open(former).await?;
    Ok(Arc::new(WithFormer { current, former }))
}

/// Opens an external key encryption. Returns `None` if the target stores the key-encryption key.
fn not_beside(encryption: &Encryption) -> Result<Option<Arc<dyn KeyEncryption>>, Failure> {
    Ok(Some(match encryption {
        Encryption::Local => return Ok(None),
        Encryption::GoogleKms { key } => {
            // Google's own tools honour this variable.
            let (account, at) = google("CLOUDSDK_API_ENDPOINT_OVERRIDES_CLOUDKMS")?;
            Arc::new(GoogleKms::new(account, at.as_ref(), key.clone()).map_err(failed)?)
        }
        Encryption::AwsKms { key, region, endpoint } => {
            let at = aws("AWS_ENDPOINT_URL_KMS", endpoint.as_ref())?;
            let kms = AwsKms::new(account(region)?, region.clone(), at.as_ref(), key.clone());
            Arc::new(kms.map_err(failed)?)
        }
        Encryption::AzureKeyVault { vault, key } => {
            Arc::new(AzureKeyVault::new(azure()?, vault, key.clone()).map_err(failed)?)
        }
        Encryption::Transit(transit) => {
            Arc::new(TransitEncryption::new(transit.clone()).map_err(bad_input)?)
        }
        Encryption::Age { recipients, identity_file } => {
            let age = AgeEncryption::new(recipients, identity_file.clone());
            Arc::new(age.map_err(bad_input)?)
        }
        Encryption::Pkcs11 { module, token, key, pin_file } => {
            let place = ModuleKey {
                module: module.clone(),
                token: token.clone(),
                key: key.clone(),
                pin_file: pin_file.clone(),
            };
            let random = Arc::new(SystemRandom);
            Arc::new(Pkcs11Encryption::new(place, random).map_err(failed)?)
        }
    }))
}

/// Reads and decrypts the keys that vault-init stored in a Google Cloud Storage bucket, if there are any.
pub async fn left_by_vault_init(
    bucket: Bucket,
    key: GoogleKey,
    name: &ClusterName,
) -> Result<Option<LeftKeys>, Failure> {
    let (account, at) = google("STORAGE_EMULATOR_HOST")?;
    let storage = GoogleStorage::new(account, at.as_ref(), bucket, Prefix::for_cluster(name));
    let storage = storage.map_err(failed)?;
    let (account, at) = google("CLOUDSDK_API_ENDPOINT_OVERRIDES_CLOUDKMS")?;
    let kms = GoogleKms::new(account, at.as_ref(), key).map_err(failed)?;
    Takeover { storage: &storage, kms: &kms }.read().await.map_err(failed)
}

/// Returns the ambient Google account, or the emulator that `variable` names. An emulator gets only its own tokens.
pub(crate) fn google(variable: &str) -> Result<(GoogleAccount, Option<Web>), Failure> {
    match address(variable, Web::for_emulator)? {
        Some(at) if system::variable("GCE_METADATA_HOST") == Some(at.address().to_string()) => {
            Ok((GoogleAccount::from_metadata_server(&at.to_string()).map_err(failed)?, Some(at)))
        }
        Some(at) => Ok((GoogleAccount::anonymous(), Some(at))),
        None => Ok((GoogleAccount::ambient().map_err(failed)?, None)),
    }
}

pub(crate) fn account(region: &AwsRegion) -> Result<vaultyard_aws::Account, Failure> {
    let others = [ACCESS_KEY, "AWS_WEB_IDENTITY_TOKEN_FILE"];
    if system::variable("AWS_PROFILE").is_some()
        && others.into_iter().all(|it| system::variable(it).is_none())
    {
        return Ok(vaultyard_aws::Account::from_cli());
    }
    vaultyard_aws::Account::ambient(region).map_err(failed)
}

/// Returns the Azure identity that the environment specifies.
pub(crate) fn azure() -> Result<AzureIdentity, Failure> {
    AzureIdentity::from_variables(system::variable).map_err(failed)
}

/// Returns an AWS service's endpoint from the document, or else from the standard environment variables.
pub(crate) fn aws(variable: &str, endpoint: Option<&Web>) -> Result<Option<Web>, Failure> {
    if let Some(endpoint) = endpoint {
        return Ok(Some(endpoint.clone()));
    }
    match address(variable, Web::new)? {
        Some(at) => Ok(Some(at)),
        None => address("AWS_ENDPOINT_URL", Web::new),
    }
}

/// Parses the address in an environment variable.
fn address(variable: &str, read: fn(&str) -> Option<Web>) -> Result<Option<Web>, Failure> {
    let Some(text) = system::variable(variable) else { return Ok(None) };
    let wrong = || {
        let (variable, text) = (variable.to_owned(), text.clone());
        RuntimeError::NoAddress { variable, text }.bad_input()
    };
    read(&text).map(Some).ok_or_else(wrong)
}
