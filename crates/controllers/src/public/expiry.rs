//! The certificates that clients of the host name get, and the provider's CAs, for the expiry check.

use std::time::Duration;

use async_trait::async_trait;
use rustls::pki_types::ServerName as TlsName;
use vaultyard_certificates::handshake;
use vaultyard_certificates::tls::unverified_client_config;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Issuer;
use vaultyard_render::kubernetes::deployment::public_secret;
use vaultyard_runtime::expiry::{self, Expiry, Inventory, PUBLIC, Replacement};
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::SECRET;

use super::addresses::{HostRecords, https_address};
use crate::leader_election::Context;

/// The timeout of a handshake with the Ingress or Gateway.
const HANDSHAKE: Duration = Duration::from_secs(5);

/// The sources of these certificates.
pub(super) struct PublicInventory {
    pub(super) context: Context,
    pub(super) cluster: Cluster,
    pub(super) addresses: HostRecords,
    /// The last certificate that could be read. It outlasts a network failure, so that a warning does not flap.
    pub(super) public: Option<Expiry>,
}

#[async_trait]
impl Inventory for PublicInventory {
    const INTERVAL: Duration = Duration::from_secs(30);

    async fn read(&mut self) -> Vec<Expiry> {
        let current = match self.cluster.certificates.public {
            Issuer::Acme(_) => self.stored(Replacement::Automatic).await,
            Issuer::Existing(_) => self.stored(Replacement::Supplied).await,
            Issuer::PrivateCa(_) if self.cluster.serves_private_certificate() => None,
            Issuer::PrivateCa(_) => self.served().await,
        };
        self.public = current.or(self.public.take());
        let cluster = self.cluster.clone();
        let mut all = expiry::blocking(move || expiry::supplied(&cluster)).await;
        all.extend(self.public.clone());
        all
    }
}

impl PublicInventory {
    /// Reads the certificate of `spec.certificates.public` from its Secret.
    async fn stored(&self, replacement: Replacement) -> Option<Expiry> {
        let Context { api, names, .. } = &self.context;
        let secret =
            Reference::within(SECRET, names.namespace(), &public_secret(&self.cluster, names)?);
        let chain = api.certificates(&secret).await.ok()??.remove("tls.crt")?;
        Expiry::from_pem(PUBLIC, replacement, chain.as_bytes())
    }

    /// Fetches the certificate of an Ingress or Gateway that has its own, whose source this controller may not read.
    async fn served(&self) -> Option<Expiry> {
        let address = https_address(&self.addresses).await.ok()?;
        let name = TlsName::try_from(self.cluster.dns.host.to_string()).ok()?;
        let tls = unverified_client_config().ok()?;
        let certificate = handshake::served(address, name, &tls, HANDSHAKE).await.ok()?;
        Some(Expiry::new(PUBLIC, Replacement::Supplied, &certificate))
    }
}
