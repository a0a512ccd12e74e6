//! Watches the expiry of certificates and CAs, for the metrics and the `CertificatesValid` condition. Each process lists
//! those that it can read in an [`Inventory`].

mod metrics;

use std::path::Path;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
pub use vaultyard_certificates::expiry::{Expiry, Replacement, warning};
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{AuditDevice, AuditKind, Encryption, Existing, Seal};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler};
use vaultyard_plan::reconcilers::EXPIRY;

pub use self::metrics::Expiries;

/// The name of the certificate for the cluster's host name, unless the private CA issues it.
pub const PUBLIC: &str = "public";
/// The names of the cluster's root CA, server CA and client CA.
pub const AUTHORITIES: [&str; 3] = ["ca", "servers-ca", "clients-ca"];

/// The certificates that one process watches.
#[async_trait]
pub trait Inventory: Send {
    /// The time between two readings. The shortest-lived certificate is renewed ten seconds before it expires.
    const INTERVAL: Duration = Duration::from_secs(5);

    /// Returns their expiries. One that cannot be read is omitted: the reconciler that uses it reports that.
    async fn read(&mut self) -> Vec<Expiry>;
}

/// The reconciler that publishes an inventory.
pub struct ExpiryCheck<I> {
    /// The certificates.
    pub inventory: I,
    /// Receives them for the metrics.
    pub metrics: Expiries,
}

#[async_trait]
impl<I: Inventory> Reconciler for ExpiryCheck<I> {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let all = self.inventory.read().await;
        let waiting = warning(&all, now);
        self.metrics.set(all);
        ReconcileOutcome { did: None, waiting, next: I::INTERVAL }
    }

    /// The row is quiet, so that an unsealer without this reconciler adds no condition. A message makes it appear.
    fn found(&self) -> Option<String> {
        EXPIRY.condition.as_ref().map(|shown| shown.holds.1.to_owned())
    }
}

/// Reads files on the blocking thread pool.
pub async fn blocking(read: impl FnOnce() -> Vec<Expiry> + Send + 'static) -> Vec<Expiry> {
    tokio::task::spawn_blocking(read).await.unwrap_or_default()
}

/// Reads a PEM file.
pub fn file(name: &str, replacement: Replacement, path: &Path) -> Option<Expiry> {
    Expiry::from_pem(name, replacement, &crate::files::read(path).ok()?.content)
}

/// Returns the CAs whose text is in the document.
pub fn bundles(cluster: &Cluster) -> Vec<Expiry> {
    let devices = AuditKind::ALL.into_iter().filter_map(|kind| {
        let bundle = match cluster.audit.device(kind)? {
            AuditDevice::Stdout => &None,
            AuditDevice::Socket(socket) | AuditDevice::Syslog { socket, .. } => &socket.ca_bundle,
            AuditDevice::Http(http) => &http.ca_bundle,
        };
        Some((format!("spec.audit.{}.caBundle", kind.as_str()), bundle))
    });
    let all =
        devices.chain([("spec.certificates.caBundle".to_owned(), &cluster.certificates.ca_bundle)]);
    all.filter_map(|(name, bundle)| {
        Expiry::from_pem(&name, Replacement::Supplied, bundle.as_ref()?.as_str().as_bytes())
    })
    .collect()
}

/// Reads the certificate files that the document refers to. Each is named after its field.
pub fn supplied(cluster: &Cluster) -> Vec<Expiry> {
    let mut files: Vec<(&str, &Path)> = Vec::new();
    if let Some(Existing::Files { certificate, .. }) = cluster.existing_certificate() {
        files.push((PUBLIC, certificate));
    }
    if let Some(given) = &cluster.certificates.given {
        files.push(("spec.certificates.servers.existingCa", &given.certificate));
    }
    if let Some(path) = cluster.acme().and_then(|acme| acme.authority_file.as_ref()) {
        files.push(("spec.certificates.public.acme.authorityFile", path));
    }
    if let Encryption::Transit(transit) = &cluster.keys.encryption {
        files.extend(
            transit.ca_file.as_deref().map(|it| ("spec.keys.encryption.transit.caCert", it)),
        );
    }
    match &cluster.seal {
        Some(Seal::Transit(transit)) => {
            files.extend(
                transit.tls_ca_cert.as_deref().map(|it| ("spec.seal.transit.tlsCaCert", it)),
            );
        }
        Some(Seal::Kmip(kmip)) => {
            files.push(("spec.seal.kmip.clientCert", &kmip.client_cert));
            files.extend(kmip.ca_cert.as_deref().map(|it| ("spec.seal.kmip.caCert", it)));
        }
        _ => {}
    }
    files.into_iter().filter_map(|(name, path)| file(name, Replacement::Supplied, path)).collect()
}
