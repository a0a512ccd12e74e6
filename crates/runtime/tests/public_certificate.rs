//! The reconciler of the ACME certificate, against Pebble.

#![allow(clippy::unwrap_used, reason = "a test fails if a value is missing")]

use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use tokio::sync::watch;
use vaultyard_certificates::Certificate;
use vaultyard_certificates::acme::{Acme, Client, Memory, key_type};
use vaultyard_certificates::authority::Issued;
use vaultyard_emulators::pebble::Pebble;
use vaultyard_model::cluster::{Challenge, KeyType};
use vaultyard_model::port::reconciler::Reconciler;
use vaultyard_model::{DnsName, Secret};
use vaultyard_runtime::acme::PersistentChallenge;
use vaultyard_runtime::reconcilers::After;
use vaultyard_runtime::reconcilers::public_certificate::{
    CertificateMemory, PublicCertificate, PublicStore, answers_renewal,
};
use zeroize::Zeroizing;

const HOST: &str = "vault.example.test";
/// A directory on a closed port.
const UNREACHABLE: &str = "https://127.0.0.1:9/dir";

#[derive(Default)]
struct FakeStore {
    certificate: Mutex<Option<String>>,
    record: Mutex<Option<Vec<u8>>>,
    /// The chain that is served whatever is stored.
    stuck_at: Mutex<Option<String>>,
}

#[async_trait]
impl Memory for FakeStore {
    async fn load(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        Ok(self.record.lock().unwrap().clone().map(Zeroizing::new))
    }

    async fn save(&self, record: &[u8]) -> Result<(), String> {
        *self.record.lock().unwrap() = Some(record.to_vec());
        Ok(())
    }
}

#[async_trait]
impl PublicStore for FakeStore {
    async fn certificate(&self) -> Result<Option<Issued>, String> {
        let chain = self.certificate.lock().unwrap().clone();
        Ok(chain.map(|chain| Issued { chain, key: Secret::new(Vec::new()) }))
    }

    async fn keep_certificate(&self, issued: &Issued) -> Result<(), String> {
        *self.certificate.lock().unwrap() = Some(issued.chain.clone());
        Ok(())
    }

    async fn shown(&self, issued: &Issued, _: &Certificate) -> Result<(), String> {
        let is_served = self.stuck_at.lock().unwrap().as_ref().is_none_or(|it| *it == issued.chain);
        if is_served { Ok(()) } else { Err("an older one".to_owned()) }
    }
}

impl FakeStore {
    fn chain(&self) -> String {
        self.certificate.lock().unwrap().clone().unwrap_or_default()
    }

    fn record(&self) -> Value {
        serde_json::from_slice(self.record.lock().unwrap().as_ref().unwrap()).unwrap()
    }
}

async fn pebble() -> Pebble {
    Pebble::credulous(Ipv4Addr::LOCALHOST.into()).await
}

/// Returns a reconciler as after a restart.
fn started(store: &Arc<FakeStore>, pebble: &Pebble, client: Client) -> PublicCertificate {
    let authorities = Some(std::fs::read(pebble.authority_file()).unwrap());
    PublicCertificate {
        names: vec![DnsName::new(HOST).unwrap()],
        renewal: watch::channel(None).1,
        acme: Acme::new(&pebble.directory, Client { authorities, ..client }).unwrap(),
        challenge: Challenge::Dns01,
        challenges: Arc::new(PersistentChallenge),
        store: store.clone(),
        after: After::NOTHING,
        found: CertificateMemory::default(),
    }
}

/// Runs three rounds, and returns whether they replaced the certificate. The last one must have nothing to do.
async fn orders(store: &FakeStore, reconciler: &mut PublicCertificate) -> bool {
    let before = store.chain();
    reconciler.reconcile(Timestamp::now()).await;
    reconciler.reconcile(Timestamp::now()).await;
    let last = reconciler.reconcile(Timestamp::now()).await;
    assert_eq!((last.did, last.waiting), (None, None));
    store.chain() != before
}

