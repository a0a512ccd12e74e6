//! Orders and renews the publicly trusted certificate, and checks that it is served.

mod renewal_window;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use rustls::pki_types::ServerName as TlsName;
use tokio::sync::watch;
use vaultyard_certificates::Certificate;
use vaultyard_certificates::acme::pace::{self, hold};
use vaultyard_certificates::acme::{
    Acme, AcmeError, CertificateOrder, Change, Failed, Memory, Record, Terms, key_type,
};
use vaultyard_certificates::authority::Issued;
use vaultyard_certificates::inspect::San;
use vaultyard_certificates::supplied::Chain;
use vaultyard_certificates::tls;
use vaultyard_model::cluster::Challenge;
use vaultyard_model::port::challenge::Challenges;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::{DnsName, chain};

use self::renewal_window::RenewalWindow;
use super::After;
use super::served_certificate::{self, Shown};
use crate::system::SystemClock;

/// The poll interval while healthy.
const IDLE_INTERVAL: Duration = Duration::from_secs(30);
/// The poll interval while the certificate is not served yet. It grows to a tenth of the time already waited.
const BUSY: Duration = Duration::from_millis(200);
/// The longest delay before checking again whether an order is allowed.
const HELD: Duration = Duration::from_secs(60);

/// How long a new certificate may go unserved before the previous one is restored. Google's load balancer takes up
/// to 10 minutes to read the Secret, and 15 more to update its front ends.
const UNSEEN: SignedDuration = SignedDuration::from_mins(45);
/// The delay before the next order after the previous certificate was restored.
const NEXT_TRY: SignedDuration = SignedDuration::from_hours(6);

/// The words before the time of a renewal request, in the messages that report its result.
const REQUEST: &str = "renewal request at ";

/// The storage of the certificate, and the component that serves it.
#[async_trait]
pub trait PublicStore: Memory {
    /// Returns the stored certificate.
    ///
    /// # Errors
    /// Fails if the certificate cannot be read.
    async fn certificate(&self) -> Result<Option<Issued>, String>;

    /// Stores a new certificate.
    ///
    /// # Errors
    /// Fails if the certificate cannot be stored. The previous one then remains.
    async fn keep_certificate(&self, issued: &Issued) -> Result<(), String>;

    /// Installs the certificate and checks that it is served.
    ///
    /// # Errors
    /// Fails if the certificate is not served, with the address and what it serves instead.
    async fn shown(&self, issued: &Issued, certificate: &Certificate) -> Result<(), String>;
}

/// Checks that `address` serves this certificate for `host`. It is verified only against its own issuer, if `pem` has
/// it: public trust is for clients to decide.
///
/// # Errors
/// Fails if the handshake fails or presents a different certificate.
pub async fn is_shown(
    address: SocketAddr,
    host: &DnsName,
    pem: &str,
    certificate: &Certificate,
) -> Result<(), String> {
    let verified = Chain::parse(pem.as_bytes()).and_then(|it| it.verify(host, SystemClock.now()));
    verified.map_err(|defect| defect.to_string())?;
    // The chain may have no issuer to trust. The handshake still proves that the server has the certificate's key.
    let trust = tls::unverified_client_config().map_err(|error| chain(&error))?;
    let name = TlsName::try_from(host.as_str().to_owned()).map_err(|error| error.to_string())?;
    match served_certificate::look(address, name, &certificate.serial, &trust).await {
        Shown::Fresh(shown) if shown == *certificate => Ok(()),
        Shown::Fresh(_) => Err(format!("{host} at {address}: it serves another certificate")),
        Shown::Stale(_, why) | Shown::Nobody(why) => Err(format!("{host} at {address}: {why}")),
    }
}

/// Returns whether a message of the `PublicCertificate` condition reports the result of the renewal request at
/// `requested`, or of a later one that replaced it.
pub fn answers_renewal(message: &str, requested: Timestamp) -> bool {
    let time = message.split_once(REQUEST).and_then(|(_, rest)| rest.split(": ").next());
    time.and_then(|time| time.parse::<Timestamp>().ok()).is_some_and(|time| time >= requested)
}

/// The reconciler for the ACME certificate.
pub struct PublicCertificate {
    /// The DNS names that the certificate must cover; the first is the main one.
    pub names: Vec<DnsName>,
    /// The time of the last `vaultyard certificates renew`.
    pub renewal: watch::Receiver<Option<Timestamp>>,
    /// The ACME client.
    pub acme: Acme,
    /// The challenge type.
    pub challenge: Challenge,
    /// The challenge responder.
    pub challenges: Arc<dyn Challenges>,
    /// The storage of the certificate and the ACME state.
    pub store: Arc<dyn PublicStore>,
    /// The precondition for contacting the ACME server.
    pub after: After,
    /// The state from earlier reconciles.
    pub found: CertificateMemory,
}

