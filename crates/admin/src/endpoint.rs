//! Access to a cluster as a client and as its administrator.

use std::path::Path;

use tokio::task::JoinSet;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Web;
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};
use vaultyard_runtime::identities::tls_name;
use vaultyard_runtime::system;
use vaultyard_vault::Login;
use vaultyard_vault::verification::Target;

use crate::Result;

/// The system's CA bundle on Debian, Fedora, openSUSE and Alpine.
const SYSTEM_ROOTS: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// The address and CA certificates with which clients connect to a cluster.
#[derive(Default)]
pub struct Endpoint {
    /// The cluster's base URL.
    pub url: String,
    /// The CA certificates (PEM); `None` if the certificate is publicly trusted.
    pub roots: Option<String>,
    /// The port forward behind the URL, if any. It stops when the endpoint is dropped.
    pub(crate) _forward: JoinSet<Failure>,
}

impl Endpoint {
    /// Returns the endpoint as the target of checks.
    pub fn target(&self) -> Result<Target> {
        let invalid = || {
            Failure::text(Kind::Failed, format!("{:?} is not a valid cluster address", self.url))
        };
        let address = Web::new(&self.url).ok_or_else(invalid)?.address().clone();
        let roots = match &self.roots {
            Some(roots) => roots.clone().into_bytes(),
            None => system_roots()?,
        };
        let name = tls_name(&address.host)?;
        Target::new(address, name, &roots).map_err(failed)
    }
}

/// Reads the CAs that other clients on this machine trust.
fn system_roots() -> Result<Vec<u8>> {
    let installed = SYSTEM_ROOTS.into_iter().find(|file| Path::new(file).exists());
    let installed = || installed.unwrap_or(SYSTEM_ROOTS[0]).to_owned();
    let file = system::variable("SSL_CERT_FILE").unwrap_or_else(installed);
    std::fs::read(&file).map_err(cannot("read", &file))
}

/// A login as the administrator.
pub struct AdminSession {
    /// The token and its TTL.
    pub login: Login,
    /// The server or Service that issued it.
    pub host: String,
}

/// Refuses a login to a rehearsal copy, whose audit log is discarded with it.
pub(crate) fn refuse_login_to_copy(cluster: &Cluster) -> Result<()> {
    if cluster.is_rehearsal() {
        return Err(Failure::text(
            Kind::Refused,
            "cannot log in: this cluster is a rehearsal copy",
        ));
    }
    Ok(())
}