#[tokio::test(flavor = "multi_thread")]
async fn each_change_orders_one_certificate_and_a_restart_orders_none() {
    let (staging, production, store) = (pebble().await, pebble().await, Arc::default());
    let plain = |pebble| started(&store, pebble, Client::default());
    assert!(orders(&store, &mut plain(&staging)).await);
    assert!(!orders(&store, &mut plain(&staging)).await);
    let account = store.record()["account"].clone();
    assert!(orders(&store, &mut plain(&production)).await, "another CA");
    assert!(orders(&store, &mut plain(&staging)).await, "the first CA again");

    let mut two = plain(&staging);
    two.names.push(DnsName::new("secrets.example.test").unwrap());
    assert!(orders(&store, &mut two).await, "a name was added");
    assert_eq!(Certificate::from_pem(store.chain().as_bytes()).unwrap().sans.len(), 2);
    assert!(orders(&store, &mut plain(&staging)).await, "a name was removed");

    for kind in [KeyType::Rsa2048, KeyType::EcdsaP384] {
        let client = Client { key_type: Some(kind), ..Client::default() };
        assert!(orders(&store, &mut started(&store, &staging, client)).await);
        assert_eq!(key_type(&store.chain()), Some(kind));
    }
    assert!(orders(&store, &mut plain(&staging)).await, "the default key type");

    let client = Client { email: Some("ops@example.test".to_owned()), ..Client::default() };
    assert!(orders(&store, &mut started(&store, &staging, client)).await, "another contact");
    assert_eq!(store.record()["account"], account, "the account is reused");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_certificate_of_an_older_version_is_replaced_only_if_the_ca_has_changed() {
    let (staging, production, store) = (pebble().await, pebble().await, Arc::default());
    assert!(orders(&store, &mut started(&store, &staging, Client::default())).await);
    let record = store.record();
    let older = serde_json::json!({
        "format": 1, "directory": record["directory"], "account": record["account"], "failure": null, "proofs": [],
        "orders": [{"at": Timestamp::now(), "names": [HOST], "outcome": "issued"}],
    });
    for (pebble, expected) in [(&staging, false), (&production, true)] {
        store.save(older.to_string().as_bytes()).await.unwrap();
        let client = Client { email: Some("ops@example.test".to_owned()), ..Client::default() };
        assert_eq!(orders(&store, &mut started(&store, pebble, client)).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_renewal_request_is_answered_once_even_across_restarts() {
    let (pebble, store, requested) = (pebble().await, Arc::default(), Timestamp::now());
    let mut first = started(&store, &pebble, Client::default());
    assert!(orders(&store, &mut first).await);
    assert!(!answers_renewal(&first.found().unwrap(), requested));
    let restarted = || PublicCertificate {
        renewal: watch::channel(Some(requested)).1,
        ..started(&store, &pebble, Client::default())
    };

    let acme = Acme::new(UNREACHABLE, Client::default()).unwrap();
    let mut failing = PublicCertificate { acme, ..restarted() };
    for is_answer in [false, true] {
        let reason = failing.reconcile(requested).await.waiting.unwrap().reason;
        assert_eq!(answers_renewal(&reason, requested), is_answer, "{reason}");
    }
    assert!(failing.found().is_some(), "the current certificate is served meanwhile");

    for expected in [true, false] {
        let mut reconciler = restarted();
        assert_eq!(orders(&store, &mut reconciler).await, expected);
        let message = reconciler.found().unwrap();
        assert!(answers_renewal(&message, requested) && !answers_renewal(&message, Timestamp::MAX));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_certificate_that_is_never_served_is_replaced_by_the_previous_one() {
    let (pebble, store, now) = (pebble().await, Arc::default(), Timestamp::now());
    let mut reconciler = started(&store, &pebble, Client::default());
    assert!(orders(&store, &mut reconciler).await);
    let old = store.chain();
    *store.stuck_at.lock().unwrap() = Some(old.clone());
    reconciler.renewal = watch::channel(Some(now)).1;
    reconciler.reconcile(now).await;
    assert!(reconciler.reconcile(now).await.waiting.is_some());
    let slowest = reconciler.reconcile(now + SignedDuration::from_mins(25)).await;
    assert_ne!(store.chain(), old, "Google may take this long");
    assert_eq!(slowest.next.as_secs(), 30);
    let late = now + SignedDuration::from_mins(45);
    let said = reconciler.reconcile(late).await.waiting.unwrap().reason;
    assert!(said.contains("the previous one was restored: an older one"), "{said}");
    let said = reconciler.reconcile(late).await.waiting.unwrap().reason;
    assert!(
        said.ends_with(&format!("the next attempt is at {}", late + SignedDuration::from_hours(6))),
        "{said}"
    );
    assert_eq!(store.chain(), old);
}
