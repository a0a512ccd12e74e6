//! Auto-unseal settings. They contain no secrets: tokens come from files, and cloud credentials from the platform.

mod services;

use std::fmt;
use std::path::{Path, PathBuf};

use super::keys::KeyFile;
use super::place::{AwsKey, AwsRegion, AzurePart, EnginePath, GooglePart, KmipServer, Label, Web};

/// A seal, which decrypts a server's root key at each start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Seal {
    /// The transit engine of another cluster.
    Transit(TransitSeal),
    /// A key in Google Cloud KMS.
    Gcpckms(GoogleSeal),
    /// A key in AWS KMS.
    Awskms(AwsSeal),
    /// A key in Azure Key Vault.
    Azurekeyvault(AzureSeal),
    /// A key in a hardware security module.
    Pkcs11(Pkcs11Seal),
    /// A key at a KMIP server.
    Kmip(KmipSeal),
    /// A key in a file.
    Static(StaticSeal),
}

/// A seal that uses the transit engine of another cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransitSeal {
    /// The address of that cluster.
    pub address: Web,
    /// The mount path of the secrets engine.
    pub mount_path: EnginePath,
    /// The name of the key.
    pub key_name: EnginePath,
    /// The namespace of the engine there.
    pub namespace: Option<EnginePath>,
    /// The file with the token, which the server reads when it starts.
    pub token_file: PathBuf,
    /// Whether the server skips token renewal, because the token is renewed externally.
    pub disable_renewal: bool,
    /// The CA certificate that verifies that cluster; `None` for the system's CAs.
    pub tls_ca_cert: Option<PathBuf>,
}

/// A seal that uses a key in Google Cloud KMS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GoogleSeal {
    /// The Google Cloud project ID.
    pub project: GooglePart,
    /// The location of the key ring.
    pub region: GooglePart,
    /// The name of the key ring.
    pub key_ring: GooglePart,
    /// The name of the key in the key ring.
    pub crypto_key: GooglePart,
    /// The credentials file; `None` for the platform's credentials.
    pub credentials: Option<PathBuf>,
}

/// A seal that uses a key in AWS KMS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AwsSeal {
    /// The key's region.
    pub region: AwsRegion,
    /// The key's ID, ARN or alias.
    pub kms_key_id: AwsKey,
    /// A custom endpoint.
    pub endpoint: Option<Web>,
}

/// A seal that uses a key in Azure Key Vault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AzureSeal {
    /// The Azure tenant ID.
    pub tenant_id: AzurePart,
    /// The name of the key vault.
    pub vault_name: AzurePart,
    /// The name of the key in the vault.
    pub key_name: AzurePart,
}

/// A key in a hardware security module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pkcs11Seal {
    /// The path of the PKCS#11 library on the server's host.
    pub library: PathBuf,
    /// The label of the token that holds the key.
    pub token_label: Label,
    /// The label of the key.
    pub key_label: Label,
    /// The file with the PIN.
    pub pin_file: PathBuf,
    /// The encryption mechanism; `None` for the best that the key supports.
    pub mechanism: Option<Label>,
}

/// A key at a KMIP server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KmipSeal {
    /// The KMIP server's address.
    pub endpoint: KmipServer,
    /// The key's ID on the KMIP server.
    pub kms_key_id: Label,
    /// The client certificate.
    pub client_cert: PathBuf,
    /// Its private key.
    pub client_key: PathBuf,
    /// The CA certificate that verifies the server; `None` for the system's CAs.
    pub ca_cert: Option<PathBuf>,
    /// The expected name in the server's certificate, if it differs from the host name.
    pub server_name: Option<Label>,
    /// The encryption algorithm.
    pub encrypt_alg: Option<Label>,
}

/// A key in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StaticSeal {
    /// The key used for encryption.
    pub current: StaticKey,
    /// The previous key, used only for decryption.
    pub previous: Option<StaticKey>,
}

/// One key of a [`StaticSeal`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StaticKey {
    /// The key ID, which is stored with every ciphertext.
    pub id: Label,
    /// The key file.
    pub file: PathBuf,
}

impl Seal {
    /// Returns whether this is a key rotation of the `former` static seal.
    pub fn is_rotation_of(&self, former: &Self) -> bool {
        let (Self::Static(new), Self::Static(old)) = (self, former) else { return false };
        new.previous.as_ref().is_some_and(|previous| previous.id == old.current.id)
    }

