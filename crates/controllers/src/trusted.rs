//! The CAs that a component trusts, and the issuers of its own certificates.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use http::StatusCode;
use vaultyard_api::trust::Trust;
use vaultyard_certificates::Certificate;
use vaultyard_certificates::tls::{Roots, Swappable, certificates};
use vaultyard_model::chain;
use vaultyard_target_kubernetes::pod::Paths;

use super::probes::{self, HttpResponse};

/// The poll interval for the trusted CAs. Kubelet takes about a minute to update a mounted Secret anyway.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The state behind the `/trust` endpoint.
pub(crate) struct Trusted {
    /// The trusted CAs, as PEM.
    pub(crate) believed: String,
    /// The certificates presented in TLS handshakes.
    pub(crate) shown: Vec<Arc<Swappable>>,
}

impl Trusted {
    pub(crate) fn answer(&self) -> HttpResponse {
        let issuers = self.shown.iter().filter_map(|shown| shown.issuer());
        let trust = Trust { believes: prints(&self.believed), shows: issuers.collect() };
        match serde_json::to_vec(&trust) {
            Ok(bytes) => probes::json(bytes),
            Err(error) => probes::text(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string()),
        }
    }
}

/// Returns the fingerprint of each certificate.
fn prints(pem: &str) -> BTreeSet<String> {
    let all = certificates(pem.as_bytes()).unwrap_or_default();
    let read = all.iter().filter_map(|der| Certificate::from_der(der).ok());
    read.map(|certificate| certificate.fingerprint).collect()
}

/// Root certificates that are reloaded from a mounted file.
pub(crate) struct MountedRoots {
    file: PathBuf,
    pub(crate) text: String,
    pub(crate) roots: Arc<Roots>,
}

impl MountedRoots {
    pub(crate) fn new(file: PathBuf, text: String, roots: Arc<Roots>) -> Self {
        Self { file, text, roots }
    }

    /// Reloads the roots if the file has changed.
    pub(crate) fn follow(&mut self) -> Result<(), String> {
        let text = std::fs::read_to_string(&self.file).map_err(|error| error.to_string())?;
        if text != self.text {
            self.roots.replace(text.as_bytes()).map_err(|error| chain(&error))?;
            self.text = text;
        }
        Ok(())
    }
}

/// Waits until the trusted CAs change.
pub(crate) async fn others(paths: Paths) {
    let files = [paths.certificates().join("ca.crt"), paths.identities().join("clients.crt")];
    let read = || files.each_ref().map(|file| std::fs::read(file).ok());
    let first = read();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let now = read();
        // Ignore a file that is briefly missing.
        if now != first && now.iter().all(Option::is_some) {
            return;
        }
    }
}
