//! Document types for `spec.servers.plugins`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::Version;
use vaultyard_model::cluster::{Checksum, ImageReference, Label, PluginName};

use crate::scalar::FormattedString;

/// A plugin. The fields are those of OpenBao's `plugin` stanza.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Plugin {
    /// The plugin type.
    #[schemars(extend("x-vaultyard-stand-in" = "auth"))]
    pub(crate) r#type: PluginType,
    /// The plugin name, which is the type of its mounts or of the seal: `ldap`, `gcpckms`.
    #[schemars(extend("x-vaultyard-stand-in" = "ldap"))]
    pub(crate) name: FormattedString<PluginName>,
    /// The plugin version. Changing it rolls the plugin out.
    #[schemars(extend("x-vaultyard-stand-in" = "v1.0.0"))]
    pub(crate) version: FormattedString<Version>,
    /// The checksum of the plugin binary, not of its image. Required unless `image` has a digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) sha256sum: Option<FormattedString<Checksum>>,
    /// The image that contains the binary. Without a tag or digest, `version` is used as the tag.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) image: Option<FormattedString<ImageReference>>,
    /// The path of the binary, instead of an image. The file is copied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-support" = "local", "x-vaultyard-default" = "none"))]
    pub(crate) file: Option<FormattedString<PathBuf>>,
    /// The name of the binary in the image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the file that matches sha256sum, or else the entrypoint"))]
    pub(crate) binary_name: Option<FormattedString<Label>>,
    /// Fetch the image without TLS.
    #[serde(default)]
    pub(crate) plain_http: bool,
    /// Arguments for the plugin.
    #[serde(default)]
    pub(crate) args: Vec<String>,
    /// Environment variables for the plugin, each as `NAME=value`. Do not put secrets here.
    #[serde(default)]
    pub(crate) env: Vec<String>,
}

/// A plugin type.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PluginType {
    /// An auth method.
    Auth,
    /// A secrets engine.
    Secret,
    /// A database plugin for the `database` secrets engine.
    Database,
    /// A seal.
    Kms,
}
