//! Tests on BIND that external-dns and Vaultyard take over each other's records without changing them.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use serde_json::{Value, json};
use vaultyard_dns::client::encrypted::Encrypted;
use vaultyard_dns::client::key_file;
use vaultyard_dns::client::rfc2136::Rfc2136;
use vaultyard_dns::plan::{Rules, Step, Wanted, plan};
use vaultyard_dns::registry::{Naming, TextKey};
use vaultyard_emulators::bind::Bind;
use vaultyard_emulators::external_dns::round;
use vaultyard_model::DnsName;
use vaultyard_model::cluster::DnsPolicy;
use vaultyard_model::port::zone::{DnsZone, RecordKind, RecordName};
use vaultyard_testkit::fixed::{FixedClock, SeededRandom};

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const ZONE: &str = "example.test";
const OWNER: &str = "prod";

/// Returns records of each type, with names that are edge cases for ownership records.
fn records() -> Vec<(&'static str, RecordKind, &'static str)> {
    vec![
        ("vault.example.test", RecordKind::A, "10.0.0.1"),
        ("vault.example.test", RecordKind::Aaaa, "fd00::1"),
        ("a-b.vault.example.test", RecordKind::A, "10.0.0.2"),
        ("www.vault.example.test", RecordKind::Cname, "vault.example.test"),
        ("*.apps.example.test", RecordKind::A, "10.0.0.3"),
        ("service-1.example.test", RecordKind::A, "10.0.0.4"),
    ]
}

fn as_json() -> Value {
    let one = |(name, kind, value): (&str, RecordKind, &str)| {
        json!({"name": name, "type": kind.as_str(), "targets": [value], "ttl": 60,
            "resource": format!("ingress/default/{name}")})
    };
    records().into_iter().map(one).collect()
}

fn zone_of(bind: &Bind, text_key: Option<TextKey>) -> Arc<dyn DnsZone> {
    let key = key_file::parse(&std::fs::read_to_string(bind.key_file()).unwrap()).unwrap();
    let clock = Arc::new(FixedClock::new(jiff::Timestamp::now()));
    let below = DnsName::new(ZONE).unwrap();
    let zone = Arc::new(Rfc2136::new(bind.address.into(), Some(key), below, clock));
    match text_key {
        Some(key) => Arc::new(Encrypted { zone, key, random: Arc::new(SeededRandom::new(1)) }),
        None => zone,
    }
}

/// Returns the changes that Vaultyard would make.
async fn planned(zone: &dyn DnsZone, naming: &Naming) -> Vec<Step> {
    let wanted = |(name, kind, value): (&str, RecordKind, &str)| Wanted {
        name: RecordName::new(name).unwrap(),
        kind,
        ttl: Some(60),
        values: BTreeSet::from([value.to_owned()]),
        resource: format!("ingress/default/{name}"),
    };
    let wanted: Vec<_> = records().into_iter().map(wanted).collect();
    let rules =
        Rules { owner: OWNER, instance: None, policy: DnsPolicy::Sync, naming, approved: None };
    let plan = plan(&zone.records().await.unwrap(), &wanted, &rules);
    assert_eq!(plan.withheld, []);
    plan.steps
}

#[tokio::test]
async fn neither_controller_changes_the_others_records() {
    for (prefix, suffix, key) in [
        ("", "", None),
        ("edns.", "", None),
        ("%{record_type}-own-", "", None),
        ("", "-own", None),
        ("", "-%{record_type}", None),
        ("", "", Some("0123456789abcdef0123456789abcdef")),
    ] {
        let text_key = key.map(|key| TextKey::parse(key.as_bytes()).unwrap());
        let naming = Naming::new(prefix, suffix, "any").unwrap().encrypted(text_key.clone());
        let mut flags = vec![
            format!("--txt-owner-id={OWNER}"),
            format!("--txt-prefix={prefix}"),
            format!("--txt-suffix={suffix}"),
            "--txt-wildcard-replacement=any".to_owned(),
        ];
        if let Some(key) = key {
            flags.extend([
                "--txt-encrypt-enabled".to_owned(),
                format!("--txt-encrypt-aes-key={key}"),
            ]);
        }
        let flags: Vec<_> = flags.iter().map(String::as_str).collect();
        for ours_first in [true, false] {
            let bind = Bind::start(HERE, ZONE).await;
            let zone = zone_of(&bind, text_key.clone());
            let alone = zone.records().await.unwrap();
            if ours_first {
                for step in planned(&*zone, &naming).await {
                    zone.change(&step.change).await.unwrap();
                }
            } else {
                assert_eq!(round(&bind, ZONE, &as_json(), &flags)["create"].len(), 6);
            }
            let before = zone.records().await.unwrap();
            assert_eq!(before.len(), alone.len() + 2 * records().len(), "{before:#?}");
            let says_owner = |text: &String| text.contains("heritage=external-dns");
            let in_clear = before.iter().any(|set| set.values.iter().any(says_owner));
            assert_eq!(in_clear, key.is_none(), "{before:#?}");
            let changed = round(&bind, ZONE, &as_json(), &flags);
            assert!(changed.values().all(Vec::is_empty), "{naming:?} {ours_first}: {changed:?}");
            assert_eq!(planned(&*zone, &naming).await, [], "{naming:?} {ours_first}");
            assert_eq!(zone.records().await.unwrap(), before);
            // external-dns can continue alone, and delete records that it did not create.
            let gone = round(&bind, ZONE, &json!([]), &flags);
            assert_eq!(gone["delete"].len(), 6);
            assert_eq!(zone.records().await.unwrap(), alone);
        }
    }
}