    /// Returns the seal type used in the server configuration.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Transit(_) => "transit",
            Self::Gcpckms(_) => "gcpckms",
            Self::Awskms(_) => "awskms",
            Self::Azurekeyvault(_) => "azurekeyvault",
            Self::Pkcs11(_) => "pkcs11",
            Self::Kmip(_) => "kmip",
            Self::Static(_) => "static",
        }
    }

    /// Returns the referenced files, each with its field relative to `spec.seal`.
    pub fn files(&self) -> Vec<KeyFile<'_>> {
        let file = |field, path| KeyFile { field, path };
        match self {
            Self::Transit(transit) => {
                let ca = transit.tls_ca_cert.iter().map(|path| file("transit.tlsCaCert", path));
                ca.chain([file("transit.tokenFile", &transit.token_file)]).collect()
            }
            Self::Gcpckms(google) => {
                google.credentials.iter().map(|path| file("gcpckms.credentials", path)).collect()
            }
            Self::Pkcs11(module) => vec![file("pkcs11.pinFile", &module.pin_file)],
            Self::Kmip(KmipSeal { client_cert, client_key, ca_cert, .. }) => {
                let own =
                    [file("kmip.clientCert", client_cert), file("kmip.clientKey", client_key)];
                ca_cert.iter().map(|path| file("kmip.caCert", path)).chain(own).collect()
            }
            Self::Static(StaticSeal { current, previous }) => {
                let previous = previous.iter().map(|key| file("static.previous.file", &key.file));
                previous.chain([file("static.current.file", &current.file)]).collect()
            }
            Self::Awskms(_) | Self::Azurekeyvault(_) => Vec::new(),
        }
    }

    /// Returns a copy with its [`Self::files`] in this directory, each named after its [entry](KeyFile::entry).
    #[must_use]
    pub fn with_files_in(&self, folder: &Path) -> Self {
        let moved = |path: &PathBuf| KeyFile { field: "", path }.moved_to(folder);
        match self {
            Self::Transit(transit) => Self::Transit(TransitSeal {
                token_file: moved(&transit.token_file),
                tls_ca_cert: transit.tls_ca_cert.as_ref().map(moved),
                ..transit.clone()
            }),
            Self::Gcpckms(google) => Self::Gcpckms(GoogleSeal {
                credentials: google.credentials.as_ref().map(moved),
                ..google.clone()
            }),
            Self::Pkcs11(module) => {
                Self::Pkcs11(Pkcs11Seal { pin_file: moved(&module.pin_file), ..module.clone() })
            }
            Self::Kmip(kmip) => Self::Kmip(KmipSeal {
                client_cert: moved(&kmip.client_cert),
                client_key: moved(&kmip.client_key),
                ca_cert: kmip.ca_cert.as_ref().map(moved),
                ..kmip.clone()
            }),
            Self::Static(StaticSeal { current, previous }) => {
                let moved =
                    |key: &StaticKey| StaticKey { file: moved(&key.file), id: key.id.clone() };
                Self::Static(StaticSeal {
                    current: moved(current),
                    previous: previous.as_ref().map(moved),
                })
            }
            Self::Awskms(_) | Self::Azurekeyvault(_) => self.clone(),
        }
    }
}

/// Shows the settings that identify the seal's key: changing any of them makes existing data unreadable.
impl fmt::Display for Seal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Transit(TransitSeal { mount_path, key_name, .. }) => {
                write!(f, "transit by {mount_path}/{key_name}")
            }
            Self::Gcpckms(GoogleSeal { project, region, key_ring, crypto_key, .. }) => {
                write!(f, "gcpckms by {crypto_key} of {key_ring} in {region} of {project}")
            }
            Self::Awskms(AwsSeal { region, kms_key_id, .. }) => {
                write!(f, "awskms by {kms_key_id} in {region}")
            }
            Self::Azurekeyvault(AzureSeal { tenant_id, vault_name, key_name }) => {
                write!(f, "azurekeyvault by {key_name} of {vault_name} in {tenant_id}")
            }
            Self::Pkcs11(Pkcs11Seal { token_label, key_label, .. }) => {
                write!(f, "pkcs11 by {key_label} of {token_label}")
            }
            Self::Kmip(kmip) => write!(f, "kmip by {}", kmip.kms_key_id),
            Self::Static(keys) => write!(f, "static by {}", keys.current.id),
        }
    }
}
