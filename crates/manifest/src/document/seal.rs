//! Document types for `spec.seal`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{
    AwsKey, AwsRegion, AzurePart, EnginePath, GooglePart, KmipServer, Label, Web,
};

use crate::scalar::FormattedString;

/// The seal for auto-unseal. The fields are those of OpenBao's `seal` stanza.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct Seal {
    /// A key in the transit engine of another Vault or OpenBao cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) transit: Option<TransitSeal>,
    /// A key in Google Cloud KMS. From OpenBao 2.7 on it needs the `kms` plugin of this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) gcpckms: Option<GoogleSeal>,
    /// A key in AWS KMS. From OpenBao 2.7 on it needs the `kms` plugin of this name. Credentials are
    /// taken from the machine's role or the pod's service account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) awskms: Option<AwsSeal>,
    /// A key in Azure Key Vault. From OpenBao 2.7 on it needs the `kms` plugin of this name.
    /// It uses the machine's managed identity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) azurekeyvault: Option<AzureSeal>,
    /// A key in a hardware security module. It needs the `kms` plugin of this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) pkcs11: Option<Pkcs11Seal>,
    /// A key on a KMIP server (OpenBao).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kmip: Option<KmipSeal>,
    /// A key in a file (OpenBao). Read access to the file and the data exposes all secrets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) r#static: Option<StaticSeal>,
}

/// A key in the transit engine of another cluster.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct TransitSeal {
    /// The address of the other cluster.
    #[schemars(extend("x-vaultyard-stand-in" = "https://vault.example:8200"))]
    pub(crate) address: FormattedString<Web>,
    /// The mount path of the transit engine.
    #[serde(default = "mount_path")]
    pub(crate) mount_path: FormattedString<EnginePath>,
    /// The name of the key.
    #[schemars(extend("x-vaultyard-stand-in" = "vault"))]
    pub(crate) key_name: FormattedString<EnginePath>,
    /// The namespace of the transit engine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the root namespace"))]
    pub(crate) namespace: Option<FormattedString<EnginePath>>,
    /// A file with only the token and no trailing newline, which the server rejects. It is read when a server starts.
    /// On Kubernetes, this file and `tlsCaCert` come from the Secret in `spec.keys.filesSecret`, keyed by file name.
    #[schemars(extend("x-vaultyard-stand-in" = "/run/vaultyard/seal-token"))]
    pub(crate) token_file: FormattedString<PathBuf>,
    /// Do not renew the token. Use this if it is renewed externally.
    #[serde(default)]
    pub(crate) disable_renewal: bool,
    /// A file with the CA certificate that verifies the other cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system's trusted CAs"))]
    pub(crate) tls_ca_cert: Option<FormattedString<PathBuf>>,
}

fn mount_path() -> FormattedString<EnginePath> {
    FormattedString::new("transit")
}

/// A key in Google Cloud KMS.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct GoogleSeal {
    /// The project of the key.
    #[schemars(extend("x-vaultyard-stand-in" = "p"))]
    pub(crate) project: FormattedString<GooglePart>,
    /// The location of the key ring.
    #[schemars(extend("x-vaultyard-stand-in" = "global"))]
    pub(crate) region: FormattedString<GooglePart>,
    /// The name of the key ring.
    #[schemars(extend("x-vaultyard-stand-in" = "r"))]
    pub(crate) key_ring: FormattedString<GooglePart>,
    /// A symmetric key. Its older versions must be kept.
    #[schemars(extend("x-vaultyard-stand-in" = "k"))]
    pub(crate) crypto_key: FormattedString<GooglePart>,
    /// A Google Cloud credentials file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend(
        "x-vaultyard-support" = "local",
        "x-vaultyard-default" = "the machine's service account, or workload identity"
    ))]
    pub(crate) credentials: Option<FormattedString<PathBuf>>,
}

