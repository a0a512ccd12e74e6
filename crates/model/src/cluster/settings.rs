//! The location of a cluster's settings, and the secrets that they can refer to.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// `spec.settings`, `spec.settingsOverlay` and `spec.settingsSecrets`. Changing them restarts nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SettingsSpec {
    /// The files and directories with `VaultSettings` documents, relative to the cluster's file.
    pub files: Vec<PathBuf>,
    /// A JSON merge patch for the settings, relative to the cluster's file.
    pub overlay: Option<PathBuf>,
    /// The only secrets that `$(secret NAME)` can refer to.
    pub secrets: BTreeMap<String, SecretSource>,
}

impl SettingsSpec {
    /// Returns the names of the Kubernetes Secrets that hold any of the secrets.
    pub fn kubernetes_secrets(&self) -> BTreeSet<&str> {
        self.secrets.values().filter_map(SecretSource::kubernetes_secret).collect()
    }
}

/// Where the value of a secret is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SecretSource {
    /// A file, by its absolute path, on the machine that runs the command or the local daemon.
    File(PathBuf),
    /// An entry of a Secret in the cluster's namespace.
    Kubernetes {
        /// The Secret's name.
        name: String,
        /// The entry's key.
        key: String,
    },
}

impl SecretSource {
    /// Returns the name of its Kubernetes Secret, if it is in one.
    pub(super) fn kubernetes_secret(&self) -> Option<&str> {
        match self {
            Self::Kubernetes { name, .. } => Some(name),
            Self::File(_) => None,
        }
    }
}
