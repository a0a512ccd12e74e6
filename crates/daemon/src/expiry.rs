//! The certificates and CAs of a local cluster, for the expiry check.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use tokio::sync::watch;
use vaultyard_certificates::Authority;
use vaultyard_model::access::Identity;
use vaultyard_model::status::CertificateStatus;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_runtime::expiry::{self, AUTHORITIES, Expiry, Inventory, PUBLIC, Replacement};
use vaultyard_runtime::identities;
use vaultyard_target_local::Paths;

use crate::{certificates, public_certificate};

/// The sources of all certificates.
#[derive(Clone)]
pub(crate) struct LocalInventory {
    pub(crate) cluster: watch::Receiver<Cluster>,
    pub(crate) paths: Paths,
    pub(crate) authority: Arc<Authority>,
    pub(crate) servers: Vec<ServerName>,
    /// The certificates seen in handshakes.
    pub(crate) served: watch::Receiver<BTreeMap<ServerName, CertificateStatus>>,
}

#[async_trait]
impl Inventory for LocalInventory {
    async fn read(&mut self) -> Vec<Expiry> {
        let sources = self.clone();
        expiry::blocking(move || sources.all()).await
    }
}

impl LocalInventory {
    fn all(&self) -> Vec<Expiry> {
        let (cluster, paths) = (self.cluster.borrow().clone(), &self.paths);
        let authorities = AUTHORITIES.into_iter().zip(self.authority.certificates());
        let authorities =
            authorities.map(|(name, it)| Expiry::new(name, Replacement::Rotation, it));
        let servers = self.servers.iter().filter_map(|server| {
            let file = paths.server(server).certificate();
            let stored = expiry::file(server.as_str(), Replacement::Automatic, &file)?;
            let served =
                self.served.borrow().get(server).map_or(stored.not_after, |it| it.not_after);
            Some(stored.served_until(served))
        });
        let logins = Identity::ALL.map(|it| (it.as_str(), identities::folder(&paths.pki(), it)));
        let public = cluster.acme().map(|_| (PUBLIC, public_certificate::folder(paths)));
        let leaves =
            logins.into_iter().chain([("proxy", certificates::proxy_folder(paths))]).chain(public);
        let leaves = leaves.filter_map(|(name, folder)| {
            expiry::file(name, Replacement::Automatic, &folder.join("tls.crt"))
        });
        let supplied = expiry::supplied(&cluster).into_iter().chain(expiry::bundles(&cluster));
        authorities.chain(servers).chain(leaves).chain(supplied).collect()
    }
}
