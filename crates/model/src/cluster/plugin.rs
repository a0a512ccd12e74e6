//! Server plugins: auth methods, secrets engines, databases and seals.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use super::place::{Checksum, ImageReference, PluginName};
use crate::Version;

/// An entry of `spec.servers.plugins`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plugin {
    /// The plugin type.
    pub kind: PluginKind,
    /// The plugin name, which is also the mount or seal type.
    pub name: PluginName,
    /// The plugin version.
    pub version: Version,
    /// What guarantees that the binary is the declared one.
    pub pin: PluginPin,
    /// The source of the binary.
    pub source: PluginSource,
    /// The command-line arguments.
    pub arguments: Vec<String>,
    /// The environment variables, each as `NAME=value`.
    pub environment: Vec<String>,
}

/// The value that identifies a plugin binary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PluginPin {
    /// The checksum of the binary.
    Binary(Checksum),
    /// The digest of its image.
    Image {
        /// The digest, as `sha256:HEX`.
        digest: String,
        /// The checksum of the binary, which is known once it has been fetched.
        fetched: Option<Checksum>,
    },
}

/// A plugin type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PluginKind {
    /// An auth method.
    Auth,
    /// A secrets engine.
    Secret,
    /// A database plugin for the `database` secrets engine.
    Database,
    /// A seal. It is not in the catalog, because a server needs it before it can read the catalog.
    Kms,
}

/// The source of a plugin binary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PluginSource {
    /// A local file.
    File(PathBuf),
    /// A file in an image.
    Image {
        /// The reference of the image that contains the binary.
        name: ImageReference,
        /// The file name, if the document specifies it.
        file: Option<String>,
        /// Whether the registry uses HTTP without TLS.
        plain_http: bool,
    },
}

/// An entry of the servers' catalog that is not built in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Registered {
    /// The plugin type.
    pub kind: PluginKind,
    /// The plugin name, which is also the mount type.
    pub name: String,
    /// The version with a `v` prefix; empty if unversioned.
    pub version: String,
    /// The SHA-256 checksum of the binary.
    pub checksum: String,
    /// The name of the binary in the servers' plugin directory.
    pub file: String,
}

impl Plugin {
    /// Returns the version with the `v` prefix that servers and registries use.
    pub fn tag(&self) -> String {
        format!("v{}", self.version)
    }

    /// Returns the checksum of the binary, if it is known.
    pub fn checksum(&self) -> Option<&Checksum> {
        match &self.pin {
            PluginPin::Binary(checksum) => Some(checksum),
            PluginPin::Image { fetched, .. } => fetched.as_ref(),
        }
    }

    /// Returns the plugin with the checksum that was recorded when it was fetched. The keys are [files](Self::file).
    #[must_use]
    pub fn completed(&self, checksums: &BTreeMap<String, String>) -> Self {
        let mut plugin = self.clone();
        if let PluginPin::Image { fetched, .. } = &mut plugin.pin {
            *fetched = checksums.get(&self.file()).and_then(|it| Checksum::new(it));
        }
        plugin
    }

    /// Returns the binary's name in the plugin directory. The catalog does not report an entry's environment, so the
    /// name hashes everything that is registered. Catalogs store these names, so the format must not change.
    pub fn file(&self) -> String {
        let lists = [&self.arguments, &self.environment].map(|list| list.join("\0"));
        let pin = match (&self.pin, &self.source) {
            (PluginPin::Binary(checksum), _) => checksum.to_string(),
            (PluginPin::Image { digest, .. }, PluginSource::Image { file: Some(file), .. }) => {
                format!("{digest}/{file}")
            }
            (PluginPin::Image { digest, .. }, _) => digest.clone(),
        };
        let all = [pin.as_str(), &lists[0], &lists[1]].join("\n");
        // FNV-1a. The checksum itself is verified separately.
        let mix = |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
        let hash = all.bytes().fold(0xcbf2_9ce4_8422_2325, mix);
        format!("{}-{}-{}-{hash:016x}", self.kind, self.name, self.tag())
    }

    /// Returns the catalog entry expected after registration.
    pub fn registered(&self) -> Registered {
        Registered {
            kind: self.kind,
            name: self.name.to_string(),
            version: self.tag(),
            checksum: self.checksum().map(ToString::to_string).unwrap_or_default(),
            file: self.file(),
        }
    }
}

impl Registered {
    /// Returns whether Vaultyard registered it from a document, as opposed to a user.
    pub fn is_delivered(&self) -> bool {
        let Self { kind, name, version, file, .. } = self;
        let hash = file.strip_prefix(&format!("{kind}-{name}-{version}-"));
        hash.is_some_and(|it| it.len() == 16 && it.bytes().all(|digit| digit.is_ascii_hexdigit()))
    }
}

impl PluginKind {
    /// The types that are registered in the catalog.
    pub const REGISTERED: [Self; 3] = [Self::Auth, Self::Secret, Self::Database];

    /// Returns a template entry for the official OpenBao plugin of this name, with uppercase placeholders.
    pub fn entry_for(self, name: &str) -> String {
        let image = match (self, name) {
            (Self::Secret, "openldap") => "secrets-ldap".to_owned(),
            (Self::Secret, _) => format!("secrets-{name}"),
            (Self::Kms, "gcpckms") => "kms-gcp".to_owned(),
            (Self::Kms, "awskms") => "kms-aws".to_owned(),
            (Self::Kms, "azurekeyvault") => "kms-azure".to_owned(),
            _ => format!("{self}-{name}"),
        };
        format!(
            "- {{type: {self}, name: {name}, version: VERSION, image: REGISTRY/openbao-plugin-{image}, sha256sum: CHECKSUM}}"
        )
    }
}

impl fmt::Display for PluginKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Auth => "auth",
            Self::Secret => "secret",
            Self::Database => "database",
            Self::Kms => "kms",
        })
    }
}

impl fmt::Display for Registered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{} {}", self.kind, self.name, self.version)
    }
}

impl fmt::Display for Plugin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.registered().fmt(f)
    }
}
