//! Tests of the DNS providers against real servers.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use vaultyard_dns::client::challenges::DnsChallenges;
use vaultyard_dns::client::key_file;
use vaultyard_dns::client::name_servers::NameServers;
use vaultyard_dns::client::powerdns::PowerDns;
use vaultyard_dns::client::rfc2136::Rfc2136;
use vaultyard_dns::client::tsig::Signer;
use vaultyard_emulators::bind::Bind;
use vaultyard_emulators::port::reserve;
use vaultyard_emulators::power_dns::{KEY, PowerDns as PowerDnsServer};
use vaultyard_emulators::relay::{Refusal, Relay};
use vaultyard_model::cluster::Web;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError,
};
use vaultyard_model::{Address, DnsName, Secret};
use vaultyard_testkit::contract::{self, ApiErrors};
use vaultyard_testkit::fake_zone::FakeZone;
use vaultyard_testkit::fixed::FixedClock;

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const ZONE: &str = "example.test";

/// Returns a fixed clock. TSIG signatures stay valid for minutes.
fn clock() -> Arc<FixedClock> {
    Arc::new(FixedClock::new(jiff::Timestamp::now()))
}

fn zone_of(bind: &Bind, key: Option<key_file::Key>) -> Rfc2136 {
    let below = DnsName::new("vault.example.test").unwrap();
    Rfc2136::new(bind.address.into(), key, below, clock())
}

fn key_of(bind: &Bind) -> key_file::Key {
    key_file::parse(&std::fs::read_to_string(bind.key_file()).unwrap()).unwrap()
}

fn power_dns(server: &PowerDnsServer) -> PowerDns {
    let (address, key) = (Web::new(&server.api).unwrap(), Secret::new(KEY.into()));
    PowerDns::new(&address, key, &DnsName::new(ZONE).unwrap()).unwrap()
}

fn servers(zone: &Arc<Rfc2136>, listed: &[&Bind]) -> NameServers {
    let listed: Vec<Address> = listed.iter().map(|bind| bind.address.into()).collect();
    let (zone, first) = (zone.clone(), listed.first().cloned());
    NameServers { zone, first, listed, signer: None }
}

fn proof(host: &str, digest: &str) -> Proof {
    let (host, digest) = (DnsName::new(host).unwrap(), digest.to_owned());
    Proof { host, token: String::new(), authorization: String::new(), digest }
}

fn solver(zone: Arc<dyn DnsZone>, server: SocketAddr, key: Option<key_file::Key>) -> DnsChallenges {
    let signer = key.map(|key| Signer { key, clock: clock() });
    let servers =
        NameServers { zone: zone.clone(), first: None, listed: vec![server.into()], signer };
    DnsChallenges { zone, servers, lag: std::time::Duration::ZERO }
}

/// Asserts that the host's challenge response is added at `record`, and that its removal restores the zone.
async fn assert_solved_at(solver: &DnsChallenges, host: &str, record: &str) {
    let (proofs, record) = ([proof(host, "digest")], RecordName::new(record).unwrap());
    let zone = solver.zone.containing(&record);
    let before = zone.records().await.unwrap();
    assert_eq!(solver.present(&proofs).await, Ok(()), "{host}");
    let during = zone.records().await.unwrap();
    let added: Vec<_> = during.iter().filter(|set| !before.contains(set)).collect();
    let values = BTreeSet::from(["digest".to_owned()]);
    assert_eq!(added, [&RecordSet { name: record, kind: RecordKind::Txt, ttl: 60, values }]);
    assert_eq!(solver.withdraw(&proofs).await, Ok(()), "{host}");
    assert_eq!(zone.records().await.unwrap(), before, "{host}");
}

async fn assert_refused(solver: &DnsChallenges, host: &str, says: &str) {
    let refused = solver.present(&[proof(host, "digest")]).await;
    assert!(
        matches!(&refused, Err(ChallengeError::Fatal(why)) if why.contains(says)),
        "{refused:?}"
    );
}

#[tokio::test]
async fn an_in_memory_zone_satisfies_the_contract() {
    contract::dns_zone(&FakeZone::default(), "example.com").await;
}

#[tokio::test]
async fn a_bind_zone_satisfies_the_contract() {
    let bind = Bind::start(HERE, ZONE).await;
    contract::dns_zone(&zone_of(&bind, Some(key_of(&bind))), ZONE).await;
}

