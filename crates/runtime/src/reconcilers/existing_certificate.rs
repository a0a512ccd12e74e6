//! Serves an externally managed certificate and picks up its renewals.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_certificates::supplied::{Chain, Defect};
use vaultyard_model::DnsName;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use zeroize::Zeroizing;

/// The poll interval. Renewals happen weeks before expiry.
const IDLE_INTERVAL: Duration = Duration::from_secs(10);
/// The poll interval while the certificate is not served.
const BUSY: Duration = Duration::from_secs(1);

/// The source of the certificate, and the component that serves it.
#[async_trait]
pub trait Existing: Send + Sync {
    /// Describes the source for messages.
    fn describe(&self) -> String;

    /// Returns the content of the certificate's file, if it exists.
    ///
    /// # Errors
    /// Fails if the certificate cannot be read.
    async fn chain(&self) -> Result<Option<Zeroizing<Vec<u8>>>, String>;

    /// Installs the certificate and checks that it is served.
    ///
    /// # Errors
    /// Fails if the certificate is not served, with the address and what it serves instead.
    async fn shown(&self, chain: &Chain) -> Result<(), String>;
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
        let chain = Chain::parse(&chain).map_err(|defect| stuck(defect.to_string()))?;
        chain.verify_leaf(&self.host, now).map_err(|defect| match defect {
            Defect::NotYetValid(_) => Waiting {
                stuck: false,
                ..stuck(format!("{defect}, and will be served from then on"))
            },
            _ => stuck(defect.to_string()),
        })?;
        let shown = self.of.shown(&chain).await;
        shown.map_err(|reason| match chain.verify(&self.host, now) {
            Ok(()) => Waiting { reason, stuck: false },
            Err(defect) => stuck(defect.to_string()),
        })?;
        // The certificate is served for the other names meanwhile.
        if let Some(host) = self.additional_hosts.iter().find(|it| !chain.leaf.covers(it)) {
            return Err(stuck(format!(
                "the certificate does not cover {host}; replace it, or remove that name from spec.dns.additionalHosts"
            )));
        }
        self.served = Some(format!("{}, valid until {}", chain.leaf.issuer, chain.leaf.not_after));
        Ok(())
    }
}
