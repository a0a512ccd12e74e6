use vaultyard_model::DnsName;
use vaultyard_model::port::reconciler::Report;
use vaultyard_testkit::fake_zone::FakeZone;

use super::*;

fn wanted(name: &str) -> Wanted {
    Wanted {
        name: RecordName::from_host(&DnsName::new(name).unwrap()),
        kind: RecordKind::A,
        ttl: None,
        values: BTreeSet::from(["192.0.2.1".to_owned()]),
        resource: "test".to_owned(),
    }
}

fn reconciler(records: Vec<Wanted>, policy: DnsPolicy) -> (watch::Sender<Desired>, Names) {
    let zone: Arc<dyn DnsZone> = Arc::new(FakeZone::default());
    let host = records[0].clone();
    let (desired, seen) = watch::channel(Desired { records, ..Desired::default() });
    let names = Names {
        instance: Instance { id: "one".to_owned(), trusts_owner_id: true, leaving: false },
        servers: NameServers { zone: zone.clone(), first: None, listed: Vec::new(), signer: None },
        zone,
        desired: seen,
        hosts: vec![host.name.clone()],
        has_sources: false,
        owner: "vault".to_owned(),
        policy,
        naming: Naming::default(),
        approved: watch::channel(None).1,
        after: After::NOTHING,
        records_tx: watch::channel(Vec::new()).0,
        before: Before::default(),
    };
    (desired, names)
}

#[tokio::test]
async fn removing_many_host_names_needs_no_approval_unlike_other_records() {
    for (resource, needs_approval) in [("test", false), ("ingress/shop/shop", true)] {
        let host = wanted("vault.example.com");
        let more = (0..8).map(|it| wanted(&format!("name-{it}.example.com")));
        let more = more.map(|it| Wanted { resource: resource.to_owned(), ..it });
        let records = [host.clone()].into_iter().chain(more).collect();
        let (desired, mut names) = reconciler(records, DnsPolicy::Sync);
        names.reconcile(Timestamp::UNIX_EPOCH).await;
        desired.send_replace(Desired { records: vec![host], ..Desired::default() });
        let waiting = names.reconcile(Timestamp::UNIX_EPOCH).await.waiting;
        assert_eq!(waiting.is_some(), needs_approval, "{waiting:?}");
        let left = names.zone.records().await.unwrap();
        assert_eq!(left.iter().any(|it| it.name.as_str().contains("name-")), needs_approval);
    }
}

#[tokio::test]
async fn a_record_that_the_policy_retains_is_reported_and_blocks_nothing() {
    let (host, other) = (wanted("vault.example.com"), wanted("other.example.com"));
    let records = vec![host.clone(), other.clone()];
    let (desired, mut names) = reconciler(records, DnsPolicy::UpsertOnly);
    assert_eq!(names.reconcile(Timestamp::UNIX_EPOCH).await.did, Some("changed"));
    desired.send_replace(Desired { records: vec![host], ..Desired::default() });
    assert_eq!(names.reconcile(Timestamp::UNIX_EPOCH).await.waiting, None);
    let records_tx = names.records_tx.borrow().clone();
    let kept = records_tx.iter().find(|row| row.name == other.name.as_str()).unwrap();
    assert!(kept.published.as_ref().unwrap().error.is_some(), "{records_tx:?}");
}

async fn addresses(names: &Names, of: &Wanted) -> Vec<String> {
    let zone = names.zone.records().await.unwrap();
    let sets = zone.iter().filter(|it| it.name == of.name && it.kind == RecordKind::A);
    sets.flat_map(|it| it.values.clone()).collect()
}

#[tokio::test]
async fn records_inherited_from_external_dns_are_deleted_only_with_sources() {
    for has_sources in [false, true] {
        let (_desired, mut names) = reconciler(vec![wanted("vault.example.com")], DnsPolicy::Sync);
        names.has_sources = has_sources;
        let (shop, naming) = (wanted("shop.example.com"), Naming::default());
        let rules = Rules {
            owner: "vault",
            instance: None,
            policy: DnsPolicy::Sync,
            naming: &naming,
            approved: None,
        };
        for step in vaultyard_dns::plan::plan(&[], std::slice::from_ref(&shop), &rules).steps {
            names.zone.change(&step.change).await.unwrap();
        }
        names.reconcile(Timestamp::UNIX_EPOCH).await;
        assert_eq!(addresses(&names, &shop).await.is_empty(), has_sources);
    }
}

#[tokio::test]
async fn a_pending_order_delays_only_new_names_while_a_certificate_is_served() {
    for (found, address) in [(None, "192.0.2.1"), (Some("served".to_owned()), "192.0.2.2")] {
        let (host, added) = (wanted("vault.example.com"), wanted("added.example.com"));
        let (desired, mut names) = reconciler(vec![host.clone()], DnsPolicy::Sync);
        names.reconcile(Timestamp::UNIX_EPOCH).await;
        let report =
            Report { waiting: Some(waits("ordering")), begun: true, found, ..Report::default() };
        names.after = After { report: Some(watch::channel(report).1), why: "no certificate" };
        names.hosts.push(added.name.clone());
        let moved = Wanted { values: BTreeSet::from(["192.0.2.2".to_owned()]), ..host.clone() };
        desired.send_replace(Desired { records: vec![moved, added.clone()], ..Desired::default() });
        assert!(names.reconcile(Timestamp::UNIX_EPOCH).await.waiting.is_some());
        assert_eq!(addresses(&names, &host).await, [address]);
        assert!(addresses(&names, &added).await.is_empty());
        assert_eq!(names.records_tx.borrow().len(), 2);
    }
}
