//! Serves the public certificate for the cluster's host names, and the private one otherwise.

use std::sync::{Arc, PoisonError, RwLock};

use jiff::Timestamp;
use rustls::client::verify_server_name;
use rustls::server::{ClientHello, ParsedCertificate, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls_pki_types::ServerName;
use vaultyard_model::DnsName;
use vaultyard_model::cluster::Dns;

use super::{Pair, Swappable, TlsError};
use crate::inspect::{self, Certificate};
use crate::supplied::{Chain, encode};

/// The two certificates of one server.
#[derive(Debug)]
pub struct ByHost {
    host: DnsName,
    additional_hosts: Vec<DnsName>,
    others: Arc<Swappable>,
    public: RwLock<Option<Public>>,
}

#[derive(Debug)]
struct Public {
    certified: Arc<CertifiedKey>,
    /// The host names that the certificate covers. One that was just added may be missing.
    hosts: Vec<DnsName>,
    /// The expiry of the verified certificate, or `None` if its verification failed.
    works_until: Option<Timestamp>,
}

impl ByHost {
    /// Serves `others` to all clients until there is a public certificate.
    pub fn new(dns: &Dns, others: Arc<Swappable>) -> Self {
        let (host, additional_hosts) = (dns.host.clone(), dns.additional_hosts.clone());
        Self { host, additional_hosts, others, public: RwLock::default() }
    }

    /// Serves this certificate from now on, for the host name and for the additional ones that it covers.
    ///
    /// A certificate that works is replaced only by one that can be verified. Without one, a
    /// chain that cannot be verified is served too, because clients may know its issuer. A certificate
    /// without a chain inherits that of the previous one, if they have the same issuer.
    ///
    /// # Errors
    /// Returns [`TlsError`] if clients would reject the certificate. The previous one stays in use.
    pub fn show(&self, pair: &Pair, now: Timestamp) -> Result<(), TlsError> {
        let mut certified = pair.certified()?;
        let until = valid_until(pair, now)?;
        check_name(pair, &self.host).map_err(TlsError::Refused)?;
        let covered = self.additional_hosts.iter().filter(|host| check_name(pair, host).is_ok());
        let hosts = covered.chain([&self.host]).cloned().collect();
        let tried = Chain::parse(encode(&pair.chain).as_bytes());
        let tried = tried.and_then(|chain| chain.verify(&self.host, now));
        let mut public = self.public.write().unwrap_or_else(PoisonError::into_inner);
        let former_works = public.as_ref().is_some_and(|it| it.works_until > Some(now));
        if let ([leaf], Some(former)) = (pair.chain.as_slice(), &*public)
            && let [_, issuers @ ..] = former.certified.cert.as_slice()
            && issuers.first().is_some_and(|issuer| inspect::issued_by(leaf, issuer))
        {
            certified.cert.extend_from_slice(issuers);
        }
        let certified = Arc::new(certified);
        match tried {
            Err(defect) if former_works => return Err(TlsError::Chain(defect)),
            tried => {
                *public = Some(Public { certified, hosts, works_until: tried.ok().map(|()| until) })
            }
        }
        Ok(())
    }
}

fn check_name(pair: &Pair, host: &DnsName) -> Result<(), rustls::Error> {
    let leaf = pair.chain.first().ok_or(rustls::Error::NoCertificatesPresented)?;
    let name = ServerName::try_from(host.as_str());
    let name = name.map_err(|_| rustls::Error::UnsupportedNameType)?;
    verify_server_name(&ParsedCertificate::try_from(leaf)?, &name)
}

/// Checks the validity periods of the leaf and its issuer. Clients ignore an expired cross-signed root above them.
fn valid_until(pair: &Pair, now: Timestamp) -> Result<Timestamp, TlsError> {
    pair.chain.iter().take(2).try_fold(Timestamp::MAX, |until, der| {
        let Certificate { subject, not_before, not_after, .. } = Certificate::from_der(der)?;
        if now < not_before || now >= not_after {
            return Err(TlsError::NotValid { subject, not_before, not_after });
        }
        Ok(until.min(not_after))
    })
}

impl ResolvesServerCert for ByHost {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let name = hello.server_name().unwrap_or_default();
        let covers =
            |it: &&Public| it.hosts.iter().any(|it| name.eq_ignore_ascii_case(it.as_str()));
        let public = self.public.read().unwrap_or_else(PoisonError::into_inner);
        let public = public.as_ref().filter(covers).map(|it| it.certified.clone());
        public.or_else(|| Some(self.others.present()))
    }
}
