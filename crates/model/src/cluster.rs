//! The declared cluster, validated and with all defaults applied.

mod audit;
mod certificates;
mod dns;
mod egress;
mod extras;
mod images;
mod ingress;
mod keys;
mod kubernetes;
mod place;
mod plugin;
mod reloading;
mod resources;
mod seal;
mod settings;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub use audit::{
    Audit, AuditDevice, AuditFile, AuditHttp, AuditKind, AuditSocket, BatchFormat, HttpUrl,
    SocketUrl,
};
pub use certificates::{
    Acme, CaBundle, Certificates, Challenge, Existing, ExternalAccount, GivenCa, Issuer, KeyType,
    PrivateCa,
};
pub use dns::provider::{
    AzureDns, Cloudflare, DnsProvider, GoogleCloudDns, PowerDns, Rfc2136, Route53, Visibility,
};
pub use dns::{Dns, DnsPolicy, Ownership, Source, SourceKind};
pub use egress::{Egress, Peer, PeerPort};
pub use extras::{
    Amounts, ExtraContainer, ExtraMount, ExtraPort, ExtraVolume, Extras, VariableValue,
    VolumeSource, is_reserved_secret,
};
pub use images::{
    AllowedVulnerability, BuiltInAdvisories, ImagePolicy, ImageWatch, Images, IncompleteScan,
    Severity, is_registry_of_google,
};
pub use ingress::{
    Collector, Exposure, Front, FrontTls, GOOGLE_GATEWAY_CLASSES, GOOGLE_INGRESS_CLASSES,
    GoogleLoadBalancer, GoogleName, Ingress, Monitoring, ObjectName, RouteKind, Service,
    ServiceType,
};
pub use keys::{
    Encryption, KeyFile, Store, TRANSIT_AUDIENCE, TRANSIT_TOKEN, Transit, TransitLogin,
};
pub use kubernetes::{Effect, Kubernetes, Placement, Platform, Toleration};
pub use place::{
    AgeRecipient, AwsKey, AwsRegion, AzureAccount, AzureContainer, AzurePart, Bucket, Checksum,
    EnginePath, GoogleKey, GooglePart, ImageReference, KmipServer, Label, NameServer, Page,
    PluginName, Prefix, Repository, ResourceGroup, Web, ZoneId,
};
pub use plugin::{Plugin, PluginKind, PluginPin, PluginSource, Registered};
pub use reloading::{ConfigurationChange, RELOADED, Reloaded, configuration_change, reloaded};
pub use resources::{Cpu, Limits, Requests, Resources};
pub use seal::{
    AwsSeal, AzureSeal, GoogleSeal, KmipSeal, Pkcs11Seal, Seal, StaticKey, StaticSeal, TransitSeal,
};
pub use settings::{SecretSource, SettingsSpec};

use crate::port::server::KeyKind;
use crate::{ClusterName, Namespace, ServerName, Software, Value, Version, Zone};

/// A complete `VaultCluster` document. Constructed only by `vaultyard-manifest`.
#[derive(Debug, Clone, PartialEq)]
pub struct Cluster {
    /// The cluster's name (`metadata.name`).
    pub name: ClusterName,
    /// `metadata.namespace`: the Kubernetes namespace of the servers and proxies.
    pub namespace: Namespace,
    /// The servers' software, replicas and placement (`spec.servers`).
    pub servers: Servers,
    /// `spec.seal`: the auto-unseal mechanism. Without it, Vaultyard unseals the servers.
    pub seal: Option<Seal>,
    /// `spec.formerSeal`: the seal that the servers are migrating away from. Excludes `seal`.
    pub former_seal: Option<Seal>,
    /// The unseal key settings (`spec.keys`).
    pub keys: Keys,
    /// The snapshot schedule and store (`spec.snapshots`).
    pub snapshots: Snapshots,
    /// The audit file and devices (`spec.audit`).
    pub audit: Audit,
    /// The certificate issuers (`spec.certificates`).
    pub certificates: Certificates,
    /// The DNS zone, host name and provider (`spec.dns`).
    pub dns: Dns,
    /// The proxy and Ingress or Gateway settings (`spec.ingress`).
    pub ingress: Ingress,
    /// The monitoring objects to create (`spec.monitoring`).
    pub monitoring: Monitoring,
    /// The Kubernetes object and pod settings (`spec.kubernetes`).
    pub kubernetes: Kubernetes,
    /// The settings files and their secrets (`spec.settings` and related fields).
    pub settings: SettingsSpec,
    /// The image sources and policy (`spec.images`).
    pub images: Images,
}