/// The state that [`PublicCertificate`] retains between reconciles.
#[derive(Default)]
pub struct CertificateMemory {
    /// The last served certificate, for `status`.
    served: Option<String>,
    /// The cached renewal information.
    window: RenewalWindow,
    /// The previous certificate, until the new one is served.
    before: Option<Before>,
    /// The terms of the last order that `status` has announced.
    announced: Option<Terms>,
    /// The fingerprint of the stored certificate, and the terms on which it was ordered.
    origin: Option<(String, Terms)>,
    /// When the right certificate was first found not to be served.
    waiting_since: Option<Timestamp>,
}

/// A certificate that was renewed.
pub struct Before {
    issued: Issued,
    /// The serial number of its replacement, and when that was stored.
    renewed: (String, Timestamp),
}

#[async_trait]
impl Reconciler for PublicCertificate {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let Lacking { reason, stuck, next } = match self.keep(now).await {
            Ok(did) => {
                self.found.waiting_since = None;
                return ReconcileOutcome { did, waiting: None, next: IDLE_INTERVAL };
            }
            Err(lacking) => lacking,
        };
        let waited = now.duration_since(*self.found.waiting_since.get_or_insert(now));
        let next = next.max((waited.unsigned_abs() / 10).min(IDLE_INTERVAL));
        ReconcileOutcome { did: None, waiting: Some(Waiting { reason, stuck }), next }
    }

    fn found(&self) -> Option<String> {
        let request = self.found.origin.as_ref().and_then(|(_, terms)| terms.renewal);
        let request = request.map(|time| format!("; last {REQUEST}{time}")).unwrap_or_default();
        self.found.served.as_ref().map(|served| format!("{served}{request}"))
    }
}

/// The reason why the right certificate is not served.
struct Lacking {
    reason: String,
    stuck: bool,
    next: Duration,
}

impl Lacking {
    fn with_reason(reason: String, next: Duration) -> Self {
        Self { reason, stuck: false, next }
    }
}

impl From<AcmeError> for Lacking {
    fn from(error: AcmeError) -> Self {
        Self { stuck: error.of == Failed::Refused, reason: error.why, next: BUSY }
    }
}

