//! Access to a cluster as a client and as its administrator.

use tokio::task::JoinSet;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Web;
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};
use vaultyard_runtime::identities::tls_name;
use vaultyard_vault::Login;
use vaultyard_vault::verification::Target;

use crate::Result;

/// The system's CA bundle, for clusters with a publicly trusted certificate.
const SYSTEM_ROOTS: &str = "/etc/ssl/certs/ca-certificates.crt";

/// Where clients connect.
#[derive(Default)]
pub struct Endpoint {
    /// The URL.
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
            None => std::fs::read(SYSTEM_ROOTS).map_err(cannot("read", SYSTEM_ROOTS))?,
        };
        let name = tls_name(&address.host)?;
        Target::new(address, name, &roots).map_err(failed)
    }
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
