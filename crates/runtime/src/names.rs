//! Opens the document's DNS provider: the zone and its authoritative servers.

use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use vaultyard_aws::Route53;
use vaultyard_azure::AzureDns;
use vaultyard_dns::client::challenges::DnsChallenges;
use vaultyard_dns::client::cloudflare::Cloudflare;
use vaultyard_dns::client::encrypted::Encrypted;
use vaultyard_dns::client::key_file;
use vaultyard_dns::client::name_servers::NameServers;
use vaultyard_dns::client::powerdns::PowerDns;
use vaultyard_dns::client::rfc2136::Rfc2136;
use vaultyard_dns::client::tsig::Signer;
use vaultyard_dns::plan::{Instance, Plan, Present, Rules, Wanted, plan};
use vaultyard_dns::registry::{Naming, TextKey};
use vaultyard_google::GoogleDns;
use vaultyard_keys::encryption::read_private;
use vaultyard_manifest::Encoding;
use vaultyard_model::cluster::{self, Dns, DnsPolicy, DnsProvider, NameServer, Ownership};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::zone::{DnsZone, RecordKind, RecordName, RecordSet};
use vaultyard_model::{Address, DnsName, Secret};
use zeroize::Zeroizing;

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, bad_input, failed};
use crate::key_store;
use crate::system::SystemRandom;

/// The variable with which Google's tools override the Cloud DNS endpoint.
const EMULATOR: &str = "CLOUDSDK_API_ENDPOINT_OVERRIDES_DNS";

/// A zone at an external DNS provider.
#[derive(Clone)]
pub struct Provider {
    /// The client for the zone.
    pub zone: Arc<dyn DnsZone>,
    /// The zone's authoritative servers.
    pub servers: NameServers,
    lag: Duration,
}

impl Provider {
    /// Opens the document's provider. Returns `None` for the embedded DNS server.
    pub fn from_spec(dns: &Dns, clock: Arc<dyn Clock>) -> Result<Option<Self>, Failure> {
        let host = dns.host.clone();
        let mut signer = None;
        let (zone, first): (Arc<dyn DnsZone>, _) = match &dns.provider {
            DnsProvider::Embedded => return Ok(None),
            DnsProvider::Rfc2136(rfc2136) => {
                let key = rfc2136.key_file.as_deref().map(key).transpose()?;
                signer = key.clone().map(|key| Signer { key, clock: clock.clone() });
                let server = rfc2136.server.address().clone();
                let zone = Rfc2136::new(server.clone(), key, host.clone(), clock);
                (Arc::new(zone), Some(server))
            }
            DnsProvider::GoogleCloudDns(google) => {
                let (account, emulator) = key_store::google(EMULATOR)?;
                let zone = GoogleDns::open(account, emulator.as_ref(), google, &host);
                (Arc::new(zone.map_err(failed)?), None)
            }
            DnsProvider::Route53(route53) => {
                let endpoint =
                    key_store::aws("AWS_ENDPOINT_URL_ROUTE_53", route53.endpoint.as_ref())?;
                let route53 = cluster::Route53 { endpoint, ..route53.clone() };
                let zone = Route53::open(key_store::account(&route53.region)?, &route53, &host);
                (Arc::new(zone.map_err(failed)?), None)
            }
            DnsProvider::AzureDns(azure) => {
                (Arc::new(AzureDns::open(key_store::azure()?, azure, &host).map_err(failed)?), None)
            }
            DnsProvider::Cloudflare(cloudflare) => {
                let zone = Cloudflare::open(&token(&cloudflare.token_file)?, cloudflare, &host);
                (Arc::new(zone.map_err(failed)?), None)
            }
            DnsProvider::PowerDns(power_dns) => {
                let zone = PowerDns::new(&power_dns.address, token(&power_dns.key_file)?, &host);
                let zone = zone.map_err(failed)?;
                let server = Address { port: 53, ..power_dns.address.address().clone() };
                (Arc::new(zone), Some(server))
            }
        };
        let zone = match text_key(dns.ownership.encryption_key_file.as_deref())? {
            Some(key) => Arc::new(Encrypted { zone, key, random: Arc::new(SystemRandom) }),
            None => zone,
        };
        let listed = dns.provider.name_servers().iter().map(NameServer::address).cloned();
        let servers = NameServers { zone: zone.clone(), first, listed: listed.collect(), signer };
        Ok(Some(Self { zone, servers, lag: anycast_lag(&dns.provider) }))
    }

    /// Returns a responder that writes ACME challenges to the zone.
    pub fn challenges(&self) -> DnsChallenges {
        DnsChallenges { zone: self.zone.clone(), servers: self.servers.clone(), lag: self.lag }
    }
}

/// Returns how long a change may take to reach all of a provider's sites. Certbot waits as long, and Route 53 and Azure
/// document 60 seconds.
fn anycast_lag(provider: &DnsProvider) -> Duration {
    Duration::from_secs(match provider {
        DnsProvider::GoogleCloudDns(_) | DnsProvider::Route53(_) | DnsProvider::AzureDns(_) => 60,
        DnsProvider::Cloudflare(_) => 10,
        DnsProvider::Embedded | DnsProvider::Rfc2136(_) | DnsProvider::PowerDns(_) => 0,
    })
}