impl PublicCertificate {
    async fn keep(&mut self, now: Timestamp) -> Result<Option<&'static str>, Lacking> {
        let terms = self.acme.terms(&self.names, *self.renewal.borrow());
        let cannot = |why: String| Lacking::with_reason(why, HELD);
        let kept = self.store.certificate().await.map_err(cannot)?;
        let kept = kept.and_then(|issued| {
            let certificate = Certificate::from_pem(issued.chain.as_bytes()).ok()?;
            Some((issued, certificate)).filter(|(_, it)| self.is_for_host(it) && now < it.not_after)
        });
        let Some((issued, certificate)) = kept else {
            self.require_names()?;
            self.announce(&terms, None)?;
            let ordered = self.order(&terms, None, None, now).await;
            let (new, certificate) = ordered.map_err(|it| failed_request(it, terms.renewal))?;
            return self.show(&new, &certificate).await.map(|()| Some("ordered"));
        };
        // Serve the current certificate while it is valid, even if its replacement fails.
        let shown = self.show(&issued, &certificate).await;
        match &shown {
            Ok(()) => self.found.before = None,
            Err(lacking) => self.put_back(&terms, &certificate, &lacking.reason, now).await?,
        }
        let origin = self.origin(&certificate, &terms).await?;
        let change = terms.change_from(&origin, key_type(&issued.chain));
        // Renewal information applies only to the same server, account and names (RFC 9773, section 5).
        let window = match change {
            None | Some(Change::Requested) => {
                let suggested = self.acme.suggested(&issued.chain, self.store.as_ref());
                self.found.window.get(&certificate.serial, suggested, now).await
            }
            Some(_) => None,
        };
        if change.is_some() {
            if !terms.names.is_subset(&origin.names) {
                self.require_names()?;
            }
            self.announce(&terms, change)?;
        } else if now < pace::renewed_at(&certificate, window, moment(&certificate.serial)) {
            return shown.map(|()| None);
        }
        let replaces = window.is_some().then_some(issued.chain.as_str());
        let ordered = self.order(&terms, Some(&certificate), replaces, now).await;
        let request = terms.renewal.filter(|time| Some(*time) != origin.renewal);
        let (new, certificate) = ordered.map_err(|it| failed_request(it, request))?;
        self.found.before = Some(Before { issued, renewed: (certificate.serial.clone(), now) });
        self.show(&new, &certificate).await.map(|()| Some("ordered"))
    }

    /// Fails until the ACME server can resolve the host names. Only an order for a new name requires this, because an
    /// unrelated problem in the zone must not prevent a renewal.
    fn require_names(&mut self) -> Result<(), Lacking> {
        self.after.lacks().map_or(Ok(()), |waiting| Err(Lacking::with_reason(waiting.reason, BUSY)))
    }

    /// Ends the round once before an order, which can take minutes, so that `status` reports it.
    fn announce(&mut self, terms: &Terms, change: Option<Change>) -> Result<(), Lacking> {
        if self.found.announced.replace(terms.clone()).as_ref() == Some(terms) {
            return Ok(());
        }
        let why = change.map(|change| format!(", because {change}")).unwrap_or_default();
        let reason = format!("ordering the certificate from {}{why}", terms.directory);
        tracing::info!("{reason}");
        // The delay must not grow with an earlier wait.
        self.found.waiting_since = None;
        Err(Lacking::with_reason(reason, Duration::ZERO))
    }

    /// Returns the terms on which the stored certificate was ordered.
    async fn origin(
        &mut self,
        certificate: &Certificate,
        current: &Terms,
    ) -> Result<Terms, Lacking> {
        let known = self.found.origin.as_ref().filter(|(of, _)| *of == certificate.fingerprint);
        if let Some((_, terms)) = known {
            return Ok(terms.clone());
        }
        let terms = Record::origin(self.store.as_ref(), certificate, current).await?;
        self.found.origin = Some((certificate.fingerprint.clone(), terms.clone()));
        Ok(terms)
    }

    /// Restores the previous certificate if the new one has gone unserved for too long. A load balancer, for example,
    /// may have rejected it.
    async fn put_back(
        &mut self,
        terms: &Terms,
        certificate: &Certificate,
        why: &str,
        now: Timestamp,
    ) -> Result<(), Lacking> {
        let is_late = |before: &mut Before| {
            let (serial, since) = &before.renewed;
            *serial == certificate.serial && now.duration_since(*since) >= UNSEEN
        };
        let Some(Before { issued, .. }) = self.found.before.take_if(is_late) else { return Ok(()) };
        let reason = format!(
            "the new certificate was never served, so the previous one was restored: {why}"
        );
        tracing::warn!("{reason}");
        let failed = |why: String| Lacking::with_reason(why, HELD);
        let until = now + NEXT_TRY;
        let noted = Record::unseen(self.store.as_ref(), terms, (now, until), reason.clone());
        noted.await.map_err(|error| failed(error.why))?;
        self.store.keep_certificate(&issued).await.map_err(failed)?;
        Err(failed(reason))
    }

    /// Returns whether the certificate can be served. It may lack an additional host name.
    fn is_for_host(&self, certificate: &Certificate) -> bool {
        let host = self.names.first().map(|name| San::Dns(name.to_string()));
        host.is_some_and(|host| certificate.sans.contains(&host))
    }

    /// Orders a certificate to succeed the `previous` one, and stores it.
    async fn order(
        &mut self,
        terms: &Terms,
        previous: Option<&Certificate>,
        replaces: Option<&str>,
        now: Timestamp,
    ) -> Result<(Issued, Certificate), Lacking> {
        let store = self.store.as_ref();
        if let Some(held) = hold(&Record::load(store).await?, terms, now) {
            let left = Duration::try_from(held.until.duration_since(now)).unwrap_or_default();
            let last = held.failure.map(|why| format!(": {why}")).unwrap_or_default();
            let reason = format!("{}{last}; the next attempt is at {}", held.why, held.until);
            return Err(Lacking { reason, stuck: held.is_refused, next: left.min(HELD) });
        }
        let new_order = CertificateOrder { names: &self.names, replaces, renewal: terms.renewal };
        let way = (self.challenge, self.challenges.as_ref());
        let issued = self.acme.obtain(new_order, way, store, now).await?;
        let certificate = Certificate::from_pem(issued.chain.as_bytes())
            .map_err(|error| Lacking::with_reason(format!("the new certificate {error}"), HELD))?;
        let cannot_store = |why: String| Lacking::with_reason(why, HELD);
        let recorded = Record::set_origin(store, &certificate, terms, previous).await;
        recorded.map_err(|error| cannot_store(error.why))?;
        store.keep_certificate(&issued).await.map_err(cannot_store)?;
        self.found.origin = Some((certificate.fingerprint.clone(), terms.clone()));
        tracing::info!(
            serial = certificate.serial,
            issuer = certificate.issuer,
            "public certificate issued"
        );
        Ok((issued, certificate))
    }

    async fn show(&mut self, issued: &Issued, certificate: &Certificate) -> Result<(), Lacking> {
        let shown = self.store.shown(issued, certificate).await;
        shown.map_err(|why| Lacking::with_reason(why, BUSY))?;
        self.found.served =
            Some(format!("{}, valid until {}", certificate.issuer, certificate.not_after));
        Ok(())
    }
}

/// Attributes a failed order to the pending renewal request, if there is one.
fn failed_request(mut lacking: Lacking, request: Option<Timestamp>) -> Lacking {
    if let Some(time) = request {
        lacking.reason = format!("cannot complete the {REQUEST}{time}: {}", lacking.reason);
    }
    lacking
}

/// Maps a serial number to a value between 0 and 1, so that a certificate's renewal time is stable.
fn moment(serial: &str) -> f64 {
    let last = serial.get(serial.len().saturating_sub(4)..).unwrap_or_default();
    u16::from_str_radix(last, 16).map_or(0.5, |number| f64::from(number) / f64::from(u16::MAX))
}
