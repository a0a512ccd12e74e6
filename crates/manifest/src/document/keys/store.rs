//! Document types for `spec.keys.store`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{
    AwsRegion, AzureAccount, AzureContainer, Bucket, CaBundle, Prefix, Web,
};

use crate::scalar::FormattedString;

/// Where the encrypted unseal keys are stored.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct Store {
    /// A directory on one machine, Secrets on Kubernetes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) directory: Option<Directory>,
    /// A Google Cloud Storage bucket. It uses the platform's credentials, as Google Cloud KMS does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) google_storage: Option<GoogleStorage>,
    /// A bucket in S3, or in an S3-compatible store that supports conditional writes (If-None-Match). It uses the
    /// platform's credentials, as AWS KMS does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) s3: Option<S3>,
    /// An Azure Blob Storage container. It uses the platform's credentials, as Azure Key Vault does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) azure_blob: Option<AzureBlob>,
    /// Secrets in the cluster's namespace. They are the equivalent of a directory on one machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-support" = "kubernetes"))]
    pub(crate) kubernetes_secret: Option<KubernetesSecret>,
}

impl Default for Store {
    fn default() -> Self {
        Self {
            directory: Some(Directory::default()),
            google_storage: None,
            s3: None,
            azure_blob: None,
            kubernetes_secret: None,
        }
    }
}

/// A directory.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Directory {
    /// The path of the directory. Use a disk that outlives the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend(
        "x-vaultyard-support" = "local",
        "x-vaultyard-default" = "a subdirectory of the state directory"
    ))]
    pub(crate) path: Option<FormattedString<PathBuf>>,
}

/// A Google Cloud Storage bucket.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct GoogleStorage {
    /// The name of the bucket. It must exist. Turn on object versioning.
    #[schemars(extend("x-vaultyard-stand-in" = "vault-keys"))]
    pub(crate) bucket: FormattedString<Bucket>,
    /// The object name prefix. Use a different one for each cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the name of the cluster; for snapshots NAME/snapshots"))]
    pub(crate) prefix: Option<FormattedString<Prefix>>,
}

/// An S3 bucket.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct S3 {
    /// The name of the bucket. It must exist. Turn on object versioning.
    #[schemars(extend("x-vaultyard-stand-in" = "vault-keys"))]
    pub(crate) bucket: FormattedString<Bucket>,
    /// The object name prefix. Use a different one for each cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the name of the cluster; for snapshots NAME/snapshots"))]
    pub(crate) prefix: Option<FormattedString<Prefix>>,
    /// The region of the bucket.
    #[schemars(extend("x-vaultyard-stand-in" = "eu-central-1"))]
    pub(crate) region: FormattedString<AwsRegion>,
    /// A custom S3 endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the regional endpoint"))]
    pub(crate) endpoint: Option<FormattedString<Web>>,
    /// A file with `aws_access_key_id` and `aws_secret_access_key`, as in `~/.aws/credentials`. Pods read the entry with
    /// the file's name in `spec.keys.filesSecret`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the cloud identity, or the AWS environment variables"))]
    pub(crate) credentials_file: Option<FormattedString<PathBuf>>,
    /// The CA certificates (PEM) of a custom endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system's CAs"))]
    pub(crate) ca_bundle: Option<FormattedString<CaBundle>>,
}

/// An Azure Blob Storage container.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct AzureBlob {
    /// The name of the storage account. Turn on blob versioning.
    #[schemars(extend("x-vaultyard-stand-in" = "vaultstorage"))]
    pub(crate) account: FormattedString<AzureAccount>,
    /// The name of the container. It must exist.
    #[schemars(extend("x-vaultyard-stand-in" = "vault-keys"))]
    pub(crate) container: FormattedString<AzureContainer>,
    /// The blob name prefix. Use a different one for each cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the name of the cluster; for snapshots NAME/snapshots"))]
    pub(crate) prefix: Option<FormattedString<Prefix>>,
    /// The blob endpoint of the account, for a sovereign cloud or an emulator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the account's endpoint in the public cloud"))]
    pub(crate) endpoint: Option<FormattedString<Web>>,
}

/// Kubernetes Secrets. This store has no options.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KubernetesSecret {}
