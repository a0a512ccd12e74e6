//! Tests the external services of a document with the identity of this process.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vaultyard_dns::client::delegation::Delegation;
use vaultyard_google::OccurrenceKind;
use vaultyard_model::Cluster;
use vaultyard_model::address::{Address, Host};
use vaultyard_model::cluster::{DnsProvider, Store};
use vaultyard_model::port::zone::{RecordKind, RecordName, RecordSet, ZoneChange};
use vaultyard_registry::client::Registries;

use crate::failure::{Failure, Kind, failed};
use crate::key_store::trial::{self, Outcome};
use crate::names::Provider;
use crate::system::{self, SystemClock};
use crate::{images, key_store};

const TIMEOUT: Duration = Duration::from_secs(30);

/// The result for one service.
#[derive(Serialize, Deserialize)]
pub struct ServiceCheck {
    /// The service.
    pub service: String,
    /// Why it cannot be used, and the fix.
    pub problem: Option<String>,
    /// For a DNS zone, the delegation that the caller verifies. Clients use its resolver, not the pod's.
    pub delegation: Option<Delegation>,
}

impl ServiceCheck {
    /// Returns the result for a service that is not a DNS zone.
    #[must_use]
    pub fn new(service: String, problem: Option<String>) -> Self {
        Self { service, problem, delegation: None }
    }
}

async fn check(service: String, test: impl Future<Output = Result<(), Failure>>) -> ServiceCheck {
    let problem = match tokio::time::timeout(TIMEOUT, test).await {
        Ok(result) => result.err().map(|it| it.in_full()),
        Err(_) => Some(format!(
            "no response within {TIMEOUT:?}; check the address, the firewall and the NetworkPolicies"
        )),
    };
    ServiceCheck::new(service, problem)
}

/// Tests the stores and the key encryption.
pub async fn of_servers(Cluster { keys, snapshots, .. }: &Cluster) -> Vec<ServiceCheck> {
    let trial = trial::run(keys, &snapshots.store).await;
    let all = [
        (format!("key store {}", keys.store), trial.store),
        (format!("key encryption with {}", keys.encryption), trial.encryption),
        (format!("snapshot store {}", snapshots.store), trial.snapshots),
    ];
    let result = |(service, outcome)| match outcome {
        Outcome::Own => None,
        Outcome::Works => Some(ServiceCheck::new(service, None)),
        Outcome::Fails(problem) | Outcome::NotTried(problem) => {
            Some(ServiceCheck::new(service, Some(problem)))
        }
    };
    all.into_iter().filter_map(result).collect()
}

/// Writes and deletes a TXT record in the zone.
pub async fn of_dns(Cluster { dns, .. }: &Cluster) -> Vec<ServiceCheck> {
    if dns.provider == DnsProvider::Embedded {
        return Vec::new();
    }
    let mut delegation = None;
    let test = async {
        let Some(Provider { zone, servers, .. }) = Provider::from_spec(dns, Arc::new(SystemClock))?
        else {
            return Ok(());
        };
        let name = RecordName::new(&format!("_vaultyard-check.{}", dns.host)).map_err(failed)?;
        let probe = RecordSet {
            name: name.clone(),
            kind: RecordKind::Txt,
            ttl: 60,
            values: ["probe".to_owned()].into(),
        };
        for add in [vec![probe], Vec::new()] {
            zone.change(&ZoneChange { remove: zone.named(&name).await.map_err(failed)?, add })
                .await
                .map_err(failed)?;
        }
        delegation =
            Delegation::expected(&servers).await.map_err(|it| Failure::text(Kind::Failed, it))?;
        Ok(())
    };
    let result = check(format!("DNS zone of {}", dns.host), test).await;
    vec![ServiceCheck { delegation, ..result }]
}

/// Tests that this machine's resolver finds the zone.
pub async fn of_delegation(delegation: &Delegation) -> ServiceCheck {
    let test = async {
        delegation.verify(&resolver()?).await.map_err(|it| Failure::text(Kind::Failed, it))
    };
    check(format!("delegation of {}", delegation.origin), test).await
}

fn resolver() -> Result<Address, Failure> {
    let text = system::read_text("/etc/resolv.conf".as_ref())?;
    let first = text.lines().find_map(|it| it.strip_prefix("nameserver")?.trim().parse().ok());
    first
        .map(|ip| Address { host: Host::Ip(ip), port: 53 })
        .ok_or(Failure::text(Kind::Failed, "/etc/resolv.conf lists no name server"))
}

/// Tests pushing to the mirror.
pub async fn of_mirror(cluster: &Cluster, registries: &Registries) -> Option<ServiceCheck> {
    let mirror = cluster.images.mirror.as_ref()?.as_str();
    let repository = format!("{mirror}/vaultyard");
    let (host, name) = repository.split_once('/')?;
    Some(
        check(format!("registry {mirror}"), async {
            registries.repository(host, name).probe_push().await.map_err(failed)
        })
        .await,
    )
}

/// Tests reading Google's scans of the mirror.
pub async fn of_scans(cluster: &Cluster) -> Option<ServiceCheck> {
    let mirror = cluster.images.policy.as_ref().and(cluster.images.mirror.as_ref())?.as_str();
    mirror.split('/').next().filter(|it| vaultyard_model::cluster::is_registry_of_google(it))?;
    let test = async {
        let client = images::google_scan::client().map_err(|it| Failure::text(Kind::Failed, it))?;
        client
            .occurrences(
                OccurrenceKind::Discovery,
                &format!("{mirror}/vaultyard@sha256:{:064}", 0),
                None,
            )
            .await
            .map(drop)
            .map_err(failed)
    };
    Some(check("Container Analysis".to_owned(), test).await)
}

/// Tests listing and reading a bucket.
pub async fn of_reader(purpose: &str, store: &Store) -> Option<ServiceCheck> {
    let bucket = key_store::for_snapshots(store)?;
    let test = async {
        bucket.list().await.and(bucket.read("probe-absent", 0, 1).await).map(drop).map_err(failed)
    };
    Some(check(format!("reading the {purpose} {store}"), test).await)
}
