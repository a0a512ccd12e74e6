//! Tests against a fake of Azure DNS (<https://learn.microsoft.com/en-us/rest/api/dns/record-sets/create-or-update>).

use serde_json::json;
use vaultyard_azure::{Account, AzureDns};
use vaultyard_emulators::azure_dns::FakeAzureDns;
use vaultyard_emulators::relay::{Refusal, Relay};
use vaultyard_model::DnsName;
use vaultyard_model::cluster::{self, AzurePart, ResourceGroup, Visibility, Web};
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};
use vaultyard_testkit::contract::{self, ApiErrors};

const ZONE: &str = "example.test";

async fn start(zone: Option<&str>, visibility: Visibility) -> (FakeAzureDns, Relay, impl DnsZone) {
    let service = FakeAzureDns::start().await;
    let relay = Relay::start(service.url()).await;
    let variable = |name: &str| service.identity.environment().remove(name);
    let account = Account::from_variables(variable).unwrap();
    let spec = cluster::AzureDns {
        subscription_id: AzurePart::new("s").unwrap(),
        resource_group: ResourceGroup::new("g").unwrap(),
        zone: zone.map(|it| DnsName::new(it).unwrap()),
        visibility,
        endpoint: Some(Web::new(relay.url()).unwrap()),
    };
    (
        service,
        relay,
        AzureDns::open(account, &spec, &DnsName::new("vault.example.test").unwrap()).unwrap(),
    )
}

fn set(name: &str, kind: RecordKind, value: &str) -> RecordSet {
    RecordSet {
        name: RecordName::new(name).unwrap(),
        kind,
        ttl: 60,
        values: [value.to_owned()].into(),
    }
}

/// Returns the change that creates an address and its ownership record.
fn creation() -> ZoneChange {
    let add = vec![
        set("vault.example.test", RecordKind::A, "192.0.2.1"),
        set("a-vault.example.test", RecordKind::Txt, "ours"),
    ];
    ZoneChange { remove: Vec::new(), add }
}

fn error(status: u16, code: &str) -> Refusal {
    Refusal::new(status, json!({"error": {"code": code, "message": "Refused."}}))
}

/// Azure DNS throttles without the envelope (<https://github.com/kubernetes-sigs/external-dns/pull/4811>).
async fn satisfies_the_contract(visibility: Visibility, advice: &'static str) {
    let (_service, relay, zone) = start(None, visibility).await;
    let errors = ApiErrors {
        throttling: vec![
            Refusal::new(429, json!({"code": "Throttled", "message": "Too many."})).retry_after(1),
        ],
        outage: error(503, "ServiceUnavailable"),
        denial: error(403, "AuthorizationFailed"),
        advice,
    };
    contract::dns_api(&zone, ZONE, &errors, |reads, writes, it| relay.fail(reads, writes, it))
        .await;
}

#[tokio::test]
async fn a_public_zone_satisfies_the_contract() {
    satisfies_the_contract(Visibility::Public, "the role DNS Zone Contributor").await;
}

#[tokio::test]
async fn a_private_zone_satisfies_the_contract() {
    satisfies_the_contract(Visibility::Private, "the role Private DNS Zone Contributor").await;
}

#[tokio::test]
async fn a_role_on_the_named_zone_is_enough() {
    let (service, relay, zone) = start(Some(ZONE), Visibility::Public).await;
    service.put(
        "dnsZones/example.test/NS/child",
        &json!({"TTL": 60, "NSRecords": [{"nsdname": "ns.example.net"}]}),
    );
    zone.change(&creation()).await.unwrap();
    assert_eq!(zone.name_servers().await.unwrap().unwrap()[0].to_string(), "ns.example.test:53");
    let delegated =
        zone.containing(&RecordName::new("a.child.example.test").unwrap()).origin().await;
    assert!(delegated.unwrap_err().to_string().contains("remove spec.dns.provider.azureDns.zone"));
    assert!(relay.requests().iter().all(|it| it.contains("/dnsZones/example.test")));

    let (_service, _relay, private) = start(Some(ZONE), Visibility::Private).await;
    let origin =
        private.containing(&RecordName::new("a.child.example.test").unwrap()).origin().await;
    assert_eq!(origin.unwrap().as_str(), ZONE);
    let (_service, _relay, missing) = start(Some("vault.example.test"), Visibility::Public).await;
    assert!(missing.origin().await.unwrap_err().to_string().contains("ResourceNotFound"));
}