impl Cluster {
    /// Returns the key store and the snapshot store.
    pub fn stores(&self) -> [&Store; 2] {
        [&self.keys.store, &self.snapshots.store]
    }

    /// Returns whether AWS stores the keys or snapshots, or encrypts the keys.
    pub fn keeps_at_aws(&self) -> bool {
        self.keys.encryptions().any(|encryption| matches!(encryption, Encryption::AwsKms { .. }))
            || self
                .stores()
                .iter()
                .any(|store| matches!(store, Store::S3 { credentials_file: None, .. }))
    }

    /// Returns whether Azure stores the keys or snapshots, or encrypts the keys.
    pub fn keeps_at_azure(&self) -> bool {
        self.keys.encryptions().any(|it| matches!(it, Encryption::AzureKeyVault { .. }))
            || self.stores().iter().any(|store| matches!(store, Store::AzureBlob { .. }))
    }
}

/// The servers' software, replicas and placement.
#[derive(Debug, Clone, PartialEq)]
pub struct Servers {
    /// The server software.
    pub software: Software,
    /// The version that every server must report.
    pub version: Version,
    /// The path of the server binary. If unset, Vaultyard searches for it.
    pub binary: Option<PathBuf>,
    /// The number of servers: 1, 3, 5, 7 or 9.
    pub replicas: Replicas,
    /// The zones, in order. If empty, the target detects them.
    pub zones: Vec<Zone>,
    /// The Google Cloud Storage bucket with the shared data and the leader lock; `None` with raft storage.
    pub bucket: Option<Bucket>,
    /// The size of each server's volume, in bytes. Not enforced on one machine.
    pub volume_bytes: u64,
    /// The multiplier for raft timeouts, 1 to 10. A leader without quorum steps down after half a second times this,
    /// and an election takes up to 5 s times this.
    pub performance_multiplier: u8,
    /// The StorageClass of the volumes on Kubernetes; `None` for the default.
    pub storage_class: Option<ObjectName>,
    /// Additional server configuration, which Vaultyard's own settings override. Always a map.
    pub configuration: Value,
    /// The servers' environment variables.
    pub environment: BTreeMap<String, String>,
    /// The declared plugins.
    pub plugins: Vec<Plugin>,
    /// Annotations that link the servers' Kubernetes service account to a cloud identity.
    pub account_annotations: BTreeMap<String, String>,
    /// Each server's resource requests and limits on Kubernetes.
    pub resources: Resources,
}

/// The failover time with bucket storage, relative to raft with a multiplier of 1. A dead leader's lock lasts 15 s, and
/// the standbys poll it every 5 s.
const LOCK_TIMEOUT: u8 = 5;

/// The default of `default_max_request_duration` in OpenBao and Vault.
const LONGEST_REQUEST: Duration = Duration::from_secs(90);

impl Servers {
    /// Returns the servers' request timeout.
    pub fn longest_request(&self) -> Duration {
        let Value::Map(own) = &self.configuration else { return LONGEST_REQUEST };
        let is_it = |key: &str| key.eq_ignore_ascii_case("default_max_request_duration");
        // If keys differ only in case, the server uses the last one.
        let written = own.iter().rev().find(|(key, _)| is_it(key)).map(|(_, value)| value);
        let read = written.and_then(|value| match value {
            Value::Integer(seconds) => u64::try_from(*seconds).ok().map(Duration::from_secs),
            Value::Text(text) => {
                let seconds = text.parse().map(Duration::from_secs);
                seconds.ok().or_else(|| crate::duration::parse(text).ok())
            }
            _ => None,
        });
        // The server also treats zero as the default.
        read.filter(|duration| !duration.is_zero()).unwrap_or(LONGEST_REQUEST)
    }

    /// Returns the failover time relative to raft with a multiplier of 1.
    pub fn time_limit(&self) -> u8 {
        if self.bucket.is_some() { LOCK_TIMEOUT } else { self.performance_multiplier }
    }
}

/// A number of servers, 1 to 9. Documents allow only odd numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Replicas(u8);

impl Replicas {
    /// The values allowed in documents.
    pub const ALLOWED: [u8; 5] = [1, 3, 5, 7, 9];

    /// Returns the replica count, or `None` if it is not one of [`Self::ALLOWED`].
    pub fn new(count: u64) -> Option<Self> {
        let count = u8::try_from(count).ok()?;
        Self::ALLOWED.contains(&count).then_some(Self(count))
    }

