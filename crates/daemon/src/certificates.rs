//! Renews every certificate, and verifies with a handshake that the new one is served.
//!
//! A server is never restarted for a certificate. It gets SIGHUP, and only the serial number in a new handshake shows
//! whether that worked.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use tokio::sync::watch;
use vaultyard_certificates::leaf::LeafError;
use vaultyard_certificates::tls::Swappable;
use vaultyard_certificates::{Authority, Ensured, Leaf, Wanted};
use vaultyard_model::access::Identity;
use vaultyard_model::cluster::PrivateCa;
use vaultyard_model::observed::ProcessSeen;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::host::Host;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::status::CertificateStatus;
use vaultyard_model::{Cluster, Layout, ServerName, chain};
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_runtime::identities;
use vaultyard_runtime::reconcilers::served_certificate::{self, Loading, Shown};
use vaultyard_runtime::system::SystemRandom;
use vaultyard_target_local::server_files::{self, ServerFilesError};
use vaultyard_target_local::{Paths, ServerFolder};

/// The poll interval while healthy. A certificate's lifetime is at least 30 s.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);
/// The poll interval while a certificate is not verified yet.
const BUSY: Duration = Duration::from_millis(200);
/// The poll interval while a server is down, which can be a long time.
const STOPPED: Duration = Duration::from_secs(1);
/// The reconciler for all certificates of a local cluster.
pub(crate) struct CertificateReconciler {
    pub(crate) authority: Arc<Authority>,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) servers: Vec<ServerCertificate>,
    pub(crate) proxy: Public,
    pub(crate) pki: PathBuf,
    /// Vaultyard's own client certificate.
    pub(crate) own: Arc<Swappable>,
    /// Its serial number.
    pub(crate) own_serial: String,
    pub(crate) trust: Arc<ClientConfig>,
    pub(crate) served: watch::Sender<BTreeMap<ServerName, CertificateStatus>>,
}

/// A server with its certificate.
pub struct ServerCertificate {
    /// The server name.
    pub name: ServerName,
    /// The specification of its certificate.
    pub wanted: Wanted,
    /// The directory that holds the certificate.
    pub folder: ServerFolder,
    /// The address that serves the certificate.
    pub address: SocketAddr,
    /// The process to signal for a reload.
    pub host: Arc<dyn Host>,
    /// The state of the reload.
    pub(crate) loading: Loading,
}

impl ServerCertificate {
    fn runs(&self) -> bool {
        matches!(self.host.process(), ProcessSeen::Running { .. })
    }
}

/// The certificate that the proxy serves.
pub(crate) struct Public {
    /// Its specification.
    pub(crate) wanted: Wanted,
    /// Its directory.
    pub(crate) folder: PathBuf,
    /// The proxy's in-memory copy.
    pub(crate) served: Arc<Swappable>,
    /// The proxy's address.
    pub(crate) address: SocketAddr,
}

/// Returns the specification of a server's certificate.
pub fn server_certificate_spec(
    cluster: &Cluster,
    place: &vaultyard_model::layout::ServerPlace,
) -> Wanted {
    let PrivateCa { lifetime } = cluster.certificates.servers;
    Wanted::server(&place.name, &cluster.dns, place.api.ip(), lifetime)
}

/// Returns the specification of the proxy's certificate.
pub(crate) fn proxy_certificate_spec(cluster: &Cluster, layout: &Layout) -> Wanted {
    let lifetime = cluster.certificates.private_lifetime();
    let mut wanted = Wanted::proxy(&cluster.name, &cluster.dns, layout.proxy.ip(), lifetime);
    if !wanted.addresses.contains(&layout.advertised()) {
        wanted.addresses.push(layout.advertised());
    }
    wanted
}

/// Returns every certificate that the cluster needs.
pub fn needed(cluster: &Cluster, layout: &Layout) -> Vec<Wanted> {
    let servers = layout.servers.iter().map(|place| server_certificate_spec(cluster, place));
    servers
        .chain([proxy_certificate_spec(cluster, layout)])
        .chain(Identity::ALL.map(identities::wanted))
        .collect()
}

/// Refuses a CA in the document whose certificates would not work for this cluster.
pub fn refuse_unusable_ca(
    cluster: &Cluster,
    layout: &Layout,
    now: Timestamp,
) -> Result<(), Failure> {
    let Some(given) = identities::given_authority(cluster, now)? else { return Ok(()) };
    given.try_out(&cluster.name, &needed(cluster, layout), &SystemRandom, now).map_err(bad_input)
}

