//! Document types for the extra volumes of `spec.servers`, and their mounts.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::ObjectName;

use crate::format::Bytes;
use crate::scalar::FormattedString;

/// A mount of one of `extraVolumes`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct VolumeMount {
    /// The name of the volume.
    #[schemars(extend("x-vaultyard-stand-in" = "volume"))]
    pub(crate) name: FormattedString<ObjectName>,
    /// The path in the container.
    #[schemars(extend("x-vaultyard-stand-in" = "/mnt"))]
    pub(crate) mount_path: FormattedString<PathBuf>,
    /// The file or directory of the volume to mount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the whole volume"))]
    pub(crate) sub_path: Option<String>,
    /// Whether the mount is read-only.
    #[serde(default)]
    pub(crate) read_only: bool,
}

/// A volume with exactly one of `configMap`, `secret` and `emptyDir`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct ExtraVolume {
    /// The name that mounts refer to.
    #[schemars(extend("x-vaultyard-stand-in" = "volume"))]
    pub(crate) name: FormattedString<ObjectName>,
    /// A ConfigMap in the servers' namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) config_map: Option<ConfigMapVolume>,
    /// A Secret in the servers' namespace, other than those with the cluster's keys and certificates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) secret: Option<SecretVolume>,
    /// An empty directory that lasts as long as the pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) empty_dir: Option<EmptyDir>,
}

/// A volume with the entries of a ConfigMap.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct ConfigMapVolume {
    /// The name of the ConfigMap.
    #[schemars(extend("x-vaultyard-stand-in" = "files"))]
    pub(crate) name: FormattedString<ObjectName>,
    /// The permissions of the files, such as `0o755` (493) for scripts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 511), extend("x-vaultyard-default" = "0o644"))]
    pub(crate) default_mode: Option<u16>,
}

/// A volume with the entries of a Secret.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct SecretVolume {
    /// The name of the Secret.
    #[schemars(extend("x-vaultyard-stand-in" = "files"))]
    pub(crate) secret_name: FormattedString<ObjectName>,
    /// The permissions of the files, such as `0o755` (493) for scripts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 511), extend("x-vaultyard-default" = "0o440"))]
    pub(crate) default_mode: Option<u16>,
}

/// An empty directory.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct EmptyDir {
    /// The maximum size. Kubernetes evicts the pod, with its server, when the directory exceeds it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-least" = "1Mi", "x-vaultyard-most" = "16Ti", "x-vaultyard-default" = "none"))]
    pub(crate) size_limit: Option<FormattedString<Bytes>>,
}