    /// Returns an intermediate count during scaling, clamped to 1 to 9.
    fn on_the_way(count: u8) -> Self {
        Self(count.clamp(1, 9))
    }

    /// Returns the number of servers.
    pub fn count(self) -> u8 {
        self.0
    }

    /// Returns the quorum size.
    pub fn quorum(self) -> u8 {
        self.0 / 2 + 1
    }
}

/// How the unseal key is split, encrypted and stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Keys {
    /// The number of key shares: 1 to 255.
    pub shares: u8,
    /// How many shares unseal a server: 1 to `shares`; 1 only when there is one share.
    pub threshold: u8,
    /// How the shares are encrypted.
    pub encryption: Encryption,
    /// The previous encryption, used only to decrypt older data.
    pub former_encryption: Option<Encryption>,
    /// Where the shares are stored.
    pub store: Store,
    /// The Kubernetes Secret with the files that both encryptions refer to; `None` for the default name.
    pub files_secret: Option<ObjectName>,
}

impl Keys {
    /// Returns the current encryption and, if set, the former one.
    pub fn encryptions(&self) -> impl Iterator<Item = &Encryption> {
        [&self.encryption].into_iter().chain(&self.former_encryption)
    }

    /// Returns a copy with the files of [both encryptions](Self::encryptions) relocated to this directory.
    #[must_use]
    pub fn with_files_in(&self, folder: &Path) -> Self {
        let former = self.former_encryption.as_ref();
        Self {
            store: self.store.with_file_in(folder),
            encryption: self.encryption.with_files_in(folder),
            former_encryption: former.map(|encryption| encryption.with_files_in(folder)),
            ..self.clone()
        }
    }
}

/// The snapshot schedule and store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Snapshots {
    /// The interval between scheduled snapshots; `None` disables them.
    pub interval: Option<Duration>,
    /// How many scheduled snapshots are retained in each location.
    pub retain: u16,
    /// The interval between restore tests; `None` disables them.
    pub restore_test: Option<Duration>,
    /// Where snapshots are stored: a bucket or the target's default directory, never Secrets.
    pub store: Store,
}

/// The proxy's limits. The in-flight limit is shared among proxies. The limits on held requests apply to each proxy,
/// because holding consumes only that proxy's resources.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proxy {
    /// The maximum concurrent requests to the leader, across all proxies. Above about 60, the KV store can deadlock.
    pub max_in_flight: u16,
    /// How long a request waits for a leader before it is answered with 503.
    pub hold: Duration,
    /// The maximum number of held requests per proxy.
    pub max_held: u32,
    /// The maximum total size of held request bodies per proxy.
    pub max_held_bytes: u64,
    /// Networks whose `X-Forwarded-For` is trusted.
    pub trusted_proxies: Vec<Network>,
    /// Whether connections begin with a PROXY protocol header (from `trusted_proxies` only).
    pub proxy_protocol: bool,
    /// Guarded operations that clients are allowed to use.
    pub open: Vec<Guarded>,
}

impl Proxy {
    /// The maximum number of client connections per proxy.
    pub const CONNECTIONS: u64 = 16_384;
    /// The measured memory use of an idle connection, in bytes.
    pub const CONNECTION_BYTES: u64 = 24 << 10;
    /// The memory use of a held request, excluding its connection and body, in bytes. The measured value is 10 KiB; the
    /// rest allows for longer headers.
    const HELD_BYTES: u64 = 16 << 10;

    /// Returns the maximum memory that clients can consume in one proxy, in bytes.
    pub fn clients_bytes(&self) -> u64 {
        let waiting = u64::from(self.max_held) * Self::HELD_BYTES + self.max_held_bytes;
        Self::CONNECTIONS * Self::CONNECTION_BYTES + waiting
    }
}

/// An IP network in CIDR notation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Network {
    /// The network's base address.
    pub address: IpAddr,
    /// The prefix length, in bits.
    pub prefix: u8,
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.prefix)
    }
}

impl Network {
    /// Parses `10.0.0.0/8`, `::1/128` or a single address.
    pub fn parse(text: &str) -> Option<Self> {
        let (address, prefix) = match text.split_once('/') {
            Some((address, prefix)) => (address, Some(prefix)),
            None => (text, None),
        };
        let address: IpAddr = address.parse().ok()?;
        let most = if address.is_ipv4() { 32 } else { 128 };
        let prefix = prefix.map_or(Some(most), |p| p.parse().ok())?;
        (prefix <= most).then_some(Self { address, prefix })
    }

