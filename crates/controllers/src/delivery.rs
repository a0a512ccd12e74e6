//! Delivers the mounted certificates to the pod's server, and verifies with a TLS handshake that it serves them.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use tokio::sync::watch;
use vaultyard_certificates::Certificate;
use vaultyard_model::observed::ProcessSeen;
use vaultyard_model::port::host::Host;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::status::CertificateStatus;
use vaultyard_model::{ServerName, chain};
use vaultyard_runtime::reconcilers::served_certificate::{self, Loading};
use vaultyard_target_kubernetes::pod::{Paths, PodHost, files};

use super::mounted::Mounted;

/// The idle poll interval. Kubelet takes about a minute to update a mounted Secret anyway.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);
/// The poll interval while a certificate is unverified.
const BUSY: Duration = Duration::from_millis(200);

/// The certificate reconciler of one server pod.
pub(crate) struct DeliveryReconciler {
    pub(crate) server: ServerName,
    pub(crate) paths: Paths,
    pub(crate) host: PodHost,
    /// The address and TLS name at which the server presents its certificate.
    pub(crate) shown_at: (SocketAddr, TlsName<'static>),
    pub(crate) trust: Arc<ClientConfig>,
    pub(crate) loading: Loading,
    /// The certificates that the unsealer presents.
    pub(crate) shows: Vec<Mounted>,
    pub(crate) served: watch::Sender<BTreeMap<ServerName, CertificateStatus>>,
}

#[async_trait]
impl Reconciler for DeliveryReconciler {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        let first_error = self.deliver().await.err();
        let next = if first_error.is_some() { BUSY } else { IDLE_INTERVAL };
        let waiting = first_error.map(|reason| Waiting { reason, stuck: false });
        ReconcileOutcome { did: None, waiting, next }
    }
}

impl DeliveryReconciler {
    async fn deliver(&mut self) -> Result<(), String> {
        for mounted in &mut self.shows {
            mounted.follow()?;
        }
        files::deliver_certificates(&self.paths, &self.server).map_err(|error| chain(&error))?;
        let certificate = self.paths.served_certificate();
        let pem = std::fs::read(&certificate).map_err(|error| error.to_string())?;
        let certificate = Certificate::from_pem(&pem).map_err(|error| chain(&error))?;
        if !matches!(self.host.process(), ProcessSeen::Running { .. }) {
            return Ok(());
        }
        let (address, name) = self.shown_at.clone();
        let shown = served_certificate::look(address, name, &certificate.serial, &self.trust).await;
        if let Some(status) = shown.status() {
            let all = BTreeMap::from([(self.server.clone(), status)]);
            self.served.send_if_modified(|before| {
                let changed = *before != all;
                *before = all;
                changed
            });
        }
        let loaded = self.loading.go_on(shown, &self.host).await;
        loaded.map_err(|why| format!("{}: {why}", self.server))
    }
}
