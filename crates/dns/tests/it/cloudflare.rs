//! Tests against a fake of Cloudflare's API (<https://developers.cloudflare.com/api/resources/dns/subresources/records/>).

use std::sync::Arc;

use serde_json::json;
use vaultyard_dns::client::challenges::DnsChallenges;
use vaultyard_dns::client::cloudflare::Cloudflare;
use vaultyard_dns::client::name_servers::NameServers;
use vaultyard_emulators::cloudflare::{FakeCloudflare, TOKEN, ZONE_ID, error};
use vaultyard_emulators::relay::{Refusal, Relay};
use vaultyard_model::cluster::{self, Web, ZoneId};
use vaultyard_model::port::challenge::{Challenges, Proof};
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};
use vaultyard_model::{DnsName, Secret};
use vaultyard_testkit::contract::{self, ApiErrors};

const HOST: &str = "vault.example.test";

fn open(url: &str, token: &str, id: Option<&str>) -> Arc<dyn DnsZone> {
    let (zone_id, endpoint) = (id.and_then(ZoneId::new), Some(Web::new(url).unwrap()));
    let spec = cluster::Cloudflare { token_file: "/token".into(), zone_id, endpoint };
    Arc::new(
        Cloudflare::open(&Secret::new(token.into()), &spec, &DnsName::new(HOST).unwrap()).unwrap(),
    )
}

fn at_host(kind: RecordKind, ttl: u32, values: &[&str]) -> RecordSet {
    let values = values.iter().map(|it| (*it).to_owned()).collect();
    RecordSet { name: RecordName::new(HOST).unwrap(), kind, ttl, values }
}

async fn refusal(zone: &dyn DnsZone, set: RecordSet) -> ZoneError {
    zone.change(&ZoneChange { remove: Vec::new(), add: vec![set] }).await.unwrap_err()
}

#[track_caller]
fn assert_fatal(error: &ZoneError, part: &str) {
    assert!(matches!(error, ZoneError::Fatal(why) if why.contains(part)), "{error:?}");
}

/// Throttling is described at <https://developers.cloudflare.com/api/limits>.
#[tokio::test]
async fn a_cloudflare_zone_satisfies_the_contract() {
    let service = FakeCloudflare::start().await;
    let relay = Relay::start(service.url()).await;
    let throttled =
        Refusal::new(429, error(971, "Please wait and consider throttling your request speed"));
    let errors = ApiErrors {
        throttling: vec![throttled.clone(), throttled.retry_after(1)],
        outage: Refusal::new(502, "<html>Bad gateway</html>"),
        denial: Refusal::new(403, error(10_000, "Authentication error")),
        advice: "DNS Edit",
    };
    let zone = open(relay.url(), TOKEN, None);
    contract::dns_api(&*zone, "example.test", &errors, |reads, writes, it| {
        relay.fail(reads, writes, it)
    })
    .await;
}

#[tokio::test]
async fn no_request_is_sent_while_cloudflare_blocks_the_token() {
    let service = FakeCloudflare::start().await;
    let relay = Relay::start(service.url()).await;
    relay.fail(0..1, 0..0, &Refusal::new(429, error(971, "Please wait")).retry_after(300));
    let zone = open(relay.url(), TOKEN, Some(ZONE_ID));
    for _ in 0..2 {
        assert!(matches!(zone.records().await, Err(ZoneError::Retryable(_))));
    }
    assert_eq!(relay.requests(), [format!("GET /client/v4/zones/{ZONE_ID}")]);
}

