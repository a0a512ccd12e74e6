//! Starts the reconcilers for the cluster's DNS records and its public certificate, in the order that the ACME
//! challenge requires.

use std::sync::Arc;

use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_api::Record;
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Acme, Challenge};
use vaultyard_model::port::challenge::Challenges;
use vaultyard_model::port::reconciler::Report;
use vaultyard_plan::reconcilers::{NAMES, PUBLIC_CERTIFICATE};

use super::existing_certificate::{Existing, ExistingCertificate};
use super::names::{Before, Desired, Names};
use super::public_certificate::{CertificateMemory, PublicCertificate, PublicStore};
use super::{After, never};
use crate::acme::{self, PersistentChallenge};
use crate::failure::{Failure, Kind};
use crate::names::{self, Provider};
use crate::system::SystemClock;

/// The target's ports for the DNS records and the public certificate.
pub struct EndpointPorts<'a> {
    /// The certificate that the user provides, if the document names one.
    pub existing: Option<Arc<dyn Existing>>,
    /// Stores and serves a certificate that is issued through ACME.
    pub store: Arc<dyn PublicStore>,
    /// The time of the last `vaultyard certificates renew`, which identifies that request.
    pub renewal: watch::Receiver<Option<Timestamp>>,
    /// Returns the solver for HTTP-01 challenges.
    pub http_solver: &'a dyn Fn(&Acme) -> Arc<dyn Challenges>,
    /// The desired DNS records.
    pub desired: watch::Receiver<Desired>,
    /// The hash of the record deletions that the user approved.
    pub approved: watch::Receiver<Option<String>>,
    /// Receives the state of each record.
    pub published: watch::Sender<Vec<Record>>,
    /// The ID of the cluster instance that owns the records.
    pub instance: String,
}

impl EndpointPorts<'_> {
    /// Starts the reconcilers that the document requests.
    ///
    /// The host name is published once its certificate is served, so that no client sees a wrong one. HTTP-01
    /// reverses the order, because the CA must resolve the name to validate it.
    pub fn start(&self, cluster: &Cluster, running: &mut Running) -> Result<(), Failure> {
        let provider = Provider::from_spec(&cluster.dns, Arc::new(SystemClock))?;
        let provider = provider.as_ref();
        if cluster.acme().is_some_and(|acme| acme.challenge == Challenge::Http01) {
            let report = self.start_names(cluster, provider, After::NOTHING, running)?;
            let why = "waiting for the host name to resolve to this cluster";
            self.start_certificate(cluster, provider, After { report, why }, running)?;
        } else {
            let report = self.start_certificate(cluster, provider, After::NOTHING, running)?;
            let why = "waiting for the certificate to be served before publishing the DNS record";
            self.start_names(cluster, provider, After { report, why }, running)?;
        }
        Ok(())
    }

    fn start_names(
        &self,
        Cluster { dns, .. }: &Cluster,
        provider: Option<&Provider>,
        after: After,
        running: &mut Running,
    ) -> Result<Option<watch::Receiver<Report>>, Failure> {
        let Some(Provider { zone, servers, .. }) = provider.cloned() else { return Ok(None) };
        let reconciler = Names {
            zone,
            servers,
            desired: self.desired.clone(),
            hosts: names::host_names(dns),
            has_sources: !dns.sources.is_empty(),
            approved: self.approved.clone(),
            owner: dns.ownership.id.clone(),
            instance: names::instance(&dns.ownership, self.instance.clone()),
            policy: dns.policy,
            naming: names::naming(&dns.ownership)?,
            after,
            records_tx: self.published.clone(),
            before: Before::default(),
        };
        Ok(Some(running.start(&NAMES, None, reconciler, self.desired.clone())))
    }

    fn start_certificate(
        &self,
        cluster: &Cluster,
        provider: Option<&Provider>,
        after: After,
        running: &mut Running,
    ) -> Result<Option<watch::Receiver<Report>>, Failure> {
        if let Some(of) = self.existing.clone() {
            let (host, additional_hosts) =
                (cluster.dns.host.clone(), cluster.dns.additional_hosts.clone());
            let reconciler = ExistingCertificate { host, additional_hosts, of, served: None };
            return Ok(Some(running.start(&PUBLIC_CERTIFICATE, None, reconciler, never())));
        }
        let Some(acme) = cluster.acme() else { return Ok(None) };
        let challenges: Arc<dyn Challenges> = match (acme.challenge, provider) {
            (Challenge::Http01, _) => (self.http_solver)(acme),
            (Challenge::DnsPersist01, _) => Arc::new(PersistentChallenge),
            (Challenge::Dns01, Some(provider)) => Arc::new(provider.challenges()),
            (Challenge::Dns01, None) => {
                let what = "cannot answer the DNS-01 challenge: spec.dns.provider is not set";
                return Err(Failure::text(Kind::Failed, what));
            }
        };
        let reconciler = PublicCertificate {
            names: cluster.dns.hosts(),
            renewal: self.renewal.clone(),
            acme: acme::authority(acme)?,
            challenge: acme.challenge,
            challenges,
            store: self.store.clone(),
            after,
            found: CertificateMemory::default(),
        };
        Ok(Some(running.start(&PUBLIC_CERTIFICATE, None, reconciler, self.renewal.clone())))
    }
}
