//! Azure DNS and Azure Private DNS zones (<https://learn.microsoft.com/en-us/rest/api/dns/record-sets>).

mod change;
mod records;
mod requests;

use async_trait::async_trait;
use percent_encoding::utf8_percent_encode;
use serde::Deserialize;
use vaultyard_model::DnsName;
use vaultyard_model::cluster::{self, Visibility};
use vaultyard_model::port::zone::api::{ApiZone, Entry, HostedZone, Query, Selection, ZoneApi};
use vaultyard_model::port::zone::{RecordName, RecordSet, ZoneError};

use self::records::Set;
use self::requests::Requests;
use crate::text::RESERVED;
use crate::{Account, NoClient};

/// The differences between the APIs of public and private zones.
struct Dialect {
    visibility: Visibility,
    /// The resource type of the zones.
    zones: &'static str,
    version: &'static str,
    /// The path segment that lists all record sets.
    all: &'static str,
    /// The property names of the TTL and of the A, AAAA, CNAME and TXT records.
    properties: [&'static str; 5],
    role: &'static str,
}

const PUBLIC: Dialect = Dialect {
    visibility: Visibility::Public,
    zones: "dnsZones",
    version: "2018-05-01",
    all: "all",
    properties: ["TTL", "ARecords", "AAAARecords", "CNAMERecord", "TXTRecords"],
    role: "DNS Zone Contributor",
};
const PRIVATE: Dialect = Dialect {
    visibility: Visibility::Private,
    zones: "privateDnsZones",
    version: "2020-06-01",
    all: "ALL",
    properties: ["ttl", "aRecords", "aaaaRecords", "cnameRecord", "txtRecords"],
    role: "Private DNS Zone Contributor",
};

/// A client for the public or the private zones of one resource group.
pub struct AzureDns {
    requests: Requests,
    dialect: &'static Dialect,
    /// The path of the resource group's zones.
    zones: String,
}

#[derive(Deserialize)]
struct Zone {
    name: String,
    #[serde(default)]
    properties: ZoneProperties,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct ZoneProperties {
    name_servers: Option<Vec<String>>,
}

impl AzureDns {
    /// Creates a client for the zone that contains `host`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn open(
        account: Account,
        spec: &cluster::AzureDns,
        host: &DnsName,
    ) -> Result<ApiZone<Self>, NoClient> {
        let cluster::AzureDns { subscription_id, resource_group, zone, visibility, endpoint } =
            spec;
        let dialect = if *visibility == Visibility::Private { &PRIVATE } else { &PUBLIC };
        let zones = format!(
            "/subscriptions/{subscription_id}/resourceGroups/{}/providers/Microsoft.Network/{}",
            utf8_percent_encode(resource_group.as_str(), RESERVED),
            dialect.zones
        );
        let selection = Selection {
            id: zone.as_ref().map(ToString::to_string),
            field: "azureDns.zone",
            owner: format!("the resource group {resource_group}"),
            visibility: *visibility,
            host: RecordName::from_host(host),
        };
        let requests = Requests::new(account, endpoint.as_ref())?;
        Ok(ApiZone::new(Self { requests, dialect, zones }, selection))
    }

    /// Returns the path and query of a resource below the zones.
    fn path(&self, below: &str) -> String {
        format!("{}{below}?api-version={}", self.zones, self.dialect.version)
    }

    fn set_path(&self, zone: &HostedZone, name: &RecordName, kind: &str) -> String {
        let relative = name.as_str().strip_suffix(&format!(".{}", zone.origin));
        let relative = if *name == zone.origin { "@" } else { relative.unwrap_or(name.as_str()) };
        self.path(&format!("/{}/{kind}/{relative}", zone.id))
    }

    /// Returns the advice for a refused request in a zone.
    fn needs(&self) -> String {
        let Dialect { visibility, role, .. } = self.dialect;
        format!("the {visibility} zone must exist, and the identity needs the role {role} on it")
    }

    fn hosted(&self, Zone { name, properties }: Zone) -> Option<HostedZone> {
        let (origin, name_servers) =
            (RecordName::new(&name).ok()?, properties.name_servers.unwrap_or_default());
        Some(HostedZone { id: name, origin, visibility: self.dialect.visibility, name_servers })
    }
}

#[async_trait]
impl ZoneApi for AzureDns {
    type Stored = Set;

    async fn zone(&self, id: &str) -> Result<HostedZone, ZoneError> {
        let act = format!("read the zone {id}");
        let response = self.requests.get(&act, &self.path(&format!("/{id}"))).await?;
        let zone = self.hosted(self.requests.parse(&act, &response, &self.needs())?);
        zone.ok_or_else(|| self.requests.service.odd(&act, "its name is invalid").into())
    }

    async fn zones(&self, _: &RecordName) -> Result<Vec<HostedZone>, ZoneError> {
        let needs = format!(
            "set spec.dns.provider.azureDns.zone, or grant the identity the role {} on the resource group",
            self.dialect.role
        );
        let all = self.requests.list("list the zones", self.path(""), &needs).await?;
        Ok(all.into_iter().filter_map(|zone| self.hosted(zone)).collect())
    }

    async fn entries(
        &self,
        zone: &HostedZone,
        query: Query<'_>,
    ) -> Result<Vec<Entry<Set>>, ZoneError> {
        let (act, needs) = ("read the records", &self.needs());
        let mut sets: Vec<Set> = Vec::new();
        let paths = match query {
            Query::All => {
                let path = self.path(&format!("/{}/{}", zone.id, self.dialect.all));
                sets = self.requests.list(act, path, needs).await?;
                Vec::new()
            }
            Query::Named(name, kinds) => {
                kinds.iter().map(|kind| self.set_path(zone, name, kind.as_str())).collect()
            }
            // A private zone has no delegations, and rejects this record type.
            Query::NameServers(_) if zone.visibility == Visibility::Private => Vec::new(),
            Query::NameServers(name) => vec![self.set_path(zone, name, "NS")],
        };
        for path in paths {
            let response = self.requests.get(act, &path).await?;
            if response.status != 404 {
                sets.push(self.requests.parse(act, &response, needs)?);
            }
        }
        Ok(sets.into_iter().filter_map(|set| set.read(&zone.origin)).collect())
    }

    async fn apply(
        &self,
        zone: &HostedZone,
        remove: Vec<(RecordSet, Set)>,
        add: &[RecordSet],
    ) -> Result<(), ZoneError> {
        self.execute(zone, &change::steps(&remove, add)).await
    }
}
