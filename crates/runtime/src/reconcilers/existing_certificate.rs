//! Serves an externally managed certificate and picks up its renewals.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_certificates::Certificate;
use vaultyard_certificates::inspect::San;
use vaultyard_model::DnsName;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};

/// The poll interval. Renewals happen weeks before expiry.
const IDLE_INTERVAL: Duration = Duration::from_secs(10);
/// The poll interval while the certificate is not served.
const BUSY: Duration = Duration::from_secs(1);

/// The source of the certificate, and the component that serves it.
#[async_trait]
pub trait Existing: Send + Sync {
    /// Describes the source for messages.
    fn describe(&self) -> String;

    /// Returns the current certificate chain as PEM.
    ///
    /// # Errors
    /// Fails if the certificate cannot be read.
    async fn chain(&self) -> Result<Option<String>, String>;

    /// Installs the certificate and checks that it is served.
    ///
    /// # Errors
    /// Fails if the certificate is not served, with the address and what it serves instead.
    async fn shown(&self, chain: &str, certificate: &Certificate) -> Result<(), String>;
}

/// The reconciler for an externally managed certificate.
pub struct ExistingCertificate {
    /// The host name that clients connect to.
    pub host: DnsName,
    /// Further host names that the certificate must cover.
    pub additional_hosts: Vec<DnsName>,
    /// The source of the certificate.
    pub of: Arc<dyn Existing>,
    /// The last served certificate, for `status`.
    pub served: Option<String>,
}

#[async_trait]
impl Reconciler for ExistingCertificate {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        match self.keep(now).await {
            Ok(()) => ReconcileOutcome { did: None, waiting: None, next: IDLE_INTERVAL },
            Err(waiting) => ReconcileOutcome { did: None, waiting: Some(waiting), next: BUSY },
        }
    }

    fn found(&self) -> Option<String> {
        self.served.clone()
    }
}

impl ExistingCertificate {
    async fn keep(&mut self, now: Timestamp) -> Result<(), Waiting> {
        let place = self.of.describe();
        let stuck = |why: String| Waiting { reason: format!("{place}: {why}"), stuck: true };
        let chain = self.of.chain().await.map_err(stuck)?;
        let chain = chain.ok_or_else(|| stuck("there is no certificate yet".to_owned()))?;
        let certificate = Certificate::from_pem(chain.as_bytes());
        let certificate = certificate.map_err(|error| stuck(error.to_string()))?;
        if !is_for(&certificate, &self.host) {
            let names: Vec<_> = certificate.sans.iter().map(ToString::to_string).collect();
            return Err(stuck(format!(
                "the certificate is for {}, not for {}",
                names.join(", "),
                self.host
            )));
        }
        if certificate.not_after <= now {
            return Err(stuck(format!(
                "the certificate expired at {}; renew it",
                certificate.not_after
            )));
        }
        if now < certificate.not_before {
            let reason = format!(
                "{place}: the certificate is not valid before {}, and will be served from then on",
                certificate.not_before
            );
            return Err(Waiting { reason, stuck: false });
        }
        let shown = self.of.shown(&chain, &certificate).await;
        shown.map_err(|reason| Waiting { reason, stuck: false })?;
        // The certificate is served for the other names meanwhile.
        if let Some(host) = self.additional_hosts.iter().find(|it| !is_for(&certificate, it)) {
            return Err(stuck(format!(
                "the certificate does not cover {host}; replace it, or remove that name from spec.dns.additionalHosts"
            )));
        }
        self.served =
            Some(format!("{}, valid until {}", certificate.issuer, certificate.not_after));
        Ok(())
    }
}

/// Returns whether the certificate covers `host`, exactly or with a wildcard for the first label.
pub fn is_for(certificate: &Certificate, host: &DnsName) -> bool {
    let wildcard = host.as_str().split_once('.').map(|(_, rest)| format!("*.{rest}"));
    certificate.sans.iter().any(|san| match san {
        San::Dns(name) => *name == host.as_str() || Some(name) == wildcard.as_ref(),
        San::Address(_) | San::Other(_) => false,
    })
}
