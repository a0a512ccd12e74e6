//! DNS settings (`spec.dns`).

use std::fmt;
use std::path::{Path, PathBuf};

use super::certificates::moved;
use super::{GooglePart, NameServer, ObjectName, Web};
use crate::DnsName;

/// The cluster's DNS settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dns {
    /// The zone of the cluster's records.
    pub zone: DnsName,
    /// The host name that clients use, within `zone`.
    pub host: DnsName,
    /// Further host names that clients use. With an external provider, they are within `zone`.
    pub additional_hosts: Vec<DnsName>,
    /// The provider that hosts the zone.
    pub provider: DnsProvider,
    /// Which changes are applied automatically.
    pub policy: DnsPolicy,
    /// How records at a provider are marked as the cluster's.
    pub ownership: Ownership,
    /// Additional Kubernetes objects to publish records for.
    pub sources: Vec<Source>,
}

impl Dns {
    /// Returns all host names that clients use, starting with `host`.
    pub fn hosts(&self) -> Vec<DnsName> {
        [&self.host].into_iter().chain(&self.additional_hosts).cloned().collect()
    }

    /// Formats all host names for a message.
    pub fn listed_hosts(&self) -> String {
        self.hosts().iter().map(DnsName::as_str).collect::<Vec<_>>().join(", ")
    }
}

/// Kubernetes objects to publish DNS records for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// The kind of the objects.
    pub kind: SourceKind,
    /// Their namespaces; empty means all.
    pub namespaces: Vec<ObjectName>,
}

/// A kind of object to publish DNS records for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SourceKind {
    /// An Ingress.
    Ingress,
    /// A Service.
    Service,
    /// An HTTPRoute.
    HttpRoute,
}

/// Settings for ownership records, in the format of the external-dns TXT registry.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Ownership {
    /// The owner ID.
    pub id: String,
    /// Whether the document sets `id`. The default is the same for all clusters of one name.
    pub id_is_explicit: bool,
    /// The prefix of the first label of a record name.
    pub prefix: String,
    /// The suffix of the first label. At most one of `prefix` and `suffix` is set.
    pub suffix: String,
    /// The label that replaces `*` in the ownership record of a wildcard name.
    pub wildcard: String,
    /// The file with the key that encrypts the TXT values; `None` for plain text.
    pub encryption_key_file: Option<PathBuf>,
}

/// The provider that hosts the zone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DnsProvider {
    /// Vaultyard's embedded authoritative DNS server.
    Embedded,
    /// A server that accepts dynamic updates (RFC 2136).
    Rfc2136(Rfc2136),
    /// A Google Cloud DNS managed zone.
    GoogleCloudDns(GoogleCloudDns),
    /// A PowerDNS server, managed through its HTTP API.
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
    /// Returns the provider's credentials file.
    pub fn key_file(&self) -> Option<&PathBuf> {
        match self {
            Self::Embedded | Self::GoogleCloudDns(_) => None,
            Self::Rfc2136(rfc2136) => rfc2136.key_file.as_ref(),
            Self::PowerDns(power_dns) => Some(&power_dns.key_file),
        }
    }

    /// Changes the credentials file's path to this directory.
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

    /// Returns the authoritative servers listed in the document.
    pub fn name_servers(&self) -> &[NameServer] {
        match self {
            Self::Embedded | Self::GoogleCloudDns(_) => &[],
            Self::Rfc2136(rfc2136) => &rfc2136.name_servers,
            Self::PowerDns(power_dns) => &power_dns.name_servers,
        }
    }
}

/// A Google Cloud DNS managed zone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GoogleCloudDns {
    /// The Google Cloud project that contains the zone.
    pub project: GooglePart,
    /// The name of the managed zone; `None` for the closest zone that contains the host.
    pub zone: Option<GooglePart>,
    /// The zone's visibility.
    pub visibility: Visibility,
}

/// The visibility of a zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Visibility {
    /// Visible on the internet.
    Public,
    /// Visible only in its networks.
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
    /// The API URL.
    pub address: Web,
    /// The path of the API key file.
    pub key_file: PathBuf,
    /// The authoritative servers. If empty, the zone's NS records are used.
    pub name_servers: Vec<NameServer>,
}

/// A server that accepts dynamic updates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rfc2136 {
    /// The primary server, which receives the updates.
    pub server: NameServer,
    /// The authoritative servers. If empty, the zone's NS records are used.
    pub name_servers: Vec<NameServer>,
    /// The TSIG key file. Without it, updates are not signed.
    pub key_file: Option<PathBuf>,
}

/// Which record changes are applied automatically.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DnsPolicy {
    /// Records are only created.
    CreateOnly,
    /// Records are created and updated.
    UpsertOnly,
    /// Records are created, updated and deleted.
    Sync,
}
