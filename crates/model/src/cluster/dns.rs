//! `spec.dns`.

use std::fmt;
use std::path::{Path, PathBuf};

use super::certificates::moved;
use super::{GooglePart, NameServer, ObjectName, Web};
use crate::DnsName;

/// Names for what runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dns {
    /// The zone that holds the names of the cluster.
    pub zone: DnsName,
    /// The name clients use; lies in `zone`.
    pub host: DnsName,
    /// Who answers.
    pub provider: DnsProvider,
    /// Which changes are made on their own.
    pub policy: DnsPolicy,
    /// How records at a provider are marked as the cluster's.
    pub ownership: Ownership,
    /// Whose names are published there too.
    pub sources: Vec<Source>,
}

/// Objects of Kubernetes that ask for names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// Of which kind.
    pub kind: SourceKind,
    /// In which namespaces; empty: in all.
    pub namespaces: Vec<ObjectName>,
}

/// A kind of object that asks for names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SourceKind {
    /// An Ingress.
    Ingress,
    /// A Service.
    Service,
    /// A route at a Gateway.
    HttpRoute,
}

/// The marks of records that are the cluster's: those of external-dns' TXT registry.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Ownership {
    /// Who the cluster is.
    pub id: String,
    /// Whether the document sets `id`. The default is the same for all clusters of one name.
    pub id_is_explicit: bool,
    /// Before the first part of a name.
    pub prefix: String,
    /// After it; one of the two is empty.
    pub suffix: String,
    /// In place of a `*`.
    pub wildcard: String,
    /// The file with the key of their texts; `None`: they are in clear.
    pub encryption_key_file: Option<PathBuf>,
}

/// Who answers for the zone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DnsProvider {
    /// The authoritative server within Vaultyard.
    Embedded,
    /// A server that takes dynamic updates (RFC 2136).
    Rfc2136(Rfc2136),
    /// A zone of Google Cloud DNS.
    GoogleCloudDns(GoogleCloudDns),
    /// A PowerDNS server, by its API.
    PowerDns(PowerDns),
}

impl fmt::Display for DnsProvider {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Embedded => f.write_str("Vaultyard's own DNS server"),
            Self::Rfc2136(rfc2136) => write!(f, "{}", rfc2136.server.address()),
            Self::GoogleCloudDns(google) => {
                write!(f, "Google Cloud DNS, project {}", google.project)
            }
            Self::PowerDns(power_dns) => write!(f, "PowerDNS at {}", power_dns.address),
        }
    }
}

impl DnsProvider {
    /// The file that it is spoken to with.
    pub fn key_file(&self) -> Option<&PathBuf> {
        match self {
            Self::Embedded | Self::GoogleCloudDns(_) => None,
            Self::Rfc2136(rfc2136) => rfc2136.key_file.as_ref(),
            Self::PowerDns(power_dns) => Some(&power_dns.key_file),
        }
    }

    /// The same with this file in this folder, under its own name.
    pub(super) fn move_key_file(&mut self, folder: &Path) {
        let file = match self {
            Self::Embedded | Self::GoogleCloudDns(_) => None,
            Self::Rfc2136(rfc2136) => rfc2136.key_file.as_mut(),
            Self::PowerDns(power_dns) => Some(&mut power_dns.key_file),
        };
        if let Some(file) = file {
            *file = moved(file, folder);
        }
    }

    /// Those that answer for the zone, as the document names them.
    pub fn name_servers(&self) -> &[NameServer] {
        match self {
            Self::Embedded | Self::GoogleCloudDns(_) => &[],
            Self::Rfc2136(rfc2136) => &rfc2136.name_servers,
            Self::PowerDns(power_dns) => &power_dns.name_servers,
        }
    }
}

/// A zone of Google Cloud DNS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GoogleCloudDns {
    /// Its project.
    pub project: GooglePart,
    /// Its own name; `None`: the nearest above the host.
    pub zone: Option<GooglePart>,
    /// Who sees it.
    pub visibility: Visibility,
}

/// Who sees a zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Visibility {
    /// Everybody.
    Public,
    /// Its networks.
    Private,
}

impl fmt::Display for Visibility {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Public => "public",
            Self::Private => "private",
        })
    }
}

/// A PowerDNS server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PowerDns {
    /// Where its API is.
    pub address: Web,
    /// The file with the key of the API.
    pub key_file: PathBuf,
    /// All that answer for the zone; empty means that its own records name them.
    pub name_servers: Vec<NameServer>,
}

/// A server that takes dynamic updates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rfc2136 {
    /// The primary, which is sent the updates.
    pub server: NameServer,
    /// All that answer for the zone; empty means that its own records name them.
    pub name_servers: Vec<NameServer>,
    /// The file with the key that signs them, as `tsig-keygen` writes it; without one nothing is signed.
    pub key_file: Option<PathBuf>,
}

/// Which changes of records are made without a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DnsPolicy {
    /// New records only.
    CreateOnly,
    /// New and changed records.
    UpsertOnly,
    /// Deletions too.
    Sync,
}
