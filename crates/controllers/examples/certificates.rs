//! Measures how long it takes to issue certificates from a private CA and store them in Secrets.
//!
//! `certificates NAMESPACE COUNT` writes COUNT Secrets with one certificate each, as the certificates controller does,
//! and prints the elapsed seconds.

use std::collections::BTreeMap;
use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use vaultyard_certificates::leaves::{Content, reconcile_leaves};
use vaultyard_certificates::{Authority, Entries, Usage, Wanted};
use vaultyard_model::{ClusterName, DnsName};
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::secret_map::SecretMap;
use vaultyard_target_kubernetes::{Api, Reference};

/// The number of concurrent writes.
const AT_ONCE: usize = 16;
const LIFETIME: Duration = Duration::from_secs(90 * 24 * 3_600);

type Failure = Box<dyn Error + Send + Sync>;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [namespace, count] = words.as_slice() else {
        return Err("certificates NAMESPACE COUNT".into());
    };
    let kubeconfig = PathBuf::from(std::env::var("KUBECONFIG")?);
    let api = Api::from_kubeconfig(&[kubeconfig], None).await?;
    let (name, now) = (ClusterName::new("bench")?, Timestamp::now());
    let mut kept = Entries::new("certificate authority", BTreeMap::new());
    let authority = &Authority::open(&mut kept, &name, &SystemRandom, now)?;
    let api = &api;
    let began = Instant::now();
    let one = |number: u32| async move {
        let name = format!("certificate-{number}");
        let wanted = Wanted {
            usage: Usage::Server,
            common_name: name.clone(),
            dns_names: vec![DnsName::new(&format!("{name}.example.test"))?],
            addresses: Vec::new(),
            lifetime: LIFETIME,
        };
        let object = Reference::within(SECRET, namespace, &name);
        let random = Arc::new(SystemRandom);
        let labels = BTreeMap::new();
        let secret = SecretMap::new(
            api.clone(),
            object,
            labels,
            "kubernetes.io/tls",
            "vaultyard-bench",
            random,
        );
        let before = secret.read().await?;
        let present = Entries::new("Secret", BTreeMap::new());
        let authorities = BTreeMap::from([("ca.crt".to_owned(), authority.root_pem().to_owned())]);
        let content = Content { leaves: BTreeMap::from([("tls".to_owned(), wanted)]), authorities };
        let all = reconcile_leaves(&present, &content, authority, &SystemRandom, now)?;
        secret.write(before.as_ref(), &all.entries.into_data()).await?;
        Ok::<_, Failure>(())
    };
    let all = stream::iter(0..count.parse()?).map(one).buffer_unordered(AT_ONCE);
    all.try_collect::<Vec<()>>().await?;
    println!("{:.3}", began.elapsed().as_secs_f64());
    Ok(())
}
