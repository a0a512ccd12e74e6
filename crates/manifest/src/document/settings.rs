//! Document types for `spec.settingsSecrets`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{Label, ObjectName};

use crate::scalar::FormattedString;

/// Where the value of a secret is stored.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct SecretSource {
    /// A file on the machine that runs the command. On Kubernetes, the cluster cannot read it to revert drift, to
    /// apply a `VaultSettings` object or to send audit entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) file: Option<FormattedString<PathBuf>>,
    /// An entry of a Secret in the cluster's namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-support" = "kubernetes"))]
    pub(crate) secret_key_ref: Option<SecretKeyRef>,
}

/// An entry of a Secret.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct SecretKeyRef {
    /// The name of the Secret.
    #[schemars(extend("x-vaultyard-stand-in" = "secret"))]
    pub(crate) name: FormattedString<ObjectName>,
    /// The key of the entry.
    #[schemars(extend("x-vaultyard-stand-in" = "key"))]
    pub(crate) key: FormattedString<Label>,
}