/// The errors are those of <https://doc.powerdns.com/authoritative/http-api/index.html#errors>. PowerDNS does not throttle.
#[tokio::test]
async fn a_powerdns_zone_satisfies_the_contract() {
    let server = PowerDnsServer::start(HERE, ZONE).await;
    let relay = Relay::start(&server.api).await;
    let client = |key: &str, below: &str| {
        let address = Web::new(relay.url()).unwrap();
        PowerDns::new(&address, Secret::new(key.into()), &DnsName::new(below).unwrap()).unwrap()
    };
    let errors = ApiErrors {
        throttling: Vec::new(),
        outage: Refusal::new(500, r#"{"error": "Internal Server Error"}"#),
        denial: Refusal::new(401, "Unauthorized"),
        advice: "`api-key`",
    };
    let zone = client(KEY, "vault.example.test");
    contract::dns_api(&zone, ZONE, &errors, |reads, writes, it| relay.fail(reads, writes, it))
        .await;
    for (zone, says) in [
        (client("another", ZONE), "API key was rejected"),
        (client(KEY, "vault.example.org"), "no zone contains vault.example.org"),
    ] {
        let Err(ZoneError::Fatal(why)) = zone.records().await else { panic!("{says}") };
        assert!(why.contains(says), "{why}");
    }
}

/// `REPLACE` deletes all records of a set, disabled ones too: <https://doc.powerdns.com/authoritative/http-api/zone.html#rrset>.
#[tokio::test]
async fn a_disabled_powerdns_record_is_not_overwritten() {
    let server = PowerDnsServer::start(HERE, ZONE).await;
    let curl = |words: &[&str]| {
        let mut curl = std::process::Command::new("curl");
        curl.args(["-sSf", "-H", &format!("X-API-Key: {KEY}")]).args(words);
        let url = format!("{}/api/v1/servers/localhost/zones/{ZONE}.", server.api);
        String::from_utf8(curl.arg(url).output().unwrap().stdout).unwrap()
    };
    let disabled = r#"{"rrsets": [{"name": "vault.example.test.", "type": "A", "ttl": 60, "changetype": "REPLACE",
        "records": [{"content": "192.0.2.7", "disabled": true}]}]}"#;
    curl(&["-X", "PATCH", "-d", disabled]);

    let zone = power_dns(&server);
    let (name, values) =
        (RecordName::new("vault.example.test").unwrap(), ["192.0.2.8".to_owned()].into());
    let add = vec![RecordSet { name, kind: RecordKind::A, ttl: 60, values }];
    let refused = zone.change(&ZoneChange { add, remove: Vec::new() }).await.unwrap_err();
    assert!(refused.to_string().contains("disabled record"), "{refused}");
    assert!(curl(&[]).contains("192.0.2.7"));
}

#[tokio::test]
async fn a_server_that_refuses_is_reported_with_the_permission_to_grant() {
    let (bind, other) = (Bind::start(HERE, ZONE).await, Bind::start(HERE, ZONE).await);
    for (key, says) in [
        (None, "allow AXFR"),
        (Some(key_of(&other)), "has another secret"),
        (key_file::parse("other:c2VjcmV0").ok(), "no TSIG key other (hmac-sha256)"),
    ] {
        let refused = zone_of(&bind, key).records().await;
        let Err(ZoneError::Fatal(why)) = refused else { panic!("{refused:?}") };
        assert!(why.contains(says), "{why}");
    }
    let late = Arc::new(FixedClock::new(jiff::Timestamp::now() - Duration::from_secs(3_600)));
    let zone =
        Rfc2136::new(bind.address.into(), Some(key_of(&bind)), DnsName::new(ZONE).unwrap(), late);
    let skewed = zone.records().await.unwrap_err().to_string();
    assert!(skewed.contains("synchronise both clocks"), "{skewed}");
    let elsewhere = DnsName::new("vault.example.org").unwrap();
    let zone = Rfc2136::new(bind.address.into(), None, elsewhere, clock());
    let unknown = zone.records().await.unwrap_err().to_string();
    assert!(unknown.contains("is not authoritative for vault.example.org"), "{unknown}");
}

#[tokio::test]
async fn challenges_for_a_wildcard_and_its_domain_coexist_and_are_removed_separately() {
    let bind = Bind::start(HERE, ZONE).await;
    let zone = Arc::new(zone_of(&bind, Some(key_of(&bind))));
    let challenges = DnsChallenges {
        zone: zone.clone(),
        servers: servers(&zone, &[&bind]),
        lag: std::time::Duration::ZERO,
    };
    let [others, own, wildcard] =
        ["others", "own", "wildcard"].map(|it| proof("vault.example.test", it));
    challenges.present(std::slice::from_ref(&others)).await.unwrap();
    challenges.present(&[own.clone(), wildcard.clone()]).await.unwrap();
    let name = RecordName::new("_acme-challenge.vault.example.test").unwrap();
    let texts = zone.named(&name).await.unwrap().remove(0).values;
    assert_eq!(texts.into_iter().collect::<Vec<_>>(), ["others", "own", "wildcard"]);
    for _ in 0..2 {
        challenges.withdraw(&[own.clone(), wildcard.clone()]).await.unwrap();
    }
    assert_eq!(zone.named(&name).await.unwrap().remove(0).values.len(), 1);
    challenges.withdraw(&[others]).await.unwrap();
    assert_eq!(zone.named(&name).await, Ok(Vec::new()));
}

