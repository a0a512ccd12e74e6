//! Key storage and encryption settings. They contain no secrets: passwords, tokens and identities come from files or
//! from the platform.

use std::fmt;
use std::path::{Path, PathBuf};

use super::place::{
    AgeRecipient, AwsKey, AwsRegion, AzureAccount, AzureContainer, AzurePart, Bucket, EnginePath,
    GoogleKey, Label, Prefix, Web,
};

/// How the key shares are encrypted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Encryption {
    /// A key-encryption key in a separate file next to the data, for evaluation.
    Local,
    /// A key in Google Cloud KMS.
    GoogleKms {
        /// The full name of the key.
        key: GoogleKey,
    },
    /// A key in AWS KMS.
    AwsKms {
        /// The key's ID, ARN or alias.
        key: AwsKey,
        /// The key's region.
        region: AwsRegion,
        /// A custom endpoint.
        endpoint: Option<Web>,
    },
    /// An RSA key in Azure Key Vault or Managed HSM.
    AzureKeyVault {
        /// The URL of the vault: `https://NAME.vault.azure.net`.
        vault: Web,
        /// The name of the key, without a version.
        key: AzurePart,
    },
    /// A key in the transit engine of another cluster.
    Transit(Transit),
    /// A set of age keys, any one of which decrypts.
    Age {
        /// The recipients; never empty.
        recipients: Vec<AgeRecipient>,
        /// The file with an identity that decrypts.
        identity_file: PathBuf,
    },
    /// An AES key in a hardware security module.
    Pkcs11 {
        /// The module's PKCS#11 library.
        module: PathBuf,
        /// The label of the token that holds the key.
        token: Label,
        /// The label of the key.
        key: Label,
        /// The file with the PIN of the token's user.
        pin_file: PathBuf,
    },
}

/// The transit engine of another cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transit {
    /// The address of that cluster.
    pub address: Web,
    /// The mount path of the secrets engine.
    pub mount: EnginePath,
    /// The name of the key.
    pub key: EnginePath,
    /// The CA certificate that verifies that cluster; `None` for the system's CAs.
    pub ca_file: Option<PathBuf>,
    /// The method for authenticating to that cluster.
    pub login: TransitLogin,
}

/// How to obtain a token for another cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TransitLogin {
    /// Read it from an externally renewed file on each use.
    TokenFile(PathBuf),
    /// Log in with the Kubernetes auth method and a service account token.
    Kubernetes {
        /// The mount path of the auth method.
        mount: EnginePath,
        /// The role to log in as.
        role: EnginePath,
        /// The file with the service account's token.
        token_file: PathBuf,
    },
}

/// Where the encrypted shares are stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Store {
    /// A directory, by default the target's own. On Kubernetes, Secrets are used instead.
    Directory {
        /// An absolute path.
        path: Option<PathBuf>,
    },
    /// A Google Cloud Storage bucket.
    GoogleStorage {
        /// The bucket name.
        bucket: Bucket,
        /// The object name prefix.
        prefix: Prefix,
    },
    /// A bucket in S3 or an S3-compatible store.
    S3 {
        /// The bucket name.
        bucket: Bucket,
        /// The object name prefix.
        prefix: Prefix,
        /// The bucket's region.
        region: AwsRegion,
        /// A custom endpoint.
        endpoint: Option<Web>,
        /// The file with an access key, which replaces the cloud identity.
        credentials_file: Option<PathBuf>,
        /// The CAs of the endpoint, instead of the system's.
        ca_bundle: Option<super::CaBundle>,
    },
    /// A container in Azure Blob Storage.
    AzureBlob {
        /// The storage account.
        account: AzureAccount,
        /// The container name.
        container: AzureContainer,
        /// The blob name prefix.
        prefix: Prefix,
        /// A custom endpoint.
        endpoint: Option<Web>,
    },
    /// Kubernetes Secrets.
    KubernetesSecret,
}

/// The path in a server pod of the service account token for another cluster's transit engine.
pub const TRANSIT_TOKEN: &str = "/var/run/secrets/vaultyard.dev/transit/token";
/// The audience of that token. The API server rejects tokens for other audiences, so the other cluster's operator
/// cannot use it to read this cluster's Secrets.
pub const TRANSIT_AUDIENCE: &str = "vault";