    /// Returns whether the network contains the address.
    pub fn contains(&self, address: IpAddr) -> bool {
        fn leading(address: IpAddr, prefix: u8) -> Option<u128> {
            let (bits, width) = match address {
                IpAddr::V4(v4) => (u128::from(v4.to_bits()), 32),
                IpAddr::V6(v6) => (v6.to_bits(), 128),
            };
            bits.checked_shr(width - u32::from(prefix)).or(Some(0))
        }
        self.address.is_ipv4() == address.is_ipv4()
            && leading(self.address, self.prefix) == leading(address, self.prefix)
    }
}

/// Operations that the proxy blocks for clients unless the document allows them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Guarded {
    /// `sys/init`
    Init,
    /// `sys/unseal`
    Unseal,
    /// `sys/seal`
    Seal,
    /// `sys/step-down`
    StepDown,
    /// `sys/metrics`
    Metrics,
    /// `sys/storage/raft/join` and `sys/storage/raft/bootstrap/*`
    RaftJoin,
    /// `sys/rekey*`, `sys/rotate/root/*` and `sys/rotate/recovery/*`
    Rekey,
    /// `sys/generate-root*`
    GenerateRoot,
}

impl Guarded {
    /// All guarded operations, in documentation order.
    pub const ALL: [Self; 8] = [
        Self::Init,
        Self::Unseal,
        Self::Seal,
        Self::StepDown,
        Self::Metrics,
        Self::RaftJoin,
        Self::Rekey,
        Self::GenerateRoot,
    ];

    /// Returns the name used in documents.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Init => "init",
            Self::Unseal => "unseal",
            Self::Seal => "seal",
            Self::StepDown => "step-down",
            Self::Metrics => "metrics",
            Self::RaftJoin => "raft-join",
            Self::Rekey => "rekey",
            Self::GenerateRoot => "generate-root",
        }
    }
}

/// One server of the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The server's name.
    pub name: ServerName,
    /// The zone that the server is assigned to.
    pub zone: Zone,
}

impl Cluster {
    /// Returns a copy with this replica count (1 to 9), for an intermediate state during scaling.
    #[must_use]
    pub fn with_replicas(&self, servers: u8) -> Self {
        let mut resized = self.clone();
        resized.servers.replicas = Replicas::on_the_way(servers);
        resized
    }

    /// Returns the names of the declared servers.
    pub fn wanted(&self) -> BTreeSet<ServerName> {
        (0..self.servers.replicas.count()).map(|ordinal| self.name.server(ordinal)).collect()
    }

    /// Returns the seal that the servers contact: the current one, or the one they are migrating away from.
    pub fn asked_seal(&self) -> Option<&Seal> {
        self.seal.as_ref().or(self.former_seal.as_ref())
    }

    /// Returns whether the cluster's keys are unseal keys or recovery keys.
    pub fn key_kind(&self) -> KeyKind {
        if self.seal.is_some() { KeyKind::Recovery } else { KeyKind::Unseal }
    }

    /// Returns the first `servers` members, assigned round-robin to `zones`, which must not be empty.
    pub fn members(&self, servers: u8, zones: &[Zone]) -> Vec<Member> {
        (0..servers)
            .zip(zones.iter().cycle())
            .map(|(ordinal, zone)| Member { name: self.name.server(ordinal), zone: zone.clone() })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_odd_numbers_up_to_nine_are_replicas() {
        assert_eq!(Replicas::new(3).map(Replicas::quorum), Some(2));
        for wrong in [0, 2, 4, 11, 300] {
            assert_eq!(Replicas::new(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_replica_count_can_be_even_while_scaling() {
        assert_eq!(Replicas::on_the_way(4).quorum(), 3);
        assert_eq!((Replicas::on_the_way(0).count(), Replicas::on_the_way(99).count()), (1, 9));
    }

    #[test]
    fn a_network_contains_the_addresses_with_its_prefix() {
        let ten = Network::parse("10.0.0.0/8").unwrap();
        assert!(ten.contains("10.255.0.1".parse().unwrap()));
        assert!(!ten.contains("11.0.0.1".parse().unwrap()));
        assert!(!ten.contains("::1".parse().unwrap()));
        assert!(Network::parse("0.0.0.0/0").unwrap().contains("1.2.3.4".parse().unwrap()));
        assert!(Network::parse("::/0").unwrap().contains("::5".parse().unwrap()));
        assert_eq!(Network::parse("10.0.0.0/33"), None);
        assert_eq!(Network::parse("10.0.0"), None);
    }
}