/// Returns the identity of this cluster instance in ownership records.
pub fn instance(ownership: &Ownership, id: String) -> Instance {
    Instance { id, trusts_owner_id: ownership.id_is_explicit, leaving: false }
}

/// Returns the record names of the cluster's host names.
pub fn host_names(dns: &Dns) -> Vec<RecordName> {
    dns.hosts().iter().map(RecordName::from_host).collect()
}

/// Plans the changes to a zone. Deleting only records of the cluster's current or former `hosts` needs no approval,
/// because an operator has removed those names from the document or is destroying the cluster.
pub(crate) fn plan_for_hosts(
    records: &[RecordSet],
    wanted: &[Wanted],
    rules: &Rules<'_>,
    hosts: &[RecordName],
) -> Plan {
    let guarded = plan(records, wanted, rules);
    let Some(hash) = &guarded.waits_for else { return guarded };
    let approved = plan(records, wanted, &Rules { approved: Some(hash), ..*rules });
    let present = Present::new(records);
    // The ownership records of all host names have the same resource.
    let resource = wanted.iter().find(|one| hosts.contains(&one.name)).map(|one| &*one.resource);
    let is_of_host = |set: &RecordSet| {
        let claim = present.claim(&set.name, set.kind, rules.naming);
        hosts.contains(&set.name) || claim.is_some_and(|(it, _)| Some(it.resource()) == resource)
    };
    let only_hosts = approved.steps.iter().flat_map(|step| &step.delete).all(is_of_host);
    if only_hosts { approved } else { guarded }
}

/// Deletes the DNS records of a destroyed cluster's `host`, or releases them if the policy forbids deletion.
/// `address` is the cluster's former address. Returns the reason if the records remain.
pub async fn withdraw(
    dns: &Dns,
    host: &DnsName,
    instance_id: String,
    address: Option<Ipv4Addr>,
    clock: Arc<dyn Clock>,
) -> Result<Option<&'static str>, Failure> {
    let Some(Provider { zone, .. }) = Provider::from_spec(dns, clock)? else { return Ok(None) };
    let host = RecordName::from_host(host);
    let records = zone.records().await.map_err(failed)?;
    // TXT records hold the ownership.
    let concerned = |set: &&RecordSet| set.name == host || set.kind == RecordKind::Txt;
    let records: Vec<_> = records.iter().filter(concerned).cloned().collect();
    let mut at_host = records.iter().filter(|set| set.name == host && set.kind != RecordKind::Txt);
    let leads_here =
        |set: &RecordSet| address.is_some_and(|it| set.values.contains(&it.to_string()));
    let trusts_owner_id = dns.ownership.id_is_explicit || at_host.clone().any(leads_here);
    let instance = Instance { id: instance_id, trusts_owner_id, leaving: true };
    let origin = zone.origin().await.map_err(failed)?;
    let (owner, naming) = (&dns.ownership.id, &naming(&dns.ownership)?.in_zone(Some(origin)));
    let rules =
        Rules { owner, instance: Some(&instance), policy: dns.policy, naming, approved: None };
    let steps = plan(&records, &[], &rules).steps;
    for step in &steps {
        zone.change(&step.change).await.map_err(failed)?;
    }
    Ok(match dns.policy {
        DnsPolicy::Sync if !steps.is_empty() || at_host.next().is_none() => None,
        DnsPolicy::Sync => Some("because this cluster does not own it"),
        _ => Some("because of spec.dns.policy"),
    })
}

fn key(path: &Path) -> Result<key_file::Key, Failure> {
    let file_name = path.file_name().unwrap_or_default().to_string_lossy();
    key_file::parse_file(&private_text(path)?, &file_name).map_err(|what| odd(path, what))
}

fn token(path: &Path) -> Result<Secret, Failure> {
    Ok(Secret::new(private_text(path)?.trim().into()))
}

fn private_text(path: &Path) -> Result<Zeroizing<String>, Failure> {
    Ok(Zeroizing::new(decode(&read_private(path).map_err(bad_input)?)))
}

/// Decodes a file in UTF-8 or UTF-16, without its byte order mark. DNS data is ASCII, so a comment in any other encoding
/// does no harm.
pub fn decode(bytes: &[u8]) -> String {
    let text = Encoding::detect(bytes).decode(bytes);
    let mut text = text.unwrap_or_else(|| String::from_utf8_lossy(bytes).into_owned());
    if text.starts_with('\u{feff}') {
        text.remove(0);
    }
    text
}

fn odd(path: &Path, what: &'static str) -> Failure {
    RuntimeError::UnusableFile { path: path.to_owned(), what }.bad_input()
}

/// Reads the encryption key for ownership records from this file.
pub fn text_key(path: Option<&Path>) -> Result<Option<TextKey>, Failure> {
    let key = |path| {
        let bytes = read_private(path).map_err(bad_input)?;
        TextKey::parse(&bytes).map_err(|what| odd(path, what))
    };
    path.map(key).transpose()
}

/// Returns the naming and encryption of ownership records. The other fields are already validated.
pub fn naming(ownership: &Ownership) -> Result<Naming, Failure> {
    let Ownership { prefix, suffix, wildcard, encryption_key_file, .. } = ownership;
    let naming = Naming::new(prefix, suffix, wildcard).unwrap_or_default();
    Ok(naming.encrypted(text_key(encryption_key_file.as_deref())?))
}