/// A key in Azure Key Vault.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct AzureSeal {
    /// The tenant of the vault.
    #[schemars(extend("x-vaultyard-stand-in" = "00000000-0000-0000-0000-000000000000"))]
    pub(crate) tenant_id: FormattedString<AzurePart>,
    /// The name of the vault.
    #[schemars(extend("x-vaultyard-stand-in" = "v"))]
    pub(crate) vault_name: FormattedString<AzurePart>,
    /// The name of an RSA key in it. Its older versions must be kept.
    #[schemars(extend("x-vaultyard-stand-in" = "k"))]
    pub(crate) key_name: FormattedString<AzurePart>,
}

/// A key in AWS KMS.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct AwsSeal {
    /// The region of the key.
    #[schemars(extend("x-vaultyard-stand-in" = "eu-central-1"))]
    pub(crate) region: FormattedString<AwsRegion>,
    /// The ID, ARN or alias of a symmetric key.
    #[schemars(extend("x-vaultyard-stand-in" = "alias/vault"))]
    pub(crate) kms_key_id: FormattedString<AwsKey>,
    /// A custom AWS KMS endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the regional endpoint"))]
    pub(crate) endpoint: Option<FormattedString<Web>>,
}

/// A key in a hardware security module.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Pkcs11Seal {
    /// The module's library. On Kubernetes it must be in the servers' image.
    #[schemars(extend("x-vaultyard-stand-in" = "/usr/lib/pkcs11.so"))]
    pub(crate) lib: FormattedString<PathBuf>,
    /// The label of the token.
    #[schemars(extend("x-vaultyard-stand-in" = "vault"))]
    pub(crate) token_label: FormattedString<Label>,
    /// The label of the key.
    #[schemars(extend("x-vaultyard-stand-in" = "vault"))]
    pub(crate) key_label: FormattedString<Label>,
    /// A file with only the PIN and no trailing newline.
    #[schemars(extend("x-vaultyard-stand-in" = "/run/vaultyard/pin"))]
    pub(crate) pin_file: FormattedString<PathBuf>,
    /// The encryption mechanism, such as `CKM_AES_GCM`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the best mechanism that the key supports"))]
    pub(crate) mechanism: Option<FormattedString<Label>>,
}

/// A key on a KMIP server.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct KmipSeal {
    /// The host and port of the KMIP server.
    #[schemars(extend("x-vaultyard-stand-in" = "kms.example.com:5696"))]
    pub(crate) endpoint: FormattedString<KmipServer>,
    /// The ID of an AES key or a private RSA key.
    #[schemars(extend("x-vaultyard-stand-in" = "vault"))]
    pub(crate) kms_key_id: FormattedString<Label>,
    /// A file with the client certificate.
    #[schemars(extend("x-vaultyard-stand-in" = "/run/vaultyard/kmip.crt"))]
    pub(crate) client_cert: FormattedString<PathBuf>,
    /// A file with the client's private key.
    #[schemars(extend("x-vaultyard-stand-in" = "/run/vaultyard/kmip.key"))]
    pub(crate) client_key: FormattedString<PathBuf>,
    /// A file with the CA certificate that verifies the KMIP server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system's trusted CAs"))]
    pub(crate) ca_cert: Option<FormattedString<PathBuf>>,
    /// The name in the server's certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the host of the endpoint"))]
    pub(crate) server_name: Option<FormattedString<Label>>,
    /// The encryption algorithm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "AES_GCM"))]
    pub(crate) encrypt_alg: Option<FormattedString<Label>>,
}

/// A key in a file.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct StaticSeal {
    /// The key used for encryption.
    #[schemars(extend("x-vaultyard-stand-in" = {"id": "first", "file": "/run/vaultyard/key"}))]
    pub(crate) current: StaticKey,
    /// The previous key, during a key rotation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) previous: Option<StaticKey>,
}

/// One key of the static seal.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct StaticKey {
    /// The key ID. Never reuse it for another key.
    #[schemars(extend("x-vaultyard-stand-in" = "first"))]
    pub(crate) id: FormattedString<Label>,
    /// A file with 32 random bytes: raw, or as hex or base64 without a newline.
    #[schemars(extend("x-vaultyard-stand-in" = "/run/vaultyard/key"))]
    pub(crate) file: FormattedString<PathBuf>,
}