/// An error writing a server's certificate.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ServerLeafError {
    #[error(transparent)]
    Files(#[from] ServerFilesError),
    #[error(transparent)]
    Leaf(#[from] LeafError),
}

/// Ensures that a server's directory holds its certificate and trusted CA, recreating the directory if it was lost.
pub(crate) fn ensure_for_server(
    folder: &ServerFolder,
    wanted: &Wanted,
    authority: &Authority,
    random: &dyn Random,
    now: Timestamp,
) -> Result<(Leaf, Ensured), ServerLeafError> {
    server_files::make_folders(folder)?;
    if std::fs::read(folder.authority()).ok().as_deref() != Some(authority.root_pem().as_bytes()) {
        server_files::write_authority(folder, authority.root_pem())?;
    }
    Ok(Leaf::ensure(folder.path(), wanted, authority, random, now)?)
}

/// Returns the directory of the proxy's certificate.
pub fn proxy_folder(paths: &Paths) -> PathBuf {
    paths.pki().join("leaves/proxy")
}

#[async_trait]
impl Reconciler for CertificateReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let mut first_error = None;
        for identity in Identity::ALL {
            first_error = first_error.or(self.keep_identity(identity, now).await.err());
        }
        first_error = first_error.or(self.keep_proxy(now).await.err());
        for index in 0..self.servers.len() {
            first_error = first_error.or(self.keep_server(index, now).await.err());
        }
        let next = match first_error {
            None => IDLE_INTERVAL,
            Some(_) if self.servers.iter().all(ServerCertificate::runs) => BUSY,
            Some(_) => STOPPED,
        };
        let waiting = first_error.map(|reason| Waiting { reason, stuck: false });
        ReconcileOutcome { did: None, waiting, next }
    }
}

impl CertificateReconciler {
    async fn keep_identity(&mut self, identity: Identity, now: Timestamp) -> Result<(), String> {
        let (authority, random) = (self.authority.clone(), self.random.clone());
        let pki = self.pki.clone();
        let ensured =
            blocking(move || identities::ensure(&pki, identity, &authority, &*random, now));
        let (leaf, ensured) = ensured.await?;
        note(identity.as_str(), &leaf, ensured);
        let serial = leaf.certificate.serial.clone();
        if identity == Identity::Vaultyard && serial != self.own_serial {
            replace(&self.own, &leaf)?;
            self.own_serial = serial;
        }
        Ok(())
    }

    /// Renews the proxy's certificate if it is due, and checks that it is served.
    async fn keep_proxy(&self, now: Timestamp) -> Result<(), String> {
        let (folder, wanted) = (self.proxy.folder.clone(), self.proxy.wanted.clone());
        let (authority, random) = (self.authority.clone(), self.random.clone());
        let ensured = blocking(move || Leaf::ensure(&folder, &wanted, &authority, &*random, now));
        let (leaf, ensured) = ensured.await?;
        note("proxy", &leaf, ensured);
        match self.look(self.proxy.address, &leaf).await {
            Shown::Fresh(_) => Ok(()),
            Shown::Stale(_, why) => {
                replace(&self.proxy.served, &leaf)?;
                Err(format!("the proxy: {why}"))
            }
            Shown::Nobody(why) => Err(format!("the proxy: {why}")),
        }
    }

    /// Renews a server's certificate if it is due, makes the server load it, and checks that it is served.
    async fn keep_server(&mut self, index: usize, now: Timestamp) -> Result<(), String> {
        let Some(server) = self.servers.get(index) else { return Ok(()) };
        let (folder, wanted) = (server.folder.clone(), server.wanted.clone());
        let (authority, random) = (self.authority.clone(), self.random.clone());
        let ensured =
            blocking(move || ensure_for_server(&folder, &wanted, &authority, &*random, now));
        let (leaf, ensured) = ensured.await?;
        note(server.name.as_str(), &leaf, ensured);
        if !server.runs() {
            // The certificate is checked once the server is running.
            return Err(format!(
                "{}: cannot check its certificate because it is not running",
                server.name
            ));
        }
        let shown = self.look(server.address, &leaf).await;
        let name = server.name.clone();
        if let Some(status) = shown.status() {
            self.publish(&name, status);
        }
        let Some(server) = self.servers.get_mut(index) else { return Ok(()) };
        let loaded = server.loading.go_on(shown, server.host.as_ref()).await;
        loaded.map_err(|why| format!("{name}: {why}"))
    }

    /// Checks whether `address` presents this certificate.
    async fn look(&self, address: SocketAddr, leaf: &Leaf) -> Shown {
        let name = TlsName::from(address.ip());
        served_certificate::look(address, name, &leaf.certificate.serial, &self.trust).await
    }

    fn publish(&self, server: &ServerName, status: CertificateStatus) {
        self.served.send_if_modified(|all| {
            let changed = all.get(server) != Some(&status);
            all.insert(server.clone(), status);
            changed
        });
    }
}

/// Logs a certificate that was issued.
fn note(holder: &str, leaf: &Leaf, ensured: Ensured) {
    if let Ensured::Issued(reason) = ensured {
        tracing::info!(holder, ?reason, serial = leaf.certificate.serial, "certificate issued");
    }
}

fn replace(served: &Swappable, leaf: &Leaf) -> Result<(), String> {
    let pair = leaf.pair().map_err(|error| error.to_string())?;
    served.replace(&pair).map_err(|error| error.to_string())
}

/// Runs file I/O on the blocking thread pool.
pub(crate) async fn blocking<T: Send + 'static, E: std::error::Error + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> Result<T, String> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result.map_err(|error| chain(&error)),
        Err(error) => Err(error.to_string()),
    }
}