/// A user-provided file that the document refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyFile<'a> {
    /// The field that refers to it, relative to its encryption, seal or store.
    pub field: &'static str,
    /// Its path on one machine.
    pub path: &'a Path,
}

impl<'a> KeyFile<'a> {
    /// Returns its key in a Kubernetes Secret, which is the file name, or `None` if that is not a valid key.
    pub fn entry(&self) -> Option<&'a str> {
        let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
        let name = self.path.file_name()?.to_str()?;
        (name.len() <= 253 && name.chars().all(allowed)).then_some(name)
    }

    /// Returns the path of its [entry](Self::entry) in `folder`, or the original path if it has no entry.
    pub(super) fn moved_to(self, folder: &Path) -> PathBuf {
        self.entry().map_or_else(|| self.path.to_owned(), |entry| folder.join(entry))
    }
}

impl Encryption {
    /// Returns the files that the user must provide. Excludes the token that the platform mounts and the PKCS#11
    /// library, which is installed with the binaries.
    pub fn files(&self) -> Vec<KeyFile<'_>> {
        let file = |field, path| KeyFile { field, path };
        match self {
            Self::Transit(Transit { ca_file, login, .. }) => {
                let login = match login {
                    TransitLogin::TokenFile(path) => file("transit.auth.tokenFile", path.as_path()),
                    TransitLogin::Kubernetes { token_file, .. } => {
                        file("transit.auth.kubernetes.tokenFile", token_file.as_path())
                    }
                };
                let ca = ca_file.iter().map(|path| file("transit.caCert", path.as_path()));
                let all = ca.chain([login]);
                all.filter(|file| file.path != Path::new(TRANSIT_TOKEN)).collect()
            }
            Self::Age { identity_file, .. } => vec![file("age.identityFile", identity_file)],
            Self::Pkcs11 { pin_file, .. } => vec![file("pkcs11.pinFile", pin_file)],
            Self::Local
            | Self::GoogleKms { .. }
            | Self::AwsKms { .. }
            | Self::AzureKeyVault { .. } => Vec::new(),
        }
    }

    /// Returns whether it uses the token at [`TRANSIT_TOKEN`].
    pub fn takes_transit_token(&self) -> bool {
        let Self::Transit(Transit { login: TransitLogin::Kubernetes { token_file, .. }, .. }) =
            self
        else {
            return false;
        };
        token_file == Path::new(TRANSIT_TOKEN)
    }

    /// Returns a copy with its [`Self::files`] in this directory, each named after its [entry](KeyFile::entry).
    #[must_use]
    pub fn with_files_in(&self, folder: &Path) -> Self {
        let moved = |path: &PathBuf| match path == Path::new(TRANSIT_TOKEN) {
            true => path.clone(),
            false => KeyFile { field: "", path }.moved_to(folder),
        };
        match self {
            Self::Transit(transit) => Self::Transit(Transit {
                ca_file: transit.ca_file.as_ref().map(moved),
                login: match &transit.login {
                    TransitLogin::TokenFile(path) => TransitLogin::TokenFile(moved(path)),
                    TransitLogin::Kubernetes { mount, role, token_file } => {
                        let (mount, role) = (mount.clone(), role.clone());
                        TransitLogin::Kubernetes { mount, role, token_file: moved(token_file) }
                    }
                },
                ..transit.clone()
            }),
            Self::Age { recipients, identity_file } => {
                let recipients = recipients.clone();
                Self::Age { recipients, identity_file: moved(identity_file) }
            }
            Self::Pkcs11 { module, token, key, pin_file } => Self::Pkcs11 {
                module: module.clone(),
                token: token.clone(),
                key: key.clone(),
                pin_file: moved(pin_file),
            },
            Self::Local
            | Self::GoogleKms { .. }
            | Self::AwsKms { .. }
            | Self::AzureKeyVault { .. } => self.clone(),
        }
    }
}

