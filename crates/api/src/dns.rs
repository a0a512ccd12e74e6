//! DNS records, as `vaultyard dns plan` reads and prints them.

use serde::{Deserialize, Serialize};

/// All records of one name and type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DnsRecord {
    /// The DNS name.
    pub name: String,
    /// `A`, `AAAA`, `CNAME` or `TXT`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The record values, such as IP addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub targets: Vec<String>,
    /// The TTL in seconds; `None` accepts any TTL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u32>,
    /// The resource that requests the records, such as `ingress/vault/vault`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
}

/// The planned changes to a zone.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DnsPlan {
    /// Records to create.
    pub create: Vec<DnsRecord>,
    /// Records to update, with their new values.
    pub update: Vec<DnsRecord>,
    /// Records to delete.
    pub delete: Vec<DnsRecord>,
    /// Records whose changes are withheld.
    pub withheld: Vec<WithheldRecord>,
}

/// A record whose change is withheld.
#[derive(Debug, Serialize)]
pub struct WithheldRecord {
    /// The record that would have changed.
    pub record: DnsRecord,
    /// Why the change is withheld.
    pub reason: String,
}

/// The TXT record that identifies the owner of another record.
#[derive(Debug, Serialize)]
pub struct OwnershipRecord {
    /// The DNS name of the TXT record.
    pub name: String,
    /// The TXT value, without quotes.
    pub text: String,
}