#[tokio::test]
async fn no_request_is_sent_until_a_long_retry_after_has_passed() {
    let (_service, relay, zone) = start(Some(ZONE), Visibility::Public).await;
    relay.fail(0..1, 0..0, &error(429, "Throttled").retry_after(60));
    for _ in 0..2 {
        assert!(matches!(zone.records().await, Err(ZoneError::Retryable(_))));
    }
    assert_eq!(relay.requests().len(), 1);
}

/// The relay hides the other client's record, as if it were created after the client's read.
#[tokio::test]
async fn a_lost_race_leaves_no_ownership_record() {
    let (service, relay, zone) = start(None, Visibility::Public).await;
    zone.origin().await.unwrap();
    service.put(
        "dnsZones/example.test/A/vault",
        &json!({"TTL": 60, "ARecords": [{"ipv4Address": "192.0.2.7"}]}),
    );
    let before = service.sets();
    relay.fail(0..usize::MAX, 0..0, &error(404, "NotFound"));
    let result = zone.change(&creation()).await;
    assert!(matches!(result, Err(ZoneError::Moved(_))), "{result:?}");
    assert_eq!(service.sets(), before);
}

#[tokio::test]
async fn an_interrupted_change_leaves_no_address_without_its_ownership_record() {
    let (_service, relay, zone) = start(None, Visibility::Public).await;
    let [address, ownership] = creation().add.try_into().unwrap();
    let deletion = ZoneChange { remove: vec![ownership.clone(), address.clone()], add: Vec::new() };
    let completion = ZoneChange { remove: Vec::new(), add: vec![address] };
    relay.fail(0..0, 1..2, &error(503, "ServiceUnavailable"));
    zone.change(&creation()).await.unwrap_err();
    assert_eq!(*zone.records().await.unwrap(), *std::slice::from_ref(&ownership));
    zone.change(&completion).await.unwrap();
    relay.fail(0..0, 1..2, &error(503, "ServiceUnavailable"));
    zone.change(&deletion).await.unwrap_err();
    assert_eq!(*zone.records().await.unwrap(), [ownership]);
}

#[tokio::test]
async fn an_update_at_the_apex_preserves_the_metadata() {
    let (service, _relay, zone) = start(None, Visibility::Public).await;
    let (path, metadata) = ("dnsZones/example.test/A/@", json!({"team": "security"}));
    let records = json!([{"ipv4Address": "192.0.2.7"}]);
    service.put(
        path,
        &json!({"TTL": 60, "ARecords": records, "metadata": metadata, "targetResource": {}}),
    );
    let [remove, add] = ["192.0.2.7", "192.0.2.8"].map(|it| vec![set(ZONE, RecordKind::A, it)]);
    zone.change(&ZoneChange { remove, add }).await.unwrap();
    let expected =
        json!({"TTL": 60, "ARecords": [{"ipv4Address": "192.0.2.8"}], "metadata": metadata});
    assert_eq!(service.sets()[path], expected);
}

#[tokio::test]
async fn aliases_and_auto_registered_records_are_not_changed() {
    let alias = json!({"TTL": 60, "targetResource": {"id": "/subscriptions/s/address"}});
    let machine =
        json!({"ttl": 10, "aRecords": [{"ipv4Address": "10.0.0.4"}], "isAutoRegistered": true});
    for (visibility, zones, properties, reason) in [
        (Visibility::Public, "dnsZones", alias, "is an alias"),
        (Visibility::Private, "privateDnsZones", machine, "registered by a virtual machine"),
    ] {
        let (service, _relay, zone) = start(None, visibility).await;
        service.put(&format!("{zones}/example.test/A/vault"), &properties);
        let (before, result) = (service.sets(), zone.change(&creation()).await);
        assert!(
            matches!(&result, Err(ZoneError::Fatal(why)) if why.contains(reason)),
            "{result:?}"
        );
        assert_eq!(service.sets(), before);
    }
}