#[tokio::test]
async fn cloudflare_errors_are_read_from_the_envelope() {
    let service = FakeCloudflare::start().await;
    let relay = Relay::start(service.url()).await;
    let zone = open(relay.url(), TOKEN, None);
    let address = |ttl| at_host(RecordKind::A, ttl, &["192.0.2.1"]);
    assert_fatal(&refusal(&*zone, address(5)).await, "1 (automatic) or from 60 to 86400");
    let mut nested = error(1004, "DNS Validation Error");
    nested["errors"][0]["error_chain"] = json!([{"code": 9005, "message": "Content is invalid"}]);
    relay.fail(0..0, 0..1, &Refusal::new(200, nested));
    assert_fatal(&refusal(&*zone, address(60)).await, "Content is invalid (9005)");
    relay.fail(
        0..0,
        0..1,
        &Refusal::new(400, error(81_058, "An identical record already exists.")),
    );
    assert!(matches!(refusal(&*zone, address(60)).await, ZoneError::Moved(_)));
    for (token, id, part) in [
        ("wrong-secret", None, "Invalid access token"),
        ("wrong-secret\nline", None, "invalid characters"),
        (TOKEN, Some("unknown"), "cloudflare.zoneId"),
        (TOKEN, Some("proofs"), "no public zone proofs that contains vault.example.test"),
    ] {
        let error = open(service.url(), token, id).records().await.unwrap_err();
        assert_fatal(&error, part);
        assert!(!error.to_string().contains(token), "{error}");
    }
}

#[tokio::test]
async fn a_proxied_record_is_neither_changed_nor_joined() {
    let service = FakeCloudflare::start().await;
    service
        .add(json!({"name": HOST, "type": "A", "content": "192.0.2.7", "ttl": 1, "proxied": true}));
    let (zone, before) = (open(service.url(), TOKEN, None), service.records());
    for set in [
        at_host(RecordKind::A, 60, &["192.0.2.1"]),
        at_host(RecordKind::Aaaa, 60, &["2001:db8::1"]),
    ] {
        assert_fatal(&refusal(&*zone, set).await, "the existing A record is proxied");
    }
    assert_eq!(service.records(), before);
}

#[tokio::test]
async fn an_updated_record_keeps_its_id_its_comment_and_an_automatic_ttl() {
    let service = FakeCloudflare::start().await;
    service.add(json!({"name": HOST, "type": "A", "content": "192.0.2.7", "ttl": 1, "proxied": false, "comment": "x"}));
    let (zone, mut expected) = (open(service.url(), TOKEN, None), service.records());
    let [remove, add] = ["192.0.2.7", "192.0.2.8"].map(|it| vec![at_host(RecordKind::A, 1, &[it])]);
    zone.change(&ZoneChange { remove, add }).await.unwrap();
    expected[0]["content"] = "192.0.2.8".into();
    assert_eq!(service.records(), expected);
}

/// The API does not add missing quotes (<https://github.com/go-acme/lego/pull/2521>).
#[tokio::test]
async fn a_challenge_follows_a_cname_and_preserves_unquoted_text() {
    let service = FakeCloudflare::start().await;
    let add = |name: &str, kind, content| {
        service.add(json!({"name": name, "type": kind, "content": content, "ttl": 1}))
    };
    add(&format!("_acme-challenge.{HOST}"), "CNAME", "vault.proofs.test");
    add("vault.proofs.test", "TXT", "of another client");
    let solver = |zone: Arc<dyn DnsZone>| {
        let servers =
            NameServers { zone: zone.clone(), first: None, listed: Vec::new(), signer: None };
        DnsChallenges { zone, servers, lag: std::time::Duration::ZERO }
    };
    let (host, digest) = (DnsName::new(HOST).unwrap(), "digest".to_owned());
    let proofs = [Proof { host, token: String::new(), authorization: String::new(), digest }];
    let texts = || {
        service
            .records()
            .split_off(1)
            .into_iter()
            .map(|it| it["content"].clone())
            .collect::<Vec<_>>()
    };

    let confined =
        solver(open(service.url(), TOKEN, Some(ZONE_ID))).present(&proofs).await.unwrap_err();
    assert!(
        confined.to_string().contains("remove spec.dns.provider.cloudflare.zoneId"),
        "{confined}"
    );
    let solver = solver(open(service.url(), TOKEN, None));
    solver.present(&proofs).await.unwrap();
    assert_eq!(texts(), ["\"of another client\"", "\"digest\""]);
    solver.withdraw(&proofs).await.unwrap();
    assert_eq!(texts(), ["\"of another client\""]);
}
