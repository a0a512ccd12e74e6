//! The certificates and CAs of a server's pod, for the expiry check.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use async_trait::async_trait;
use tokio::sync::watch;
use vaultyard_certificates::expiry::certificates;
use vaultyard_model::ServerName;
use vaultyard_model::access::Identity;
use vaultyard_model::observed::ProcessSeen;
use vaultyard_model::status::CertificateStatus;
use vaultyard_render::kubernetes::server_pod::{KEY_FILES_FOLDER, SEAL_FILES_FOLDER};
use vaultyard_runtime::expiry::{self, AUTHORITIES, Expiry, Inventory, Replacement};
use vaultyard_target_kubernetes::pod::Paths;

use crate::pod;

/// The sources of the pod's certificates.
#[derive(Clone)]
pub(crate) struct PodInventory {
    pub(crate) server: ServerName,
    pub(crate) paths: Paths,
    pub(crate) process: watch::Receiver<ProcessSeen>,
    /// The certificate seen in a handshake.
    pub(crate) served: watch::Receiver<BTreeMap<ServerName, CertificateStatus>>,
}

#[async_trait]
impl Inventory for PodInventory {
    async fn read(&mut self) -> Vec<Expiry> {
        let sources = self.clone();
        expiry::blocking(move || [sources.issued(), sources.supplied()].concat()).await
    }
}

impl PodInventory {
    /// Returns the cluster's CAs, and the certificates that they issued for this pod.
    fn issued(&self) -> Vec<Expiry> {
        let (Self { server, paths, .. }, [root, servers, clients]) = (self, AUTHORITIES);
        let chain = std::fs::read(paths.served_certificate()).unwrap_or_default();
        let own = Expiry::from_pem(server.as_str(), Replacement::Automatic, &chain).map(|stored| {
            let served =
                self.served.borrow().get(server).map_or(stored.not_after, |it| it.not_after);
            stored.served_until(served)
        });
        let login = |identity: Identity| {
            let file = paths.identities().join(format!("{}.crt", identity.as_str()));
            expiry::file(identity.as_str(), Replacement::Automatic, &file)
        };
        let authorities = [
            expiry::file(root, Replacement::Rotation, &paths.served_authority()),
            certificates(&chain).nth(1).map(|it| Expiry::new(servers, Replacement::Rotation, &it)),
            expiry::file(clients, Replacement::Rotation, &paths.identities().join("clients.crt")),
            expiry::file("forwarding-ca", Replacement::Supplied, &paths.forwarding_authority()),
        ];
        authorities.into_iter().chain([own]).chain(Identity::ALL.map(login)).flatten().collect()
    }

    /// Returns the certificates that the current document supplies to this pod.
    fn supplied(&self) -> Vec<Expiry> {
        let Ok(document) = pod::document() else { return Vec::new() };
        let mut cluster = document.cluster;
        cluster.keys = cluster.keys.with_files_in(Path::new(KEY_FILES_FOLDER));
        // Only the server's container mounts the files of the seal.
        let folder = match *self.process.borrow() {
            ProcessSeen::Running { pid, .. } => {
                Some(PathBuf::from(format!("/proc/{pid}/root{SEAL_FILES_FOLDER}")))
            }
            _ => None,
        };
        cluster.seal = cluster.seal.zip(folder).map(|(seal, folder)| seal.with_files_in(&folder));
        expiry::supplied(&cluster).into_iter().chain(expiry::bundles(&cluster)).collect()
    }
}
