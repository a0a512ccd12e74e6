//! Stores the public certificate of a cluster on Kubernetes.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_certificates::Certificate;
use vaultyard_certificates::acme::Memory;
use vaultyard_certificates::authority::Issued;
use vaultyard_certificates::supplied::{Chain, SuppliedFile};
use vaultyard_model::cluster::{Acme, Challenge};
use vaultyard_model::{Cluster, Secret};
use vaultyard_render::kubernetes::labels::labels;
use vaultyard_runtime::reconcilers::existing_certificate::Existing;
use vaultyard_runtime::reconcilers::public_certificate::PublicStore;
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::secret_map::{Contents, SecretMap};
use vaultyard_target_kubernetes::{Api, Reference};
use zeroize::Zeroizing;

use super::load_balancer::LoadBalancer;
use crate::certificates::MANAGER;
use crate::leader_election::Context;

/// The Secret entry with the ACME account.
const RECORD: &str = "record";
/// The entries of a Secret of the type `kubernetes.io/tls`.
const CHAIN: &str = "tls.crt";
const KEY: &str = "tls.key";
/// The entry that marks the certificate as the proxies' private one, used until the public one is issued.
const PROVISIONAL: &str = "provisional";

/// The Secrets with the ACME account and the public certificate.
pub(super) struct KubernetesStore {
    account: SecretMap,
    certificate: SecretMap,
    /// The proxies' private certificate, for HTTP-01: load balancers need a certificate before they serve port 80.
    first: Option<SecretMap>,
    load_balancer: Arc<LoadBalancer>,
}

impl KubernetesStore {
    pub(super) fn new(
        context: &Context,
        cluster: &Cluster,
        load_balancer: Arc<LoadBalancer>,
    ) -> Self {
        let names = &context.names;
        let secret = |namespace: &str, name: &str, kind| {
            let object = Reference::within(SECRET, namespace, name);
            let random = Arc::new(SystemRandom);
            SecretMap::new(context.api.clone(), object, labels(names, None), kind, MANAGER, random)
        };
        let tls = |name: &str| secret(names.namespace(), name, "kubernetes.io/tls");
        let is_validated_there = |acme: &Acme| acme.challenge == Challenge::Http01;
        let first = cluster.acme().filter(|acme| is_validated_there(acme));
        Self {
            account: secret(names.operations(), &names.acme_account(), "Opaque"),
            certificate: tls(&names.public_certificate()),
            first: first.map(|_| tls(&names.proxy_certificate())),
            load_balancer,
        }
    }
}

async fn write(
    secret: &SecretMap,
    entries: impl IntoIterator<Item = (&str, &[u8])>,
) -> Result<(), String> {
    let before = read(secret).await?;
    let entry = |(name, value): (&str, &[u8])| (name.to_owned(), Zeroizing::new(value.to_vec()));
    let data: BTreeMap<_, _> = entries.into_iter().map(entry).collect();
    let written = secret.write(before.as_ref(), &data).await;
    written.map(drop).map_err(|error| error.to_string())
}

async fn read(secret: &SecretMap) -> Result<Option<Contents>, String> {
    secret.read().await.map_err(|error| error.to_string())
}

impl KubernetesStore {
    /// Copies the proxies' private certificate into the public certificate's Secret as a placeholder.
    async fn provide_first(&self, before: Option<&Contents>) -> Result<(), String> {
        let Some(first) = &self.first else { return Ok(()) };
        let Some(mut own) = read(first).await? else { return Ok(()) };
        own.data.retain(|name, _| [CHAIN, KEY].contains(&name.as_str()));
        own.data.insert(PROVISIONAL.to_owned(), Zeroizing::new(b"true".to_vec()));
        if before.is_some_and(|before| before.data == own.data) {
            return Ok(());
        }
        let written = self.certificate.write(before, &own.data).await;
        written.map(drop).map_err(|error| error.to_string())
    }
}

#[async_trait]
impl Memory for KubernetesStore {
    async fn load(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        let kept = read(&self.account).await?;
        Ok(kept.and_then(|mut kept| kept.data.remove(RECORD)))
    }

    async fn save(&self, record: &[u8]) -> Result<(), String> {
        write(&self.account, [(RECORD, record)]).await
    }
}

#[async_trait]
impl PublicStore for KubernetesStore {
    async fn certificate(&self) -> Result<Option<Issued>, String> {
        let kept = read(&self.certificate).await?;
        let is_there = |kept: &Contents| !kept.data.contains_key(PROVISIONAL);
        let mut kept = match kept {
            Some(kept) if is_there(&kept) => kept,
            other => return self.provide_first(other.as_ref()).await.map(|()| None),
        };
        let both = kept.data.remove(CHAIN).zip(kept.data.remove(KEY));
        Ok(both.map(|(chain, key)| Issued {
            chain: String::from_utf8_lossy(&chain).into_owned(),
            key: Secret::new(key.to_vec()),
        }))
    }

    async fn keep_certificate(&self, issued: &Issued) -> Result<(), String> {
        let both = [(CHAIN, issued.chain.as_bytes()), (KEY, issued.key.expose())];
        write(&self.certificate, both).await
    }

    async fn shown(&self, issued: &Issued, certificate: &Certificate) -> Result<(), String> {
        self.load_balancer.serves(&issued.chain, certificate).await
    }
}

/// A certificate in an externally managed Secret. Its private key is read only to explain a failure.
pub(super) struct ExistingSecret {
    pub(super) api: Api,
    pub(super) object: Reference,
    pub(super) load_balancer: Arc<LoadBalancer>,
}

impl ExistingSecret {
    async fn entry(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        let value = self.api.secret_value(&self.object, name).await;
        Ok(value.map_err(|error| error.to_string())?.map(|it| Zeroizing::new(it.expose().to_vec())))
    }
}

#[async_trait]
impl Existing for ExistingSecret {
    fn describe(&self) -> String {
        self.object.to_string()
    }

    async fn chain(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
        self.entry(CHAIN).await
    }

    async fn shown(&self, chain: &Chain) -> Result<(), String> {
        let Err(why) = self.load_balancer.serves(&chain.pem(), &chain.leaf).await else {
            return Ok(());
        };
        let content = self.entry(KEY).await?.unwrap_or_default();
        let key = SuppliedFile { name: format!("{KEY} of {}", self.object), content };
        Err(key.pair(chain).err().map_or(why, |error| error.to_string()))
    }
}