/// Shows the settings that identify the key: changing any of them makes stored keys unreadable. The text is also
/// rendered into a pod annotation, so rewording it restarts servers.
impl fmt::Display for Encryption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Local => f.write_str("a key of its own beside the data"),
            Self::GoogleKms { key } => write!(f, "Google Cloud KMS {key}"),
            Self::AwsKms { key, region, .. } => write!(f, "AWS KMS {key} in {region}"),
            Self::AzureKeyVault { vault, key } => {
                write!(f, "Azure Key Vault {key} in {}", vault.address().host)
            }
            Self::Transit(Transit { mount, key, .. }) => write!(f, "the transit key {mount}/{key}"),
            Self::Age { .. } => f.write_str("age"),
            Self::Pkcs11 { token, key, .. } => write!(f, "the key {key} of the token {token}"),
        }
    }
}

impl Store {
    /// Returns the file that the user must provide.
    pub fn file(&self) -> Option<KeyFile<'_>> {
        let Self::S3 { credentials_file: Some(path), .. } = self else { return None };
        Some(KeyFile { field: "s3.credentialsFile", path })
    }

    /// Returns a copy with its [`Self::file`] in this directory.
    #[must_use]
    pub fn with_file_in(&self, directory: &Path) -> Self {
        let mut moved = self.clone();
        if let Self::S3 { credentials_file, .. } = &mut moved {
            *credentials_file = self.file().map(|it| it.moved_to(directory));
        }
        moved
    }

    /// Returns whether the store is an external bucket, whose contents outlive the cluster.
    pub fn is_a_bucket(&self) -> bool {
        matches!(self, Self::GoogleStorage { .. } | Self::S3 { .. } | Self::AzureBlob { .. })
    }
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory { path: None } => f.write_str("the state directory"),
            Self::Directory { path: Some(path) } => write!(f, "{}", path.display()),
            Self::GoogleStorage { bucket, prefix } => write!(f, "gs://{bucket}/{prefix}"),
            Self::S3 { bucket, prefix, region, .. } => {
                write!(f, "s3://{bucket}/{prefix} in {region}")
            }
            Self::AzureBlob { account, container, prefix, .. } => {
                write!(f, "az://{container}/{prefix} in {account}")
            }
            Self::KubernetesSecret => f.write_str("Kubernetes Secrets"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn transit(login: TransitLogin) -> Encryption {
        Encryption::Transit(Transit {
            address: Web::new("https://vault.example").unwrap(),
            mount: EnginePath::new("transit").unwrap(),
            key: EnginePath::new("unseal").unwrap(),
            ca_file: Some("/etc/ssl/other.pem".into()),
            login,
        })
    }

    fn paths(encryption: &Encryption) -> Vec<String> {
        encryption.files().iter().map(|file| file.path.display().to_string()).collect()
    }

    #[test]
    fn files_keep_their_names_in_another_directory() {
        let there = Encryption::Age { recipients: Vec::new(), identity_file: "/run/a/id".into() };
        assert_eq!(paths(&there), ["/run/a/id"]);
        assert_eq!(paths(&there.with_files_in(Path::new("/mnt"))), ["/mnt/id"]);
        let there = transit(TransitLogin::TokenFile("/run/token".into()));
        assert_eq!(paths(&there), ["/etc/ssl/other.pem", "/run/token"]);
        assert_eq!(
            paths(&there.with_files_in(Path::new("/mnt"))),
            ["/mnt/other.pem", "/mnt/token"]
        );
    }

    #[test]
    fn the_projected_token_keeps_its_path() {
        let login = TransitLogin::Kubernetes {
            mount: EnginePath::new("kubernetes").unwrap(),
            role: EnginePath::new("vault").unwrap(),
            token_file: TRANSIT_TOKEN.into(),
        };
        let there = transit(login.clone());
        assert_eq!(paths(&there), ["/etc/ssl/other.pem"]);
        assert!(there.takes_transit_token());
        let Encryption::Transit(moved) = there.with_files_in(Path::new("/mnt")) else { panic!() };
        assert_eq!(moved.login, login);
    }

    #[test]
    fn an_entry_name_must_be_a_valid_secret_key() {
        let entry = |path: &'static str| KeyFile { field: "", path: Path::new(path) }.entry();
        assert_eq!(entry("/run/a_b.C-1"), Some("a_b.C-1"));
        for wrong in ["/", "/run/..", "/run/a b", "/run/\u{fc}"] {
            assert_eq!(entry(wrong), None, "{wrong}");
        }
    }
}