/// The second server never receives changes.
#[tokio::test]
async fn a_server_that_lags_is_waited_for_and_named() {
    let (bind, lagging) = (Bind::start(HERE, ZONE).await, Bind::start(HERE, ZONE).await);
    let zone = Arc::new(zone_of(&bind, None));
    let servers = servers(&zone, &[&bind, &lagging]);
    let name = RecordName::new("ns.example.test").unwrap();
    let time_limit = Duration::from_millis(300);
    let agreed = servers.agree(&name, RecordKind::A, time_limit, |values| values.len() == 1).await;
    assert_eq!(agreed, Ok(()));
    let set = RecordSet {
        name: RecordName::new("new.example.test").unwrap(),
        kind: RecordKind::A,
        ttl: 60,
        values: BTreeSet::from(["10.0.0.1".to_owned()]),
    };
    let change = ZoneChange { remove: Vec::new(), add: vec![set.clone()] };
    zone_of(&bind, Some(key_of(&bind))).change(&change).await.unwrap();
    let lacking =
        servers.agree(&set.name, set.kind, time_limit, |values| *values == set.values).await;
    assert_eq!(lacking.unwrap_err().server, lagging.address.into());
    let silent = Address::from(SocketAddr::new(HERE, 9));
    let answers =
        NameServers { listed: vec![silent], ..servers }.ask(&name, RecordKind::A, |_| true).await;
    assert!(answers[0].values.as_ref().unwrap_err().contains("no response from"), "{answers:?}");
}

/// A wildcard matches only names that do not exist (RFC 4592, section 2.2), and the CA follows CNAME and NS records. As
/// in cert-manager's `FindZoneByFqdn`, an SOA record behind a CNAME does not mark a zone.
#[tokio::test]
async fn a_challenge_is_written_where_the_ca_looks_for_it() {
    let records = "* CNAME example.test.\n*.text TXT \"v=spf1\"\n*.out CNAME lb.hoster.test.\n\
        _acme-challenge.alias CNAME link\nlink CNAME alias.proofs.test.\n\
        _acme-challenge.child NS ns\n_acme-challenge.away NS ns.hoster.test.\n\
        _acme-challenge.foreign CNAME x.hoster.test.\n_acme-challenge.loop CNAME _acme-challenge.loop";
    let child = "_acme-challenge.child.example.test";
    let zones = [(ZONE, records), ("proofs.test", "* TXT other"), (child, "")];
    let bind = Bind::start_with(reserve(HERE), "hmac-sha256", &zones, "{zones}").await;
    let solver = solver(Arc::new(zone_of(&bind, Some(key_of(&bind)))), bind.address, None);
    for host in [
        ZONE,
        "vault.example.test",
        "a.text.example.test",
        "a.out.example.test",
        "child.example.test",
        "b.proofs.test",
    ] {
        assert_solved_at(&solver, host, &format!("_acme-challenge.{host}")).await;
    }
    assert_solved_at(&solver, "alias.example.test", "alias.proofs.test").await;
    assert_refused(&solver, "away.example.test", "delegated to the name server ns.hoster.test")
        .await;
    assert_refused(&solver, "foreign.example.test", "not authoritative for x.hoster.test").await;
    assert_refused(&solver, "loop.example.test", "loops").await;
}

#[tokio::test]
async fn a_challenge_is_delegated_between_powerdns_zones() {
    let server = PowerDnsServer::start(HERE, ZONE).await;
    let child = "_acme-challenge.child.example.test";
    server.edit(&["create-zone", child, "ns.example.test"]);
    server.edit(&["add-record", ZONE, "_acme-challenge.alias", "CNAME", &format!("x.{child}")]);
    server.edit(&["add-record", ZONE, "_acme-challenge.away", "NS", "ns.hoster.test"]);
    let solver = solver(Arc::new(power_dns(&server)), server.address, None);
    assert_solved_at(&solver, "child.example.test", child).await;
    assert_solved_at(&solver, "alias.example.test", &format!("x.{child}")).await;
    assert_refused(&solver, "away.example.test", "delegated to the name server ns.hoster.test")
        .await;
}

#[tokio::test]
async fn a_powerdns_edit_that_leaves_the_serial_number_is_noticed() {
    let server = PowerDnsServer::start(HERE, ZONE).await;
    let zone = power_dns(&server);
    assert_eq!(zone.records().await.unwrap().len(), 0);
    server.edit(&["add-record", ZONE, "vault", "A", "192.0.2.7"]);
    assert_eq!(zone.records().await.unwrap().len(), 1);
}

#[tokio::test]
async fn the_view_that_the_key_selects_is_read_and_checked_with_every_algorithm() {
    let views = "view keyed { match-clients { key vaultyard; }; {zones} }; view other { };";
    for hash in ["md5", "sha1", "sha224", "sha256", "sha384", "sha512"] {
        let bind =
            Bind::start_with(reserve(HERE), &format!("hmac-{hash}"), &[(ZONE, "")], views).await;
        let key = Some(key_of(&bind));
        let solver = solver(Arc::new(zone_of(&bind, key.clone())), bind.address, key);
        assert_solved_at(&solver, ZONE, "_acme-challenge.example.test").await;
    }
}
