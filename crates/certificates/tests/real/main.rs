//! ACME tests against Pebble, configured to accept every challenge.

#![allow(clippy::unwrap_used, reason = "a test may end where it does not find what it expects")]

mod faults;

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Mutex;

use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use serde_json::{Value, json};
use vaultyard_certificates::Certificate;
use vaultyard_certificates::acme::{Acme, CertificateOrder, Client, Memory};
use vaultyard_emulators::cert_manager::would_issue_again;
use vaultyard_emulators::pebble::Pebble;
use vaultyard_model::DnsName;
use vaultyard_model::cluster::Challenge;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};
use zeroize::Zeroizing;

#[derive(Default)]
struct Remembered(Mutex<Option<Vec<u8>>>);

#[async_trait]
impl Memory for Remembered {
    async fn load(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        Ok(self.0.lock().unwrap().clone().map(Zeroizing::new))
    }

    async fn save(&self, bytes: &[u8]) -> Result<(), String> {
        *self.0.lock().unwrap() = Some(bytes.to_vec());
        Ok(())
    }
}

struct Nowhere;

#[async_trait]
impl Challenges for Nowhere {
    async fn present(&self, _: &[Proof]) -> Result<(), ChallengeError> {
        Ok(())
    }

    async fn withdraw(&self, _: &[Proof]) -> Result<(), ChallengeError> {
        Ok(())
    }
}

fn client(pebble: &Pebble, preferred_chain: Option<String>) -> Acme {
    let client = Client {
        email: None,
        profile: None,
        preferred_chain,
        key_type: None,
        external_account: None,
        authorities: Some(std::fs::read(pebble.authority_file()).unwrap()),
    };
    Acme::new(&pebble.directory, client).unwrap()
}

async fn obtained(acme: &Acme, memory: &Remembered, replaces: Option<&str>) -> String {
    let names = [DnsName::new("vault.example.test").unwrap()];
    let new_order = CertificateOrder { names: &names, replaces, renewal: None };
    let way = (Challenge::Dns01, &Nowhere as &dyn Challenges);
    acme.obtain(new_order, way, memory, Timestamp::now()).await.unwrap().chain
}

#[tokio::test(flavor = "multi_thread")]
async fn the_acme_server_reports_the_renewal_window_and_accepts_replacements() {
    let pebble = Pebble::credulous(IpAddr::V4(Ipv4Addr::LOCALHOST)).await;
    let (acme, memory) = (client(&pebble, None), Remembered::default());
    let first = obtained(&acme, &memory, None).await;
    let certificate = Certificate::from_pem(first.as_bytes()).unwrap();
    let (from, to) = acme.suggested(&first, &memory).await.unwrap().window;
    assert!(certificate.not_before < from && from < to && to < certificate.not_after);
    let second = obtained(&acme, &memory, Some(&first)).await;
    assert_ne!(first, second);
    // The result of the second order may have been lost.
    let third = obtained(&acme, &memory, Some(&first)).await;
    assert_ne!(second, third);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_preferred_chain_is_selected() {
    let pebble = Pebble::credulous(IpAddr::V4(Ipv4Addr::LOCALHOST)).await;
    let roots = [0, 1].map(|which| Certificate::from_pem(&pebble.roots(which)).unwrap());
    assert_ne!(roots[0].subject, roots[1].subject);
    let memory = Remembered::default();
    let wanted =
        [None, roots[0].common_name.clone(), roots[1].common_name.clone(), Some("x".into())];
    for (name, root) in wanted.into_iter().zip([0, 0, 1, 0]) {
        let chain = obtained(&client(&pebble, name), &memory, None).await;
        let last = vaultyard_certificates::tls::certificates(chain.as_bytes()).unwrap().pop();
        let last = Certificate::from_der(&last.unwrap()).unwrap();
        assert_eq!(last.issuer, roots[root].subject);
    }
}

/// The `Certificate` must request the key type that Vaultyard generates, and the Secret must name its issuer. Both are
/// documented in docs/certificates.md.
#[tokio::test(flavor = "multi_thread")]
async fn cert_manager_adopts_an_issued_certificate() {
    let pebble = Pebble::credulous(IpAddr::V4(Ipv4Addr::LOCALHOST)).await;
    let memory = Remembered::default();
    let names = [DnsName::new("vault.example.test").unwrap()];
    let way = (Challenge::Dns01, &Nowhere as &dyn Challenges);
    let new_order = CertificateOrder { names: &names, replaces: None, renewal: None };
    let issued =
        client(&pebble, None).obtain(new_order, way, &memory, Timestamp::now()).await.unwrap();
    let mut secret = json!({
        "type": "kubernetes.io/tls",
        "data": {
            "tls.crt": STANDARD.encode(&issued.chain),
            "tls.key": STANDARD.encode(issued.key.expose()),
        },
    });
    let certificate = |name: &str, key: Value| {
        json!({"metadata": {"name": "vault"}, "spec": {
            "secretName": "vault-public-certificate", "dnsNames": [name], "privateKey": key,
            "issuerRef": {"name": "letsencrypt", "kind": "ClusterIssuer"},
        }})
    };
    let key = || json!({"algorithm": "ECDSA", "size": 256});
    let unmarked = would_issue_again(&certificate("vault.example.test", key()), &secret);
    assert!(unmarked.is_some_and(|why| why.contains("IncorrectIssuer")));
    secret["metadata"]["annotations"] = json!({
        "cert-manager.io/issuer-name": "letsencrypt",
        "cert-manager.io/issuer-kind": "ClusterIssuer",
        "cert-manager.io/issuer-group": "cert-manager.io",
    });
    let again = |name: &str, key: Value| would_issue_again(&certificate(name, key), &secret);
    assert_eq!(again("vault.example.test", key()), None);
    assert!(again("other.example.test", key()).is_some_and(|why| why.contains("spec.dnsNames")));
    assert!(again("vault.example.test", json!({})).is_some_and(|why| why.contains("privateKey")));
}
