//! Document types for `spec.dns`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::DnsName;
use vaultyard_model::cluster::{GooglePart, NameServer, ObjectName, Web};

use crate::scalar::FormattedString;

/// DNS names of the cluster.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-rules" = RULES))]
pub(crate) struct Dns {
    /// The DNS zone of the cluster's records.
    pub(crate) zone: FormattedString<DnsName>,
    /// The host name that clients use. It must be in `zone`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the cluster name, followed by the zone"))]
    pub(crate) host: Option<FormattedString<DnsName>>,
    /// Up to 15 further host names that clients use. Like `host`, each is in the certificate and gets a DNS record and
    /// a route. With an external `provider`, they must be in `zone`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 15), extend("x-vaultyard-default" = "none"))]
    pub(crate) additional_hosts: Vec<FormattedString<DnsName>>,
    /// The DNS provider that hosts the zone.
    pub(crate) provider: Provider,
    /// Which DNS changes are applied automatically.
    pub(crate) policy: DnsPolicy,
    /// The TXT records that mark DNS records as owned by this cluster. The format is that of the external-dns TXT
    /// registry: to take over from external-dns, use the values of its flags.
    pub(crate) ownership: Ownership,
    /// Other applications' objects to publish DNS records for, as external-dns does.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none", "x-vaultyard-support" = "kubernetes"))]
    pub(crate) sources: Vec<Source>,
}

/// A set of objects to publish DNS records for.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Source {
    /// The kind of the objects.
    pub(crate) kind: SourceKind,
    /// The namespaces of the objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "all"))]
    pub(crate) namespaces: Vec<FormattedString<ObjectName>>,
}

/// A kind of object to publish DNS records for.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, JsonSchema)]
pub(crate) enum SourceKind {
    /// The hosts in its rules and in the annotation `external-dns.kubernetes.io/hostname`.
    Ingress,
    /// The names in the annotation `external-dns.kubernetes.io/hostname`.
    Service,
    /// Its hostnames, pointing to the address of its Gateway.
    #[serde(rename = "HTTPRoute")]
    HttpRoute,
}

/// CEL rule for the API server; see `rules.rs`. Names with a trailing dot are checked only there.
const RULES: [[&str; 2]; 1] = [[
    "!has(self.host) || self.host.endsWith('.') || has(self.zone) && self.zone.endsWith('.') || \
     self.host == (has(self.zone) ? self.zone : 'vault.test') || \
     self.host.endsWith('.' + (has(self.zone) ? self.zone : 'vault.test'))",
    "host must be in zone (default: vault.test)",
]];

impl Default for Dns {
    fn default() -> Self {
        Self {
            zone: FormattedString::new("vault.test"),
            host: None,
            additional_hosts: Vec::new(),
            provider: Provider::default(),
            policy: DnsPolicy::UpsertOnly,
            ownership: Ownership::default(),
            sources: Vec::new(),
        }
    }
}

/// The TXT records that mark DNS records as owned by this cluster.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Ownership {
    /// The owner ID (`--txt-owner-id`). It must be unique to the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "vaultyard-, followed by the cluster name"))]
    pub(crate) id: Option<String>,
    /// The prefix of TXT record names (`--txt-prefix`). It cannot be changed later.
    pub(crate) prefix: String,
    /// The suffix of the first label of TXT record names (`--txt-suffix`). It cannot be changed later.
    pub(crate) suffix: String,
    /// The replacement for `*` in TXT record names (`--txt-wildcard-replacement`).
    pub(crate) wildcard_replacement: String,
    /// A file with the key that encrypts the TXT records (`--txt-encrypt-aes-key`): 32 bytes, raw or base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "no encryption"))]
    pub(crate) encryption_key_file: Option<FormattedString<PathBuf>>,
}

/// The DNS provider that hosts the zone.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct Provider {
    /// Vaultyard's own DNS server. It needs no setup.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) embedded: Option<Embedded>,
    /// A Google Cloud DNS zone. It uses the platform's credentials, as Cloud KMS does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) google_cloud_dns: Option<GoogleCloudDns>,
    /// A server that accepts dynamic updates (RFC 2136), such as BIND.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) rfc2136: Option<Rfc2136>,
    /// The PowerDNS HTTP API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) powerdns: Option<PowerDns>,
}

impl Provider {
    /// Returns whether an external provider hosts the zone.
    pub(crate) fn is_elsewhere(&self) -> bool {
        self.rfc2136.is_some() || self.google_cloud_dns.is_some() || self.powerdns.is_some()
    }
}

impl Default for Provider {
    fn default() -> Self {
        Self { embedded: Some(Embedded {}), google_cloud_dns: None, rfc2136: None, powerdns: None }
    }
}

/// Vaultyard's embedded authoritative DNS server. It has no options.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Embedded {}

/// A server that accepts dynamic updates.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Rfc2136 {
    /// The primary server of the zone: HOST or HOST:PORT.
    #[schemars(extend("x-vaultyard-stand-in" = "ns1.example.com"))]
    pub(crate) server: FormattedString<NameServer>,
    /// The zone's authoritative servers. A record counts as published once all of them serve it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "the servers in the zone's NS records"))]
    pub(crate) name_servers: Vec<FormattedString<NameServer>>,
    /// A file with the TSIG key that signs updates, in any format of `nsupdate` or Knot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "updates are not signed"))]
    pub(crate) key_file: Option<FormattedString<PathBuf>>,
}

/// A Google Cloud DNS zone.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct GoogleCloudDns {
    /// The project of the zone.
    #[schemars(extend("x-vaultyard-stand-in" = "my-project"))]
    pub(crate) project: FormattedString<GooglePart>,
    /// The name of the managed zone in the project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the closest zone that contains `spec.dns.host`"))]
    pub(crate) managed_zone: Option<FormattedString<GooglePart>>,
    /// Whether the zone is public or private.
    #[serde(default)]
    pub(crate) visibility: Visibility,
}

/// The visibility of a zone.
#[derive(Debug, Default, Clone, Copy, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Visibility {
    /// Visible on the internet.
    #[default]
    Public,
    /// Visible only in your networks. Its records cannot be checked from outside them.
    Private,
}

/// A PowerDNS server.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct PowerDns {
    /// The API URL. Plain http is allowed only for the local machine.
    #[schemars(extend("x-vaultyard-stand-in" = "https://ns1.example.com:8081"))]
    pub(crate) address: FormattedString<Web>,
    /// A file with the API key (`api-key`).
    #[schemars(extend("x-vaultyard-stand-in" = "/api.key"))]
    pub(crate) key_file: FormattedString<PathBuf>,
    /// The zone's authoritative servers. A record counts as published once all of them serve it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "the servers in the zone's NS records, looked up at port 53 of `address`"))]
    pub(crate) name_servers: Vec<FormattedString<NameServer>>,
}

/// Which DNS changes are applied automatically.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DnsPolicy {
    /// New records only.
    CreateOnly,
    /// New and changed records.
    UpsertOnly,
    /// New, changed and removed records.
    Sync,
}
