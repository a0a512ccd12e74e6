//! Measures how long an ACME server takes to issue certificates.
//!
//! `acme DIRECTORY AUTHORITY_FILE DNS_SERVER KEY_FILE ZONE COUNT` orders `COUNT` certificates concurrently, each with
//! its own name and account, as separate clusters would. It answers DNS-01 challenges on `DNS_SERVER` and prints the
//! seconds that each order took.

use std::error::Error;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::task::JoinSet;
use vaultyard_certificates::acme::{Acme, CertificateOrder, Client, Memory};
use vaultyard_dns::client::challenges::DnsChallenges;
use vaultyard_dns::client::key_file;
use vaultyard_dns::client::name_servers::NameServers;
use vaultyard_dns::client::rfc2136::Rfc2136;
use vaultyard_model::DnsName;
use vaultyard_model::cluster::Challenge;
use vaultyard_runtime::system::SystemClock;
use zeroize::Zeroizing;

type Failure = Box<dyn Error + Send + Sync>;

/// In-memory storage for the ACME account.
#[derive(Default)]
struct Remembered(Mutex<Option<Vec<u8>>>);

#[async_trait]
impl Memory for Remembered {
    async fn load(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        let kept = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        Ok(kept.map(Zeroizing::new))
    }

    async fn save(&self, record: &[u8]) -> Result<(), String> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(record.to_vec());
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [directory, authority, server, key, zone, count] = words.as_slice() else {
        return Err("acme DIRECTORY AUTHORITY_FILE DNS_SERVER KEY_FILE ZONE COUNT".into());
    };
    let (server, key) = (server.parse::<SocketAddr>()?, std::fs::read_to_string(key)?);
    let authorities = std::fs::read(authority)?;
    let mut orders = JoinSet::new();
    for number in 0..count.parse::<u32>()? {
        let name = DnsName::new(&format!("vault-{number}.{zone}"))?;
        let key = key_file::parse(&key)?;
        let zone = Rfc2136::new(server.into(), Some(key), name.clone(), Arc::new(SystemClock));
        let zone = Arc::new(zone);
        let listed = vec![server.into()];
        let servers = NameServers { zone: zone.clone(), first: None, listed, signer: None };
        let client = Client {
            email: None,
            profile: None,
            preferred_chain: None,
            key_type: None,
            external_account: None,
            authorities: Some(authorities.clone()),
        };
        let acme = Acme::new(directory, client)?;
        orders.spawn(async move {
            let challenges = DnsChallenges { zone, servers, lag: std::time::Duration::ZERO };
            let new_order = CertificateOrder { names: &[name], replaces: None, renewal: None };
            let (began, memory) = (Instant::now(), Remembered::default());
            let way = (Challenge::Dns01, &challenges as _);
            acme.obtain(new_order, way, &memory, Timestamp::now()).await?;
            Ok::<_, Failure>(began.elapsed())
        });
    }
    while let Some(order) = orders.join_next().await {
        println!("{:.3}", order??.as_secs_f64());
    }
    Ok(())
}
