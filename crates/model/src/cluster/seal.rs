//! What opens the servers by itself. No secret stands here: a token is a file, and a cloud knows its
//! machines and accounts.

mod services;

use std::fmt;
use std::path::{Path, PathBuf};

use super::keys::KeyFile;
use super::place::{AwsKey, AwsRegion, AzurePart, EnginePath, GooglePart, KmipServer, Label, Web};

/// A seal of the server software, which asks it for its key whenever it starts.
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

/// The transit engine of another cluster, as the server asks it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransitSeal {
    /// Where that cluster answers.
    pub address: Web,
    /// Where the engine is mounted.
    pub mount_path: EnginePath,
    /// The name of the key.
    pub key_name: EnginePath,
    /// The namespace of the engine there.
    pub namespace: Option<EnginePath>,
    /// The file with the token, which the server reads when it starts.
    pub token_file: PathBuf,
    /// Whether the server leaves the token as it is, because somebody else keeps it alive.
    pub disable_renewal: bool,
    /// The authority that its certificate comes from; the platform's own when there is none.
    pub tls_ca_cert: Option<PathBuf>,
}

/// A key in Google Cloud KMS, as the server asks for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GoogleSeal {
    /// The project.
    pub project: GooglePart,
    /// The location.
    pub region: GooglePart,
    /// The key ring.
    pub key_ring: GooglePart,
    /// The key.
    pub crypto_key: GooglePart,
    /// The file with credentials; those of the platform when there is none.
    pub credentials: Option<PathBuf>,
}

/// A key in AWS KMS, as the server asks for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AwsSeal {
    /// Where it is.
    pub region: AwsRegion,
    /// Its id, ARN or alias.
    pub kms_key_id: AwsKey,
    /// Another address than the region's own.
    pub endpoint: Option<Web>,
}

/// A key in Azure Key Vault, as the server asks for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AzureSeal {
    /// The tenant.
    pub tenant_id: AzurePart,
    /// The vault.
    pub vault_name: AzurePart,
    /// The key.
    pub key_name: AzurePart,
}

/// A key in a hardware security module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pkcs11Seal {
    /// The module's library, where the server runs.
    pub library: PathBuf,
    /// The token.
    pub token_label: Label,
    /// The key.
    pub key_label: Label,
    /// The file with the PIN.
    pub pin_file: PathBuf,
    /// How it encrypts; the best that the key can do when there is none.
    pub mechanism: Option<Label>,
}

/// A key at a KMIP server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KmipSeal {
    /// The server.
    pub endpoint: KmipServer,
    /// The key.
    pub kms_key_id: Label,
    /// The certificate that is shown there.
    pub client_cert: PathBuf,
    /// Its private key.
    pub client_key: PathBuf,
    /// The authority of the server's certificate; the platform's own when there is none.
    pub ca_cert: Option<PathBuf>,
    /// The name in the server's certificate, if it is not its host's.
    pub server_name: Option<Label>,
    /// How it encrypts.
    pub encrypt_alg: Option<Label>,
}

/// A key in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StaticSeal {
    /// The one that encrypts.
    pub current: StaticKey,
    /// The one before, which still decrypts.
    pub previous: Option<StaticKey>,
}

/// One key of a [`StaticSeal`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StaticKey {
    /// What is noted beside all that it encrypts.
    pub id: Label,
    /// Where it is.
    pub file: PathBuf,
}

impl Seal {
    /// Whether it is the `former` one with the next key.
    pub fn is_rotation_of(&self, former: &Self) -> bool {
        let (Self::Static(new), Self::Static(old)) = (self, former) else { return false };
        new.previous.as_ref().is_some_and(|previous| previous.id == old.current.id)
    }

    /// The word that the server's configuration has for it.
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

    /// The files that it names, each with its field below `spec.seal`.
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

    /// The same with its [`Self::files`] in this folder, each under the name of its [entry](KeyFile::entry).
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

/// What of it must stay the same while there is data: who changes more cannot open it.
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
